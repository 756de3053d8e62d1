#include "object_statements.h"

#include <rpl_rli.h>

#include "admission.h"
#include "backlog.h"
#include "database_folders.h"
#include "errors.h"
#include "local_tables.h"
#include "object_thread.h"
#include "os/files.h"
#include "meta/names.h"
#include "password_errors.h"
#include "settings.h"
#include "statement.h"
#include "stop_points.h"
#include "triggers.h"

namespace ndb::mariadb {

// The thread does its work in turn, so the release also follows a call for which the statement has stopped waiting.
class ObjectClaim {
 public:
  explicit ObjectClaim(ObjectChange change) : change_(std::move(change)) {}
  ~ObjectClaim() {
    object_thread().post([id = id_](ObjectCache& cache) { cache.release(id); });
  }
  ObjectClaim(const ObjectClaim&) = delete;
  ObjectClaim& operator=(const ObjectClaim&) = delete;

  Failure take(THD* thd, const Failure& refusal) {
    const auto claim = [id = id_, change = change_](ObjectCache& cache) -> Result<bool> {
      if (Failure failure = cache.claim(id, change)) return failure;
      return true;
    };
    refusal_ = object_thread().ask<bool>(thd, claim).failure();
    if (refusal) refusal_ = refusal;
    return refusal_;
  }

  // MariaDB takes a failed RENAME TABLE back. Other statements keep what they have done before their error.
  Failure end(THD* thd) {
    const bool commits = !refusal_ && !(thd->is_error() && thd->lex->sql_command == SQLCOM_RENAME_TABLE);
    Failure failure = commits ? commit(thd) : refusal_;
    (void)object_thread().run(thd, [id = id_](ObjectCache& cache) { cache.release(id); });
    return failure;
  }

 private:
  // The exclusive lock on a view waits for the transactions that have used it on other servers.
  Failure commit(THD* thd) const {
    ClusterLock::Resources views;
    for (const ObjectName& view : of_family(change_.names, kViews)) {
      if (!thd->is_error() && replaces_view(*thd->lex))
        views.push_back({.database = TableName{view.database, {}}.cluster_database(), .name = view.name});
    }
    if (Failure failure = stop_point(thd, "objects.before_commit")) return failure;
    if (Failure failure = lock_for_change(thd, std::move(views))) return failure;  // it may also have lost its locks
    const auto has_changed =
        object_thread().ask<bool>(thd, [id = id_](ObjectCache& cache) { return cache.commit(id); });
    if (has_changed && *has_changed) note_change(thd, Changed::objects);
    return has_changed.failure();
  }

