#include "binlog/logged_objects.h"

#include <algorithm>
#include <set>

#include "base/text.h"
#include "binlog/sql_text.h"
#include "compat/object_state.h"
#include "meta/names.h"
#include "schema/mariadb_dialect.h"

namespace ndb::binlog {
namespace {

using schema::quoted_name;

// A role has no host.
std::string definer_clause(std::string_view user, std::string_view host) {
  return "DEFINER=" + quoted_name(user) + (host.empty() ? "" : "@" + quoted_name(host));
}

// A body is in the character set of its author's session.
Statement begin_definition(const Name& name, const std::string& charset, const std::string& collation) {
  return {.database = name.database, .text = "CREATE OR REPLACE ", .charset = charset, .collation = collation};
}

// In these, the second byte of a character can look like a quote or a backslash.
bool hides_quotes(std::string_view charset) {
  constexpr std::string_view kCharsets[] = {"big5", "cp932", "gbk", "sjis"};
  return std::ranges::count(kCharsets, charset) != 0;
}

Statement view_definition(const Name& name, Bytes state, Dialect& dialect) {
  compat::NamedValues file;
  for (const std::string_view line : split_words(state, "\n")) {
    const std::size_t equals = line.find('=');
    file.emplace(line.substr(0, equals), line.substr(equals + 1));
  }
  compat::NamedValues algorithms{{"1", "ALGORITHM=MERGE "}, {"2", "ALGORITHM=TEMPTABLE "}};
  compat::NamedValues checks{{"1", " WITH LOCAL CHECK OPTION"}, {"2", " WITH CASCADED CHECK OPTION"}};
  Statement statement = begin_definition(name, file["client_cs_name"], file["connection_cl_name"]);
  statement.text += dialect.encode(fmt::format("{}{} SQL SECURITY {} VIEW {} AS ", algorithms[file["algorithm"]],
                                               definer_clause(file["definer_user"], file["definer_host"]),
                                               file["suid"] == "0" ? "INVOKER" : "DEFINER", quoted_name(name.object)),
                                   statement.charset);
  const std::string query = compat::file_unescaped(file["query"]);
  statement.text += hides_quotes(statement.charset) ? query : query_within(name.database, query);
  statement.text += checks[file["with_check_option"]];
  return statement;
}

bool has_mode(const Statement& statement, std::string_view mode) {
  return std::ranges::count(split_words(statement.sql_mode, ","), mode) != 0;
}

std::string literal_in_mode(std::string_view text, const Statement& statement) {
  if (!has_mode(statement, "NO_BACKSLASH_ESCAPES")) return schema::string_literal(text);
  std::string literal = "'";
  for (const char c : text) literal.append(c == '\'' ? 2 : 1, c);
  return literal + "'";
}

Statement routine_definition(const ObjectKey& key, Bytes state, Dialect& dialect) {
  const auto& [kind, name] = key;
  Reader reader(state);
  compat::NamedValues row = compat::take_row(reader);
  Statement statement = begin_definition(name, row["character_set_client"], row["collation_connection"]);
  statement.sql_mode = row["sql_mode"];
  const std::string_view definer = row["definer"];
  const std::size_t at = definer.rfind('@');
  statement.text +=
      dialect.encode(fmt::format("{} {}{} {}", definer_clause(definer.substr(0, at), definer.substr(at + 1)),
                                 row["aggregate"] == "GROUP" ? "AGGREGATE " : "", kind, quoted_name(name.object)),
                     statement.charset);
  std::string traits;
  if (kind == "FUNCTION") traits = (has_mode(statement, "ORACLE") ? " RETURN " : " RETURNS ") + row["returns"];
  if (!kind.starts_with("PACKAGE")) {
    statement.text += "(" + row["param_list"] + ")";
    std::ranges::replace(row["sql_data_access"], '_', ' ');
    traits += " " + row["sql_data_access"] + (row["is_deterministic"] == "YES" ? " DETERMINISTIC" : "");
  }
  if (!row["comment"].empty()) traits += " COMMENT " + literal_in_mode(row["comment"], statement);
  statement.text +=
      dialect.encode(fmt::format("{} SQL SECURITY {}\n", traits, row["security_type"]), statement.charset);
  statement.text += row["body"];
  return statement;
}

// RENAME TABLE renews it.
std::string without_timestamp(std::string view) {
  const std::size_t line = view.find("\ntimestamp=");
  if (line != std::string::npos) view.erase(line, view.find('\n', line + 1) - line);
  return view;
}

bool needs_plugin(const std::string& view) { return view.find("`ndbinfo`.`") != std::string::npos; }

std::string name_in_catalog(const Name& name) {
  return meta::full_name(name.database == meta::kDefaultDatabase ? "" : name.database, name.object);
}

// False unless each of its names is a table, or a stored column of one of those.
bool finds_its_columns(const std::string& view, const meta::Tables& tables) {
  const std::string query = compat::file_unescaped(view.substr(0, view.find('\n', view.find("query="))));
  const auto plain = [](std::string_view quoted) { return std::string(quoted.substr(1, quoted.size() - 2)); };
  std::vector<const meta::Table*> used;
  std::vector<std::string> columns_of_aliases;
  for (const std::vector<std::string_view>& parts : qualified_names_in(query)) {
    const meta::Table* t = tables.find(name_in_catalog({plain(parts[0]), plain(parts[1])}));
    if (parts.size() > 2) {
      if (t == nullptr || t->column(plain(parts[2])) < 0) return false;
    } else if (t != nullptr) {
      used.push_back(t);
    } else {
      columns_of_aliases.push_back(plain(parts[1]));
    }
  }
  // Which table an alias stands for is not known.
  return std::ranges::all_of(columns_of_aliases, [&](const std::string& column) {
    return used.size() == 1 && used.front()->column(column) >= 0;
  });
}

// For the errors of a missing column, table or function, and of an invalid or recursive view.
std::string unless_invalid(const std::string& definition) {
  return fmt::format("BEGIN NOT ATOMIC DECLARE EXIT HANDLER FOR 1054, 1146, 1305, 1356, 1462 DO 0; {}; END",
                     definition);
}

class ObjectStatements {
 public:
  ObjectStatements(ObjectChanges objects, const Schema& schema, Dialect& dialect)
      : objects_(std::move(objects)), schema_(schema), dialect_(dialect) {}

