// A transaction as an SQL engine sees it. To client::Transaction it adds a memory of its own writes, so that all reads
// see them (row_source.h), and marks that cover this memory, too.
//
// An engine keeps one for each connection, and uses it for one transaction after the other:
//
//   const auto statement = x.mark();
//   Result<bool> done = table.insert(image, {});       // table.h
//   if (!done) x.roll_back(statement);
//   x.release(statement);
//   if (x.failed()) ...                                // the whole transaction is lost: tell the user, then end()
//   x.commit(false);
//
// A temporary error ends the whole transaction.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <set>

#include "client/cluster.h"
#include "handler/committed_rows.h"
#include "handler/held_rows.h"
#include "handler/locking.h"
#include "handler/own_rows.h"
#include "handler/provisional_locks.h"
#include "handler/snapshot_conflicts.h"

namespace ndb::handler {

class WriteBuffer;

class Transaction {
 public:
  Transaction() = default;
  Transaction(const Transaction&) = delete;
  Transaction& operator=(const Transaction&) = delete;

  // REQUIRES: no transaction is active; the cluster outlives every use.
  void attach(client::Cluster& cluster);
  client::Cluster& cluster() const { return *cluster_; }
  std::function<bool()> interrupted = [] { return false; };  // long reads ask now and then

  // ---- isolation (docs/ISOLATION.md)
  // For the transactions that begin from now on.
  void set_options(const client::TransactionOptions& options);
  void set_lock_wait(Time most);  // also for the active one, if its options have such a time
  const client::TransactionOptions& options() const { return options_; }
  bool reads_moments() const { return options_.isolation != client::Isolation::read_uncommitted; }
  bool locks_ranges() const { return options_.isolation >= client::Isolation::repeatable_read; }
  // The moment that reads without locks see. It is independent of begin() and end(); the first such read chooses it.
  Result<Epoch> fix_moment();
  bool has_moment() const { return moment_ != nullptr && moment_->epoch() != 0; }
  bool has_written_since_moment() const { return has_moment() && has_written_; }  // it may say yes in vain
  void end_statement();  // below repeatable_read, the next one gets a new moment
  void set_wait_policy(const client::WaitPolicy* policy) { wait_policy_ = policy; }  // as set_options()

  // ---- snapshot isolation (snapshot_conflicts.h)
  void detect_conflicts(bool on) { detects_conflicts_ = on; }
  bool detects_conflicts() const { return detects_conflicts_; }
  // Null: it detects none, or has no moment yet.
  SnapshotConflicts* conflicts() { return detects_conflicts_ && has_moment() ? &conflicts_of_moment() : nullptr; }
  Failure check_locked(const client::Table& table, Bytes key, Bytes image) {
    return conflicts() != nullptr ? conflicts()->check_locked(table, key, image) : Failure{};
  }

  // ---- begin and end
  void begin();  // unless it is active
  // Stands for a transaction of the C++ API, which stays its owner's. It knows only the writes that remember() reports.
  void follow(client::Transaction& x);
  bool active() const { return client_ != nullptr; }
  bool open() const { return active() && client_->open(); }
  bool failed() const { return active() && !client_->open(); }  // all is rolled back, and commit() fails
  client::Transaction& client() { return *client_; }            // REQUIRES: active()
  Failure commit(bool durable);                                 // end() has to follow
  void give_up();                                               // rolls back, but stays active: it has failed()
  void end();                                                   // rolls back what is not committed

  // Off, for a load: writes test no foreign keys, and nothing cascades. It outlasts the transaction.
  void check_foreign_keys(bool on);
  bool checks_foreign_keys() const { return checks_foreign_keys_; }

  // ---- marks; none costs a message
  using Mark = std::uint64_t;
  Mark mark();  // begins the transaction
  // Undoes the writes that have followed the mark, and forgets later marks. Locks stay. If writes were waiting
  // for flush() at the mark, it rolls back the whole transaction.
  void roll_back(Mark mark);
  void release(Mark mark);  // forgets it and later marks

