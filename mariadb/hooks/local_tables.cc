#include "local_tables.h"

#include <fstream>
#include <set>

#include "dictionary.h"
#include "local_objects.h"
#include "meta/names.h"
#include "settings.h"
#include "standing.h"
#include "statement.h"

namespace ndb::mariadb {
namespace {

std::mutex hiding_mutex;
std::set<std::pair<std::string, std::string>> hiding_tables;
std::atomic<bool> any_table_hides{false};

bool names_an_engine(const LEX& lex) {
  return lex.sql_command == SQLCOM_CREATE_TABLE || lex.sql_command == SQLCOM_CREATE_SEQUENCE ||
         (lex.sql_command == SQLCOM_ALTER_TABLE && (lex.create_info.used_fields & HA_CREATE_USED_ENGINE) != 0);
}

bool is_substituted(int type) { return type == DB_TYPE_INNODB || type == DB_TYPE_MYISAM || type == DB_TYPE_ARIA; }
bool is_substituted(const handlerton* engine) { return engine != nullptr && is_substituted(engine->db_type); }

// As the table's .frm file has it. Nothing: there is no such file, or it is that of a view.
std::optional<int> local_engine_type(const TableName& name) {
  constexpr std::size_t kEngineByte = 3, kPartitionEngineByte = 61;
  char path[FN_REFLEN + 1], head[kPartitionEngineByte + 1] = {};
  build_table_filename(path, sizeof path - 1, name.database.c_str(), name.table.c_str(), reg_ext, 0);
  if (!std::ifstream(path).read(head, sizeof head) || !is_binary_frm_header(reinterpret_cast<uchar*>(head))) return {};
  return static_cast<uchar>(head[head[kEngineByte] == DB_TYPE_PARTITION_DB ? kPartitionEngineByte : kEngineByte]);
}

// Null: it is not known yet.
handlerton* requested_engine(THD* thd) {
  const LEX& lex = *thd->lex;
  if (!lex.create_info.like())
    return lex.create_info.db_type != nullptr ? lex.create_info.db_type : ha_default_handlerton(thd);
  const TABLE_LIST* model = lex.query_tables->next_global;
  return model != nullptr && model->table != nullptr ? model->table->file->partition_ht() : nullptr;
}

void substitute_in(partition_element& partition, handlerton* engine) {
  if (is_substituted(partition.engine_type)) partition.engine_type = engine;
  for (partition_element& part : items_of(partition.subpartitions)) substitute_in(part, engine);
}

void substitute_in_partitions(THD* thd, handlerton* engine) {
  partition_info* partitions = thd->lex->sql_command == SQLCOM_CREATE_TABLE ? thd->work_part_info : thd->lex->part_info;
  if (partitions == nullptr) return;
  if (is_substituted(partitions->default_engine_type)) partitions->default_engine_type = engine;
  for (partition_element& partition : items_of(partitions->partitions)) substitute_in(partition, engine);
}

std::string hiding_text(const char* own_kind, const TableName& name, const char* hidden_kind = "table") {
  return fmt::format("this server's own {} {}.{} hides the cluster's {} of that name; rename or drop it", own_kind,
                     name.database, name.table, hidden_kind);
}

// Null: this server has nothing of its own with that name.
const char* own_kind_of(const TableName& name) {
  if (is_local_table(name)) return "table";
  const bool is_view = is_view_file(path_of(name.database, name.table, reg_ext));
  return is_view && !standing().is_shared({"VIEW", name.database, name.table}) ? "view" : nullptr;
}

void warn_if_name_hides(THD* thd, const TableName& name) {
  const auto catalog = dictionary().catalog();
  std::unique_lock lock(hiding_mutex);
  const auto known = hiding_tables.find({name.database, name.table});
  if (known == hiding_tables.end() || !catalog) return;
  if (const char* kind = find_table(**catalog, name) != nullptr ? own_kind_of(name) : nullptr)
    return lock.unlock(), warn(thd, hiding_text(kind, name));
  hiding_tables.erase(known);
  any_table_hides = !hiding_tables.empty();
}

}  // namespace

bool is_system_database(std::string_view name) {
  constexpr std::string_view kNames[] = {"mysql", "sys", "performance_schema", "information_schema",
                                         meta::kInfoDatabase};
  return std::ranges::any_of(kNames, [&](std::string_view system) { return same_name(name, system); });
}

bool is_shared_database(const meta::Catalog& catalog, std::string_view name) {
  return !is_system_database(name) && (name == meta::kDefaultDatabase || find_database(catalog, name) != nullptr);
}

bool is_local_table(const TableName& name) {
  const std::optional<int> type = local_engine_type(name);
  if (!type) return false;
  const auto is_of = [&](const handlerton* engine) { return engine != nullptr && *type == engine->db_type; };
  return !is_of(ndbcluster_hton) && !is_of(ndb_hton);
}

bool may_choose_cluster_engine(THD* thd) {
  if (!names_an_engine(*thd->lex)) return false;
  const handlerton* requested = requested_engine(thd);
  if (is_ours(requested)) return true;
  if (is_system_database(view_of(thd->lex->query_tables->db))) return false;
  if (requested == nullptr || thd->variables.enforced_table_plugin != nullptr) return true;
  return is_substituted(requested) && settings::local_tables(thd) == settings::LocalTables::ndb;
}

void substitute_engine(THD* thd, const char* database) {
  if (thd == nullptr || !names_an_engine(*thd->lex) || settings::local_tables(thd) != settings::LocalTables::ndb)
    return;
  const TABLE_LIST* table = thd->lex->query_tables;
  if (database == nullptr && table != nullptr) database = table->db.str;
  if (notes_of(thd).is_engine_substituted || database == nullptr || thd->lex->tmp_table() ||
      is_system_database(database))
    return;
  handlerton* requested = requested_engine(thd);
  if (is_ours(requested) && !thd->lex->create_info.like()) substitute_in_partitions(thd, requested);
  if (!is_substituted(requested)) return;
  system_variables& session = thd->variables;
  if (session.enforced_table_plugin != nullptr && !is_ours(plugin_hton(session.enforced_table_plugin))) return;
  notes_of(thd).is_engine_substituted = true;
  Statement::of(thd).finally([&session, mode = session.sql_mode, enforced = session.enforced_table_plugin] {
    session.sql_mode |= mode & MODE_NO_ENGINE_SUBSTITUTION;
    session.enforced_table_plugin = enforced;
  });
  session.sql_mode &= ~MODE_NO_ENGINE_SUBSTITUTION;
  session.enforced_table_plugin = plugin_int_to_ref(hton2plugin[ndbcluster_hton->slot]);
  substitute_in_partitions(thd, ndbcluster_hton);
}

void substitute_in_new_partitions(const TABLE& opened) {
  THD* thd = opened.in_use;
  if (names_an_engine(*thd->lex) || settings::local_tables(thd) != settings::LocalTables::ndb) return;
  const TABLE_LIST* altered = thd->lex->query_tables;
  if (altered != nullptr && altered->table == &opened) substitute_in_partitions(thd, opened.file->ht);
}

bool asks_for_myisam_or_aria(THD* thd) {
  if (!names_an_engine(*thd->lex)) return false;
  const handlerton* engine = requested_engine(thd);
  return is_substituted(engine) && engine->db_type != DB_TYPE_INNODB;
}

void warn_of_changed_meaning(THD* thd, const TABLE_SHARE& share, const meta::Table& t) {
  const auto differs = [thd](const char* how) { warn(thd, fmt::format("unlike in MyISAM and Aria, {}", how)); };
  if (share.next_number_keypart != 0) differs("AUTO_INCREMENT has one counter for the table, not one for each group");
  if (!t.foreign.empty()) differs("the table's foreign keys are enforced");
  if (!t.fulltext.empty()) differs("full-text searches have InnoDB's stop words, word lengths and ranks");
  if (share.row_type == ROW_TYPE_FIXED || share.row_type == ROW_TYPE_PAGE || share.key_block_size != 0)
    differs("CREATE TEMPORARY TABLE .. LIKE fails with this ROW_FORMAT or KEY_BLOCK_SIZE");
}

void warn_of_new_local_table(THD* thd) {
  const LEX& lex = *thd->lex;
  if (!names_an_engine(lex) || lex.tmp_table() || lex.query_tables == nullptr || thd->is_error() ||
      settings::local_tables(thd) == settings::LocalTables::allow)
    return;
  const TableName name{std::string(view_of(lex.query_tables->db)), std::string(view_of(lex.query_tables->table_name))};
  const auto catalog = dictionary().catalog();
  if (!catalog || !is_shared_database(**catalog, name.database) || !is_local_table(name)) return;
  const bool setting_helps = settings::local_tables(thd) != settings::LocalTables::ndb &&
                             is_substituted(local_engine_type(name).value_or(DB_TYPE_UNKNOWN));
  warn(thd, fmt::format("table {}.{} exists only on this server; ENGINE=NDB{} shares it", name.database, name.table,
                        setting_helps ? " or ndb_local_tables=NDB" : ""));
}

void find_hidden_tables(const meta::Catalog* before, const meta::Catalog& now) {
  const meta::Tables::Map none;
  (before != nullptr ? before->tables.map() : none)
      .differences(now.tables.map(), [&](TableId, const auto* old, const auto* t) {
        if (t == nullptr || (*t)->owner != 0 || (old != nullptr && (*old)->name == (*t)->name)) return;
        const TableName name = TableName::of(**t);
        const char* kind = own_kind_of(name);
        if (kind == nullptr) return;
        sql_print_warning("NDB: %s", hiding_text(kind, name).c_str());
        const std::lock_guard lock(hiding_mutex);
        hiding_tables.emplace(name.database, name.table);
        any_table_hides = true;
      });
}

void warn_if_it_hides(THD* thd, std::string_view database, std::string_view table) {
  if (!any_table_hides || settings::local_tables(thd) == settings::LocalTables::allow) return;
  warn_if_name_hides(thd, {std::string(database), std::string(table)});
  for (const TABLE_LIST* used = thd->lex->query_tables; used != nullptr; used = used->next_global) {
    const bool begins_with_it = used->next_global != nullptr && view_of(used->next_global->table_name) == table;
    if (used->view != nullptr && begins_with_it)
      warn_if_name_hides(thd, {std::string(view_of(used->view_db)), std::string(view_of(used->view_name))});
  }
}

void log_hidden_view(const TableName& name) {
  sql_print_warning("NDB: %s", hiding_text("table", name, "view").c_str());
}

}  // namespace ndb::mariadb
