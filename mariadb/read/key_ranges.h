// MariaDB's keys and ranges, in the terms of the cluster's indexes.
#pragma once
#include "server.h"

#include "binding.h"

namespace ndb::mariadb {

// A place in an index: before or behind the rows that begin with this key. No key: an end of the index.
struct KeyBound {
  std::string key;  // in MariaDB's format
  bool behind = false;

  static KeyBound of(const key_range& end) {
    return {std::string(view_of(end.key, end.keypart_map != 0 ? end.length : 0)), end.flag == HA_READ_AFTER_KEY};
  }
};

struct KeyRange {
  KeyBound first, last;
  bool is_value() const { return !first.key.empty() && !first.behind && last.behind && first.key == last.key; }
};

// Whether it names one row: all parts of a primary or unique key, and no NULL.
bool is_point(const Binding& binding, uint key, const KeyRange& range);
// False: *places is wider than the range. REQUIRES: the key has an order.
bool set_places(const Binding& binding, uint key, const KeyRange& range, client::RangeOptions* places);
// If both bounds begin with the same values, and few rows have these, a look-up can fetch that whole group instead of
// the range. Returns its key for the look-up, or an empty one.
std::string place_of_group(const Binding& binding, uint key, const KeyRange& range);

}  // namespace ndb::mariadb
