// Sends the writes of a statement in batches, with the result that they would have had one after the other.
//
// A batch fails as a whole. The buffer then rolls back to the savepoint before it and resends its writes singly, which
// finds the first refused row. After a temporary error, it replays a transaction's first statement (replay_log.h).
//
//              write()              send_ahead()
//     empty ────────────▶ filling ───────────────▶ in_flight
//      ▲ ▲                 │   │                     │   │
//      │ └──── flush() ────┴───│─────────────────────┘   │
//      │                       ▼ the batch fails         │
//      └─── a rollback ───── failed ◀────────────────────┘
//
//   empty       the cluster has every write, except for unconditional ones of earlier statements
//   filling     the batch follows its savepoint; the transaction's own reads see its rows already
//   in_flight   the cluster works on the batch; the next write, lock or flush() awaits the answer
//   failed      a write is lost that the statement has taken for done, so every call fails until a rollback or a replay
#pragma once
#include "client/retry.h"
#include "handler/batch_order.h"
#include "handler/replay_log.h"

namespace ndb::handler {

// What a statement has written since it began or last committed, with an estimate for the rows of hidden tables.
struct Footprint {
  std::uint64_t rows = 0, bytes = 0;
};

class WriteBuffer {
 public:
  using Savepoint = Transaction::Mark;

  // `patience`: for how long a statement is replayed. The transaction must outlive the buffer.
  WriteBuffer(Transaction& x, std::function<Time()> patience);
  ~WriteBuffer();
  WriteBuffer(const WriteBuffer&) = delete;
  WriteBuffer& operator=(const WriteBuffer&) = delete;

  Transaction& transaction() const { return x_; }

  // ---- statements and transactions
  void begin_statement(bool autocommit);  // REQUIRES: the last one has ended
  Failure end_statement();                // within a transaction; a rollback must follow a failure
  bool is_autocommit() const { return !needs_savepoint_; }
  void roll_back_statement();
  Failure prepare();                  // sends all writes, so that only the commit itself can fail
  Failure commit(bool durable);       // end_transaction() must follow
  Failure commit_part(bool durable);  // the statement goes on in a new transaction
  void end_transaction();             // rolls back what is not committed
  Result<Savepoint> set_savepoint();
  void roll_back_to(Savepoint savepoint);

  // ---- writes. A failure is that of the statement; culprit() tells whether a buffered write has caused it.
  // Only an immediate write has a verdict. `before`: the image of the row that it updates or removes.
  Result<Verdict> write(Write write, Bytes before = {});
  Failure flush();
  Failure send_ahead();                 // REQUIRES: the batch cascades to no table that is read before the next flush()
  Failure check_foreign_keys(bool on);  // for the writes that follow
  bool has_batch() const { return !batch_.empty() && state_ != State::failed; }
  bool has_batch_for(const Table& table) const;
  bool has_outlasting_write() const { return has_outlasting_write_; }  // WritePolicy::outlasts
  bool has_ordered_write_to(const Table& table) const { return order_.has_ordered_write_to(table); }
  void forget(const Table& table) noexcept;  // before it is destroyed; its buffered writes fail the statement
  const Verdict& culprit() const { return culprit_; }
  std::vector<Refusal> take_skipped() { return std::exchange(skipped_, {}); }  // skippable writes, in their order
  const Footprint& footprint() const { return footprint_; }

  // ---- reads
  // Runs a request, and runs it again after each replay.
  template <class Request>
  Failure attempt(const Request& request) {
    Failure failure = request();
    while (failure && restart(failure)) failure = request();
    return failure;
  }
  std::uint64_t take_replays() { return std::exchange(replays_, 0); }  // since the last call
  bool is_out_of_patience() const { return retry_ && retry_->expired(); }
  Failure explain(const Failure& failure) const;  // of any request, before a user gets it

  // ---- for a write that bypasses the buffer (keyed_update.h)
  void set_statement_savepoint();
  void forbid_replay() { log_.abandon(); }

  // ---- for the transaction
  Failure flush_for_locks();
  void log_lock(LockSet::TakenLock lock);

 private:
  enum class State : std::uint8_t { empty, filling, in_flight, failed };

  void enter(State next);
  Failure fail(Failure failure);
  Failure apply(const Write& write, bool in_batch);
  Result<Verdict> send_alone(Write write);
  Result<Verdict> diagnose(const Write& write, const Failure& failure);
  Failure check_applied(std::span<const Write> writes);
  Failure finish_batch(const Failure& answer);
  Failure resend_singly();
  void drop_batch();
  bool restart(const Failure& failure);
  Failure replay();
  void forget_statement();

  Transaction& x_;
  const std::function<Time()> patience_;
  State state_ = State::empty;
  bool needs_savepoint_ = false;                             // the statement is a part of its transaction
  Savepoint statement_savepoint_ = 0, batch_savepoint_ = 0;  // 0 = none
  std::vector<Write> batch_;
  BatchOrder order_;
  bool has_outlasting_write_ = false;
  ReplayLog log_;
  bool is_replaying_ = false;
  std::uint64_t replays_ = 0;
  std::optional<client::Retry> retry_;
  Failure failure_;  // in the state `failed`
  Verdict culprit_;  // the same
  std::vector<Refusal> skipped_;
  Footprint footprint_;
};

}  // namespace ndb::handler
