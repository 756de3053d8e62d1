#include "connector/inspection.h"

#include <algorithm>

#include "base/text.h"
#include "connector/quoting.h"

namespace ndb::connector {
namespace {

constexpr unsigned kOptionPreventsStatement = 1290;

// Of a column's line, behind its name. Empty: its default is no text.
std::string_view default_text(std::string_view rest) {
  constexpr std::string_view kKeyword = " DEFAULT ";
  while (!rest.empty() && !rest.starts_with('\n')) {
    if (rest.starts_with(kKeyword)) {
      rest.remove_prefix(kKeyword.size());
      return rest.starts_with('\'') ? rest.substr(0, quoted_length(rest)) : "";
    }
    rest.remove_prefix(std::max<std::size_t>(quoted_length(rest), 1));
  }
  return {};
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

std::vector<std::string> unclear_defaults(std::string_view definition) {
  constexpr std::string_view kColumn = "\n  `";
  std::vector<std::string> columns;
  for (std::size_t at = definition.find(kColumn); at != definition.npos; at = definition.find(kColumn, at + 1)) {
    const std::string_view line = definition.substr(at + kColumn.size() - 1);
    const std::size_t length = quoted_length(line);
    if (default_text(line.substr(length)).contains('?')) columns.push_back(unquote_name(line.substr(0, length)));
  }
  return columns;
}

std::optional<std::string> exact_default(Session& session, std::string_view table, std::string_view column) {
  try {
    const Row row = session.row(
        fmt::format("SELECT CONVERT(DEFAULT(t.{}) USING utf8mb4) FROM (SELECT 1) one LEFT JOIN {} t ON TRUE LIMIT 1",
                    quote_name(column), table));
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
