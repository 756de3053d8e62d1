#include "object_statements.h"

#include <set_var.h>
#include <sql_acl.h>

#include "base/hash.h"
#include "compat/rewriter.h"
#include "errors.h"
#include "guard.h"
#include "local_tables.h"
#include "meta/features.h"
#include "object_thread.h"
#include "os/files.h"
#include "settings.h"
#include "statement_hooks.h"

namespace ndb::mariadb {
namespace {

thread_local std::uint64_t overwritten_before = 0;

bool sets_account(const LEX& lex) {
  return std::ranges::any_of(items_of(lex.var_list), [](set_var_base& assignment) {
    return dynamic_cast<set_var_password*>(&assignment) != nullptr ||
           dynamic_cast<set_var_default_role*>(&assignment) != nullptr;
  });
}

// The creator of a routine gets privileges on it.
unsigned families_of(const LEX& lex) {
  switch (lex.sql_command) {
    case SQLCOM_CREATE_VIEW:
    case SQLCOM_DROP_VIEW:
      return kViews;
    case SQLCOM_RENAME_TABLE:
      return kViews | kTriggers;
    case SQLCOM_CREATE_TRIGGER:
    case SQLCOM_DROP_TRIGGER:
    case SQLCOM_CREATE_TABLE:
    case SQLCOM_ALTER_TABLE:
    case SQLCOM_DROP_TABLE:
      return lex.tmp_table() ? 0 : kTriggers;
    case SQLCOM_CREATE_PROCEDURE:
    case SQLCOM_CREATE_SPFUNCTION:
    case SQLCOM_CREATE_PACKAGE:
    case SQLCOM_CREATE_PACKAGE_BODY:
    case SQLCOM_ALTER_PROCEDURE:
    case SQLCOM_ALTER_FUNCTION:
    case SQLCOM_DROP_PROCEDURE:
    case SQLCOM_DROP_FUNCTION:
    case SQLCOM_DROP_PACKAGE:
    case SQLCOM_DROP_PACKAGE_BODY:
      return kRoutines | kAccounts;
    case SQLCOM_CREATE_EVENT:
    case SQLCOM_ALTER_EVENT:
    case SQLCOM_DROP_EVENT:
      return kEvents;
    case SQLCOM_CREATE_DB:
      return lex.create_info.or_replace() ? kAllFamilies & ~kAccounts : 0;
    case SQLCOM_DROP_DB:
      return kAllFamilies & ~kAccounts;
    case SQLCOM_CREATE_USER:
    case SQLCOM_ALTER_USER:
    case SQLCOM_RENAME_USER:
    case SQLCOM_DROP_USER:
    case SQLCOM_CREATE_ROLE:
    case SQLCOM_DROP_ROLE:
    case SQLCOM_GRANT:
    case SQLCOM_GRANT_ROLE:
    case SQLCOM_REVOKE:
    case SQLCOM_REVOKE_ROLE:
    case SQLCOM_REVOKE_ALL:
      return kAccounts;
    case SQLCOM_FLUSH:
      return (lex.type & REFRESH_GRANT) != 0 ? kAccounts : 0;
    case SQLCOM_SET_OPTION:
      return sets_account(lex) ? kAccounts : 0;
    default:
      return 0;
  }
}

std::uint64_t hash_of_statement(const THD& thd) {
  std::string text(view_of(thd.db));
  for (const std::string_view word : split_words({thd.query(), thd.query_length()}, " \t\r\n;"))
    text.append(" ").append(word);
  return block_hash(text) | 1;
}

// MariaDB has freed the parsed names by now, so the text has to tell. Only plain words look the same there in every
// character set. FLUSH PRIVILEGES names no account, but may bring any. ALTER TABLE may bring its table's triggers.
std::function<bool(const ObjectName&)> objects_named_in(const THD& thd) {
  const auto words_of = [](std::string text) {
    std::ranges::replace_if(
        text, [](unsigned char c) { return c >= 0x80 || (std::isalnum(c) == 0 && c != '_'); }, ' ');
    return ' ' + lowered(std::move(text)) + ' ';
  };
  return [=, text = words_of({thd.query(), thd.query_length()}),
          command = thd.lex->sql_command](const ObjectName& object) {
    const auto table = command == SQLCOM_ALTER_TABLE ? table_of_trigger(object.database, object.name) : std::nullopt;
    const std::string word = words_of(table.value_or(object.name));
    return command == SQLCOM_FLUSH || object.name.empty() || std::ranges::count(word, ' ') > 2 ||
           text.find(word) != std::string::npos;
  };
}

// Without a host, the name may be that of a role.
std::vector<ObjectName> accounts_named(const THD& thd, const LEX_USER& user) {
  if (user.user.str == current_user.str) return {{"ACCOUNT", thd.security_ctx->priv_host, thd.security_ctx->priv_user}};
  const std::string name(view_of(user.user));
  if (user.host.str != nullptr && user.host.length != 0)
    return {{"ACCOUNT", lowered(std::string(view_of(user.host))), name}};
  return {{"ACCOUNT", "%", name}, {"ACCOUNT", "", name}};
}

bool has_shared_mark(const THD& thd) {
  const std::string_view query(thd.query(), thd.query_length());
  return (thd.lex->sql_command == SQLCOM_GRANT || thd.lex->sql_command == SQLCOM_REVOKE) &&
         query.substr(0, query.find_first_of("'\"`")).find(compat::kSharedAccountMark) != query.npos;
}

void add_named_accounts(THD* thd, ObjectReport* report) {
  if (thd->lex->sql_command != SQLCOM_RENAME_USER && !has_shared_mark(*thd)) return;  // the list is stale otherwise
  const auto users = items_of(thd->lex->users_list);
  for (std::size_t i = 0; thd->lex->sql_command == SQLCOM_RENAME_USER && i + 1 < users.size(); i += 2)
    report->renames.emplace_back(accounts_named(*thd, users[i]).front(), accounts_named(*thd, users[i + 1]).front());
  if (!has_shared_mark(*thd) || thd->is_error()) return;
  if ((thd->security_ctx->master_access & CREATE_USER_ACL) == NO_ACL) {
    thd->get_stmt_da()->reset_diagnostics_area();
    return my_error(ER_SPECIFIC_ACCESS_DENIED_ERROR, MYF(0), "CREATE USER");
  }
  std::set<ObjectName> names;
  for (const LEX_USER& user : users) std::ranges::copy(accounts_named(*thd, user), std::inserter(names, names.end()));
  if (thd->lex->sql_command == SQLCOM_REVOKE)
    report->unshares = std::move(names);
  else
    report->shares = [names](const ObjectName& name) { return names.contains(name); };
}

// A revocation that other servers lack must not pass for one. MariaDB goes on with a query's further statements.
void tell_of_failure(THD* thd, unsigned families, const Failure& failure) {
  const bool is_conflict = failure.error == Error::version_moved;
  const std::string text = is_conflict ? "another server has changed the account at the same time; repeat the statement"
                           : is_temporary(failure.error)
                               ? "the other servers get this change later: " + failure.sentence()
                               : "the other servers do not get this change: " + failure.sentence();
  const bool can_fail = thd->get_stmt_da()->is_ok() && !thd->slave_thread &&
                        (thd->spcont != nullptr || (thd->server_status & SERVER_MORE_RESULTS_EXISTS) == 0);
  if (families != kAccounts || !can_fail) return warn(thd, text);
  thd->get_stmt_da()->reset_diagnostics_area();
  my_error(ER_GET_ERRMSG, MYF(0), static_cast<int>(failure.error), text.c_str(), "NDB");
}

bool cluster_shares_objects() {
  const auto catalog = dictionary().catalog();
  return !catalog || (*catalog)->feature_level >= meta::kLevelWithSharedObjects;
}

}  // namespace

bool may_change_objects(const LEX& lex) { return families_of(lex) != 0; }

void note_statement_begins() { overwritten_before = object_thread().overwritten_accounts(); }

bool share_changed_objects(THD* thd) {
  const LEX& lex = *thd->lex;
  ObjectReport report{families_of(lex), hash_of_statement(*thd),
                      settings::shares_objects(thd) && cluster_shares_objects(), settings::shares_accounts(thd)};
  if (report.families == 0) return false;
  report.creates = (report.families & kRoutines) != 0 ? unsigned{kRoutines} : report.families;
  report.may_name = objects_named_in(*thd);
  if (report.families == kAccounts) add_named_accounts(thd, &report);
  if (lex.sql_command == SQLCOM_CREATE_TABLE && !thd->is_error() && !lex.create_info.if_not_exists() &&
      lex.query_tables != nullptr)
    report.new_table = {std::string(view_of(lex.query_tables->db)), std::string(view_of(lex.query_tables->table_name))};
  const Result<bool> written = object_thread().push(report);
  const bool is_overwritten =
      report.families == kAccounts && overwritten_before != object_thread().overwritten_accounts();
  // A server that has never reached the cluster cannot know of shared objects.
  const bool is_alone =
      !dictionary().catalog() && !report.shares && (report.families == kAccounts || report.families == kTriggers);
  if ((!written && !is_alone) || is_overwritten)
    tell_of_failure(thd, report.families, written ? Failure{Error::version_moved, {}} : written.failure());
  return written && *written;
}

bool repeats_another_server(THD* thd) {
  const std::uint64_t statement = hash_of_statement(*thd);
  bool repeats = false;
  if (may_change_objects(*thd->lex) && thd->lex->sql_command != SQLCOM_CREATE_TABLE)
    object_thread().run([&](ObjectSharer& sharer) { repeats = sharer.claim(statement); });
  return repeats;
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
    const auto is_named = [&](const ObjectName& name) {
      return database == "*" || same_in_mariadb(name.database, database);
    };
    const Result<bool> written =
        object_thread().push({.families = kAllFamilies & ~kAccounts, .statement = 1, .shares = is_named});
    if (!written) return report_change(thd, written.failure()), 1;
    outlast_leases(thd);
    return 0;
  };
  return text == nullptr ? 0 : guarded(share, 1);
}

}  // namespace ndb::mariadb
