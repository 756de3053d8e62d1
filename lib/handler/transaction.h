// A transaction as an SQL engine sees it. To client::Transaction it adds a memory of its own writes, so that all reads
// see them (row_source.h), and marks that cover this memory, too. Its writes, its locks and its read view each own
// their state. This class begins and ends them together, and has the options and the marks.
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

#include "client/cluster.h"
#include "handler/lock_set.h"
#include "handler/read_view.h"
#include "handler/write_set.h"

namespace ndb::handler {

class Transaction {
 public:
  Transaction() = default;
  Transaction(const Transaction&) = delete;
  Transaction& operator=(const Transaction&) = delete;

  // REQUIRES: no transaction is active; the cluster outlives every use.
  void attach(client::Cluster& cluster);
  client::Cluster& cluster() const { return *cluster_; }
  std::function<bool()> interrupted = [] { return false; };  // long reads ask now and then

  WriteSet& writes() { return writes_; }
  const WriteSet& writes() const { return writes_; }
  LockSet& locks() { return locks_; }
  const LockSet& locks() const { return locks_; }
  ReadView& read_view() { return read_view_; }
  const ReadView& read_view() const { return read_view_; }

  // ---- isolation (docs/TRANSACTIONS.md)
  // For the transactions that begin from now on.
  void set_options(const client::TransactionOptions& options) { options_ = options; }
  void set_lock_wait(Time most);  // also for the active one, if its options have such a time
  const client::TransactionOptions& options() const { return options_; }
  bool reads_moments() const { return options_.isolation != client::Isolation::read_uncommitted; }
  bool locks_ranges() const { return options_.isolation >= client::Isolation::repeatable_read; }
  void set_wait_policy(const client::WaitPolicy* policy) { wait_policy_ = policy; }  // as set_options()

  // ---- begin and end
  void begin();  // unless it is active
  // Stands for a transaction of the C++ API, which stays its owner's. It knows only the writes that
  // WriteSet::remember() reports.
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
  bool has_mark() const { return !marks_.empty(); }
  Mark first_mark() const { return marks_.front().mark; }  // REQUIRES: has_mark()

 private:
  struct Position {
    Mark mark = 0;
    WriteSet::Position writes;
    client::Mark in_cluster;
  };

  client::Cluster* cluster_ = nullptr;
  std::unique_ptr<client::Transaction> owned_;
  client::Transaction* client_ = nullptr;
  client::TransactionOptions options_;
  const client::WaitPolicy* wait_policy_ = nullptr;
  bool checks_foreign_keys_ = true;
  std::vector<Position> marks_;
  Mark last_mark_ = 0;
  WriteSet writes_{*this};
  LockSet locks_{*this};
  ReadView read_view_{*this};
};

}  // namespace ndb::handler
