#include "object_report.h"

#include <event_parse_data.h>
#include <set_var.h>
#include <sp.h>
#include <sp_head.h>

#include "base/hash.h"
#include "compat/mariadb_tokens.h"
#include "meta/features.h"
#include "rename_pairs.h"
#include "settings.h"
#include "trigger_files.h"
#include "used_tables.h"

namespace ndb::mariadb {
namespace {

bool sets_account(const LEX& lex) {
  return std::ranges::any_of(items_of(lex.var_list), [](set_var_base& assignment) {
    return dynamic_cast<set_var_password*>(&assignment) != nullptr ||
           dynamic_cast<set_var_default_role*>(&assignment) != nullptr;
  });
}

// The offset of the first quoted piece at or behind `from`, and its length. Without one, the end of the query.
std::pair<std::size_t, std::size_t> next_quoted(const THD& thd, std::size_t from) {
  using Kind = compat::MariaDbTokens::Kind;
  const std::string_view rest(thd.query() + from, thd.query_length() - from);
  compat::MariaDbTokens tokens(rest, {.backslash_escapes = thd.backslash_escapes()});
  for (auto token = tokens.next(); token.kind != Kind::end && token.kind != Kind::doubt; token = tokens.next()) {
    if (token.kind == Kind::quoted) return {token.text.data() - thd.query(), token.text.size()};
  }
  return {thd.query_length(), 0};
}

// Without a host, the name may be that of a role.
std::vector<ObjectName> accounts_named(const THD& thd, const LEX_USER& user) {
  if (user.user.str == current_user.str) return {{"ACCOUNT", thd.security_ctx->priv_host, thd.security_ctx->priv_user}};
  const std::string name(view_of(user.user));
  if (same_name(name, "PUBLIC") && user.host.length == 0) return {{"ACCOUNT", "", "PUBLIC"}};
  if (user.host.str != nullptr && user.host.length != 0)
    return {{"ACCOUNT", lowered(std::string(view_of(user.host))), name}};
  return {{"ACCOUNT", "%", name}, {"ACCOUNT", "", name}};
}

// FLUSH PRIVILEGES names no account, but may bring any. ALTER TABLE may bring its table's triggers.
std::function<bool(const ObjectName&)> objects_in_text(const THD& thd) {
  const PlainWords words({thd.query(), thd.query_length()});
  const ObjectName own{"ACCOUNT", thd.security_ctx->priv_host, thd.security_ctx->priv_user};
  return [words, own, command = thd.lex->sql_command](const ObjectName& object) {
    if (command == SQLCOM_FLUSH) return true;
    if (command == SQLCOM_SET_OPTION && !words.has("for")) return object == own;
    const auto table = command == SQLCOM_ALTER_TABLE ? table_of_trigger(object.database, object.name) : std::nullopt;
    return words.may_have(table.value_or(object.name));
  };
}

void report_accounts(THD* thd, ObjectReport* report) {
  const enum_sql_command command = thd->lex->sql_command;
  const bool may_create = has_trait(*thd->lex, kMayCreateAccount);
  report->shares_new = may_create && settings::shares_accounts(thd);
  if (command == SQLCOM_FLUSH || command == SQLCOM_SET_OPTION) return;  // the list is stale
  const auto users = items_of(thd->lex->users_list);
  const bool begins_with_role = command == SQLCOM_GRANT_ROLE || command == SQLCOM_REVOKE_ROLE;
  for (std::size_t i = begins_with_role ? 1 : 0; i < users.size(); i++) {
    for (const ObjectName& name : accounts_named(*thd, users[i])) report->named.insert(name.folded());
  }
  for (std::size_t i = 0; command == SQLCOM_RENAME_USER && i + 1 < users.size(); i += 2)
    report->renames.emplace_back(accounts_named(*thd, users[i]).front(), accounts_named(*thd, users[i + 1]).front());
  if (!has_shared_mark(*thd)) return;
  if (command == SQLCOM_REVOKE) {
    report->unshares = report->named;
  } else {
    report->shares = [names = report->named](const ObjectName& name) { return names.contains(name); };
  }
}

void report_views(THD* thd, bool is_running, ObjectReport* report) {
  const LEX& lex = *thd->lex;
  const auto name_of = [](const TABLE_LIST& view) { return object_name("VIEW", view.db, view.table_name); };
  for (const TABLE_LIST* view = lex.query_tables; view != nullptr; view = view->next_global) {
    report->named.insert(name_of(*view).folded());
    report->views.push_back(name_of(*view));
    if (lex.sql_command != SQLCOM_CREATE_VIEW) continue;
    report->ties = ties_of(view->next_global);
    return;
  }
  report->shares_new = false;
  if (lex.sql_command != SQLCOM_RENAME_TABLE) return;
  for (const TABLE_LIST* source : lasting_renames(thd, !is_running))
    report->renames.emplace_back(name_of(*source), name_of(*source->next_local));
}

// A local routine or event becomes shared only with a new body.
void report_program(THD* thd, ObjectReport* report) {
  const LEX& lex = *thd->lex;
  const std::string_view kind =
      report->families == kEvents ? "EVENT" : Sp_handler::handler(lex.sql_command)->type_str();
  const Database_qualified_name* name = lex.spname;
  if (lex.sphead != nullptr) name = lex.sphead;
  if (lex.sql_command == SQLCOM_CREATE_EVENT || lex.sql_command == SQLCOM_ALTER_EVENT)
    name = lex.event_parse_data->identifier;
  const ObjectName object = object_name(kind, name->m_db, name->m_name);
  report->named.insert(object.folded());
  if (lex.sql_command == SQLCOM_ALTER_EVENT && lex.spname != nullptr) {
    report->renames.emplace_back(object, object_name(kind, lex.spname->m_db, lex.spname->m_name));
    report->named.insert(report->renames.back().second.folded());
  }
  if (lex.sphead == nullptr) {
    report->shares_new = false;
  } else if (!kind.starts_with("PACKAGE")) {
    report->ties = ties_of(thd, *lex.sphead);
  }
}

void report_table(const THD& thd, ObjectReport* report) {
  const LEX& lex = *thd.lex;
  if (thd.is_error() || lex.query_tables == nullptr) return;
  if (lex.sql_command != SQLCOM_CREATE_TABLE || lex.create_info.if_not_exists()) return;
  const TableName made{std::string(view_of(lex.query_tables->db)), std::string(view_of(lex.query_tables->table_name))};
  report->is_new_table = [made](const std::string& database, const std::string& table) {
    return made.is({database, table});
  };
}

}  // namespace

unsigned families_of(const LEX& lex) {
  const unsigned families = kind_of(lex).families;
  if (families == kTriggers && lex.tmp_table()) return 0;
  if (lex.sql_command == SQLCOM_CREATE_DB && !lex.create_info.or_replace()) return 0;
  if (lex.sql_command == SQLCOM_FLUSH && (lex.type & REFRESH_GRANT) == 0) return 0;
  if (lex.sql_command == SQLCOM_SET_OPTION && !sets_account(lex)) return 0;
  return families;
}

std::uint64_t hash_of_statement(const THD& thd) {
  std::string text(view_of(thd.db));
  const std::string_view query(thd.query(), thd.query_length());
  for (std::size_t done = 0; done < query.size();) {
    const auto [quoted, length] = next_quoted(thd, done);
    for (const std::string_view word : split_words(query.substr(done, quoted - done), " \t\r\n;"))
      text.append(" ").append(word);
    text.append(query.substr(quoted, length));
    done = quoted + length;
  }
  return block_hash(text) | 1;
}

bool has_shared_mark(const THD& thd) {
  const std::string_view query(thd.query(), thd.query_length());
  return (thd.lex->sql_command == SQLCOM_GRANT || thd.lex->sql_command == SQLCOM_REVOKE) &&
         query.substr(0, next_quoted(thd, 0).first).find(compat::kSharedAccountMark) != query.npos;
}

ObjectReport report_of(THD* thd, bool is_running) {
  const enum_sql_command command = thd->lex->sql_command;
  ObjectReport report{.families = families_of(*thd->lex), .statement = hash_of_statement(*thd)};
  const bool is_routine = report.families == (kRoutines | kAccounts);
  report.creates = is_routine ? unsigned{kRoutines} : report.families;
  report.shares_new = settings::shares_objects(thd);
  constexpr enum_sql_command kGiveNames[] = {SQLCOM_CREATE_TABLE, SQLCOM_ALTER_TABLE, SQLCOM_RENAME_TABLE,
                                             SQLCOM_CREATE_VIEW};
  if (std::ranges::count(kGiveNames, command) != 0) report.may_move_table = report.shares_new && !thd->is_error();
  if (has_trait(*thd->lex, kMayDropDatabase)) {
    report.creates = 0;
  } else if (report.families == kAccounts) {
    report_accounts(thd, &report);
  } else if ((report.families & kViews) != 0) {
    report_views(thd, is_running, &report);
  } else if (command == SQLCOM_CREATE_TABLE || command == SQLCOM_ALTER_TABLE) {
    report_table(*thd, &report);
  } else if (is_running) {
    report_program(thd, &report);
  }
  if (thd->bootstrap) report.shares_new = false;  // init_file belongs to one server
  report.may_name = objects_in_text(*thd);
  if (!report.named.empty())
    report.may_name = [names = report.named](const ObjectName& name) { return names.contains(name.folded()); };
  report.needs_lock = (report.families & kTriggers) == 0;
  report.can_be_undone = report.needs_lock || command == SQLCOM_CREATE_TRIGGER || command == SQLCOM_DROP_TRIGGER;
  return report;
}

}  // namespace ndb::mariadb
