#include "logged_objects.h"

#include <set_var.h>

#include "compat/object_state.h"
#include "foreign_keys.h"
#include "meta/names.h"
#include "object_store.h"

namespace ndb::mariadb {
namespace {

std::string name_in_log(const ObjectName& name) { return quoted_name(name.database) + "." + quoted_name(name.name); }

// A role has no host.
std::string definer_clause(std::string_view user, std::string_view host) {
  return "DEFINER=" + quoted_name(user) + (host.empty() ? "" : "@" + quoted_name(host));
}

// A body is in the character set of its author's session.
LoggedStatement begin_definition(const ObjectName& name, const std::string& charset, const std::string& collation) {
  LoggedStatement statement{.database = name.database, .text = "CREATE OR REPLACE ", .uses_database = true};
  if (CHARSET_INFO* known = get_charset_by_csname(charset.c_str(), MY_CS_PRIMARY, MYF(0))) statement.charset = known;
  if (CHARSET_INFO* known = get_charset_by_name(collation.c_str(), MYF(0))) statement.collation = known;
  return statement;
}

void append_utf8(const std::string& text, LoggedStatement* statement) {
  String converted;
  uint errors = 0;
  converted.copy(text.data(), text.size(), system_charset_info, statement->charset, &errors);
  statement->text.append(converted.ptr(), converted.length());
}

LoggedStatement view_definition(const ObjectName& name, Bytes state) {
  compat::NamedValues file;
  for (const std::string_view line : split_words(state, "\n")) {
    const std::size_t equals = line.find('=');
    file.emplace(line.substr(0, equals), line.substr(equals + 1));
  }
  compat::NamedValues algorithms{{"1", "ALGORITHM=MERGE "}, {"2", "ALGORITHM=TEMPTABLE "}};
  compat::NamedValues checks{{"1", " WITH LOCAL CHECK OPTION"}, {"2", " WITH CASCADED CHECK OPTION"}};
  LoggedStatement statement = begin_definition(name, file["client_cs_name"], file["connection_cl_name"]);
  append_utf8(fmt::format("{}{} SQL SECURITY {} VIEW {} AS ", algorithms[file["algorithm"]],
                          definer_clause(file["definer_user"], file["definer_host"]),
                          file["suid"] == "0" ? "INVOKER" : "DEFINER", name_in_log(name)),
              &statement);
  statement.text += compat::file_unescaped(file["query"]) + checks[file["with_check_option"]];
  return statement;
}

sql_mode_t sql_mode_named(const std::string& list) {
  sql_mode_t mode = 0;
  const auto names = split_words(list, ",");
  for (uint bit = 0; const char* name = sql_mode_string_representation(bit); bit++) {
    if (std::ranges::count(names, std::string_view(name)) != 0) mode |= sql_mode_t{1} << bit;
  }
  return mode;
}

std::string literal_in_mode(std::string_view text, sql_mode_t mode) {
  if ((mode & MODE_NO_BACKSLASH_ESCAPES) == 0) return schema::string_literal(text);
  std::string literal = "'";
  for (const char c : text) literal.append(c == '\'' ? 2 : 1, c);
  return literal + "'";
}

LoggedStatement routine_definition(const ObjectName& name, Bytes state) {
  Reader reader(state);
  compat::NamedValues row = compat::take_row(reader);
  LoggedStatement statement = begin_definition(name, row["character_set_client"], row["collation_connection"]);
  statement.sql_mode = sql_mode_named(row["sql_mode"]);
  const std::string_view definer = row["definer"];
  const std::size_t at = definer.rfind('@');
  append_utf8(fmt::format("{} {}{} {}", definer_clause(definer.substr(0, at), definer.substr(at + 1)),
                          row["aggregate"] == "GROUP" ? "AGGREGATE " : "", name.kind, name_in_log(name)),
              &statement);
  std::string traits;
  if (name.kind == "FUNCTION")
    traits = ((statement.sql_mode & MODE_ORACLE) != 0 ? " RETURN " : " RETURNS ") + row["returns"];
  if (!name.kind.starts_with("PACKAGE")) {
    statement.text += "(" + row["param_list"] + ")";
    std::ranges::replace(row["sql_data_access"], '_', ' ');
    traits += " " + row["sql_data_access"] + (row["is_deterministic"] == "YES" ? " DETERMINISTIC" : "");
  }
  if (!row["comment"].empty()) traits += " COMMENT " + literal_in_mode(row["comment"], statement.sql_mode);
  append_utf8(fmt::format("{} SQL SECURITY {}\n", traits, row["security_type"]), &statement);
  statement.text += row["body"];
  return statement;
}

// A restore brings many views at once, and each must follow those that it uses.
void add_first_view(std::map<ObjectName, LoggedStatement>& views, LoggedStatements* statements) {
  std::vector<LoggedStatement> path{std::move(views.extract(views.begin()).mapped())};
  while (!path.empty()) {
    const auto used = std::ranges::find_if(
        views, [&](const auto& view) { return path.back().text.find(name_in_log(view.first)) != std::string::npos; });
    if (used != views.end()) {
      path.push_back(std::move(views.extract(used).mapped()));
    } else {
      statements->push_back(std::move(path.back()));
      path.pop_back();
    }
  }
}

LoggedStatements statements_for(const ObjectChanges& objects) {
  LoggedStatements statements;
  std::map<ObjectName, LoggedStatement> views;
  for (const auto& [name, state] : objects) {
    if (name.database == meta::kDefaultDatabase)
      statements.push_back({name.database, "CREATE DATABASE IF NOT EXISTS " + quoted_name(name.database)});
    const bool needs_plugin = state && name.kind == "VIEW" && state->find("`ndbinfo`.`") != std::string::npos;
    if (!state || needs_plugin) {
      statements.push_back({name.database, fmt::format("DROP {} IF EXISTS {}", name.kind, name_in_log(name))});
      if (name.kind.starts_with("PACKAGE")) statements.back().sql_mode = MODE_ORACLE;
    } else if (name.kind == "VIEW") {
      views[name] = view_definition(name, *state);
    } else {
      statements.push_back(routine_definition(name, *state));
    }
  }
  while (!views.empty()) add_first_view(views, &statements);
  return statements;
}

bool is_logged_kind(const ObjectName& name) {
  constexpr std::string_view kKinds[] = {"VIEW", "FUNCTION", "PROCEDURE", "PACKAGE", "PACKAGE BODY"};
  if (std::ranges::count(kKinds, name.kind) != 0) return true;
  static bool has_warned = false;
  if (!std::exchange(has_warned, true))
    sql_print_warning("NDB: the binary log leaves out triggers, events and accounts, such as %s", name.title().c_str());
  return false;
}

}  // namespace

bool holds_objects(const meta::Table& t) {
  return ObjectStore(ObjectStore::Of::objects).is_in(t) || ObjectStore(ObjectStore::Of::accounts).is_in(t);
}

Result<LoggedStatements> statements_for_objects(feed::NetChanges& changes, Epoch epoch, LongValues& values) {
  ObjectChanges objects;
  for (; changes.front() != nullptr && changes.front()->epoch == epoch; changes.pop()) {
    const feed::NetChange& row = *changes.front();
    if (row.after.empty()) continue;  // a drop only empties the state
    const auto [name, state] = ObjectStore::object_in(row.table->shape, row.after);
    if (!is_logged_kind(name)) continue;
    std::optional<std::string>& whole = objects[name];
    if (!state.is_null()) whole = state.bytes;
    if (!state.reference) continue;
    const Result<bool> found = values.read(row.table->definition->side, state, &whole.emplace());
    if (!found) return found.failure();
    if (!*found) return Failure{Error::feed_gap, fmt::format("the definition of {} is lost", name.title())};
  }
  return statements_for(objects);
}

}  // namespace ndb::mariadb
