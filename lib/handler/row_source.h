// The rows that one cursor of an SQL engine walks over: one row by a key, a count without columns, or a scan. All see
// the transaction's own writes.
//
// At a level that locks ranges, a locking scan locks its range and then reads it. Otherwise, and with SKIP LOCKED, it
// first reads rows without locks, and then locks them and looks at them again. So it returns a row as it is now, and
// only if that still matches. A row that has stopped matching in between stays locked, unless its lock is
// provisional, or was taken with SKIP LOCKED. A short range that meets no conflict is locked and read in one request.
#pragma once
#include <unordered_set>

#include "client/context.h"
#include "handler/locking.h"
#include "handler/range_conflicts.h"
#include "handler/range_pieces.h"
#include "handler/row_claims.h"
#include "handler/shadowed_prefix.h"
#include "handler/table_copy.h"
#include "handler/transaction.h"
#include "store/filter.h"
#include "handler/index_copy.h"

namespace ndb::handler {

class RowSource {
 public:
  // Both have to outlive it.
  RowSource(Transaction& x, const client::Table& table, Locking locking = {})
      : x_(x), table_(table), locking_(locking) {}

  void set_locking(Locking locking) { locking_ = locking; }  // for the rows that it has not returned or locked yet
  bool locks() const { return locking_.lock != client::Lock::none; }

  // Each positions on the first row; then next() until at_end().
  void nothing();
  // `fetched`: what the data nodes would answer, as for looked_up(). It has to last until the next positioning.
  using Fetched = std::optional<Bytes>;
  Failure by_key(Bytes key, Fetched fetched = {});
  Failure by_unique(std::size_t index, client::Values values, Fetched fetched = {});  // none of them null
  // The same among the rows that the transaction has not changed.
  Failure by_unique_unchanged(std::size_t index, client::Values values, Fetched fetched = {});
  // `sorted`: the owner relies on the order of the range, so the transaction's own rows take their places in it.
  // Without an isolation level, such a scan fails with row_changed if a later row has moved when it is locked.
  Failure scan(client::ScanOptions options, bool sorted = false);
  Failure scan_fetched(const client::ScanOptions& options, Bytes fetched);  // a sorted one; the rows ascend
  // REQUIRES: no locks, and no own writes in the table. The copy must last until the next positioning.
  Failure scan_backwards(const IndexCopy& copy, const client::RangeOptions& range);
  // After such a scan: puts all its rows in the order of the index without its first columns.
  Failure sort_behind(std::size_t columns);
  // The rows that the data nodes count, without images. REQUIRES: no locks, and no own writes in the table.
  Failure count_only();
  std::uint64_t take_count();  // instead of walking over them
  Failure need_image();        // a count becomes a scan, at the same position
  // From memory: the rows with these stored forms in these columns, or, without any columns, those that pass the
  // filter.
  void copied(TableCopy& copy, std::vector<std::uint16_t> columns, std::string stored, const std::string& filter);
  Failure looked_up(Bytes rows);  // each u32 bytes and image; if it locks, they are locked already
  // As a scan of a table that has only these rows, which are locked already.
  Failure given(const std::vector<std::string>& images, client::ScanOptions options, bool sorted = false);

  Failure next();
  bool at_end() const { return at_end_; }
  Bytes image() const { return image_; }
  // The next rows that it has in memory, until `each` returns false, which it then returns. Some may not come.
  bool preview(const std::function<bool(Bytes)>& each) const;
  bool preview_locked(const EachImage& each) const;  // the same, as far as it has locked them. REQUIRES: locks()
  // A TEXT or BLOB value of that row, in pieces.
  Failure read_value(const store::Value& value, const std::function<void(Bytes)>& take) const;

 private:
  class Queue {
   public:
    bool empty() const { return at_ == all().size(); }
    std::size_t bytes() const { return all().size(); }
    Bytes rest() const { return all().substr(at_); }
    void assign(Bytes rows) { clear(), rows_.assign(rows); }
    void borrow(Bytes rows) { clear(), borrowed_ = rows; }
    void push(Bytes image);
    Bytes pop();  // valid until the next push() or clear()
    void clear();

   private:
    Bytes all() const { return borrowed_.empty() ? Bytes(rows_) : borrowed_; }
    std::string rows_;  // u32 bytes, image
    Bytes borrowed_;
    std::size_t at_ = 0;
  };
  using SortedRows = std::vector<std::pair<std::string, std::string>>;  // sort key and image
  struct Merge {                                                        // own rows are due
    std::string until;      // their last sort key; empty = all that are left
    std::string committed;  // the image that follows them, if any
  };

  using EachLocked = std::function<void(Bytes seen, Bytes image)>;  // no image: the row is gone
  static constexpr std::size_t kOwnRowsTogether = 256;

