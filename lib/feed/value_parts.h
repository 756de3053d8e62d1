// The long values that a feed has shown (store/long_value.h). A new one stays until a row has used it, and a removed
// one until the epoch of its removal.
#pragma once
#include "feed/batch.h"
#include "feed/spool.h"
#include "store/long_value.h"

namespace ndb::feed {

class ValueParts {
 public:
  explicit ValueParts(SpillSpace* space) : space_(space) {}

  void add(const Change& change);                               // of a side table
  bool use(const store::LongValue& value, std::string* whole);  // false: parts are missing
  bool is_removed(const store::LongValue& value) const;
  void abandon(TableId side);  // no row will use its new values
  void forget(Epoch upto);

 private:
  struct Kept {
    TableId side = 0;
    bool is_awaited = true;  // by a row that is yet to come
    Epoch removed = 0;
    std::map<std::uint32_t, Spool> parts{};
  };
  SpillSpace* space_;
  std::map<std::uint64_t, Kept> values_;
};

}  // namespace ndb::feed
