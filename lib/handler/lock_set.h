// The locks of a Transaction. It takes them on rows and ranges, remembers the rows that it has locked (held_rows.h),
// and gives back those that a statement has not used (provisional_locks.h). Every lock follows the collected writes.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <set>

#include "client/cluster.h"
#include "handler/held_rows.h"
#include "handler/locking.h"
#include "handler/provisional_locks.h"

namespace ndb::handler {

class Transaction;
class WriteBuffer;

class LockSet {
 public:
  explicit LockSet(Transaction& x) : x_(x) {}
  LockSet(const LockSet&) = delete;
  LockSet& operator=(const LockSet&) = delete;

  // ---- locking
  // A call holds no lock behind the one that it waits for, or that is refused.
  Result<bool> may_lock(const client::Table& table);  // whether this client has the right to lock rows exclusively
  // Locks rows in one round trip. `each` gets the place and the present image of those
  // that still exist and are not skipped, in order.
  Failure lock(const client::Table& table, std::span<const Bytes> keys, Locking locking,
               const std::function<void(std::size_t, Bytes image)>& each);
  // The same for keys of any tables, hidden ones included, in as few round trips as their size allows. `each` also gets
  // the keys that have no row, with no image.
  struct Key {
    const client::Table* table;
    Bytes bytes;
    client::Lock lock;
  };
  Failure lock(std::span<const Key> keys, Locking locking, const std::function<void(std::size_t, Bytes image)>& each);
  // An unwritten row that it has locked with Locking::recalls, or that hold() has got. Empty: the key has none.
  const std::string* held(const client::Table& table, Bytes key, client::Lock lock) const {
    return held_.find(table, key, lock);
  }
  void hold(const client::Table& table, Bytes key, client::Lock lock, Bytes image);
  // lock() in two halves, with other work in between. False: the transaction does not hold these locks.
  struct LockedRows {
    Locking locking;
    std::size_t asked = 0, answered = 0;
    Writer images;  // u32 bytes and image; empty for a row that is gone
    TxnId txn;
  };
  Result<std::shared_ptr<LockedRows>> lock_ahead(const client::Table& table, std::span<const Bytes> keys,
                                                 Locking locking);
  Result<bool> await_locks(const LockedRows& rows);
  using RowsOfRange = client::Transaction::RowsOfRange;
  Result<RowsOfRange> lock_range(const client::Table& table, const std::optional<client::RangeOptions>& range,
                                 Locking locking);
  // As client::Transaction::try_lock_rows(). Only the rows that are wanted stay locked, and are returned.
  Result<RowsOfRange> try_lock_rows(const client::Table& table, const client::RangeOptions& range, Locking locking,
                                    const std::function<bool(Bytes image)>& is_wanted);
  // In one round trip, without waiting. No checksum: that one is not locked, and its owner has to wait for it alone.
  using Checksums = std::vector<std::optional<std::uint64_t>>;
  Result<Checksums> try_lock_ranges(const client::Table& table, std::span<const client::RangeOptions> ranges,
                                    client::Lock lock);
  // As those of client::Transaction. REQUIRES for the last two: can_try_locks().
  bool awaits_writers(Locking locking) const;
  Failure await_writers(const client::Table& table, const std::optional<client::RangeOptions>& range,
                        client::Wait wait);
  Result<std::size_t> count_ranges_without_writers(const client::Table& table,
                                                   std::span<const client::RangeOptions> ranges);
  // Whether a refused lock leaves the transaction open, and without any lock behind that one.
  bool can_try_locks() const;
  bool shares_absent_keys(Locking locking) const;  // lock() then takes only a shared lock on a key without a row
  void note_lock(const client::Table& table, Bytes key, Bytes image, Locking locking);  // no image: it has no row
  // Unless the transaction locks_ranges(), it can only rely on the absence of a row, and must not overwrite it.
  void rely_on_absence(const client::Table& table, Bytes key);
  bool relies_on_absence(const client::Table& table, Bytes key) const;

  // ---- unlocking
  Failure unlock(std::span<const Key> keys);  // cancels one lock() of each; a row that is written stays locked
  void track_provisional_locks();             // for the statement that begins, unless the transaction locks_ranges()
  ProvisionalLocks* provisional_locks() { return provisional_.get(); }  // null: they are not tracked
  Failure unlock_unused_rows();  // at the end of that statement. REQUIRES: its writes are flushed or deferred

  // ---- the WriteBuffer, if the transaction has one
  void set_buffer(WriteBuffer* buffer) { buffer_ = buffer; }
  bool has_buffer() const { return buffer_ != nullptr; }
  Failure flush_for_locks();  // through the buffer
  // It logs these, in order to take them again after a failure.
  struct TakenLock {
    std::shared_ptr<const client::Table> table;
    client::Lock lock;
    std::string key;  // empty for a range
    std::optional<client::RangeOptions> range{};
    std::uint64_t checksum = 0;  // of its rows
  };
  Failure lock_again(const TakenLock& taken);  // verify_failed: its rows have changed

  // ---- for the transaction and its writes
  void forget_rights() { lockable_.clear(); }
  void forget_held_rows() { held_.clear(); }
  void undo_to(std::size_t changes);  // as in WriteSet::Position
  void forget_undo() { changes_when_held_ = 0; }
  void forget_provisional_locks() { provisional_.reset(); }
  void end();

 private:
  Failure collect_locks(const client::Table& table, std::span<const Bytes> keys, Locking locking);
  Failure lock_together(std::span<const Key> keys, Locking locking,
                        const std::function<void(std::size_t, Bytes)>& each);
  using EachResult = std::function<void(std::size_t place, Error, Bytes image)>;
  Failure request_locks(std::span<const Key> keys, std::uint8_t flags, const EachResult& each);
  Failure request_short_rows_first(std::span<const Key> keys, std::uint8_t flags, const EachResult& each);
  bool expects_short_rows(std::span<const Key> keys, Locking locking) const;
  Failure name_anchor(const Key& first);
  void report(const client::Table& table, TakenLock taken);

  Transaction& x_;
  WriteBuffer* buffer_ = nullptr;
  HeldRows held_;
  std::size_t changes_when_held_ = 0;              // of the WriteSet; the held rows of hidden tables may show these
  std::unique_ptr<ProvisionalLocks> provisional_;  // it outlasts end(), because a replay takes the same locks again
  std::shared_ptr<const client::Table> reported_table_;
  std::set<std::pair<TableId, std::string>> absent_;
  std::map<TableId, bool> lockable_;
};

}  // namespace ndb::handler
