#include "statement.h"

#include "database_statements.h"
#include "ineffective_settings.h"
#include "local_census.h"
#include "local_tables.h"
#include "mysql_collations.h"
#include "named_locks.h"
#include "object_statements.h"
#include "read_lock.h"
#include "session.h"
#include "snapshot_isolation.h"
#include "table_copy.h"
#include "stop_points.h"

namespace ndb::mariadb {
namespace {

// An action may add further ones.
void run_newest_first(std::vector<Statement::Action>& actions) {
  while (!actions.empty()) {
    const Statement::Action action = std::move(actions.back());
    actions.pop_back();
    contain(action);
  }
}

}  // namespace

// MariaDB destroys a statement's items between its execution and its answer. This is the last of them.
class Statement::Epilogue final : public Item_null {
 public:
  static const Epilogue* append(THD* thd) {
    Item* others = std::exchange(thd->free_list, nullptr);
    SCOPE_EXIT([&] { thd->free_list = others; });
    Item** end = &others;
    while (*end != nullptr) end = &(*end)->next;
    auto* epilogue = new Epilogue(thd);
    *end = epilogue;
    return epilogue;
  }

  // thd->mem_root may be a short-lived one just now.
  static void* operator new(std::size_t bytes) { return ::operator new(bytes); }
  static void operator delete(void* place) { ::operator delete(place); }

  void cleanup() override {
    if (Statement* statement = existing(current_thd)) contain([&] { statement->end_by(*this); });
  }

 private:
  explicit Epilogue(THD* thd) : Item_null(thd) {}
};

bool has_statement(const THD& thd) {
  const enum_server_command command = thd.get_command();
  if (command == COM_QUERY || command == COM_STMT_EXECUTE || command == COM_STMT_BULK_EXECUTE) return true;
  return thd.spcont != nullptr || thd.slave_thread || thd.bootstrap;
}

bool may_define(const LEX& lex) { return may_commit_implicitly(lex) || families_of(lex) != 0; }

Statement::Statement(THD* thd) : thd_(thd) {}
Statement::~Statement() = default;

Statement& Statement::of(THD* thd) { return Session::of(thd).statement(); }

Statement* Statement::existing(THD* thd) {
  Session* session = thd != nullptr ? Session::existing(thd) : nullptr;
  return session != nullptr ? &session->statement() : nullptr;
}

std::uint64_t Statement::table_lock() const {
  if (rewrite_lock_ != nullptr) return rewrite_lock_->id();
  const HeldLock* lock = copy_ != nullptr ? copy_->lock() : nullptr;
  return lock != nullptr ? lock->id() : 0;
}

// ---- frames

void Statement::Frame::enter(Phase next) {
  switch (next) {
    case Phase::admitted:  // MariaDB reports no end for an expression or an event of rows
      NDB_CHECK(!has_work());
      NDB_CHECK(final_actions.empty());
      NDB_CHECK(later_actions.empty());
      break;
    case Phase::opened:
      NDB_CHECK(phase == Phase::admitted);
      break;
    case Phase::executed:
      NDB_CHECK(phase <= Phase::opened);
      break;
    case Phase::published:
      NDB_CHECK(phase == Phase::executed);
      NDB_CHECK(final_actions.empty());
      break;
    case Phase::answered:
      NDB_CHECK(phase == Phase::published);
      break;
  }
  phase = next;
}

// Nothing announces that a program has returned, so a new one takes the place of those that owe nothing.
Statement::Frame& Statement::frame_of_program() {
  const auto found = std::ranges::find(inner_.rbegin(), inner_.rend(), thd_->spcont, &Frame::program);
  if (found != inner_.rend()) return *found;
  while (!inner_.empty() && !inner_.back().has_work()) inner_.pop_back();
  Frame& added = inner_.emplace_back();
  added.program = thd_->spcont;
  return added;
}

Statement::Frame& Statement::frame() {
  Frame& innermost = thd_->spcont == nullptr ? outermost_ : frame_of_program();
  if (innermost.query == thd_->query_id || innermost.has_work()) return innermost;
  innermost.query = thd_->query_id;
  innermost.notes = {};
  innermost.enter(Phase::admitted);
  return innermost;
}

// A statement that runs again keeps its id.
Statement::Frame& Statement::running_frame() {
  Frame& innermost = frame();
  if (innermost.phase >= Phase::published) innermost.enter(Phase::admitted);
  return innermost;
}

void Statement::open() {
  Frame& innermost = running_frame();
  if (innermost.phase == Phase::admitted) innermost.enter(Phase::opened);
}

// ---- the end

void Statement::end_promptly() {
  Frame& innermost = running_frame();
  if (!innermost.has_work()) innermost.epilogue = Epilogue::append(thd_);
}

void Statement::finally(Action action) {
  end_promptly();
  frame().final_actions.push_back(std::move(action));
}

void Statement::after_publication(Action action) {
  end_promptly();
  frame().later_actions.push_back(std::move(action));
}

void Statement::share_definitions() {
  if (!may_define(*thd_->lex)) return;
  if (change_.is_open) pause_point(thd_, "statement.executed");
  finish_object_change(thd_);  // a database that is replaced loses its objects first
  if (!thd_->bootstrap) publish_defined_database(thd_);
  warn_of_new_local_table(thd_);
  if (kind_of(*thd_->lex).claims_with != NO_ACL) local_census().outdate();
  note_replaced_collation(thd_);
}

void Statement::end(Frame& ending) {
  const bool has_run = !thd_->stmt_arena->is_stmt_prepare();
  ending.enter(Phase::executed);
  ending.epilogue = nullptr;
  run_newest_first(ending.final_actions);
  if (&ending == &outermost_) contain([this] { Session::of(thd_).borrowed_numbers().give_back(); });
  if (has_run) {
    contain([this] {
      admit_end(thd_);
      release_ended_names(thd_);
      follow_read_lock(thd_);
      if (!has_statement(*thd_)) return;
      snapshot_isolation::note_assignment(thd_);
      warn_of_ineffective_settings(thd_);
      share_definitions();
      Session::of(thd_).log_position().end_statement();
    });
  }
  const auto publish_and_unlock = [&] {
    run_newest_first(ending.final_actions);
    contain([this] { end_change(thd_); });
  };
  publish_and_unlock();
  if (!ending.later_actions.empty()) {
    run_newest_first(ending.later_actions);
    publish_and_unlock();
  }
  ending.notes = {};
  ending.query = thd_->query_id;
  ending.enter(Phase::published);
  if (!has_run) ending.enter(Phase::admitted);  // EXECUTE IMMEDIATE runs it next
}

void Statement::end() {
  Frame& innermost = frame();
  if (innermost.phase == Phase::answered) innermost.enter(Phase::admitted);
  if (innermost.phase < Phase::executed) end(innermost);
}

void Statement::answer() {
  end();
  Frame& innermost = frame();
  if (innermost.phase == Phase::published) innermost.enter(Phase::answered);
}

// Another hook may have come first.
void Statement::end_by(const Epilogue& epilogue) {
  if (outermost_.epilogue == &epilogue) {
    end(outermost_);
    return repetition_.run_if_requested(thd_);
  }
  const auto found = std::ranges::find(inner_, &epilogue, &Frame::epilogue);
  if (found != inner_.end()) end(*found);
}

}  // namespace ndb::mariadb