  Statements all() && {
    std::erase_if(objects_, [this](const auto& object) { return !has_database(object.first.name); });
    find_renamed_views();
    // The names of routines ignore case, so a drop could hit the routine that has replaced it.
    const auto drops_routine = [](const auto& object) {
      return object.first.kind != "VIEW" && object.second.after.empty();
    };
    for (const bool drops : {true, false}) {
      for (const auto& object : objects_) {
        if (drops_routine(object) == drops) add(object.first, object.second);
      }
    }
    add_renames();
    while (!views_.empty()) add_first_view();
    return std::move(statements_);
  }

 private:
  // The objects of a dropped database go after it, and a replay could not use it.
  bool has_database(const Name& name) const {
    return name.database == meta::kDefaultDatabase || schema_.databases.find(name.database) != nullptr;
  }

  // A replica can rename a view whose query has become invalid, but it cannot create one. A state lacks the name.
  void find_renamed_views() {
    std::map<std::pair<std::string, std::string>, Name> given_up;  // by database and state
    for (const auto& [key, change] : objects_) {
      if (key.kind != "VIEW" || change.before.empty()) continue;
      const std::string before = without_timestamp(change.before);
      if (before == without_timestamp(change.after)) continue;
      if (!needs_plugin(change.before)) given_up[{key.name.database, before}] = key.name;
    }
    for (const auto& [key, change] : objects_) {
      const auto source = given_up.extract({key.name.database, without_timestamp(change.after)});
      if (!source) continue;
      if (schema_.tables.find(name_in_catalog(source.mapped())) != nullptr) {  // it was dropped for that table
        if (!finds_its_columns(change.after, schema_.tables)) doubtful_.insert(key.name);
        continue;
      }
      renames_[key.name] = source.mapped();
      renamed_.insert(source.mapped());
    }
  }