  // ---- writes (table.h)
  // Collects an operation. A remove with an image moves the row to that one's key, and the write of that image follows.
  Failure add(wire::Op op, const client::Table& table, Bytes key, Bytes image, std::uint8_t flags = 0);
  Failure add_patch(const client::Table& table, Bytes key, Bytes patch, Bytes image);  // `image`: as it will be read
  // The next operation inserts a row. If the client has just given it a number as its key, and another one has chosen
  // the same, that is a temporary error.
  void will_insert(const client::Table& table, bool new_number);
  // As this client knows them now; null if the table is gone. They last until the next call.
  const client::TableRules* rules_of(const client::Table& table);
  bool has_collected() const { return collected_ > 0; }
  bool should_flush() const;  // so much is collected
  Failure flush();
  // The same without waiting, if no rule of a table can refuse the writes. The next flush() returns their failure.
  Failure flush_ahead();
  Failure send_ahead();  // the same for any writes. REQUIRES: no read or write precedes that flush()
  // Instead of flush(), for writes that no row can refuse and that cascade nothing: they travel with the next request,
  // and take no round trip. If they fail all the same, for lack of memory, the whole transaction fails. `first`: the
  // mark of their statement. False: they cannot wait, because there are earlier marks, or too many of them.
  bool defer(Mark first);
  bool has_deferred() const { return has_deferred_; }  // at any time of this transaction
  Failure flush_deferred();
  Failure flush_for_locks();  // through the WriteBuffer, if the transaction has one
  void set_buffer(WriteBuffer* buffer) { buffer_ = buffer; }

  // ---- snapshots
  // Until end_snapshot(), reads see one moment of the cluster, and writes and locks fail with read_only_snapshot. It is
  // independent of begin() and end(). Returns its epoch. REQUIRES: no own writes.
  Result<Epoch> begin_snapshot();
  void end_snapshot() { snapshot_.reset(), moment_.reset(), conflicts_.reset(); }  // also the moment of its level
  bool has_snapshot() const { return snapshot_ != nullptr; }
  CommittedRows committed();  // as the snapshot or the level has them
  CommittedRows newest() const { return {*cluster_, snapshot_}; }
  // Where the long values of a row are read: those of a locked or own row are the newest ones.
  CommittedRows values_of(const client::Table& table, Bytes image, bool locked);

  // ---- own writes
  bool has_changes() const { return !changed_.empty(); }
  std::size_t changed_rows() const;
  bool leaves_changed_row() const;                          // that it has not removed
  OwnRows* changed(TableId table);                          // null: none
  const OwnRows::Row* own(TableId table, Bytes key) const;  // null: the row is not changed
  void remember(const client::Table& table, Bytes key, OwnRows::Row row);
  void forget_changes() { changed_.clear(); }
  // Unless it has a mark. From then on, only locking reads by key see the writes so far. REQUIRES: they are flushed.
  void forget_sent_rows();

  // ---- locks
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
  // A row that it has locked with Locking::recalls, or hold() has got, unless it is own(). Empty: the key has none.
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
  // In one round trip, without waiting. False: that one is not locked, and its owner has to wait for it alone.
  Result<std::vector<bool>> try_lock_ranges(const client::Table& table, std::span<const client::RangeOptions> ranges,
                                            client::Lock lock);
  // As those of client::Transaction. REQUIRES for the last two: awaits_writers().
  bool awaits_writers(Locking locking) const;
  Failure await_writers(const client::Table& table, const std::optional<client::RangeOptions>& range,
                        client::Wait wait);
  Result<std::size_t> count_ranges_without_writers(const client::Table& table,
                                                   std::span<const client::RangeOptions> ranges);
  // Whether a refused lock leaves the transaction open, and without any lock behind that one.
  bool can_try_locks() const { return options_.lock_wait.has_value(); }
  // The WriteBuffer logs these, in order to take them again after a failure.
  struct TakenLock {
    std::shared_ptr<const client::Table> table;
    client::Lock lock;
    std::string key;  // empty for a range
    std::optional<client::RangeOptions> range{};
    std::uint64_t checksum = 0;  // of its rows
  };
  bool has_buffer() const { return buffer_ != nullptr; }
  void note_lock(const client::Table& table, Bytes key, Bytes image, Locking locking);  // no image: it has no row
  Failure lock_again(const TakenLock& taken);  // verify_failed: its rows have changed
  // Unless it locks_ranges(), the transaction can only rely on the absence of a row, and must not overwrite it.
  void rely_on_absence(const client::Table& table, Bytes key);
  bool relies_on_absence(const client::Table& table, Bytes key) const;

