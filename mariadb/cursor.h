// Reads the rows that MariaDB asks for by a key, a range of a key, or a scan of the table.
#pragma once
#include "server.h"

#include "binding.h"
#include "handler/row_source.h"
#include "session.h"

namespace ndb::mariadb {

// A place in an index: before or behind the rows that begin with this key. No key: an end of the index.
struct KeyBound {
  std::string key;  // in MariaDB's format
  bool behind = false;

  static KeyBound of(const key_range& end) {
    return {std::string(view_of(end.key, end.keypart_map != 0 ? end.length : 0)), end.flag == HA_READ_AFTER_KEY};
  }
};

class Cursor {
 public:
  struct Options {
    handler::Locking locking;
    std::string filter;        // of scans
    std::uint32_t wanted = 0;  // about so many rows; 0 = unknown
    uint key = MAX_KEY;        // its fields are read, beside those of the statement
    bool projects = false;     // else a scan fetches all fields
  };
  // All must outlive it.
  Cursor(TABLE& form, Binding& binding, Session& session, Participant& owner)
      : form_(form),
        binding_(binding),
        session_(session),
        owner_(owner),
        rows_(session.transaction(), binding.table()) {}

  // Each positions it on the first row, if there is one.
  Failure by_primary_key(Bytes key, const Options& options);
  Failure scan(const Options& options);
  Failure range(uint key, KeyBound first, KeyBound last, bool backwards, const Options& options);
  // To the index's end. Without an order, there is no further row.
  Failure go_on(const store::SortOrder* order, Bytes from_image, bool backwards, const Options& options);

  Failure next();
  bool at_end() const { return rows_.at_end(); }
  Bytes image() const { return completed_ ? Bytes(whole_) : rows_.image(); }
  // A scan without locks fetches only the fields that the statement reads. Now and then MariaDB wants more later on.
  bool lacks_fields() const { return !fetched_.empty() && !binding_.covers(fetched_); }
  Failure complete_row();  // reads it again; image() is empty if it is gone
  bool backwards() const { return backwards_; }
  bool bounded() const { return bounded_; }  // it ends before the index does
  // The cluster may return more than a range holds. The row must be in record[0].
  bool needs_test() const { return loose_; }
  bool in_range() const;

  // Whether the tuple names one row: all parts of a primary or unique key, and no NULL.
  static bool is_point(const TABLE& form, const Binding& binding, uint key, Bytes tuple);
  // What the sort keys of its rows begin with. False: the cluster cannot place one of its parts.
  bool place_of(uint key, Bytes tuple, std::string* place);

 private:
  Failure point(uint key, Bytes tuple);
  Failure start(client::ScanOptions scan, const Options& options);
  Failure arrive(Failure failure);
  void set_places(uint key, client::RangeOptions* range);
  bool append_part(uint key, uint part, Bytes* tuple, std::string* place, bool* ordered);

  TABLE& form_;
  Binding& binding_;
  Session& session_;
  Participant& owner_;
  handler::RowSource rows_;
  handler::Locking locking_;
  uint key_ = MAX_KEY;
  KeyBound first_, last_;
  bool backwards_ = false, bounded_ = false, loose_ = false, completed_ = false;
  Binding::Fields fetched_;  // none: all
  std::string whole_;
  std::vector<store::Value> values_;
  Writer encoded_;
};

}  // namespace ndb::mariadb