  bool has_isolation_level() const { return x_.reads_moments() || x_.options().lock_wait; }
  Failure found(const Result<bool>& found);
  Failure set_options(client::ScanOptions options, bool sorted);
  Failure start_scan();
  Failure scan_next_piece();
  Failure lock_all_first();
  Result<bool> may_meet_writers(const std::optional<client::RangeOptions>& range);
  Result<bool> lock_while_reading();
  void take_locked(const std::vector<std::string>& images);
  Result<bool> next_committed(Bytes* image);
  Failure compare_with_snapshot(const client::ScanOptions& locked);
  Failure check_locked(Bytes key, Bytes image);
  Failure check_scanned_row();
  Failure check_end_of_range();
  void note_row_of_snapshot();  // the present one
  bool has_locked(std::span<const Bytes> keys) const;
  bool reads_newest() const { return locks() || locking_.newest || locking_.alone; }
  bool locks_rows() const { return locks() && (!pieces_ || !x_.locks_ranges()); }
  Result<bool> read_alone(const std::function<Result<bool>()>& settled, const std::function<Result<bool>()>& in_moment);
  Result<bool> take_one(Bytes fetched);
  const std::string* recalled(const client::Table& table, Bytes key) const;
  Result<bool> lock_one(Bytes key);
  Result<bool> lock_unique(std::size_t index, client::Values values);
  std::size_t next_lock_batch() const;
  Failure hand_out(SortedRows rows);
  std::uint32_t following_copied(std::uint32_t row) const;
  void next_copied();
  void take_backwards();
  Failure more();  // the next piece of the scan, into scanned_
  std::size_t lock_batch() const;
  std::vector<Bytes> keys_of_next(std::size_t most, Writer& room) const;
  Result<bool> take_locks_ahead(const EachLocked& each);
  Result<bool> lock_next_rows(const EachLocked& each);
  Failure lock_some();
  Failure give_back_locks(std::size_t count);
  Failure resume_at(Bytes image);
  Failure lock_ahead();
  void skip_locked_rows(client::ScanOptions* options);
  Failure lock_free_rows();
  bool matches(Bytes image);
  void open_own_rows();
  bool sees_own_rows_as_locked() const;
  Result<client::ScanOptions> skip_shadowed_prefix(bool is_stable);
  Result<bool> bring_up_to_date();
  void take_committed(Bytes image);
  bool has_own_until(Bytes sort_key) const;
  bool merge_own_rows();

  Transaction& x_;
  const client::Table& table_;
  Locking locking_;
  CommittedRows committed_;  // as of the last positioning
  client::ScanOptions options_;
  const store::SortOrder* order_ = nullptr;  // of the range
  std::optional<store::Filter> filter_;      // of options_, once it is needed; or for the copy
  // The rows that the transaction had changed when the scan began. They come from here, and all others from the data
  // nodes, so each comes once, whatever the program changes or commits while its cursor is open.
  OwnRows::Keys own_keys_;
  OwnRows::Cursor own_;
  std::optional<Merge> merge_;
  std::size_t own_batch_ = 0;  // so many own rows are merged at once
  std::optional<ShadowedPrefix> shadowed_;
  std::optional<RangePieces> pieces_;
  std::unique_ptr<RangeConflicts> conflicts_;
  std::unordered_set<std::string> locked_first_;  // identities; lock_all_first()
  std::optional<client::Scan> scan_;
  std::optional<Queue> with_lock_;  // instead of the scan: the rows that have come with the lock on their range
  Queue scanned_;
  Queue ready_;                                       // these come first, and need no lock any more
  std::shared_ptr<const LockSet::LockedRows> ahead_;  // the first rows of scanned_
  std::optional<RowClaims::Tick> unlocked_since_;     // the start of the scan, while the transaction holds no lock
  std::size_t returned_ = 0;
  std::size_t piece_ = 0;      // so many bytes of rows at once
  std::size_t locked_ = 0;     // rows of the scan, in full batches
  std::size_t granted_ = 0;    // rows of the scan that it has locked and found to match
  std::uint64_t counted_ = 0;  // rows of a count that were not returned yet
  std::uint64_t passed_ = 0;   // and those before the present one
  const IndexCopy* reversed_ = nullptr;
  IndexCopy::Rows reversed_rows_;  // that are not in ready_ yet
  TableCopy* copy_ = nullptr;
  std::uint32_t copied_row_ = 0;
  std::vector<std::uint16_t> equal_columns_;
  std::string equal_;
  std::string one_;
  Bytes image_;
  bool sorted_ = false;
  bool may_use_directory_ = false;  // for locks; the scans that follow other locks ask every fragment
  bool scan_over_ = true;
  bool seeks_successors_ = false;  // the scan has returned no row, and may start again
  bool counting_ = false;
  bool at_end_ = true;
};

}  // namespace ndb::handler