  // ---- unlocking
  Failure unlock(std::span<const Key> keys);  // cancels one lock() of each; a row that is written stays locked
  void track_provisional_locks();             // for the statement that begins, unless the transaction locks_ranges()
  ProvisionalLocks* provisional_locks() { return provisional_.get(); }  // null: they are not tracked
  Failure unlock_unused_rows();  // at the end of that statement. REQUIRES: its writes are flushed or deferred

 private:
  struct Position {
    Mark mark = 0;
    std::size_t changes = 0;  // in undoable_
    std::size_t collected = 0;
    client::Mark in_cluster;
  };
  SnapshotConflicts& conflicts_of_moment();
  Failure judge_numbers(Failure f);
  Failure collect_locks(const client::Table& table, std::span<const Bytes> keys, Locking locking);
  Failure lock_together(std::span<const Key> keys, Locking locking,
                        const std::function<void(std::size_t, Bytes)>& each);
  using EachResult = std::function<void(std::size_t place, Error, Bytes image)>;
  Failure request_locks(std::span<const Key> keys, std::uint8_t flags, const EachResult& each);
  Failure request_short_rows_first(std::span<const Key> keys, std::uint8_t flags, const EachResult& each);
  bool expects_short_rows(std::span<const Key> keys, Locking locking) const;
  Failure name_anchor(const Key& first);
  void report(const client::Table& table, TakenLock taken);
  void note(const client::Table& table, Bytes key, Bytes image);  // no image: the row is removed
  void undo_to(std::size_t changes);

  client::Cluster* cluster_ = nullptr;
  WriteBuffer* buffer_ = nullptr;
  std::unique_ptr<client::Transaction> owned_;
  client::Transaction* client_ = nullptr;
  std::map<TableId, OwnRows> changed_;
  std::vector<TableId> undoable_;  // the table of each change since the first mark
  std::unique_ptr<client::Rules> rules_;
  HeldRows held_;
  std::unique_ptr<ProvisionalLocks> provisional_;  // it outlasts end(), because a replay takes the same locks again
  std::size_t changes_when_held_ = 0;              // in undoable_; the held rows of hidden tables may show these
  std::shared_ptr<const client::Table> reported_table_;
  std::vector<Position> marks_;
  Mark last_mark_ = 0;
  bool checks_foreign_keys_ = true;
  std::size_t collected_ = 0, collected_bytes_ = 0;  // of operations that were not sent yet
  std::size_t flushed_ = 0;                          // operations
  std::map<TableId, client::Table> numbered_;        // in which some of them insert a row with a new number as its key
  bool has_deferred_ = false;
  bool has_written_ = false;  // since end_statement() last dropped a moment
  bool with_rules_ = false;   // some are for a table with rules
  bool keys_given_ = false;   // some insert a row with another key
  std::set<std::pair<TableId, std::string>> absent_;
  std::map<TableId, bool> lockable_;
  client::TransactionOptions options_;
  std::shared_ptr<client::Snapshot> snapshot_, moment_;
  const client::WaitPolicy* wait_policy_ = nullptr;
  bool detects_conflicts_ = false;
  std::unique_ptr<SnapshotConflicts> conflicts_;
};

}  // namespace ndb::handler
