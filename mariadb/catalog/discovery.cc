#include "discovery.h"

#include <set>

#include "binlog/copies.h"
#include "create_statement.h"
#include "database_statements.h"
#include "dictionary.h"
#include "errors.h"
#include "guard.h"
#include "index_flushes.h"
#include "local_tables.h"
#include "membership.h"
#include "meta/databases.h"
#include "meta/names.h"
#include "object_store.h"
#include "os/files.h"
#include "renames.h"
#include "replica_position.h"
#include "meta/server_image.h"
#include "server_image.h"
#include "statement.h"
#include "local_objects.h"

namespace ndb::mariadb {
namespace {

// The lease does not cover tables that other front ends have just created. A claim has brought the catalog up to date.
Result<std::shared_ptr<const KnownTable>> look_up(THD* thd, const TableName& name) {
  if (name.table.ends_with(meta::kCopySuffix) || is_object_table(name)) return Failure{Error::no_such_table, {}};
  const Time now = os::monotonic_now();
  auto known = dictionary().find(name);
  if (known.error() != Error::no_such_table) return known;
  Statement* statement = Statement::existing(thd);
  const bool has_claim = statement != nullptr && !statement->change().locks.empty();
  return !has_claim && dictionary().refresh_if_in_contact(now) ? dictionary().find(name) : known;
}

void take_version(TABLE_SHARE* share, const KnownTable& known) {
  share->tabledef_version = {
      static_cast<const uchar*>(memdup_root(&share->mem_root, known.version.data(), MY_UUID_SIZE)), MY_UUID_SIZE};
}

int define_by_statement(THD* thd, TABLE_SHARE* share, const meta::Table& t, bool writes_file) {
  const std::string statement = create_statement(t);
  // The session's settings must not change what the statement means.
  SCOPE_VALUE(notes_of(thd).is_discovering, true);
  const system_variables saved = thd->variables;
  thd->variables.time_zone = my_tz_OFFSET0;
  thd->variables.option_bits |= OPTION_EXPLICIT_DEF_TIMESTAMP;
  thd->variables.collation_connection = &my_charset_utf8mb4_general_ci;
  const int status = share->init_from_sql_statement_string(thd, writes_file, statement.data(), statement.size());
  thd->variables.time_zone = saved.time_zone;
  thd->variables.option_bits = saved.option_bits;
  thd->variables.collation_connection = saved.collation_connection;
  thd->update_charset();
  return status;
}

// A newer MariaDB may have used a type, a collation or a function that this one lacks. That is no damage.
int define_by_image(THD* thd, TABLE_SHARE* share, const std::string& frm) {
  constexpr std::size_t kVersionOffset = 51;
  const auto* image = reinterpret_cast<const uchar*>(frm.data());
  const int status = share->init_from_binary_frm_image(thd, false, image, frm.size());
  const uint series = frm.size() < FRM_HEADER_SIZE ? 0 : uint4korr(image + kVersionOffset) / 100;
  if (status == 0 || series <= MYSQL_VERSION_ID / 100) return status;
  const std::string cause = thd->is_error() ? thd->get_stmt_da()->message() : "";
  thd->clear_error();
  return report(
      thd, {Error::not_supported, fmt::format("the definition of table '{}' needs MariaDB {}.{}; this server says: {}",
                                              share->table_name.str, series / 100, series % 100, cause)});
}

// No image is current between two of the steps by which ndb-apply may follow a change.
Result<std::shared_ptr<const KnownTable>> await_image(THD* thd, const TableName& name) {
  const auto lacks_rules = [](const KnownTable& k) {
    return k.frm.empty() && !k.table.definition().server_rule.empty();
  };
  auto known = look_up(thd, name);
  for (const Time end = os::monotonic_now() + 5 * kSecond; known && lacks_rules(**known); known = look_up(thd, name)) {
    if (thd->killed != NOT_KILLED) return Error::cancelled;
    if (os::monotonic_now() > end)
      return Failure{Error::illegal_change,
                     "an ALTER TABLE stopped half way; complete it with ndb-sql, or give up the table's "
                     "expressions there with ALTER TABLE .. DROP SERVER DEFINITION"};
    my_sleep(20'000);
  }
  return known;
}

std::mutex altered_mutex;
std::set<const LocalAlteration*> local_alterations;

struct OpenShare {
  std::string database, table, version;
};

// True: it has failed. No exception may pass through MariaDB's loop.
my_bool collect_share(void* element, void* shares) {
  auto* cached = static_cast<TDC_element*>(element);
  bool failed = false;
  mysql_mutex_lock(&cached->LOCK_table_share);
  if (const TABLE_SHARE* s = cached->share;
      s != nullptr && !cached->flushed && s->error == OPEN_FRM_OK && !s->is_view && is_ours(s->db_type())) {
    failed = !contain([&] {
      static_cast<std::vector<OpenShare>*>(shares)->push_back(
          {s->db.str, s->table_name.str, std::string(view_of(s->tabledef_version.str, s->tabledef_version.length))});
    });
  }
  mysql_mutex_unlock(&cached->LOCK_table_share);
  return failed ? TRUE : FALSE;
}

// Loads the definition into MariaDB's cache, unless it is there or has an error.
template <class Use>
void use_share(THD* thd, const TableName& open, const Use& use) {
  const LEX_CSTRING database = lex_string(open.database), name = lex_string(open.table);
  TABLE_LIST list;
  list.init_one_table(&database, &name, nullptr, TL_READ);
  Dummy_error_handler quiet;
  thd->push_internal_handler(&quiet);
  if (TABLE_SHARE* share = tdc_acquire_share(thd, &list, GTS_TABLE | GTS_VIEW)) {
    use(*share);
    tdc_release_share(share);
  }
  thd->pop_internal_handler();
}

}  // namespace

void forget_share(THD* thd, const TableName& open) {
  use_share(thd, open, [](TABLE_SHARE& share) { share.tdc->flush_unused(true); });
}

int define_share(THD* thd, TABLE_SHARE* share, const meta::Table& t, const std::string& frm) {
  // MariaDB would insist on the plugin that it has asked, but an image may have either name of the engine.
  share->db_plugin = frm.empty() ? plugin_int_to_ref(hton2plugin[ndbcluster_hton->slot]) : nullptr;
  return frm.empty() ? define_by_statement(thd, share, t, false) : define_by_image(thd, share, frm);
}

int discover_table(handlerton*, THD* thd, TABLE_SHARE* share) {
  if (only_counts_vector_indexes(*share)) return share->db_plugin = nullptr, 0;  // there are none
  const TableName name{share->db.str, share->table_name.str};
  if (thd->thread_id != 0 && dictionary().find(name)) {
    if (const Failure failure = membership().await_current(thd)) return report(thd, failure);
  }
  const auto known = await_image(thd, name);
  const bool exists = known.error() != Error::no_such_table;
  if (!known && exists) return report(thd, known.failure());
  remove_own_frm(share->normalized_path.str);
  if (!exists) return HA_ERR_NO_SUCH_TABLE;
  const std::string& frm = (*known)->frm;
  if (frm.empty()) take_version(share, **known);
  if (const int status = define_share(thd, share, (*known)->table.definition(), frm)) return status;
  take_version(share, **known);
  return 0;
}

int discover_table_names(handlerton*, DatabaseToList* database, MY_DIR*, handlerton::discovered_list* result) {
  THD* thd = current_thd;
  const TableName place{std::string(view_of(*database)), {}};
  const bool for_position = looks_for_position(thd, place.database);
  if (const Failure f = for_position ? check_position_is_readable(thd) : drop_database_first(thd, place.database))
    return report_change(thd, f), 1;
  auto catalog = dictionary().catalog();
  if (has_trait(*thd->lex, kMayDropDatabase) && notes_of(thd).before_drop) catalog = notes_of(thd).before_drop;
  if (!catalog) return 0;
  for (const meta::Table* t : tables_in(**catalog, place.cluster_database())) {
    const TableName name = TableName::of(*t);
    if (is_copy(*t) || binlog::is_interim(*t) || is_object_table(name)) continue;
    if (for_position && is_position_of_another_server(name.table)) continue;
    // SHOW FULL TABLES recognises a sequence only by a cached definition.
    if (thd->lex->sql_command == SQLCOM_SHOW_TABLES && schema::is_sequence(*t))
      use_share(thd, name, [](TABLE_SHARE&) {});
    if (name.database == place.database && result->add_table(name.table.c_str(), name.table.size())) return 1;
  }
  return 0;
}

int discover_table_existence(handlerton*, const char* database, const char* table) {
  substitute_engine(current_thd, database);
  std::optional<TableName> name = TableName{database, table};
  if (const Renames* renames = Renames::pending()) name = renames->present_name(*name);
  if (!name) return 0;
  return look_up(current_thd, *name) ? 1 : 0;
}

bool is_own_frm(std::string file) {
  char name[NAME_CHAR_LEN + 1];
  LEX_CSTRING engine{name, 0};
  const Table_type type = type_in_frm(nullptr, file.data(), &engine);
  if (type != TABLE_TYPE_NORMAL && type != TABLE_TYPE_SEQUENCE) return false;
  return same_name(view_of(engine), "ndbcluster") || same_name(view_of(engine), "ndb");
}

void remove_own_frm(const char* path) {
  const std::string file = std::string(path) + reg_ext;
  if (is_own_frm(file)) (void)os::remove_file(file);
}

void remove_frm_afterwards(THD* thd, const char* path) {
  Statement::of(thd).finally([thd, path = std::string(path)] {
    for (const TABLE* t = thd->locked_tables_mode == LTM_NONE ? nullptr : thd->open_tables; t != nullptr; t = t->next) {
      if (view_of(t->s->normalized_path) == path) return;
    }
    remove_own_frm(path.c_str());
  });
}

static bool write_frm_at(THD* thd, const std::string& path, const KnownTable& known) {
  if (os::exists(path + reg_ext)) return true;
  const TableName name = TableName::of_path(path.c_str());
  TABLE_SHARE share;
  name_share(thd, &share, name.database.c_str(), name.table.c_str(), path.c_str());
  share.db_plugin = ha_lock_engine(nullptr, ndbcluster_hton);
  take_version(&share, known);
  const bool failed = known.frm.empty()
                          ? define_by_statement(thd, &share, known.table.definition(), true) != 0
                          : share.write_frm_image(reinterpret_cast<const uchar*>(known.frm.data()), known.frm.size());
  free_table_share(&share);
  return !failed;
}

bool write_own_frm(THD* thd, const TABLE_SHARE& open, const KnownTable& known) {
  return write_frm_at(thd, open.normalized_path.str, known);
}

Failure protect_triggers(THD* thd, const std::vector<TableName>& tables) {
  for (const TableName& table : tables) {
    const std::string path = path_of(table.database, table.table, "");
    if (!os::exists(path + TRG_EXT)) continue;
    const auto known = dictionary().find(table);
    if (!known) continue;
    remove_frm_afterwards(thd, path.c_str());
    if (!write_frm_at(thd, path, **known)) return {Error::os_failed, "the server cannot write the table's definition"};
  }
  return {};
}

Failure LockedTableFile::lock(THD* thd, const TABLE_SHARE& open, const KnownTable& known) {
  if (open.tmp_table != NO_TMP_TABLE) return {};
  if (thd->lex->sql_command != SQLCOM_LOCK_TABLES && thd->locked_tables_mode != LTM_LOCK_TABLES) return {};
  exists_ = write_own_frm(thd, open, known);
  if (!exists_) return {Error::os_failed, "the server cannot write the table's definition"};
  return {};
}

void LockedTableFile::unlock(const TABLE_SHARE& open) {
  if (std::exchange(exists_, false)) remove_own_frm(open.normalized_path.str);
}

LocalAlteration::LocalAlteration(const TABLE_SHARE& share)
    : name_(TableName::of_path(share.normalized_path.str)),
      version_(view_of(share.tabledef_version.str, share.tabledef_version.length)) {
  const std::lock_guard lock(altered_mutex);
  local_alterations.insert(this);
}

LocalAlteration::~LocalAlteration() {
  const std::lock_guard lock(altered_mutex);
  local_alterations.erase(this);
}

std::optional<std::string> LocalAlteration::old_version_of(const TableName& table) {
  const std::lock_guard lock(altered_mutex);
  const auto found =
      std::ranges::find_if(local_alterations, [&](const LocalAlteration* a) { return a->name_.is(table); });
  return found == local_alterations.end() ? std::nullopt : std::optional((*found)->version_);
}

// Outside a transaction, MariaDB gives up the session's locks first.
bool LocalAlteration::forbids_discovery(THD* thd, const TABLE_SHARE& share) {
  return thd->in_active_multi_stmt_transaction() && old_version_of(TableName::of_path(share.normalized_path.str));
}

bool LocalAlteration::has_committed(const TableName& table) {
  const std::optional<std::string> old = old_version_of(table);
  if (!old) return false;
  const auto known = dictionary().find(table);
  return !known || *old != (*known)->version;
}

void forget_old_definitions(THD* thd) {
  static std::mutex mutex;
  static std::atomic<std::uint64_t> checked{0};
  if (checked == dictionary().outdatings()) return;
  const std::lock_guard lock(mutex);
  const std::uint64_t outdatings = dictionary().outdatings();
  if (checked == outdatings) return;
  std::vector<OpenShare> shares;
  if (tdc_iterate(thd, collect_share, &shares, true) != 0) return;
  for (const OpenShare& share : shares) {
    const auto known = dictionary().find({share.database, share.table});
    if (known && share.version == version_during_build((*known)->version))
      index_flushes().note({share.database, share.table}, share.version);
    if (known ? share.version != (*known)->version : known.error() == Error::no_such_table)
      forget_share(thd, {share.database, share.table});
  }
  checked = outdatings;
}

}  // namespace ndb::mariadb
