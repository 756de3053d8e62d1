// What the engine keeps for one client of the server: its transaction, and the writes of its statement.
//
// Writes that are sent together fail together. The session then sends them again one by one, so that the error names
// the row.
//
// Sure writes that end a statement of a transaction wait for its next request (handler::Transaction::defer).
//
// A temporary error, such as the loss of a data node, ends the transaction. If the statement is its first, the session
// begins another one, locks the same rows and ranges, makes sure that they are unchanged, and writes the same. The
// client notices nothing.
#pragma once
#include "server.h"

#include <functional>

#include "auto_increment.h"
#include "handler/batch_order.h"
#include "handler/table.h"
#include "handler/write_effects.h"
#include "held_answer.h"
#include "late_error.h"

namespace ndb::mariadb {

class HeldLock;
class TableCopy;
struct Step;

// A table that the statement has open.
class Participant {
 public:
  virtual const client::Table& cluster_table() const = 0;
  virtual handler::Table& writes() = 0;
  // Reports the error of this write. True: as a warning, and the statement goes on without the row.
  virtual bool blame(const Step& step, const Failure& failure) = 0;

 protected:
  ~Participant() = default;
};

struct Step {
  enum class Kind : std::uint8_t { insert, update, remove };
  Kind kind;
  Participant* table;
  std::string key;              // of the row as it was
  std::string image;            // as it is written
  bool sure = false;            // a write that no row can refuse, and that changes no other
  bool may_be_skipped = false;  // if a row refuses it
  RowNumber number{};
  ulong row = 0;                // its number in the statement
  std::string patch{};          // handler::UpdateEffect
  bool refusable = false;       // and later writes of its statement could hide that
  bool cascades_later = false;  // handler::WriteOptions
};

class Session {
 public:
  static Session& of(THD* thd);
  static Session* existing(THD* thd);
  static void close(THD* thd);
  ~Session();

  handler::Transaction& transaction() { return x_; }
  std::optional<HeldAnswer>& held_answer() { return held_answer_; }
  bool in_transaction() const;  // one of several statements

  Failure join(handlerton* engine);  // a statement uses a table
  void leave(Participant& table);    // ... no longer
  void begin_snapshot(handlerton* engine);

  Result<std::shared_ptr<client::Cluster>> connection();
  void will_lock();                    // the statement may wait for locks
  void note_use(TableId table);        // the statement may lock rows of it
  bool has_used(TableId table) const;  // an earlier statement of the transaction has
  Failure lock_tables_if_asked();      // by the statement, for all its tables at once
  void unlock_tables_if_done();        // MariaDB has unlocked a table
  std::uint64_t table_lock() const;    // under which it changes definitions; 0 = none
  std::unique_ptr<TableCopy>& copy() { return copy_; }
  std::map<std::string, std::unique_ptr<HeldLock>>& named_locks() { return named_locks_; }

  // `collects`: it may be sent later, and its failure is then reported through Participant::blame(). `before`: the
  // row that it updates or removes.
  Failure write(Step step, bool collects, Bytes before = {});
  Failure flush();
  Failure flush_skippable();  // such rows look like written ones, and would be in the way of others
  bool awaits_verdict(const Participant& table) const { return refusable_ == &table; }  // on a collected write
  std::uint64_t count_row() { return ++rows_read_; }
  // Runs a read, and runs it again after a temporary error if the transaction can be restored.
  Failure attempt(const std::function<Failure()>& read);
  Failure settle(const Failure& failure);  // after any other call that may have sent collected writes
  Failure commit_part();                   // of a load that exceeds what one transaction may write
  int fail(const Failure& failure);        // reports it, and tells the server if the transaction is lost
  void keep_late_error() { late_error_.keep(thd_); }

  // The calls of a handlerton; `all`: for the transaction, else for the statement.
  int prepare();
  int commit(bool all);
  int roll_back(bool all);
  int set_savepoint(handler::Transaction::Mark* mark);
  int roll_back_to(handler::Transaction::Mark mark);

 private:
  explicit Session(THD* thd);
  Failure connect();
  void choose_isolation();
  void mark_statement();
  Failure apply(const Step& step, bool collects);
  Failure find_culprit(const Failure& failure);
  bool restore(const Failure& failure);
  Failure replay();
  Failure commit_transaction();
  Failure commit_statement();
  Failure explain(const Failure& failure);
  void forget_claims();
  void end_statement();
  void end_transaction();

  THD* thd_;
  std::optional<HeldAnswer> held_answer_;
  LateError late_error_;
  std::shared_ptr<client::Cluster> cluster_;
  std::uint64_t pool_generation_ = 0;
  Version known_version_ = 0;
  handler::Transaction x_;
  std::vector<TableId> used_;
  std::unique_ptr<HeldLock> locked_tables_;
  std::map<std::string, std::unique_ptr<HeldLock>> named_locks_;
  query_id_t locking_query_ = 0;
  std::unique_ptr<TableCopy> copy_;
  Failure snapshot_failure_;  // the next statement gets it
  bool in_statement_ = false;
  bool had_moment_ = false;                               // before the statement
  bool has_level_ = false;                                // the transaction has chosen it
  handler::Transaction::Mark statement_ = 0, batch_ = 0;  // 0 = none
  std::vector<Step> steps_;  // all of the statement while it is repeatable, else those of the batch
  std::vector<handler::Transaction::TakenLock> locks_;  // that it has taken while it is repeatable
  std::size_t sent_ = 0;                                // the steps before the batch
  const Participant* refusable_ = nullptr;              // whose writes in the batch are
  handler::BatchOrder order_;
  std::uint64_t rows_read_ = 0;
  bool repeatable_ = false, replays_ = false;
  Time first_failure_ = 0;
  std::uint64_t parts_ = 0;  // that the statement has committed
};

}  // namespace ndb::mariadb
