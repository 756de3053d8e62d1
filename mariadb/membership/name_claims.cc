#include "name_claims.h"

#include <lock.h>
#include <sp_head.h>
#include <sql_parse.h>

#include "base/text.h"
#include "commands.h"
#include "connections.h"
#include "database_folders.h"
#include "database_statements.h"
#include "discovery.h"
#include "errors.h"
#include "local_objects.h"
#include "local_tables.h"
#include "object_statements.h"
#include "os/files.h"
#include "rename_pairs.h"
#include "settings.h"
#include "standing.h"
#include "statement.h"
#include "stop_points.h"
#include "trigger_files.h"

namespace ndb::mariadb {
namespace {

using TableNames = std::vector<TableName>;

Failure refused_by_mariadb() { return {Error::cancelled, {}}; }  // the session has its error

std::string name_for_lock(const LEX_CSTRING& name) {
  const std::string text(view_of(name));
  return lower_case_table_names != 0 ? lowered(text) : text;
}

void make_list_entry(const TableName& name, TABLE_LIST* entry) {
  const LEX_CSTRING database = lex_string(name.database), table = lex_string(name.table);
  entry->init_one_table(&database, &table, nullptr, TL_IGNORE);
}

// ---- what a name stands for

bool is_cluster_table(const TableName& name) {
  const auto catalog = dictionary().catalog();
  return catalog && find_table(**catalog, name) != nullptr && !is_local_table(name);
}

bool is_shared_view(const TableName& name) { return standing().is_shared({"VIEW", name.database, name.table}); }

bool is_shared_name(const TableName& name) { return is_cluster_table(name) || is_shared_view(name); }

bool has_frm_file(const TableName& name) { return os::exists(path_of(name.database, name.table, reg_ext)); }

// ---- locks

// A database is a table without a name.
servers::Resource resource_named(const TableName& name, servers::Mode mode) {
  const auto catalog = dictionary().catalog();
  if (const meta::Table* t = catalog ? find_table(**catalog, name) : nullptr) return servers::Resource::of(*t, mode);
  return {servers::Space::table, name.cluster_database(), name.table, mode};
}

// The tables beyond the limit of one claim are locked one by one when they change.
ClusterLock::Resources resources_named(const TableNames& names, servers::Mode mode) {
  ClusterLock::Resources resources;
  for (const TableName& name : names) {
    if (resources.size() < meta::kLockedTablesMax) resources.push_back(resource_named(name, mode));
  }
  return resources;
}

// With their databases and the backup lock, in MariaDB's own order.
Result<std::set<MDL_ticket*>> lock_at_home(THD* thd, const TableNames& names, enum_mdl_type type) {
  std::deque<TABLE_LIST> entries;
  TABLE_LIST* first = nullptr;
  for (const TableName& name : names) {
    TABLE_LIST& entry = entries.emplace_back();
    make_list_entry(name, &entry);
    entry.mdl_request.set_type(type);
    entry.next_global = std::exchange(first, &entry);
  }
  SCOPE_VALUE(thd->lex->sql_command, SQLCOM_END);  // or it would make the test of CREATE TABLE
  if (lock_table_names(thd, first, nullptr, thd->variables.lock_wait_timeout, 0)) return refused_by_mariadb();
  std::set<MDL_ticket*> tickets;
  for (const TABLE_LIST& entry : entries) tickets.insert(entry.mdl_request.ticket);
  return tickets;
}

Failure claim_and_catch_up(THD* thd, ClusterLock::Resources resources) {
  if (Failure failure = lock_for_change(thd, std::move(resources))) return failure;
  return membership().await_duty(thd);
}

// After any other failure, the statement may still do what needs no cluster. It gets that failure if it needs more.
bool has_waited_in_vain(const Failure& failure) {
  return failure.error == Error::row_locked || failure.error == Error::cancelled || failure.error == Error::deadlock;
}

Failure claim_database(THD* thd) {
  const std::string name = name_for_lock(thd->lex->name);
  if (is_system_database(name) || !connections().in_contact() || thd->locked_tables_mode != LTM_NONE) return {};
  const bool creates = thd->lex->sql_command == SQLCOM_CREATE_DB;
  const bool stays_local = creates && !settings::shares_objects(thd);
  if (!counts_as_shared(name) && (stays_local || (!creates && is_local_database(name)))) return {};
  if (check_access(thd, kind_of(*thd->lex).claims_with, name.c_str(), nullptr, nullptr, true, true)) return {};
  if (lock_schema_name(thd, database_to_lock(name))) return refused_by_mariadb();
  if (Failure failure = claim_and_catch_up(thd, {resource_named({name, {}}, servers::Mode::upgradable)}))
    return has_waited_in_vain(failure) ? failure : Failure{};
  if (thd->lex->sql_command != SQLCOM_DROP_DB)
    Statement::of(thd).after_publication([unsettled = std::make_shared<UnsettledFolder>(name)] {});
  return stop_point(thd, "names.claimed");
}

// The open transactions of other programs must not commit their rows behind the new trigger's back. A server that may
// not write the table cannot lock it; the catalog's note stops those programs all the same.
Failure await_other_programs(THD* thd, const TableName& name) {
  const auto catalog = dictionary().catalog();
  const meta::Table* table = catalog ? find_table(**catalog, name) : nullptr;
  StatementChange& change = Statement::of(thd).change();
  if (table == nullptr || !change.is_open) return {};
  auto lock = HeldLock::stop_other_programs(thd, table);
  if (!lock) return lock.error() == Error::no_write_right ? Failure{} : lock.failure();
  change.table_lock = std::move(*lock);
  return {};
}

// Those of a statement about tables, views, sequences or a trigger.
class NameClaim {
 public:
  explicit NameClaim(THD* thd);
  Failure take();