  void add(const ObjectKey& key, const ObjectChange& change) {
    if (key.name.database == meta::kDefaultDatabase) statements_.push_back(create_default_database());
    if (key.kind != "VIEW") {
      if (change.after.empty()) return drop(key);
      return define_routine(key, change.after);
    }
    if (change.after.empty() || needs_plugin(change.after) || renames_.contains(key.name)) {
      if (!renamed_.contains(key.name)) drop(key);
    } else if (change.after != change.before) {
      views_[key.name] = change.after;
    }
  }

  // Its variables keep the default collation that its database had when it was created.
  void define_routine(const ObjectKey& key, Bytes state) {
    Reader reader(state);
    const std::string then = compat::take_row(reader)["db_collation"];
    const meta::Database* home = schema_.databases.find(key.name.database);
    std::string now = home != nullptr ? home->details.server_collation : "";
    if (home != nullptr && now.empty() && home->collation != meta::Collation::none) now = name_of(home->collation);
    const auto collate = [&](const std::string& collation) {
      if (now.empty() || then.empty() || now == then) return;
      statements_.push_back({key.name.database, "ALTER DATABASE COLLATE " + quoted_name(collation)});
    };
    collate(then);
    statements_.push_back(routine_definition(key, state, dialect_));
    collate(now);
  }

  void drop(const ObjectKey& key) {
    statements_.push_back(
        {key.name.database, fmt::format("DROP {} IF EXISTS {}", key.kind, quoted_name(key.name.object))});
    if (key.kind.starts_with("PACKAGE")) statements_.back().sql_mode = "ORACLE";
  }

  void add_renames() {
    std::map<std::string, std::vector<std::pair<Name, Name>>> by_database;
    for (const auto& [to, from] : renames_) by_database[to.database].emplace_back(from, to);
    for (const auto& [database, pairs] : by_database) {
      statements_.push_back(rename_statement(pairs));
      std::string& text = statements_.back().text;
      text.insert(text.find('`'), "IF EXISTS ");  // the replica may have failed to create a doubtful one
    }
  }

  // A restore brings many views at once, and each must follow those that it uses.
  void add_first_view() {
    std::vector<std::pair<Name, Bytes>> path{*views_.begin()};
    views_.erase(views_.begin());
    while (!path.empty()) {
      const std::string state = compat::file_unescaped(path.back().second);
      const auto used = std::ranges::find_if(
          views_, [&](const auto& view) { return state.find(view.first.seen_from({})) != Bytes::npos; });
      if (used != views_.end()) {
        path.emplace_back(*used);
        views_.erase(used);
      } else {
        statements_.push_back(view_definition(path.back().first, path.back().second, dialect_));
        if (doubtful_.contains(path.back().first)) statements_.back().text = unless_invalid(statements_.back().text);
        path.pop_back();
      }
    }
  }

  ObjectChanges objects_;
  const Schema& schema_;
  Dialect& dialect_;
  std::map<Name, Name> renames_;  // by the new name
  std::set<Name> renamed_;        // the old names
  std::map<Name, Bytes> views_;   // to define
  std::set<Name> doubtful_;       // of those: their queries may be invalid
  Statements statements_;
};

}  // namespace

bool is_logged_kind(std::string_view kind) {
  constexpr std::string_view kKinds[] = {"VIEW", "FUNCTION", "PROCEDURE", "PACKAGE", "PACKAGE BODY"};
  return std::ranges::count(kKinds, kind) != 0;
}

Statements statements_for(ObjectChanges objects, const Schema& schema, Dialect& dialect) {
  return ObjectStatements(std::move(objects), schema, dialect).all();
}

}  // namespace ndb::binlog
