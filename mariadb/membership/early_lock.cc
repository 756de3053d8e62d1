#include "early_lock.h"

#include "dictionary.h"
#include "session.h"

namespace ndb::mariadb {

// MariaDB would lock the tables that are only read one by one, as it opens them, and strengthen those locks afterwards.
// It must not wait for any of that under the cluster's lock.
Failure lock_before_opening(THD* thd) {
  if (thd->lex->sql_command != SQLCOM_LOCK_TABLES || !membership().is_active()) return {};
  const auto catalog = dictionary().catalog();
  if (!catalog || Statement::of(thd).change().is_open) return Statement::of(thd).change().refusal;
  ClusterLock::Resources resources;
  for (const TABLE_LIST* named = thd->lex->query_tables; named != nullptr; named = named->next_global) {
    const bool is_temporary = named->table != nullptr && named->table->s->tmp_table != NO_TMP_TABLE;
    if (is_temporary || named->prelocking_placeholder != TABLE_LIST::PRELOCK_NONE) continue;
    const meta::Table* t =
        find_table(**catalog, {std::string(view_of(named->db)), std::string(view_of(named->table_name))});
    if (t == nullptr) continue;
    const enum_mdl_type type = named->mdl_request.type;
    MDL_request request;
    MDL_REQUEST_INIT_BY_KEY(&request, &named->mdl_request.key, type == MDL_SHARED_READ ? MDL_SHARED_READ_ONLY : type,
                            MDL_TRANSACTION);
    if (thd->mdl_context.try_acquire_lock(&request) || request.ticket == nullptr) return {};
    resources.push_back(servers::Resource::of(
        *t, named->lock_type >= TL_FIRST_WRITE ? servers::Mode::exclusive : servers::Mode::shared));
  }
  if (resources.empty() || resources.size() > meta::kLockedTablesMax / 2) return {};
  return lock_for_change(thd, std::move(resources));
}

bool has_early_lock(THD* thd) {
  if (thd->lex->sql_command != SQLCOM_LOCK_TABLES) return false;
  const StatementChange& change = Statement::of(thd).change();
  return change.is_open && !change.changed && thd->locked_tables_mode == LTM_NONE;
}

void drop_early_lock(THD* thd) {
  if (has_early_lock(thd)) end_change(thd);
}

}  // namespace ndb::mariadb
