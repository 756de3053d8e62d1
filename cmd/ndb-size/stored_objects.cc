#include "stored_objects.h"

#include <cctype>

#include "base/text.h"
#include "connector/quoting.h"

namespace ndb::sizing {
namespace {

// Each gives the members of a StoredObject.
constexpr std::string_view kObjectQueries[] = {
    "SELECT 'view', table_schema, table_name, view_definition, definer FROM information_schema.views "
    "WHERE table_schema NOT IN ('sys', 'mysql')",
    "SELECT 'trigger', event_object_schema, trigger_name, action_statement, definer FROM information_schema.triggers "
    "WHERE event_object_schema NOT IN ('sys', 'mysql')",
    "SELECT 'event', event_schema, event_name, event_definition, definer FROM information_schema.events "
    "WHERE event_schema NOT IN ('sys', 'mysql')",
    "SELECT lower(routine_type), routine_schema, routine_name, routine_definition, definer "
    "FROM information_schema.routines WHERE routine_schema NOT IN ('sys', 'mysql')",
    "SELECT 'column', table_schema, CONCAT(table_name, '.', column_name), column_default, '' "
    "FROM information_schema.columns WHERE column_default LIKE '%val(%'"};  // NEXTVAL and LASTVAL

bool belongs_to_name(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return byte >= 0x80 || std::isalnum(byte) != 0 || c == '_' || c == '$';
}

// Whether the name, bare or quoted, stands before this sign, and behind none of the `excluded` ones.
bool has_name_before(std::string_view text, const std::string& name, char sign, std::string_view excluded = {}) {
  for (const std::string& spelling : {name, connector::quote_name(name)}) {
    for (std::size_t at = text.find(spelling); at != std::string_view::npos; at = text.find(spelling, at + 1)) {
      const char before = at == 0 ? ' ' : text[at - 1];
      if (belongs_to_name(before) || excluded.contains(before)) continue;
      if (trim(text.substr(at + spelling.size())).starts_with(sign)) return true;
    }
  }
  return false;
}

}  // namespace

std::string StoredObject::title() const { return fmt::format("the {} {}.{}", kind, database, name); }

// Behind a dot, it would be the name of a table.
bool StoredObject::names_database(const std::string& other) const { return has_name_before(text, other, '.', "."); }

bool StoredObject::calls(const std::string& function) const {
  return has_name_before(lowered(text), lowered(function), '(');
}

std::vector<StoredObject> list_stored_objects(connector::Session& session) {
  std::vector<StoredObject> objects;
  for (const std::string_view query : kObjectQueries) {
    for (const connector::Row& row : session.rows(query)) objects.push_back({row[0], row[1], row[2], row[3], row[4]});
  }
  return objects;
}

}  // namespace ndb::sizing
