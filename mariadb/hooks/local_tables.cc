#include "local_tables.h"

#include <fstream>

#include "backlog.h"
#include "database_folders.h"
#include "dictionary.h"
#include "discovery.h"
#include "local_objects.h"
#include "meta/names.h"
#include "os/files.h"
#include "rename_pairs.h"
#include "settings.h"
#include "statement.h"

namespace ndb::mariadb {
namespace {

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

bool refuses_local_tables(THD* thd) {
  return settings::local_tables(thd) == settings::LocalTables::refuse && !opt_bootstrap;
}

// ---- substitution

// With REFUSE, a statement that names another engine gets here only if it has expected to find its table.
bool wants_substitute(THD* thd, const handlerton* engine, const std::string& database) {
  if (engine == nullptr || is_ours(engine)) return false;
  if (!settings::shares_objects(thd) && is_local_database(database)) return false;
  if (settings::local_tables(thd) == settings::LocalTables::ndb) return is_substituted(engine);
  return refuses_local_tables(thd) && thd->lex->sql_command != SQLCOM_ALTER_TABLE && counts_as_shared(database);
}

void substitute_in_partitions(THD* thd, handlerton* engine) {
  const bool creates = thd->lex->sql_command == SQLCOM_CREATE_TABLE;
  partition_info* partitions = creates ? thd->work_part_info : thd->lex->part_info;
  if (partitions == nullptr) return;
  const auto substitute = [&](handlerton*& named) {
    if (is_substituted(named) || (named != nullptr && thd->lex->create_info.like())) named = engine;
  };
  if (creates && partitions->default_engine_type == nullptr) partitions->default_engine_type = engine;
  substitute(partitions->default_engine_type);
  for (partition_element& partition : items_of(partitions->partitions)) {
    substitute(partition.engine_type);
    for (partition_element& part : items_of(partition.subpartitions)) substitute(part.engine_type);
  }
}

// ---- refusal

const handlerton* engine_of_partitions(const LEX& lex) {
  if (lex.part_info == nullptr) return nullptr;
  for (const partition_element& partition : items_of(lex.part_info->partitions)) {
    if (partition.engine_type != nullptr) return partition.engine_type;
    for (const partition_element& part : items_of(partition.subpartitions)) {
      if (part.engine_type != nullptr) return part.engine_type;
    }
  }
  return nullptr;
}

// By the statement or by enforce_storage_engine. Null: by neither.
const handlerton* chosen_engine(THD* thd) {
  const LEX& lex = *thd->lex;
  if (names_an_engine(lex) && thd->variables.enforced_table_plugin != nullptr)
    return plugin_hton(thd->variables.enforced_table_plugin);
  if ((lex.create_info.used_fields & HA_CREATE_USED_ENGINE) != 0) return lex.create_info.db_type;
  return lex.sql_command == SQLCOM_CREATE_TABLE ? engine_of_partitions(lex) : nullptr;
}

bool may_be_in_cluster(const TableName& name) {
  const auto catalog = dictionary().catalog();
  return !is_local_table(name) && (!catalog || find_table(**catalog, name) != nullptr);
}

bool is_unshared_local_table(const TableName& name) { return is_local_table(name) && !counts_as_shared(name.database); }

// Each of these three returns the names that the statement gives to tables of other engines, apart from those that are
// in a shared database already.
std::vector<TableName> local_names_of_create(THD* thd) {
  const LEX& lex = *thd->lex;
  const handlerton* engine = chosen_engine(thd);
  if (lex.tmp_table() || engine == nullptr || is_ours(engine)) return {};
  TableName name = name_in(*lex.query_tables);
  const bool may_find_it = lex.create_info.if_not_exists() || (!lex.create_info.or_replace() && !thd->slave_thread);
  if (may_find_it && dictionary().find(name)) return {};
  if (may_find_it && os::exists(path_of(name.database, name.table, reg_ext))) return {};
  return {std::move(name)};
}

std::vector<TableName> local_names_of_alter(THD* thd) {
  LEX& lex = *thd->lex;
  const handlerton* engine = chosen_engine(thd);
  if (is_ours(engine) || thd->find_tmp_table_share(lex.query_tables) != nullptr) return {};
  const TableName source = name_in(*lex.query_tables);
  const bool leaves_cluster = engine != nullptr && may_be_in_cluster(source);
  const bool adds_table = (lex.alter_info.partition_flags & ALTER_PARTITION_CONVERT_OUT) != 0 && is_local_table(source);
  if (!leaves_cluster && !adds_table && !is_unshared_local_table(source)) return {};
  const bool is_renamed = lex.name.str != nullptr && (lex.alter_info.partition_flags & ALTER_PARTITION_CONVERT_IN) == 0;
  if (!is_renamed) return {source};
  return {TableName{std::string(view_of(lex.first_select_lex()->db)), std::string(view_of(lex.name))}};
}

std::vector<TableName> local_names_of_rename(THD* thd) {
  std::vector<TableName> touched, local;
  for (const TABLE_LIST* pair : lasting_renames(thd)) {
    const TableName source = name_in(*pair), target = name_in(*pair->next_local);
    const auto is_source = [&](const TableName& name) { return name.is(source); };
    const bool is_original = std::ranges::none_of(touched, is_source);
    const bool is_local = is_original ? is_unshared_local_table(source) : std::erase_if(local, is_source) != 0;
    if (is_local) local.push_back(target);
    touched.insert(touched.end(), {source, target});
  }
  return local;
}

std::vector<TableName> new_local_names(THD* thd) {
  switch (thd->lex->sql_command) {
    case SQLCOM_CREATE_TABLE:
    case SQLCOM_CREATE_SEQUENCE:
      return local_names_of_create(thd);
    case SQLCOM_ALTER_TABLE:
      return local_names_of_alter(thd);
    case SQLCOM_RENAME_TABLE:
      return local_names_of_rename(thd);
    default:
      return {};
  }
}

}  // namespace

bool is_system_database(std::string_view name) {
  if (same_name(name, "performance_schema") || same_name(name, "information_schema")) return true;  // on any server
  return same_in_mariadb(name, "mysql") || same_in_mariadb(name, "sys") || same_in_mariadb(name, meta::kInfoDatabase);
}

bool is_shared_database(const meta::Catalog& catalog, std::string_view name) {
  return !is_system_database(name) && (name == meta::kDefaultDatabase || find_database(catalog, name) != nullptr);
}

bool counts_as_shared(const std::string& database) {
  if (is_system_database(database)) return false;
  const auto catalog = dictionary().catalog();
  if (database == meta::kDefaultDatabase || (catalog && is_shared_database(**catalog, database))) return true;
  return is_listed_database(database) || backlog().has_database(database) || is_unsettled_database(database);
}

bool is_local_database(const std::string& name) {
  return !counts_as_shared(name) && os::exists(in_data_directory(folder_name(name)));
}

bool is_local_table(const TableName& name) {
  const std::optional<int> type = local_engine_type(name);
  if (!type) return false;
  // MariaDB gives out the higher numbers anew at each start.
  return *type < DB_TYPE_FIRST_DYNAMIC || !is_own_frm(path_of(name.database, name.table, reg_ext));
}

bool may_choose_cluster_engine(THD* thd) {
  if (!names_an_engine(*thd->lex)) return false;
  const handlerton* requested = requested_engine(thd);
  if (is_ours(requested)) return true;
  if (is_system_database(view_of(thd->lex->query_tables->db))) return false;
  if (requested == nullptr || thd->variables.enforced_table_plugin != nullptr) return true;
  return !thd->lex->tmp_table() && wants_substitute(thd, requested, name_in(*thd->lex->query_tables).database);
}

bool has_some_privilege(THD* thd, const TableName& name) {
  const LEX_CSTRING database = lex_string(name.database), table = lex_string(name.table);
  TABLE_LIST entry;
  entry.init_one_table(&database, &table, nullptr, TL_IGNORE);
  return !check_some_access(thd, TABLE_ACLS, &entry);
}

Failure check_makes_no_local_table(THD* thd) {
  if (!refuses_local_tables(thd)) return {};
  for (const TableName& name : new_local_names(thd)) {
    if (!counts_as_shared(name.database) || !has_some_privilege(thd, name)) continue;
    return {Error::bad_definition,
            fmt::format("table {}.{} would exist only on this server; use ENGINE=NDB, or set ndb_local_tables to NDB "
                        "(InnoDB, MyISAM and Aria then mean NDB) or to ALLOW",
                        name.database, name.table)};
  }
  return {};
}

void substitute_engine(THD* thd, const char* database) {
  if (thd == nullptr || !names_an_engine(*thd->lex)) return;
  const TABLE_LIST* table = thd->lex->query_tables;
  if (database == nullptr && table != nullptr) database = table->db.str;
  if (notes_of(thd).is_engine_substituted || database == nullptr || thd->lex->tmp_table() ||
      is_system_database(database))
    return;
  handlerton* requested = requested_engine(thd);
  const bool means_ndb = settings::local_tables(thd) == settings::LocalTables::ndb;
  if (means_ndb && is_ours(requested) && !thd->lex->create_info.like()) substitute_in_partitions(thd, requested);
  if (!wants_substitute(thd, requested, database)) return;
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
  if (!names_an_engine(lex) || lex.tmp_table() || lex.query_tables == nullptr || thd->is_error()) return;
  if (settings::local_tables(thd) == settings::LocalTables::allow || refuses_local_tables(thd)) return;
  const TableName name{std::string(view_of(lex.query_tables->db)), std::string(view_of(lex.query_tables->table_name))};
  const auto catalog = dictionary().catalog();
  if (!catalog || !is_shared_database(**catalog, name.database) || !is_local_table(name)) return;
  const bool setting_helps = settings::local_tables(thd) != settings::LocalTables::ndb &&
                             is_substituted(local_engine_type(name).value_or(DB_TYPE_UNKNOWN));
  warn(thd, fmt::format("table {}.{} exists only on this server; ENGINE=NDB{} shares it", name.database, name.table,
                        setting_helps ? " or ndb_local_tables=NDB" : ""));
}

}  // namespace ndb::mariadb
