// Reads the rows that MariaDB asks for by a key, a range of a key, or a scan of the table.
#pragma once
#include "server.h"

#include "binding.h"
#include "handler/prefetcher.h"
#include "handler/row_source.h"
#include "key_ranges.h"
#include "session.h"

namespace ndb::mariadb {

class ReadAhead;

class Cursor {
 public:
  struct Options {
    handler::Locking locking;
    std::string filter;          // of scans
    std::uint32_t wanted = 0;    // about so many rows; 0 = unknown
    uint key = MAX_KEY;          // its fields are read, beside those of the statement
    bool projects = false;       // else a scan fetches all fields
    ReadAhead* ahead = nullptr;  // it may have the rows already
  };
  // Both must outlive it.
  Cursor(Binding& binding, handler::WriteBuffer& buffer)
      : binding_(binding), buffer_(buffer), rows_(buffer.transaction(), binding.table()) {}

  // Each positions it on the first row, if there is one.
  Failure by_primary_key(Bytes key, const Options& options, handler::RowSource::Fetched fetched = {});
  Failure scan(const Options& options);
  Failure range(uint key, KeyRange range, bool backwards, const Options& options);
  // To the index's end. Without an order, there is no further row.
  Failure go_on(const store::SortOrder* order, Bytes from_image, bool backwards, const Options& options);

  Failure next();
  bool at_end() const { return rows_.at_end(); }
  Bytes image() const { return completed_ ? Bytes(whole_) : rows_.image(); }
  bool preview(const std::function<bool(Bytes)>& each) const { return rows_.preview(each); }
  bool preview_locked(const handler::EachImage& each) const { return rows_.locks() && rows_.preview_locked(each); }
  // A scan without locks fetches only the fields that the statement reads. Now and then MariaDB wants more later on.
  bool lacks_fields() const { return !fetched_.empty() && !binding_.covers(fetched_); }
  Failure complete_row();  // reads it again; image() is empty if it is gone
  bool backwards() const { return backwards_; }
  bool bounded() const { return bounded_; }  // it ends before the index does
  // The cluster may return more than a range holds. The row must be in record[0].
  bool needs_test() const { return loose_; }
  bool in_range() const;

 private:
  Failure use_prefetcher(bool is_point, const Options& options);
  Failure point(const Options& options);
  client::ScanOptions scan_of(std::optional<client::RangeOptions> range, const Options& options);
  Result<handler::RowSource::Fetched> prefetched(const client::RangeOptions& range, const Options& options);
  handler::RowSource::Fetched part_of_group(const client::RangeOptions& range) const;
  Failure start(client::RangeOptions range, const Options& options);
  Failure ask(const client::ScanOptions& scan);
  Failure arrive(Failure failure);

  Binding& binding_;
  handler::WriteBuffer& buffer_;
  handler::RowSource rows_;
  handler::Prefetcher* prefetcher_ = nullptr;  // or null
  uint key_ = MAX_KEY;
  KeyRange range_;
  bool backwards_ = false, bounded_ = false, loose_ = false, completed_ = false;
  Binding::Fields fetched_;  // none: all
  std::string whole_;
  std::vector<store::Value> values_;
  Writer encoded_;
};

}  // namespace ndb::mariadb
