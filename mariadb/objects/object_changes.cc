#include "object_changes.h"

#include <event_parse_data.h>
#include <set_var.h>
#include <sp.h>
#include <sp_head.h>

#include "base/hash.h"
#include "commands.h"
#include "compat/mariadb_tokens.h"
#include "settings.h"
#include "standing.h"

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

// The parser keeps the account of SET PASSWORD and SET DEFAULT ROLE to itself.
ObjectNames accounts_set_by(const THD& thd) {
  const PlainWords words({thd.query(), thd.query_length()});
  if (!words.has("for")) return {{"ACCOUNT", thd.security_ctx->priv_host, thd.security_ctx->priv_user}};
  return standing().select([&](const ObjectName& name) { return name.is_account() && words.has(name.name); });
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

bool replaces_view(const LEX& lex) {
  return lex.sql_command == SQLCOM_CREATE_VIEW && lex.create_view->mode != VIEW_CREATE_NEW;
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

// DROP FUNCTION prefers a function of a library.
ObjectChange change_of_program(const THD& thd) {
  const LEX& lex = *thd.lex;
  const bool is_event = families_of(lex) == kEvents;
  const std::string_view kind = is_event ? "EVENT" : Sp_handler::handler(lex.sql_command)->type_str();
  const bool drops = has_trait(lex, kDropsObject);
  const bool alters = lex.sql_command == SQLCOM_ALTER_PROCEDURE || lex.sql_command == SQLCOM_ALTER_FUNCTION;
  const Database_qualified_name* name = lex.spname;
  if (!drops && !alters) name = lex.sphead;
  if (!drops && is_event) name = lex.event_parse_data->identifier;
  if (lex.sql_command == SQLCOM_DROP_FUNCTION && !lex.spname->m_explicit_name) {
    if (find_udf(name->m_name.str, name->m_name.length) != nullptr) return {};
  }
  ObjectChange change{{object_name(kind, name->m_db, name->m_name)}, hash_of_statement(thd)};
  if (lex.sql_command == SQLCOM_ALTER_EVENT && lex.spname != nullptr)
    change.names.insert(object_name(kind, lex.spname->m_db, lex.spname->m_name));
  if (kind == "PACKAGE") change.names.insert(object_name("PACKAGE BODY", name->m_db, name->m_name));  // it goes, too
  change.drops = drops;
  change.shares_new = !drops;
  change.affects_accounts = !is_event;  // grants come and go with a routine
  return change;
}

ObjectChange change_of_accounts(THD* thd) {
  const enum_sql_command command = thd->lex->sql_command;
  ObjectChange change{.shares_new = false, .renames_accounts = command == SQLCOM_RENAME_USER, .affects_accounts = true};
  if (command == SQLCOM_SET_OPTION) change.names = accounts_set_by(*thd);
  if (command == SQLCOM_SET_OPTION || command == SQLCOM_FLUSH) return change;  // the list is stale
  const auto users = items_of(thd->lex->users_list);
  const bool begins_with_role = command == SQLCOM_GRANT_ROLE || command == SQLCOM_REVOKE_ROLE;
  for (std::size_t i = begins_with_role ? 1 : 0; i < users.size(); i++)
    change.names.insert_range(accounts_named(*thd, users[i]));
  if (has_shared_mark(*thd)) (command == SQLCOM_REVOKE ? change.leaving : change.joining) = change.names;
  const auto is_shared = [](const ObjectName& name) { return standing().is_shared(name); };
  // A server's init_file makes its own accounts.
  if (has_trait(*thd->lex, kMayCreateAccount)) change.shares_new = settings::shares_accounts(thd) && !thd->bootstrap;
  if (change.renames_accounts) change.shares_new = std::ranges::any_of(change.names, is_shared);
  if (!change.joining.empty()) change.shares_new = true;
  return change;
}

}  // namespace ndb::mariadb
