#include "connector/inspection.h"

#include <algorithm>

#include "base/text.h"
#include "connector/quoting.h"

namespace ndb::connector {
namespace {

constexpr unsigned kOptionPreventsStatement = 1290;

// Of a column's line, behind its name. Empty: its default is neither a text nor a number.
std::string_view default_text(std::string_view rest) {
  constexpr std::string_view kKeyword = " DEFAULT ";
  while (!rest.empty() && !rest.starts_with('\n')) {
    if (rest.starts_with(kKeyword)) {
      rest.remove_prefix(kKeyword.size());
      return rest.substr(0, rest.starts_with('\'') ? quoted_length(rest) : rest.find_first_not_of("0123456789+-.e"));
    }
    rest.remove_prefix(std::max<std::size_t>(quoted_length(rest), 1));
  }
  return {};
}

struct ColumnLine {
  std::string name;
  std::string_view rest;  // of the definition
};

std::vector<ColumnLine> column_lines(std::string_view definition) {
  constexpr std::string_view kColumn = "\n  `";
  std::vector<ColumnLine> lines;
  for (std::size_t at = definition.find(kColumn); at != definition.npos; at = definition.find(kColumn, at + 1)) {
    const std::string_view line = definition.substr(at + kColumn.size() - 1);
    const std::size_t length = quoted_length(line);
    lines.push_back({unquote_name(line.substr(0, length)), line.substr(length)});
  }
  return lines;
}

// What a line of SHOW GRANTS gives on all of the database. Grants of roles, tables and routines give nothing.
std::vector<std::string_view> granted_on(Session& session, std::string_view database, std::string_view line) {
  constexpr std::string_view kGrant = "GRANT ", kOn = " ON ";
  const std::size_t on = line.find(kOn);
  if (!line.starts_with(kGrant) || on == line.npos) return {};
  const std::string_view rights = line.substr(kGrant.size(), on - kGrant.size());
  if (rights.contains('`')) return {};
  const std::string_view object = line.substr(on + kOn.size());
  if (!object.starts_with("*.* TO ")) {
    const std::size_t length = quoted_length(object);
    if (!object.substr(length).starts_with(".* TO ")) return {};
    const std::string pattern = unquote_name(object.substr(0, length));
    if (session.value(fmt::format("{} LIKE {} COLLATE utf8_bin", literal(database), literal(pattern))) != "1")
      return {};
  }
  return split_words(rights, ",");
}

}  // namespace

std::vector<UnclearDefault> unclear_defaults(std::string_view definition) {
  std::vector<UnclearDefault> columns;
  for (const auto& [name, rest] : column_lines(definition)) {
    const std::string_view shown = default_text(rest);
    const bool is_float = rest.starts_with(" float") && shown.find_first_of("0123456789") != shown.npos;
    if (is_float || shown.contains('?')) columns.push_back({name, is_float, std::string(shown)});
  }
  return columns;
}

std::vector<std::string> columns_with_unclear_members(std::string_view definition) {
  std::vector<std::string> columns;
  for (const auto& [name, rest] : column_lines(definition)) {
    const bool has_members = rest.starts_with(" enum(") || rest.starts_with(" set(");
    if (has_members && rest.substr(0, rest.find('\n')).contains('?')) columns.push_back(name);
  }
  return columns;
}

// A variable of the column's type takes each member of an ENUM in turn, or all members of a SET at once.
std::string exact_members(Session& session, std::string_view table, std::string_view column) {
  constexpr std::string_view kBlock = R"(BEGIN NOT ATOMIC
    DECLARE member TYPE OF {}.{} DEFAULT ~0;
    DECLARE number INT DEFAULT 1;
    SET @members = CONVERT(member USING utf8mb4);
    IF member + 0 = 0 THEN
      SET member = 1;
      WHILE member + 0 = number DO
        SET @members = concat(@members, quote(CONVERT(member USING utf8mb4))), number = number + 1, member = number;
      END WHILE;
    END IF;
  END)";
  session.run(fmt::format(kBlock, table, quote_name(column)));
  return session.value("@members");
}

std::optional<std::string> exact_default(Session& session, std::string_view table, const UnclearDefault& unclear) {
  try {
    const std::string value =
        fmt::format("DEFAULT(t.{}){}", quote_name(unclear.column), unclear.is_float ? " + 0e0" : "");
    const Row row = session.row(fmt::format(
        "SELECT CONVERT({} USING utf8mb4) FROM (SELECT 1) one LEFT JOIN {} t ON TRUE LIMIT 1", value, table));
    if (row.is_null(0)) return std::nullopt;
    return row[0];
  } catch (const Refusal&) {  // for example, a session that only reads may not open the sequences of the other defaults
    return std::nullopt;
  }
}

std::vector<std::string> missing_rights(Session& session, std::string_view database) {
  Rows grants;
  try {
    grants = session.rows("SHOW GRANTS");
  } catch (const Refusal& refusal) {
    if (refusal.number() == kOptionPreventsStatement) return {};  // the server runs without grant tables
    throw;
  }
  std::vector<std::string> missing = {"EVENT", "SELECT", "SHOW VIEW", "TRIGGER"};
  for (const Row& grant : grants) {
    for (const std::string_view right : granted_on(session, database, grant[0])) {
      if (right == "ALL PRIVILEGES") return {};
      std::erase(missing, trim(right));
    }
  }
  return missing;
}

}  // namespace ndb::connector
