#include "statement_change.h"

#include "dictionary.h"
#include "session.h"
#include "statement_hooks.h"

namespace ndb::mariadb {
namespace {

// Such a statement gives its change to the cluster only when it has ended, and needs its locks until then.
bool shares_afterwards(const StatementChange& change, enum_sql_command command) {
  if (command == SQLCOM_CREATE_TRIGGER || command == SQLCOM_DROP_TRIGGER) return true;
  if (command == SQLCOM_ALTER_TABLE) return true;  // a table from another engine brings its triggers
  return std::ranges::count(change.locked, servers::Space::objects, &servers::Resource::space) != 0;
}

// A statement that has its outcome may be past its epilogues. Then finish_statement() is running, or will.
StatementChange& open_change(THD* thd) {
  StatementChange& change = Session::of(thd).change();
  if (!change.is_open) change.own_definitions = std::make_unique<OwnDefinitions>();
  if (std::exchange(change.is_open, true) || thd->get_stmt_da()->is_set()) return change;
  after_statement(thd, [thd, &change, command = thd->lex->sql_command] {
    if (thd->spcont == nullptr && shares_afterwards(change, command)) finish_statement(thd);
    end_change(thd);
  });
  return change;
}

bool is_locked_exclusively(THD* thd, const TableName& name) {
  if (std::max(name.database.size(), name.table.size()) > NAME_LEN) return false;
  return thd->mdl_context.is_lock_owner(MDL_key::TABLE, name.database.c_str(), name.table.c_str(), MDL_EXCLUSIVE);
}

}  // namespace

// Without the right to a lock, the cluster will refuse the change itself.
Failure lock_for_change(THD* thd, ClusterLock::Resources resources) {
  if (!membership().is_active()) return {};
  StatementChange& change = open_change(thd);
  if (std::ranges::any_of(change.locks, &ClusterLock::is_lost)) return {Error::fenced, {}};
  if (Failure f = Session::of(thd).check_locks()) return f;
  const servers::Resource right = servers::Resource::right_to_change();
  const auto readers = std::ranges::count(resources, servers::Mode::shared, &servers::Resource::mode);
  if (readers == 0 || readers < std::ssize(resources)) resources.push_back(right);
  if (std::ranges::all_of(resources, [&](const servers::Resource& r) { return change.locked.contains(r); })) return {};
  if (change.refusal) return change.refusal;
  auto lock = ClusterLock::take(thd, resources);
  if (!lock && lock.error() != Error::no_write_right) return change.refusal = lock.failure();
  if (lock && *lock != nullptr) change.locks.push_back(std::move(*lock));
  change.locked.insert(resources.begin(), resources.end());
  return Session::of(thd).check_locks();
}

Failure lock_named_tables_for_change(THD* thd) {
  const auto catalog = dictionary().catalog();
  if (!catalog || !Session::of(thd).change().locked.empty()) return {};
  std::vector<const meta::Table*> tables;
  for (const TABLE_LIST* t = thd->lex->query_tables; t != nullptr; t = t->next_global)
    tables.push_back(find_table(**catalog, {std::string(view_of(t->db)), std::string(view_of(t->table_name))}));
  if (thd->lex->sql_command == SQLCOM_DROP_DB || thd->lex->sql_command == SQLCOM_CREATE_DB)
    tables = tables_in(**catalog, TableName{std::string(view_of(thd->lex->name)), {}}.cluster_database());
  ClusterLock::Resources resources;
  for (const meta::Table* t : tables) {
    if (t == nullptr || resources.size() == meta::kLockedTablesMax) continue;
    if (is_locked_exclusively(thd, TableName::of(*t)))
      resources.push_back(servers::Resource::of(*t, servers::Mode::exclusive));
  }
  return lock_for_change(thd, std::move(resources));
}

void note_change(THD* thd, Changed what) {
  StatementChange& change = open_change(thd);
  change.changed = std::max(change.changed.value_or(what), what);
}

void end_change(THD* thd) {
  Session* session = Session::existing(thd);
  if (session == nullptr || !session->change().is_open || thd->in_sub_stmt != 0) return;
  const StatementChange change = std::exchange(session->change(), {});
  if (!change.changed) return;
  if (const Failure failure = publish(thd, *change.changed))
    warn(thd, "the change is made, but the other servers have not confirmed it: " + failure.sentence());
}

}  // namespace ndb::mariadb
