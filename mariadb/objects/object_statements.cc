#include "object_statements.h"

#include <sp_head.h>
#include <sp_rcontext.h>

#include "admission.h"
#include "database_statements.h"
#include "errors.h"
#include "guard.h"
#include "local_tables.h"
#include "object_thread.h"
#include "password_errors.h"
#include "session.h"
#include "settings.h"
#include "statement_change.h"
#include "statement.h"
#include "stop_points.h"
#include "objects/rename_intent.h"
#include "os/files.h"

namespace ndb::mariadb {
namespace {

// A failure would end the server's start, or lose the change for a replica.
bool must_go_on(const THD& thd) { return thd.bootstrap || thd.slave_thread; }

bool names_shared_object(const ObjectReport& report) {
  const auto is_shared = [](const ObjectName& name) { return standing().is_shared(name); };
  const auto is_named = [&](const ObjectName& name) {
    return (name.family() & report.families) != 0 && report.may_name(name);
  };
  return report.named.empty() ? !standing().select(is_named).empty() : std::ranges::any_of(report.named, is_shared);
}

bool may_share_new_object(const ObjectReport& report) {
  if (report.shares) return true;
  if (!report.shares_new || !report.ties.empty()) return false;
  const auto catalog = dictionary().catalog();
  return std::ranges::any_of(report.named, [&](const ObjectName& name) {
    const bool is_in_cluster = catalog && (name.database == "main" || (*catalog)->databases.find(name.database));
    return name.is_account() || (is_in_cluster && name.database != "mysql");
  });
}

// The lock on a view's name waits for the transactions that have used it on other servers. It comes first, so
// that this wait holds up no other view.
Failure lock_objects(THD* thd, const ObjectReport& report) {
  constexpr std::pair<ObjectFamily, const char*> kNames[] = {
      {kAccounts, "accounts"}, {kEvents, "events"}, {kRoutines, "routines"}, {kViews, "views"}};
  if (Failure failure = membership().await_current(thd)) return failure;
  if (Failure failure = check_contact()) return failure;
  ClusterLock::Resources views, families;
  for (const ObjectName& view : report.views) {
    if (views.size() < meta::kLockedTablesMax && standing().is_shared(view))
      views.push_back({.database = TableName{view.database, {}}.cluster_database(), .name = view.name});
  }
  if (Failure failure = views.empty() ? Failure{} : lock_for_change(thd, std::move(views))) return failure;
  for (const auto& [family, name] : kNames) {
    if ((report.families & family) != 0) families.push_back({.space = servers::Space::objects, .name = name});
  }
  return lock_for_change(thd, std::move(families));
}

void fail_object_change(THD* thd, const Failure& failure) {
  if (thd->get_stmt_da()->is_ok()) thd->get_stmt_da()->reset_diagnostics_area();
  if (failure.error == Error::row_locked) my_error(ER_LOCK_WAIT_TIMEOUT, MYF(0));
  if (failure.error == Error::deadlock) my_error(ER_LOCK_DEADLOCK, MYF(0));
  veto_statement(thd, failure);
}

// No session may take a new object for a local one, least of all while the object thread is too busy to undo it.
Failure expect_beforehand(THD* thd, const ObjectReport& report) {
  Failure failure = object_thread().run(thd, [report](ObjectSharer& sharer) { sharer.expect(report); });
  if (failure && !must_go_on(*thd)) object_thread().post([report](ObjectSharer& sharer) { sharer.withdraw(report); });
  return failure;
}

// If it is not sure that the statement needs the cluster, the comparison afterwards decides.
Failure lock_beforehand(THD* thd, ObjectReport* report) {
  const bool names_shared = names_shared_object(*report);
  if (!names_shared && !may_share_new_object(*report)) return {};
  const bool is_sure = names_shared && !report->named.empty();
  object_thread().begin_early();
  if (Failure failure = lock_objects(thd, *report)) {
    const bool has_waited = failure.error == Error::row_locked || failure.error == Error::cancelled;
    report->refusal = failure;
    report->needs_lock = false;
    return is_sure || has_waited ? failure : expect_beforehand(thd, *report);
  }
  report->needs_lock = false;
  standing().await_pull(thd);
  Failure failure = standing().await(thd, report->named);
  if (!failure) failure = expect_beforehand(thd, *report);
  note_statement_begins(thd);
  return failure;
}

Result<PushResult> push_in_thread(THD* thd, ObjectReport report) {
  const auto result = std::make_shared<std::optional<PushResult>>();
  const auto push = [result, report](ObjectSharer& sharer) { *result = sharer.push(report); };
  report.refusal = object_thread().run(thd, push);
  if (!report.refusal) {
    if (std::optional<PushResult>& done = *result) return std::move(*done);
    report.refusal = {Error::os_failed, "the engine has had a fault; see the server's log"};
  }
  report.needs_lock = false;
  object_thread().post([report](ObjectSharer& sharer) {  // for whatever the first attempt leaves
    (void)sharer.push(report);
  });
  return report.refusal;
}

Result<PushResult> lock_and_push(THD* thd, ObjectReport report) {
  Result<PushResult> result = push_in_thread(thd, report);
  if (result && result->needs_lock) {
    if (!report.refusal) report.refusal = lock_objects(thd, report);
    report.needs_lock = false;
    result = push_in_thread(thd, report);
  }
  if (!result || result->written.empty()) return result;
  note_change(thd, Changed::objects);
  return result;
}

// Without a lock, the object thread may have overwritten the statement's change, or sent it with that of another one.
// A view that another server has replaced at the same time has merely been replaced once more.
Failure check_overtaken(THD* thd, const ObjectReport& report, const PushResult& result) {
  using Cause = Standing::Touch::Cause;
  const LEX& lex = *thd->lex;
  if (!report.can_be_undone || lex.sql_command == SQLCOM_FLUSH) return {};
  const auto is_named = [&](const ObjectName& name) {
    return name.family() == report.creates && report.may_name(name) && !result.written.contains(name);
  };
  const bool must_be_new = lex.sql_command == SQLCOM_CREATE_VIEW && !thd->is_error() &&
                           lex.create_view->mode == VIEW_CREATE_NEW && !lex.create_info.if_not_exists() &&
                           !lex.create_info.or_replace();
  for (const auto& [name, touch] : standing().touched_since(statement_began(thd), is_named)) {
    if (touch.cause == Cause::pushed) {
      note_change(thd, Changed::objects);
    } else if (touch.cause == Cause::undone || name.is_account()) {
      return {Error::version_moved, {}};
    } else if (must_be_new && touch.statement != report.statement) {
      thd->get_stmt_da()->reset_diagnostics_area();
      return server_error(ER_TABLE_EXISTS_ERROR, lex.query_tables->table_name.str);
    }
  }
  return {};
}

void tell_of_failure(THD* thd, const ObjectReport& report, Failure failure, PushResult::Fate fate) {
  if (failure.error == Error::version_moved)
    failure.text = "another server has changed the same object at the same time; repeat the statement";
  if (fate == PushResult::Fate::is_sent_later)
    return warn(thd, "the other servers get this change later: " + failure.sentence());
  if (fate == PushResult::Fate::stays_local) {
    failure.text = "the other servers do not get this change: " + failure.sentence();
    if (report.families != kAccounts || must_go_on(*thd)) return warn(thd, failure.text);
  }
  if (!thd->is_error()) fail_object_change(thd, failure);
}

servers::Resource claim_of_rename(const THD& thd) {
  return {.space = servers::Space::objects,
          .name = fmt::format("rename {:x} {} {}", own_server(), thd.thread_id, thd.query_id)};
}

unsigned family_in_table(std::string_view system_table) {
  if (system_table == "proc") return kRoutines;
  if (system_table == "event") return kEvents;
  const bool has_grants = system_table.ends_with("_priv") || system_table == "user" || system_table == "roles_mapping";
  return has_grants ? unsigned{kAccounts} : 0;
}

// As in a dump of the database mysql.
void warn_of_direct_write(THD* thd, std::string_view system_table) {
  if (thd->system_thread != NON_SYSTEM_THREAD) return;
  if (system_table == "global_priv" && !settings::shares_accounts(thd)) {
    const auto catalog = dictionary().catalog();
    if (catalog && ObjectStore::exists(ObjectStore::Of::accounts, **catalog))
      warn(thd, "NDB shares no new account from rows of mysql.global_priv; grant NDB_STORED_USER to it afterwards");
  }
  const unsigned family = family_in_table(system_table);
  if (family != kRoutines && family != kEvents) return;
  if (standing().select([family](const ObjectName& name) { return name.family() == family; }).empty()) return;
  constexpr const char* kWarning =
      "rows of mysql.proc and mysql.event change routines and events on this server only; load a dump that was made "
      "with --routines --events";
  warn(thd, kWarning);
  sql_print_warning("NDB: %s", kWarning);
}

// A worker may have loaded the event just before the cluster's state removed it here.
bool may_run_elsewhere(const ObjectName& event) {
  return standing().may_be_shared(event) || standing().was_touched(event);
}

// Its first statement is about to begin, and overlooks the kill if it opens no table. MariaDB refuses all but SET to
// an expired account, and SET GLOBAL takes a privilege. The security context ends with the run.
void end_event_run(THD* thd) {
  thd->set_killed(KILL_CONNECTION, static_cast<int>(ER_QUERY_INTERRUPTED), "another server has this run");
  thd->variables.max_error_count = 0;  // the server's log would get those refusals
  thd->security_ctx->password_expired = true;
  thd->security_ctx->master_access = NO_ACL;
}

}  // namespace

bool may_change_objects(const LEX& lex) { return families_of(lex) != 0; }

void prepare_object_change(THD* thd, std::string_view system_table) {
  const unsigned families = families_of(*thd->lex);
  if (families == 0 && !opt_bootstrap) return warn_of_direct_write(thd, system_table);
  if ((families & family_in_table(system_table)) == 0 || (families & kTriggers) != 0 || opt_bootstrap) return;
  if (std::exchange(notes_of(thd).is_object_change_prepared, true)) return;
  if (has_shared_mark(*thd) && (thd->security_ctx->master_access & CREATE_USER_ACL) == NO_ACL)
    return veto_statement(thd, server_error(ER_SPECIFIC_ACCESS_DENIED_ERROR, "CREATE USER"));
  const auto report = std::make_shared<ObjectReport>(report_of(thd, true));
  if (thd->bootstrap && !names_shared_object(*report)) return;
  if (report->shares_new && report->ties.empty() && families != kAccounts && !report->named.empty())
    publish_database_of_new_object(thd, report->named.begin()->database);
  const Failure failure = lock_beforehand(thd, report.get());
  if (failure && !must_go_on(*thd)) return fail_object_change(thd, failure);
  Statement::of(thd).end_promptly();
  if (families == kEvents) notes_of(thd).event_pause = EventRunner::begin_statement();
  // The thread must know the old states, and must not be noting a run in the event's row.
  if (families == kEvents || mysqld_server_started == 0) (void)object_thread().run(thd, [](ObjectSharer&) {});
  notes_of(thd).object_report = report;
}

void await_objects_of(THD* thd, const std::vector<TableName>& names) {
  if (mysqld_server_started == 0) return;
  ObjectNames subjects;
  for (const TableName& name : names)
    subjects.insert(
        {ObjectName{"VIEW", name.database, name.table}, ObjectName::triggers_of(name.database, name.table)});
  standing().await_pull(thd);
  (void)object_thread().run(thd, [](ObjectSharer& sharer) { sharer.settle_debts(); });
  (void)standing().await(thd, subjects);  // the commit refuses a change of an outdated object
  note_statement_begins(thd);
}

Failure expect_objects(THD* thd, const ObjectNames& names) {
  if (names.empty() || thd->bootstrap) return {};
  ObjectReport report{.creates = kViews | kTriggers,
                      .may_name = [](const ObjectName&) { return true; },
                      .shares_new = true,
                      .can_be_undone = true};
  if (thd->lex->sql_command == SQLCOM_RENAME_TABLE) {
    const ObjectReport whole = report_of(thd, true);
    report.views = whole.views;
    report.renames = whole.renames;
  }
  report.named = names;
  const Failure failure = expect_beforehand(thd, report);
  return must_go_on(*thd) ? Failure{} : failure;
}

Failure intend_rename(THD* thd) {
  if (thd->bootstrap || !dictionary().catalog()) return {};
  const servers::Resource claim = claim_of_rename(*thd);
  if (Failure failure = lock_for_change(thd, {claim})) return failure;
  if (!Statement::of(thd).change().locked.contains(claim)) return {};  // it may not change shared objects
  const auto outcome = std::make_shared<Failure>();
  const auto store = [outcome, claim, pairs = report_of(thd, true).renames](ObjectSharer& sharer) {
    *outcome = sharer.intend_rename(claim.name, pairs);
  };
  if (Failure failure = object_thread().run(thd, store)) return failure;
  return *outcome;
}

void settle_own_rename(THD* thd) {
  if (thd->lex->sql_command != SQLCOM_RENAME_TABLE) return;
  const servers::Resource claim = claim_of_rename(*thd);
  if (!Statement::of(thd).change().locked.contains(claim)) return;
  const auto has_ended = [claim](const std::string& name) {
    return name == claim.name && dictionary().refresh_if_in_contact(os::monotonic_now());
  };
  (void)object_thread().run(thd, [has_ended](ObjectSharer& sharer) { sharer.settle_renames(has_ended); });
  note_change(thd, Changed::objects);
}

void share_changed_objects(THD* thd) {
  const unsigned families = families_of(*thd->lex);
  const ObjectReport* prepared_report = notes_of(thd).object_report.get();
  if (opt_bootstrap || (thd->bootstrap && prepared_report == nullptr)) return;
  if (thd->lex->sql_command == SQLCOM_CREATE_DB)  // whatever comes into it from now on is new
    (void)object_thread().run(thd, [](ObjectSharer& sharer) { sharer.pull(ObjectSharer::Pull::tables); });
  const bool has_files = (families & (kViews | kTriggers)) != 0;
  if (families == 0 || (prepared_report == nullptr && !has_files && thd->is_error())) return;
  ObjectReport report = prepared_report != nullptr ? *prepared_report : report_of(thd, false);
  report.has_failed = thd->is_error();
  if (report.has_failed) {
    report.shares = nullptr;
    report.unshares.clear();
  } else if (has_trait(*thd->lex, kClearsPasswordErrors)) {
    forget_password_errors(report.may_name);  // as MariaDB does with its own counts
  }
  if (must_go_on(*thd)) report.can_be_undone = false;
  if (report.can_be_undone && !report.refusal && Statement::of(thd).change().is_open) {
    report.refusal = stop_point(thd, "objects.before_commit");
    if (!report.refusal) report.refusal = lock_for_change(thd, {});  // it may have lost its claim
  }
  const Result<PushResult> result = lock_and_push(thd, report);
  if (!result) {
    if (!report.can_be_undone || (!names_shared_object(report) && !may_share_new_object(report))) return;
    const Failure unknown{result.error(), "check whether the change has been made: " + result.failure().sentence()};
    return tell_of_failure(thd, report, unknown, PushResult::Fate::is_undone);
  }
  if (result->failure) return tell_of_failure(thd, report, result->failure, result->fate);
  for (const std::string& warning : result->warnings) warn(thd, warning);
  if (const Failure failure = check_overtaken(thd, report, *result))
    tell_of_failure(thd, report, failure, PushResult::Fate::is_undone);
}

bool repeats_another_server(THD* thd) {
  const enum_sql_command command = thd->lex->sql_command;
  if (!may_change_objects(*thd->lex) || command == SQLCOM_CREATE_TABLE || thd->bootstrap) return false;
  const auto repeats = std::make_shared<bool>(false);
  const auto ask = [repeats, command, statement = hash_of_statement(*thd)](ObjectSharer& sharer) {
    *repeats = sharer.claim(statement, command == SQLCOM_RENAME_TABLE);
  };
  return !object_thread().run(thd, ask) && *repeats;
}

void admit_event_run(THD* thd) {
  bool& is_decided = Session::of(thd).notes().is_event_run_decided;
  const sp_head& program = *thd->spcont->m_sp;
  if ((program.m_flags & sp_head::LOG_GENERAL_LOG) == 0 || std::exchange(is_decided, true)) return;
  const ObjectName event = object_name("EVENT", program.m_db, program.m_name);
  if (EventRunner::has_started(*thd)) return;
  pause_point(thd, "event.started");
  if (!EventRunner::has_statement() && !may_run_elsewhere(event)) return;
  const auto runs = std::make_shared<bool>(false);
  const Failure failure =
      object_thread().run(thd, [runs, event](ObjectSharer& sharer) { *runs = sharer.events().admit(event); });
  if (failure ? may_run_elsewhere(event) : !*runs) end_event_run(thd);
}

int share_existing_objects(THD* thd, st_mysql_sys_var*, void* result, st_mysql_value* value) {
  *static_cast<const char**>(result) = nullptr;
  char buffer[STRING_BUFFER_USUAL_SIZE];
  int length = sizeof buffer;
  const char* text = value->val_str(value, buffer, &length);
  const auto share = [&] {
    const std::string database(text, static_cast<std::size_t>(length));
    const auto catalog = dictionary().catalog();
    if (catalog && database != "*" && !is_shared_database(**catalog, database))
      return my_error(ER_BAD_DB_ERROR, MYF(0), database.c_str()), 1;
    const auto is_named = [database](const ObjectName& name) {
      return database == "*" || same_in_mariadb(name.database, database);
    };
    const Result<PushResult> pushed = lock_and_push(thd, {.families = kAllFamilies & ~kAccounts,
                                                          .statement = 1,
                                                          .may_name = [](const ObjectName&) { return false; },
                                                          .shares = is_named,
                                                          .can_be_undone = true,
                                                          .needs_lock = true});
    if (const Failure failure = pushed ? pushed->failure : pushed.failure()) return report_change(thd, failure), 1;
    return 0;
  };
  return text == nullptr ? 0 : guarded(share, 1);
}

}  // namespace ndb::mariadb
