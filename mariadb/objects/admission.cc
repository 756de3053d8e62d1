#include "admission.h"

#include <sp_head.h>
#include <sp_rcontext.h>
#include <sql_parse.h>

#include "membership.h"
#include "object_thread.h"
#include "os/files.h"
#include "repetition.h"
#include "standing.h"
#include "statement.h"
#include "used_tables.h"

namespace ndb::mariadb {
namespace {

Admission& admission_of(THD* thd) { return Statement::of(thd).admission(); }

bool has_always_been_certain(THD* thd) {
  const Admission& admission = admission_of(thd);
  return admission.had_lease && membership().is_current() && standing().is_certain_since(admission.began);
}

// A definer's privileges count beside those of the session.
// PUBLIC must not lock out the administrators, nor all local accounts of a server without its lease.
ObjectNames accounts_of(const THD& thd) {
  ObjectNames names;
  for (const Security_context* who : {&thd.main_security_ctx, static_cast<const Security_context*>(thd.security_ctx)}) {
    names.insert({"ACCOUNT", who->priv_host, who->priv_user});
    if (who->priv_role[0] != '\0') names.insert({"ACCOUNT", "", who->priv_role});
    const bool is_administrator = (who->master_access & CREATE_USER_ACL) != NO_ACL;
    if (!is_administrator && membership().is_active() && membership().is_current())
      names.insert({"ACCOUNT", "", "PUBLIC"});
  }
  return standing().with_granted_roles(std::move(names));
}

ObjectNames objects_used_by(THD* thd) {
  if (notes_of(thd).object_claim || has_trait(*thd->lex, kDropsObject)) return {};
  ObjectNames names = routines_in(thd->lex->sroutines);
  const auto catalog = dictionary().catalog();
  const bool may_have_triggers = catalog && object_thread().may_have_triggers(**catalog);
  for (const TABLE_LIST* used = thd->lex->query_tables; used != nullptr; used = used->next_global) {
    const ObjectName& name = *names.insert(object_name("VIEW", used->db, used->table_name)).first;
    const bool fires = used->trg_event_map != 0 && used->lock_type >= TL_FIRST_WRITE;
    if (fires && may_have_triggers && find_table(**catalog, {name.database, name.name}) != nullptr)
      names.insert(ObjectName::triggers_of(name.database, name.name));
  }
  return names;
}

// A statement that has opened the table after the change has the new triggers.
bool has_old_triggers(const THD& thd, const ObjectName& triggers) {
  for (const TABLE* table = thd.open_tables; table != nullptr; table = table->next) {
    const TABLE_SHARE& share = *table->s;
    if (ObjectName::triggers_of(share.db.str, share.table_name.str) == triggers && share.tdc->flushed) return true;
  }
  return false;
}

// version_moved: the statement may have used an old state already.
Failure await_unchanged(THD* thd, const ObjectNames& subjects) {
  if (mysqld_server_started == 0 && standing().check(subjects)) object_thread().begin_early();
  if (Failure failure = standing().await(thd, subjects)) return failure;
  for (const ObjectName& name : subjects) {
    if (!standing().was_touched(name, statement_began(thd))) continue;
    if (name.family() != kTriggers || has_old_triggers(*thd, name))
      return {Error::version_moved, fmt::format("another server has changed {}; try again", name.title())};
  }
  return {};
}

// Its expressions may have called their functions already. A procedure is loaded only by its CALL.
Failure await_program(THD* thd, const sp_head& program) {
  ObjectNames routines = routines_in(program.m_sroutines);
  if (Failure failure = standing().await(thd, routines)) return failure;
  std::erase_if(routines, [](const ObjectName& name) { return name.kind == "PROCEDURE"; });
  routines.insert(object_name(program.m_handler->type_str(), program.m_db, program.m_name));
  return await_unchanged(thd, routines);
}

// Health checks and the ends of transactions need no privilege. If such a statement has a table, it is tested later.
bool needs_no_grant(const PlainWords& words) {
  constexpr std::string_view kFirstWords[] = {"select", "set",      "do",     "begin", "start",
                                              "commit", "rollback", "unlock", "kill"};
  if (words.has("from") || words.has("for") || words.has("role")) return false;
  if (words.first() == "show") return words.has("status") || words.has("variables") || words.has("warnings");
  return std::ranges::count(kFirstWords, words.first()) != 0;
}

// Returns only what concerns the account, since a word of the text need not be an object.
Failure await_by_text(THD* thd) {
  const std::string_view text(thd->query(), thd->query_length());
  const PlainWords words(text);
  const bool is_plain = needs_no_grant(words) && text.find(';') == std::string_view::npos;
  if (is_plain && text.find('(') == std::string_view::npos) return {};
  standing().await_pull(thd);
  if (!is_plain) {
    if (query_cache.queries_in_cache != 0) query_cache.flush();  // a hit would reach no further test
    if (Failure failure = standing().await(thd, accounts_of(*thd))) return failure;
  }
  const auto is_named = [&](const ObjectName& name) { return !name.is_account() && words.has(name, view_of(thd->db)); };
  (void)standing().await(thd, standing().select(is_named));
  note_statement_begins(thd);
  return {};
}

std::string refusal_text(const Failure& failure) {
  constexpr std::size_t kBytesMax = 400;
  return fmt::format("Got error {} '{}' from NDB", static_cast<int>(failure.error),
                     failure.sentence().substr(0, kBytesMax));
}

Failure earlier_refusal() {
  return {Error::not_ready, "the statement's routine or account may have changed on another server"};
}

}  // namespace

void note_statement_begins(THD* thd) { admission_of(thd) = {os::monotonic_now(), membership().is_current()}; }
Time statement_began(THD* thd) { return admission_of(thd).began; }

void veto_statement(THD* thd, const Failure& failure) {
  if (thd->get_stmt_da()->is_ok()) thd->get_stmt_da()->reset_diagnostics_area();
  thd->send_kill_message();
  if (!thd->is_error()) my_message(ER_GET_ERRMSG, refusal_text(failure).c_str(), MYF(0));
  thd->set_killed(KILL_QUERY, static_cast<int>(ER_GET_ERRMSG), refusal_text(failure).c_str());
}

void admit_query(THD* thd) {
  note_statement_begins(thd);
  if (has_always_been_certain(thd)) return;
  const Failure failure = await_by_text(thd);
  if (!failure) return;
  const bool is_killed = thd->killed != NOT_KILLED;
  std::string signal = fmt::format("SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = {}, MESSAGE_TEXT = _utf8mb4 X'",
                                   is_killed ? ER_QUERY_INTERRUPTED : ER_GET_ERRMSG);
  for (const char c : refusal_text(failure)) signal += fmt::format("{:02x}", static_cast<unsigned char>(c));
  signal += '\'';
  if (alloc_query(thd, signal.data(), signal.size())) thd->set_killed(KILL_CONNECTION);
}

void admit_parsed(THD* thd) {
  Admission& admission = admission_of(thd);
  Failure failure;
  const bool is_covered = thd->in_sub_stmt != 0 && admission.is_tested;  // by the test of the calling statement
  if (thd->spcont != nullptr && !is_covered && !has_always_been_certain(thd))
    failure = await_program(thd, *thd->spcont->m_sp);
  if (thd->in_sub_stmt == 0) {
    note_statement_begins(thd);
    if (!failure && !has_always_been_certain(thd)) failure = await_by_text(thd);
  }
  if (thd->spcont != nullptr) {
    if (thd->in_sub_stmt == 0) admission.is_tested = true;  // a CALL that has done its work must not fail at its end
  } else if (!failure && !has_always_been_certain(thd)) {
    failure = standing().await(thd, objects_used_by(thd));
  }
  admission.is_refused = static_cast<bool>(failure);
  if (failure) thd->set_killed(KILL_QUERY, static_cast<int>(ER_GET_ERRMSG), refusal_text(failure).c_str());
}

bool admit_use(THD* thd) {
  Admission& admission = admission_of(thd);
  admission.is_tested = true;
  if (has_always_been_certain(thd) || thd->is_error()) return true;
  ObjectNames subjects = objects_used_by(thd);
  if (subjects.empty() || has_trait(*thd->lex, kShowsServerState)) return true;
  subjects.merge(accounts_of(*thd));
  const Failure failure = await_unchanged(thd, subjects);
  if (!failure) return true;
  if (failure.error == Error::version_moved && thd->lex->sql_command != SQLCOM_DO) {
    if (thd->in_multi_stmt_transaction_mode()) thd->mark_transaction_to_rollback(true);  // as error 1213 promises
    repeat_statement_if_safe(thd);
    my_message(ER_LOCK_DEADLOCK, refusal_text(failure).c_str(), MYF(0));
    note_statement_begins(thd);
  }
  admission.is_tested = false;  // DO clears its error
  veto_statement(thd, failure);
  return false;
}

bool admit_result(THD* thd) {
  if (!admission_of(thd).is_refused) return (thd->lock != nullptr && thd->lock->table_count != 0) || admit_use(thd);
  veto_statement(thd, earlier_refusal());
  return false;
}

void admit_end(THD* thd) {
  Admission& admission = admission_of(thd);
  const bool was_refused = std::exchange(admission.is_refused, false);
  if (!thd->get_stmt_da()->is_ok()) return;
  if (was_refused) return veto_statement(thd, earlier_refusal());  // one without tables overlooks that it was killed
  if (admission.is_tested || !has_trait(*thd->lex, kCallsWithoutTables)) return;
  const bool is_query_of_client = thd->get_command() == COM_QUERY && thd->spcont == nullptr && !thd->slave_thread;
  if (!is_query_of_client || has_always_been_certain(thd)) return;
  if (const Failure failure = await_unchanged(thd, objects_used_by(thd))) veto_statement(thd, failure);
}

Failure admit_account(THD* thd) {
  return has_always_been_certain(thd) ? Failure{} : await_unchanged(thd, accounts_of(*thd));
}

}  // namespace ndb::mariadb
