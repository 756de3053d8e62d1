#include "statement_change.h"

#include "dictionary.h"
#include "session.h"
#include "statement.h"

namespace ndb::mariadb {
namespace {

StatementChange& open_change(THD* thd) {
  Statement::of(thd).end_promptly();
  StatementChange& change = Statement::of(thd).change();
  if (!std::exchange(change.is_open, true)) change.own_definitions = std::make_unique<OwnDefinitions>();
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
  if (!catalog || !Statement::of(thd).change().locked.empty()) return {};
  std::vector<const meta::Table*> tables;
  for (const TABLE_LIST* t = thd->lex->query_tables; t != nullptr; t = t->next_global)
    tables.push_back(find_table(**catalog, {std::string(view_of(t->db)), std::string(view_of(t->table_name))}));
  if (has_trait(*thd->lex, kMayDropDatabase))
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
  StatementChange& open = Statement::of(thd).change();
  if (!open.is_open || thd->in_sub_stmt != 0) return;
  const StatementChange change = std::exchange(open, {});
  if (!change.changed) return;
  if (const Failure failure = publish(thd, *change.changed))
    warn(thd, "the change is made, but the other servers have not confirmed it: " + failure.sentence());
}

}  // namespace ndb::mariadb
