// The outermost statement that a session runs, and all that lasts for as long as it does. The statements of its
// triggers and routines are frames inside it. MariaDB's hooks only report events to it (statement_hooks.h).
//
//   admitted    it may run (admission.h)
//   opened      it has locked a table of the engine
//   executed    MariaDB has closed its tables. Its final actions run, the newest first, and it shares the objects that
//               it has changed. It can still fail.
//   ========    the other servers confirm its changes, and its locks on them end
//   published   the client may hear of it
//   answered    whatever follows is another statement, even if it has the same id
//
// Each frame passes through these phases. No single hook reaches the end of every statement in time, so the first one
// that does calls end(), and the later calls do nothing.
#pragma once
#include "server.h"

#include <deque>

#include "admission.h"
#include "late_error.h"
#include "repetition.h"
#include "shortcuts.h"
#include "statement_change.h"
#include "table_facts.h"

namespace ndb::schema {
struct AlterFacts;
struct AlterPlan;
}  // namespace ndb::schema

namespace ndb::mariadb {

class HeldLock;
class ObjectClaim;
class Renames;
class TableCopy;

// What one call of MariaDB leaves for a later call in the same frame.
struct StatementNotes {
  std::optional<StatementTraits> traits;
  std::optional<TableSizes> sizes;
  std::optional<std::string> table_to_fill;  // the path of the new table of CREATE .. SELECT
  std::optional<std::string> arrival;        // the held copy of a table from another engine
  std::shared_ptr<const schema::AlterFacts> alter_facts;
  std::shared_ptr<const schema::AlterPlan> alter_plan;  // for these
  std::shared_ptr<Renames> renames;
  std::shared_ptr<ObjectClaim> object_claim;
  std::shared_ptr<const meta::Catalog> before_drop;  // DROP DATABASE has dropped the cluster's part at once
  std::string refused_drop;                          // the path of its table
  bool has_claimed_names = false;
  bool has_waited_for_lease = false;  // in vain
  bool is_engine_substituted = false;
  bool claims_auto_partitioning = false;
  bool are_tables_final = false;  // the cluster has made the ALTER TABLE; MariaDB's further calls are for its files
  bool is_discovering = false;    // by a CREATE TABLE that the engine has written
  bool is_listing_tables = false;
};

class Statement {
 public:
  using Action = std::function<void()>;

  static Statement& of(THD* thd);
  static Statement* existing(THD* thd);  // `thd` may be null
  explicit Statement(THD* thd);
  ~Statement();

  // ---- events of the innermost frame
  void open();
  void end();
  void answer();  // ends it, unless that is done

  // ---- work for the end of the innermost frame
  void finally(Action action);
  void after_publication(Action action);
  void end_promptly();  // as soon as MariaDB has executed it; the two above imply that

  StatementNotes& notes() { return frame().notes; }
  Admission& admission() { return admission_; }
  Repetition& repetition() { return repetition_; }
  LateError& late_error() { return late_error_; }

  // ---- its locks in the cluster
  StatementChange& change() { return change_; }
  std::unique_ptr<TableCopy>& copy() { return copy_; }
  std::unique_ptr<HeldLock>& rewrite_lock() { return rewrite_lock_; }  // table_rewrite.h
  std::uint64_t table_lock() const;                                    // of these two; 0 = none

 private:
  enum class Phase : std::uint8_t { admitted, opened, executed, published, answered };
  class Epilogue;

  struct Frame {
    const sp_rcontext* program = nullptr;  // null: the outermost one
    query_id_t query = 0;
    Phase phase = Phase::answered;
    const Epilogue* epilogue = nullptr;
    std::vector<Action> final_actions, later_actions;
    StatementNotes notes;

    bool has_work() const { return epilogue != nullptr || phase == Phase::executed; }
    void enter(Phase next);
  };

  Frame& frame();
  Frame& frame_of_program();
  Frame& running_frame();
  void end(Frame& ending);
  void end_by(const Epilogue& epilogue);
  void share_definitions();

  THD* thd_;
  Frame outermost_;
  std::deque<Frame> inner_;  // the innermost is at the back
  Admission admission_;
  Repetition repetition_;
  LateError late_error_;
  StatementChange change_;
  std::unique_ptr<HeldLock> rewrite_lock_;
  std::unique_ptr<TableCopy> copy_;
};

inline StatementNotes& notes_of(THD* thd) { return Statement::of(thd).notes(); }
bool has_statement(const THD& thd);  // false: a login, another command of the protocol, or the server's own work
bool may_define(const LEX& lex);     // anything that the other servers have to know

}  // namespace ndb::mariadb
