// What the engine keeps for one client of the server: its connection, its transaction with the buffer of its writes,
// and its table locks. It answers MariaDB's calls about transactions, and turns failures into the client's errors.
#pragma once
#include "server.h"

#include <functional>

#include "client/borrowed_numbers.h"
#include "commit_order.h"
#include "handler/seen_commits.h"
#include "handler/write_buffer.h"
#include "held_answer.h"
#include "log_position.h"
#include "row_waits.h"
#include "session_locks.h"
#include "statement.h"
#include "transaction_list.h"
#include "wire/client_names.h"
#include "write_gate.h"

namespace ndb::mariadb {

class TableWriter;

// What a hook leaves for a later one, beyond the end of a statement.
struct SessionNotes {
  bool is_logging_in = false;
  bool is_limited_to_one_statement = false;   // until the rewritten query has ended
  bool is_event_run_decided = false;          // each run has a session of its own
  bool has_warned_of_repeats = false;         // a replica's thread has
  bool is_position_only_local_write = false;  // of its present transaction
};

class Session {
 public:
  static Session& of(THD* thd);
  static Session* existing(THD* thd);
  static void close(THD* thd);
  ~Session();

  handler::Transaction& transaction() { return x_; }
  handler::WriteBuffer& buffer() { return buffer_; }
  handler::WriteBuffer& source_buffer();  // of a second transaction, which only locks (read_lock_mode.h)
  Statement& statement() { return statement_; }
  SessionNotes& notes() { return notes_; }
  std::optional<HeldAnswer>& held_answer() { return held_answer_; }
  bool in_transaction() const;  // one of several statements

  Failure join();                                                                  // a statement uses a table
  bool shares_batch_with_triggers() const { return shares_batch_with_triggers_; }  // the outermost statement does
  void add_writer(TableWriter* writer) { writers_.push_back(writer); }
  void remove_writer(TableWriter* writer) noexcept { std::erase(writers_, writer); }
  void begin_snapshot();
  LogPosition& log_position() { return log_position_; }

  Result<std::shared_ptr<client::Cluster>> connection();
  void will_lock();                    // the statement may wait for locks
  void note_use(TableId table);        // the statement may lock rows of it
  bool has_used(TableId table) const;  // an earlier statement of the transaction has
  Failure lock_tables_if_asked();      // by the statement, for all its tables at once
  void unlock_tables_if_done();        // MariaDB has unlocked a table
  std::uint64_t table_lock() const;    // under which it changes definitions; 0 = none
  RowWaits& row_waits() { return row_waits_; }
  SessionLocks& locks() { return locks_; }
  wire::Fence fence() const;
  Failure check_locks() const;                       // it has lost none
  Failure will_write();                              // the statement may change rows
  bool may_have_written() const { return writes_; }  // the transaction, apart from changes of definitions
  void note_target_row();                            // it has read a row of a table that it has locked for writing
  void note_insert() { seen_.note_insert(x_); }
  // For its stored programs, until the transaction or the outermost statement ends.
  client::BorrowedNumbers& borrowed_numbers() { return borrowed_numbers_; }

  template <class Request>
  Failure attempt(const Request& request) {
    return buffer_.attempt(request);
  }
  int fail(const Failure& cause);  // reports it, and tells the server if the transaction is lost
  bool has_failed_statement() const { return has_failed_statement_; }  // by fail(), not by an error of MariaDB
  bool ignores_kill() const { return ignores_kill_; }
  void keep_late_error() { statement_.late_error().keep(thd_); }

  // The calls of a handlerton; `all`: for the transaction, else for the statement.
  int prepare(bool all);
  int commit(bool all);
  int roll_back(bool all);
  int set_savepoint(handler::Transaction::Mark* mark);
  int roll_back_to(handler::Transaction::Mark mark);

 private:
  explicit Session(THD* thd);
  Failure connect();
  void choose_isolation();
  void blame_culprit();
  Failure explain_fence(const Failure& failure);
  bool refuses_commit();
  Failure begin_commit();
  int prepare_xa();
  Failure commit_writes(bool ends_transaction);
  void end_statement();
  void end_transaction();

  THD* thd_;
  std::optional<HeldAnswer> held_answer_;
  SessionNotes notes_;
  LogPosition log_position_{thd_};
  std::shared_ptr<client::Cluster> cluster_;
  std::uint64_t pool_generation_ = 0;
  Version known_version_ = 0;
  handler::Transaction x_;
  handler::WriteBuffer buffer_;
  struct Sources;
  std::unique_ptr<Sources> sources_;
  RowWaits row_waits_{thd_, x_};
  CommitOrder commit_order_{thd_};
  ListedTransaction listed_{thd_};
  std::vector<TableWriter*> writers_;
  std::vector<TableId> used_;
  std::unique_ptr<HeldLock> locked_tables_;
  SessionLocks locks_;
  Statement statement_{thd_};
  WriteGate::Pass statement_pass_{servers::Space::statements}, commit_pass_{servers::Space::commits};
  handler::SeenCommits seen_;
  client::BorrowedNumbers borrowed_numbers_;
  bool writes_ = false;  // a statement of the transaction may have
  bool ignores_kill_ = false;
  query_id_t locking_query_ = 0;
  Failure snapshot_failure_;     // the next statement gets it
  ha_rows affected_before_ = 0;  // by the earlier statements of a stored program
  bool in_statement_ = false;
  bool statement_writes_ = false;  // it may have
  bool shares_batch_with_triggers_ = false;
  bool has_failed_statement_ = false;
  bool had_moment_ = false;  // before the statement
  bool has_level_ = false;   // the transaction has chosen it
};

}  // namespace ndb::mariadb