  static inline std::atomic<ObjectCache::ClaimId> last_id_{0};
  const ObjectCache::ClaimId id_ = ++last_id_;
  const ObjectChange change_;
  Failure refusal_ = {Error::not_ready, {}};
};

namespace {

Failure await_cluster(THD* thd) {
  constexpr ulong kLookMicroseconds = 100'000;
  object_thread().begin_early();
  while (true) {
    Failure failure = membership().await_current(thd);
    if (!failure) failure = check_contact();
    if (!failure || thd->rgi_slave == nullptr || thd->rgi_slave->rli->abort_slave || thd->killed != NOT_KILLED)
      return failure;
    my_sleep(kLookMicroseconds);
  }
}

Failure lock_families(THD* thd, unsigned families) {
  constexpr std::pair<ObjectFamily, const char*> kNames[] = {
      {kAccounts, "accounts"}, {kEvents, "events"}, {kRoutines, "routines"}, {kViews, "views"}};
  ClusterLock::Resources resources;
  for (const auto& [family, name] : kNames) {
    if ((families & family) != 0) resources.push_back({.space = servers::Space::objects, .name = name});
  }
  if (Failure failure = await_cluster(thd)) return failure;
  return lock_for_change(thd, std::move(resources));
}

void fail_object_change(THD* thd, Failure failure) {
  if (failure.error == Error::version_moved)
    failure.text = "another server has changed the same object at the same time; repeat the statement";
  if (thd->get_stmt_da()->is_ok()) thd->get_stmt_da()->reset_diagnostics_area();
  if (failure.error == Error::row_locked) my_error(ER_LOCK_WAIT_TIMEOUT, MYF(0));
  if (failure.error == Error::deadlock) my_error(ER_LOCK_DEADLOCK, MYF(0));
  veto_statement(thd, failure);
}

bool names_shared_object(const ObjectChange& change) {
  return std::ranges::any_of(change.names, [](const ObjectName& name) { return standing().is_shared(name); });
}

Failure claim_program_or_account(THD* thd, unsigned families) {
  if (has_shared_mark(*thd) && (thd->security_ctx->master_access & CREATE_USER_ACL) == NO_ACL)
    return server_error(ER_SPECIFIC_ACCESS_DENIED_ERROR, "CREATE USER");
  const ObjectChange change = families == kAccounts ? change_of_accounts(thd) : change_of_program(*thd);
  const Result<bool> is_shared = is_shared_change(thd, change);
  if (!is_shared || !*is_shared) return is_shared.failure();
  if (Failure failure = lock_families(thd, families)) return failure;
  (void)standing().await(thd, change.names);  // a claim refuses an outdated object
  return claim_objects(thd, change);
}

// FLUSH PRIVILEGES follows writes to the grant tables, and a statement about a local routine or role can change the
// grants of a shared account.
Failure share_edited_accounts(THD* thd) {
  const bool with_new = thd->lex->sql_command == SQLCOM_FLUSH && settings::shares_accounts(thd);
  const auto edited =
      object_thread().ask<ObjectNames>(thd, [with_new](ObjectCache& cache) { return cache.edited_accounts(with_new); });
  if (!edited || edited->empty()) return {};
  ObjectClaim claim({.affects_accounts = true, .joining = *edited});
  Failure failure = lock_families(thd, kAccounts);
  if (!failure) failure = claim.take(thd, {});
  if (!failure) return claim.end(thd);
  (void)object_thread().run(thd, [names = *edited](ObjectCache& cache) { cache.invalidate(names); });
  return failure;
}

// Even a local table may have been in the way of a view or a trigger.
bool names_shared_database(THD* thd) {
  for (const TABLE_LIST* named = thd->lex->query_tables; named != nullptr; named = named->next_global) {
    if (counts_as_shared(std::string(view_of(named->db)))) return true;
  }
  return Statement::of(thd).change().is_open;
}

void follow_catalog(THD* thd, const std::string& dropped_database) {
  const auto has_changed = object_thread().ask<bool>(thd, [dropped_database](ObjectCache& cache) {
    if (!dropped_database.empty()) cache.drop_database(dropped_database);
    return cache.follow_catalog();
  });
  if (has_changed && *has_changed) note_change(thd, Changed::objects);
}

// The database `main` stays in the catalog.
void follow_dropped_database(THD* thd) {
  const std::string name = decoded_name(folder_name(std::string(view_of(thd->lex->name))));
  if (notes_of(thd).before_drop || (name == meta::kDefaultDatabase && !thd->is_error())) follow_catalog(thd, name);
}

Result<bool> store_triggers_of(const TableName& table, const std::string& new_name, ObjectCache& cache) {
  Result<TableTriggers> triggers = read_triggers(current_thd, table);
  if (!triggers) return triggers.failure();
  Objects arriving;
  for (auto& [name, parts] : *triggers) {
    if (new_name != table.table) move_trigger(&parts, new_name);
    arriving[{"TRIGGER", table.database, name}] = state_of_row(parts);
  }
  return cache.prepare_tables({}, arriving);
}

}  // namespace

Result<bool> is_shared_change(THD* thd, const ObjectChange& change) {
  if (change.names.empty()) return false;
  if (change.names.begin()->is_account())
    return names_shared_object(change) || change.shares_new || !change.joining.empty();
  const auto is_in_shared_database = [](const ObjectName& name) { return counts_as_shared(name.database); };
  if (std::ranges::none_of(change.names, is_in_shared_database)) return false;
  if (!std::ranges::all_of(change.names, is_in_shared_database))
    return {Error::illegal_change, "a statement cannot change objects of both shared and local databases"};
  if (change.drops && std::ranges::all_of(change.names, [](auto& name) { return standing().is_local(name); })) {
    Statement::of(thd).finally([thd, names = change.names] {
      (void)object_thread().run(thd, [names](ObjectCache& cache) { cache.invalidate(names); });
    });
    return false;
  }
  if (!change.drops && !settings::shares_objects(thd) && !names_shared_object(change))
    return {Error::illegal_change, "with ndb_share_objects = OFF, a new object needs a local database"};
  if (Failure failure = await_cluster(thd)) return failure;
  for (const ObjectName& name : change.names) {
    if (Failure failure = backlog().retry_database(name.database)) return failure;
  }
  return true;
}

Failure claim_objects(THD* thd, const ObjectChange& change, const Failure& refusal) {
  Statement::of(thd).end_promptly();
  return (notes_of(thd).object_claim = std::make_shared<ObjectClaim>(change))->take(thd, refusal);
}

void prepare_program_or_account(THD* thd) {
  const unsigned families = families_of(*thd->lex);
  if (families == 0 || (families & (kViews | kTriggers)) != 0 || thd->lex->sql_command == SQLCOM_FLUSH) return;
  if (opt_bootstrap || std::exchange(notes_of(thd).has_claimed_names, true)) return;
  if (const Failure failure = claim_program_or_account(thd, families)) fail_object_change(thd, failure);
}

void finish_object_change(THD* thd) {
  const unsigned families = families_of(*thd->lex);
  if (families == 0 || opt_bootstrap) return;
  Failure failure;
  if (const auto claim = std::move(notes_of(thd).object_claim)) {
    failure = claim->end(thd);
  } else if (has_trait(*thd->lex, kMayDropDatabase)) {
    follow_dropped_database(thd);
  } else if ((families & kAccounts) != 0) {
    if (!thd->bootstrap && thd->killed == NOT_KILLED) failure = share_edited_accounts(thd);
  } else if ((families & kTriggers) != 0 && names_shared_database(thd)) {
    follow_catalog(thd, {});
  }
  if (thd->is_error()) return;
  if (failure) return fail_object_change(thd, failure);
  if (!has_trait(*thd->lex, kClearsPasswordErrors)) return;
  const ObjectNames named = change_of_accounts(thd).names;  // as MariaDB does with its own counts
  forget_password_errors([&](auto& name) { return thd->lex->sql_command == SQLCOM_FLUSH || named.contains(name); });
}

bool repeats_another_server(THD* thd) {
  const enum_sql_command command = thd->lex->sql_command;
  if (command == SQLCOM_CREATE_TABLE || thd->bootstrap) return false;
  const auto repeats = object_thread().ask<bool>(thd, [command, statement = hash_of_statement(*thd)](auto& cache) {
    return cache.is_repetition(statement, command == SQLCOM_RENAME_TABLE);
  });
  return repeats && *repeats;
}

// As in a dump of the database mysql.
void warn_of_direct_write(THD* thd, std::string_view system_table) {
  if (thd->system_thread != NON_SYSTEM_THREAD || opt_bootstrap || families_of(*thd->lex) != 0) return;
  const auto catalog = dictionary().catalog();
  if (system_table == "global_priv" && !settings::shares_accounts(thd)) {
    if (catalog && ObjectStore::exists(ObjectStore::Of::accounts, **catalog))
      warn(thd, "NDB shares no new account from rows of mysql.global_priv; grant NDB_STORED_USER to it afterwards");
  }
  if (system_table != "proc" && system_table != "event") return;
  const unsigned family = system_table == "proc" ? kRoutines : kEvents;
  if (standing().select([family](const ObjectName& name) { return name.family() == family; }).empty()) return;
  constexpr const char* kWarning =
      "rows of mysql.proc and mysql.event change routines and events on this server only; load a dump that was made "
      "with --routines --events";
  warn(thd, kWarning);
  sql_print_warning("NDB: %s", kWarning);
}

Failure prepare_tables(THD* thd, const std::vector<TableName>& names) {
  ObjectNames subjects;
  for (const TableName& name : names)
    subjects.insert({{"VIEW", name.database, name.table}, ObjectName::triggers_of(name.database, name.table)});
  object_thread().begin_early();
  standing().await_pull(thd);
  const auto has_changed =
      object_thread().ask<bool>(thd, [subjects](ObjectCache& cache) { return cache.prepare_tables(subjects, {}); });
  if (has_changed && *has_changed) note_change(thd, Changed::objects);
  (void)standing().await(thd, subjects);  // a claim refuses an outdated object
  note_statement_begins(thd);
  return is_lack_of_right(has_changed.error()) ? Failure{} : has_changed.failure();
}

Failure bring_triggers(THD* thd, const TableName& table) {
  if (opt_bootstrap || !os::exists(path_of(table.database, table.table, TRG_EXT))) return {};
  const bool renames = thd->lex->sql_command == SQLCOM_ALTER_TABLE && thd->lex->name.str != nullptr;
  const std::string name = renames ? decoded_name(folder_name(thd->lex->name.str)) : table.table;
  Statement::of(thd).finally([thd, arrived = TableName{table.database, name}] {
    (void)prepare_tables(thd, {arrived});  // they go again if it has not come
    note_change(thd, Changed::objects);
  });
  const auto store = [table, name](ObjectCache& cache) { return store_triggers_of(table, name, cache); };
  return object_thread().ask<bool>(thd, store).failure();
}

Failure share_objects_in(THD* thd, const std::vector<std::string>& databases, const std::function<Failure()>& publish) {
  const auto local = object_thread().ask<ObjectNames>(
      thd, [databases](ObjectCache& cache) { return cache.local_objects_in(databases); });
  if (!local) return local.failure();
  if (local->empty()) return publish();
  if (Failure failure = lock_families(thd, kViews | kRoutines | kEvents)) return failure;
  if (Failure failure = stop_point(thd, "objects.before_commit")) return failure;
  if (Failure failure = publish()) return failure;
  note_change(thd, Changed::objects);
  return object_thread().ask<bool>(thd, [databases](ObjectCache& cache) { return cache.share(databases); }).failure();
}

}  // namespace ndb::mariadb