 private:
  bool is(enum_sql_command command) const { return lex_.sql_command == command; }
  bool is_about_trigger() const { return is(SQLCOM_CREATE_TRIGGER) || is(SQLCOM_DROP_TRIGGER); }
  bool creates_table() const { return is(SQLCOM_CREATE_TABLE) || is(SQLCOM_CREATE_SEQUENCE); }
  bool replaces_table() const;
  bool is_temporary(const TABLE_LIST& named) const;
  void add(const LEX_CSTRING& database, const LEX_CSTRING& table, privilege_t any_of, TableNames* role);
  bool concerns_cluster() const;
  Result<bool> finds_name_taken();
  servers::Mode mode() const;
  ClusterLock::Resources with_trigger(ClusterLock::Resources resources) const;
  Failure lock_everywhere();
  ObjectChange object_change() const;
  Result<bool> changes_shared_objects() const;
  Failure take_under_table_locks(const Result<bool>& changes_objects);
  Failure prepare_change();
  Failure follow_trigger(const std::string& table);

  THD* thd_;
  LEX& lex_;
  TableNames subjects_, new_names_, all_;  // `new_names_`: what the subjects are renamed to
};

NameClaim::NameClaim(THD* thd) : thd_(thd), lex_(*thd->lex) {
  const privilege_t needed = replaces_table() ? DROP_ACL : kind_of(lex_).claims_with;
  if (is(SQLCOM_RENAME_TABLE)) {
    for (const TABLE_LIST* source : lasting_renames(thd)) {
      add(source->db, source->table_name, needed, &subjects_);
      add(source->next_local->db, source->next_local->table_name, CREATE_ACL, &new_names_);
    }
    return;
  }
  for (const TABLE_LIST* named = lex_.query_tables; named != nullptr; named = named->next_global) {
    if (!is_temporary(*named)) {
      add(named->db, named->table_name, needed, &subjects_);
      if (is(SQLCOM_ALTER_TABLE)) add(lex_.first_select_lex()->db, lex_.name, CREATE_ACL, &new_names_);
    }
    if (!has_trait(lex_, kChangesAllNamed)) break;
  }
}

bool NameClaim::is_temporary(const TABLE_LIST& named) const {
  if (is(SQLCOM_CREATE_VIEW) || is(SQLCOM_DROP_VIEW) || is_about_trigger()) return false;
  if (creates_table()) return lex_.tmp_table();
  if ((is(SQLCOM_DROP_TABLE) || is(SQLCOM_DROP_SEQUENCE)) && lex_.tmp_table()) return true;
  return named.db.str != nullptr && thd_->find_tmp_table_share(&named) != nullptr;
}

// MariaDB has yet to check the privileges, and a statement without them must keep nobody waiting.
void NameClaim::add(const LEX_CSTRING& database, const LEX_CSTRING& table, privilege_t any_of, TableNames* role) {
  const TableName name{name_for_lock(database), name_for_lock(table)};
  if (name.database.empty() || name.table.empty()) return;
  for (ulonglong bit = 1; bit <= any_of; bit <<= 1) {
    if ((bit & any_of) == NO_ACL) continue;
    TABLE_LIST entry;
    make_list_entry(name, &entry);
    if (check_single_table_access(thd_, static_cast<privilege_t>(bit), &entry, true)) continue;
    role->push_back(name);
    all_.push_back(name);
    return;
  }
}

// A replica may add OR REPLACE.
bool NameClaim::replaces_table() const {
  if (!creates_table() || lex_.create_info.if_not_exists()) return false;
  return lex_.create_info.or_replace() || thd_->slave_thread;
}

// An absent name counts, since another server may be creating it.
bool NameClaim::concerns_cluster() const {
  if (std::ranges::any_of(all_, is_shared_name)) return true;
  if (!connections().in_contact()) return false;
  if (is(SQLCOM_CREATE_VIEW)) return false;
  if (may_choose_cluster_engine(thd_)) return true;
  const auto is_absent = [](const TableName& name) {
    return !is_system_database(name.database) && !is_local_database(name.database) && !has_frm_file(name);
  };
  return !creates_table() && std::ranges::any_of(subjects_, is_absent);
}

// As in MariaDB, a CREATE TABLE that finds its table waits neither for its users nor for a backup.
Result<bool> NameClaim::finds_name_taken() {
  if (!creates_table() || replaces_table()) return false;
  const TableName& name = subjects_.front();
  const MDL_savepoint before = thd_->mdl_context.mdl_savepoint();
  MDL_request request;
  MDL_REQUEST_INIT(&request, MDL_key::TABLE, name.database.c_str(), name.table.c_str(), MDL_SHARED_UPGRADABLE,
                   MDL_TRANSACTION);
  if (thd_->mdl_context.acquire_lock(&request, static_cast<double>(thd_->variables.lock_wait_timeout)))
    return refused_by_mariadb();
  SCOPE_EXIT([&] { thd_->mdl_context.rollback_to_savepoint(before); });
  return has_frm_file(name) || is_cluster_table(name);
}

// A statement that replaces something excludes its readers later. It has sources to open first, and the registrar
// would not see it wait for those.
servers::Mode NameClaim::mode() const {
  const bool has_readers = has_trait(lex_, kExcludesReaders) && std::ranges::any_of(subjects_, is_shared_name);
  return has_readers ? servers::Mode::exclusive : servers::Mode::upgradable;
}

// No table's name ends with a blank.
ClusterLock::Resources NameClaim::with_trigger(ClusterLock::Resources resources) const {
  if (!is_about_trigger()) return resources;
  const TableName trigger{subjects_.front().database, std::string(view_of(lex_.spname->m_name)) + " "};
  resources.push_back(resource_named(trigger, servers::Mode::upgradable));
  return resources;
}

Failure NameClaim::lock_everywhere() {
  const Intention intention(*thd_, resources_named(all_, mode()));
  const auto tickets =
      lock_at_home(thd_, all_, has_trait(lex_, kAltersTable) ? MDL_SHARED_UPGRADABLE : MDL_SHARED_NO_READ_WRITE);
  if (!tickets) return tickets.failure();
  // An ALTER has nothing to commit after MariaDB's part, and if it fails, MariaDB releases all locks on its name.
  if (!has_trait(lex_, kAltersTable) && !is(SQLCOM_ALTER_SEQUENCE)) {
    for (MDL_ticket* ticket : *tickets) keep_for_change(thd_, ticket);
  }
  ClusterLock::Resources resources = with_trigger(resources_named(all_, mode()));
  std::set<std::string> databases;
  for (const TableName& name : all_) {
    if (databases.insert(name.database).second)
      resources.push_back(resource_named({name.database, {}}, servers::Mode::intent));
  }
  if (Failure failure = claim_and_catch_up(thd_, std::move(resources))) return failure;
  if (Failure failure = prepare_tables(thd_, all_)) return failure;
  return lock_for_change(thd_, resources_named(all_, mode()));  // the last holder may have created one
}

ObjectChange NameClaim::object_change() const {
  const TableName& first = subjects_.front();
  const bool drops = has_trait(lex_, kDropsObject);
  ObjectChange change{.statement = hash_of_statement(*thd_), .drops = drops, .shares_new = !drops};
  if (is_about_trigger() && is_cluster_table(first)) {
    change.names = {{"TRIGGER", first.database, std::string(view_of(lex_.spname->m_name))}};
    change.table = first.table;
  }
  const auto is_view = [](const TableName& name) { return is_view_file(path_of(name.database, name.table, reg_ext)); };
  if (is(SQLCOM_CREATE_VIEW) || is(SQLCOM_DROP_VIEW) ||
      (is(SQLCOM_RENAME_TABLE) && std::ranges::any_of(subjects_, is_view))) {
    for (const TableName& name : all_) change.names.insert({"VIEW", name.database, name.table});
  }
  return change;
}

Result<bool> NameClaim::changes_shared_objects() const {
  if (Failure failure = is(SQLCOM_RENAME_TABLE) ? check_renames_one_kind(thd_) : Failure{}) return failure;
  return is_shared_change(thd_, object_change());
}

// DROP TRIGGER has looked its table up before the claim.
Failure NameClaim::follow_trigger(const std::string& table) {
  end_change(thd_);
  TABLE_LIST& named = *lex_.query_tables;
  named.alias.str = named.table_name.str = thd_->strdup(table.c_str());
  named.alias.length = named.table_name.length = table.size();
  NDB_CHECK(named.table_name.str != nullptr);
  named.mdl_request.key.mdl_key_init(MDL_key::TABLE, named.db.str, named.table_name.str);
  return NameClaim(thd_).take();
}

// The statement has its subjects, or MariaDB refuses it. Nothing stops it for certain here. So it claims a trigger even
// after a failure, and the release undoes MariaDB's change.
Failure NameClaim::take_under_table_locks(const Result<bool>& changes_objects) {
  const auto resources = with_trigger(resources_named(new_names_, servers::Mode::upgradable));
  const bool has_trigger = is_about_trigger() && (!changes_objects || *changes_objects);
  Failure failure = changes_objects.failure();
  if (!failure && !resources.empty() && concerns_cluster()) {
    const Failure refusal = claim_and_catch_up(thd_, resources);  // a change of a table gets it again at its commit
    if (has_trigger) failure = refusal;
  }
  if (!has_trigger) return failure;
  (void)claim_objects(thd_, object_change(), failure);  // the end of the statement reports it
  return {};
}

Failure NameClaim::take() {
  if (subjects_.empty()) return {};
  const Result<bool> changes_objects = changes_shared_objects();
  if (thd_->locked_tables_mode != LTM_NONE) return take_under_table_locks(changes_objects);
  if (!changes_objects) return changes_objects.failure();
  if (!*changes_objects && !concerns_cluster()) return {};
  if (const Result<bool> is_taken = finds_name_taken(); !is_taken || *is_taken) return is_taken.failure();
  if (Failure failure = lock_everywhere()) {
    const bool needs_cluster = *changes_objects || std::ranges::any_of(all_, is_cluster_table);
    return needs_cluster || has_waited_in_vain(failure) ? failure : Failure{};
  }
  return prepare_change();
}

// The last holder of the names may have changed what they stand for.
Failure NameClaim::prepare_change() {
  const TableName& first = subjects_.front();
  if (is(SQLCOM_DROP_TRIGGER)) {
    const auto table = table_of_trigger(first.database, std::string(view_of(lex_.spname->m_name)));
    if (!table && !lex_.if_exists()) return server_error(ER_TRG_DOES_NOT_EXIST);
    if (table && !same_in_mariadb(*table, first.table)) return follow_trigger(*table);
  }
  if (replaces_view(lex_) && is_cluster_table(first) && !has_frm_file(first))  // MariaDB would complain about that file
    return server_error(ER_WRONG_OBJECT, first.database.c_str(), first.table.c_str(), "VIEW");
  if (is(SQLCOM_DROP_TABLE) || is(SQLCOM_DROP_SEQUENCE) || replaces_table()) {
    if (Failure failure = protect_triggers(thd_, subjects_)) return failure;
  }
  const Result<bool> changes_objects = changes_shared_objects();
  if (!changes_objects) return changes_objects.failure();
  if (is(SQLCOM_CREATE_TRIGGER) && *changes_objects) {
    if (Failure failure = await_other_programs(thd_, first)) return failure;
  }
  if (Failure failure = stop_point(thd_, "names.claimed")) return failure;
  return *changes_objects ? claim_objects(thd_, object_change()) : Failure{};
}

}  // namespace

Failure claim_names(THD* thd) {
  if (opt_bootstrap) return {};
  return has_trait(*thd->lex, kDefinesDatabase) ? claim_database(thd) : NameClaim(thd).take();
}

Failure claim_contents(THD* thd, const TableNames& names) {
  if (Failure failure = lock_at_home(thd, names, MDL_EXCLUSIVE).failure()) return failure;
  TableNames shared;
  std::ranges::copy_if(names, std::back_inserter(shared), is_shared_name);
  return lock_for_change(thd, resources_named(shared, servers::Mode::exclusive));
}

}  // namespace ndb::mariadb
