#include "hiding_tables.h"

#include <mutex>

#include "local_objects.h"
#include "local_tables.h"
#include "rename_pairs.h"
#include "standing.h"
#include "statement.h"

namespace ndb::mariadb {
namespace {

std::mutex hidden_views_mutex;
std::vector<TableName> hidden_views;
std::atomic<bool> any_view_is_hidden{false};

bool is_hidden_view(const TableName& name) {
  if (!any_view_is_hidden) return false;
  const std::lock_guard lock(hidden_views_mutex);
  return std::ranges::any_of(hidden_views, [&](const TableName& view) { return view.is(name); });
}

// Null: this server has nothing of its own with that name.
const char* own_kind_of(const TableName& name) {
  if (is_local_table(name)) return "table";
  const bool is_view = is_view_file(path_of(name.database, name.table, reg_ext));
  return is_view && !standing().is_shared({"VIEW", name.database, name.table}) ? "view" : nullptr;
}

// REQUIRES: the cluster has the name.
Failure check_not_hidden(const TableName& name, const char* kind_in_cluster) {
  const char* own_kind = own_kind_of(name);
  if (own_kind == nullptr) return {};
  const char* remedy = is_local_table(name) ? "rename or drop it" : "drop it";
  return {Error::illegal_change, fmt::format("this server's own {} {}.{} hides the cluster's {} of that name; {}",
                                             own_kind, name.database, name.table, kind_in_cluster, remedy)};
}

Failure check_hides_nothing(const TableName& name) {
  const auto catalog = dictionary().catalog();
  if (catalog && find_table(**catalog, name) != nullptr) return check_not_hidden(name, "table");
  return is_hidden_view(name) ? check_not_hidden(name, "view") : Failure{};
}

// A hit in the query cache would open no table.
void announce_hiding(const Failure& hiding) {
  if (!hiding) return;
  sql_print_warning("NDB: %s", hiding.text.c_str());
  if (query_cache.queries_in_cache != 0) query_cache.flush();
}

bool only_drops_or_renames(const LEX& lex) {
  if (has_trait(lex, kChangesAllNamed) || lex.sql_command == SQLCOM_DROP_DB) return true;
  return lex.sql_command == SQLCOM_ALTER_TABLE && lex.alter_info.flags == ALTER_RENAME &&
         lex.alter_info.partition_flags == 0;
}

bool may_be_lasting(THD* thd, const TABLE_LIST& named) {
  if (named.db.str == nullptr || named.derived != nullptr || named.with != nullptr) return false;
  const bool is_created = has_trait(*thd->lex, kCreatesName) && &named == thd->lex->query_tables;
  return is_created ? !thd->lex->tmp_table() : thd->find_tmp_table_share(&named) == nullptr;
}

Failure check_open_tables(const THD& thd) {
  for (const TABLE* table = thd.open_tables; table != nullptr; table = table->next) {
    const TABLE_SHARE& share = *table->s;
    if (is_ours(share.db_type())) continue;
    if (Failure failure = check_hides_nothing({share.db.str, share.table_name.str})) return failure;
  }
  for (const TABLE_LIST* used = thd.lex->query_tables; used != nullptr; used = used->next_global) {
    if (used->view == nullptr) continue;
    if (Failure failure = check_hides_nothing({used->view_db.str, used->view_name.str})) return failure;
  }
  return {};
}

}  // namespace

void find_hidden_tables(const meta::Catalog* before, const meta::Catalog& now) {
  const meta::Tables::Map none;
  (before != nullptr ? before->tables.map() : none)
      .differences(now.tables.map(), [&](TableId, const auto* old, const auto* t) {
        if (t == nullptr || (*t)->owner != 0 || (old != nullptr && (*old)->name == (*t)->name)) return;
        announce_hiding(check_not_hidden(TableName::of(**t), "table"));
      });
}

void note_view_of_cluster(const TableName& name, bool is_hidden) {
  if (is_hidden == is_hidden_view(name)) return;
  {
    const std::lock_guard lock(hidden_views_mutex);
    std::erase_if(hidden_views, [&](const TableName& view) { return view.is(name); });
    if (is_hidden) hidden_views.push_back(name);
    any_view_is_hidden = !hidden_views.empty();
  }
  if (is_hidden) announce_hiding(check_not_hidden(name, "view"));
}

Failure check_names_hide_nothing(THD* thd) {
  if (only_drops_or_renames(*thd->lex)) return {};
  for (const TABLE_LIST* named = thd->lex->query_tables; named != nullptr; named = named->next_global) {
    if (!may_be_lasting(thd, *named)) continue;
    Failure failure = check_hides_nothing(name_in(*named));
    if (failure && has_some_privilege(thd, name_in(*named))) return failure;
  }
  return {};
}

// information_schema opens each table as SHOW COLUMNS does. A table that changes its engine is in both for a moment.
void refuse_hiding_tables(THD* thd) {
  const LEX& lex = *thd->lex;
  if (lex.sql_command == SQLCOM_SHOW_FIELDS || has_trait(lex, kAltersTable) || only_drops_or_renames(lex)) return;
  if (!has_statement(*thd) || thd->is_error()) return;
  if (const Failure failure = check_open_tables(*thd)) veto_statement(thd, failure);
}

void refuse_hiding_handler(THD* thd, const mysql_event_table& locked) {
  if (thd->lex->sql_command != SQLCOM_HA_READ) return;
  if (const Failure failure = check_hides_nothing({locked.database.str, locked.table.str}))
    veto_statement(thd, failure);
}

}  // namespace ndb::mariadb
