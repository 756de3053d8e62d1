// The reads of one statement from one open table: its cursor, its locks, its pushed condition and its prefetched rows.
// Results are a handler's statuses.
#pragma once
#include "server.h"

#include "cursor.h"
#include "handler/moved_keys.h"
#include "read_ahead.h"
#include "read_lock_mode.h"

namespace ndb::mariadb {

class ha_ndb;

// Where the handler stands. It outlasts the statement, because HANDLER .. READ NEXT goes on from there.
struct ReadPosition {
  std::string image;       // of the row that was read last
  std::string missed_key;  // that HANDLER has not found since
};

class TableReader {
 public:
  // Every row has to reach MariaDB through one of its wrappers ha_index_* and ha_rnd_*, which compute virtual columns,
  // set the table's status and count. Ranges and batches therefore call a wrapper, and it calls back.
  enum class Caller : std::uint8_t { server, range, batch, constant };
  enum class Extent : std::uint8_t { whole, unknown };  // of the rows of a cursor that the statement will take

  // All must outlive it.
  TableReader(ha_ndb& owner, Binding& binding, const ReadLock& lock, ReadPosition& position);
  TableReader(const TableReader&) = delete;
  TableReader& operator=(const TableReader&) = delete;

  void enable_read_ahead() { ahead_ = std::make_unique<ReadAhead>(binding_, buffer_, cursor_); }
  ReadAhead* read_ahead() const { return ahead_.get(); }  // null: the statement reads row by row
  void set_filter(std::string filter) { filter_ = std::move(filter); }
  client::Lock row_lock() const;
  handler::WriteBuffer& buffer() const { return buffer_; }
  Cursor::Options cursor_options(Extent extent) const;
  Bytes current() const { return position_.image; }
  int take(Bytes image, uchar* record);  // makes it the current row
  void reject_current();                 // it does not match; at READ COMMITTED, the end of the statement unlocks it
  void close_cursor();

  template <class Read>
  int call_as(Caller caller, const Read& read) {
    SCOPE_VALUE(caller_, caller);
    return read();
  }

  // ---- the whole table, and positions in it
  void begin_scan() { scan_begins_ = true; }
  int next_in_scan(uchar* record);
  void note_position(Bytes key);         // of the current row, which MariaDB may read again
  void note_move(Bytes from, Bytes to);  // another alias of the table has changed a row's key
  int read_at(Bytes key, uchar* record);
  ha_rows count();  // HA_POS_ERROR: MariaDB has to read the rows

  // ---- the active index
  int seek(uchar* record, const uchar* key, key_part_map parts, ha_rkey_function how);
  int first(uchar* record);
  int last(uchar* record);
  int next(uchar* record);
  int previous(uchar* record) { return step(record, true); }
  bool ends_with_its_key() const { return cursor_ && cursor_->bounded() && !cursor_->backwards(); }
  int next_in_range(uchar* record) { return deliver(cursor().next(), record); }

  // ---- a list of ranges, whose rows are fetched together
  void begin_list(bool in_batches);
  int announce_descending(const KeyRange& range);  // MariaDB will seek it; it takes the list from its end
  bool reads_list() const { return list_.in_batches; }
  range_id_t listed_range() const { return list_.range; }  // of the current row

 private:
  struct List {
    bool in_batches = false;
    bool has_more = false;     // MariaDB's ranges must not be asked again after their end
    bool is_in_range = false;  // the cursor is reading `range`
    std::size_t taken = 0;     // ranges
    std::size_t rows = 0;      // of these
    range_id_t range = nullptr;
    std::vector<KeyRange> descending;  // those that are not fetched yet; the next one is at the back
    std::string announced;             // the value that the next seek() reads
    std::optional<KeyRange> whole;     // the same for a key whose order cannot show MariaDB where a range ends
  };

  bool is_source_of_copy() const;
  client::Wait lock_wait() const;
  bool is_only_read() const;
  bool is_semi_consistent() const;
  bool reads_only_entries() const;
  Cursor& cursor() { return cursor_ ? *cursor_ : cursor_.emplace(binding_, buffer_); }
  int deliver(Failure failure, uchar* record);
  int read_range(uchar* record, KeyBound first, KeyBound last, bool backwards);
  int read_whole_backwards(uchar* record, KeyRange range);
  int begin_range(uchar* record, KeyBound first);
  int step(uchar* record, bool backwards);
  bool is_handler_without_order() const;
  int resume(uchar* record, const store::SortOrder* order, bool backwards);
  std::size_t next_batch_size(std::size_t needed) const;
  Failure fetch_batch(const Cursor::Options& options);
  Failure fetch_descending_batch();
  int next_listed();

  ha_ndb& owner_;
  Binding& binding_;
  TABLE& form_;
  Session& session_;
  handler::WriteBuffer& buffer_;
  const ReadLock& lock_;
  ReadPosition& position_;
  std::unique_ptr<ReadAhead> ahead_;
  std::optional<Cursor> cursor_;  // it views the rows of ahead_
  std::optional<handler::MovedKeys> moved_;
  std::string filter_;
  Caller caller_ = Caller::server;
  bool scan_begins_ = false;
  bool may_reject_ = false;       // the last read has returned the current row, under a provisional lock
  bool reads_announced_ = false;  // so MariaDB wants no row beyond the cursor's value
  List list_;
};

}  // namespace ndb::mariadb
