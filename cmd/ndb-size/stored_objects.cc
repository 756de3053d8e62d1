#include "stored_objects.h"

#include <cctype>

#include "base/text.h"
#include "connector/quoting.h"

namespace ndb::sizing {
namespace {

// A table of information_schema, and its expressions for the members of a StoredObject.
struct Listing {
  std::string_view table, kind, database, name, text;
};
constexpr Listing kListings[] = {
    {"views", "'view'", "table_schema", "table_name", "view_definition"},
    {"triggers", "'trigger'", "event_object_schema", "trigger_name", "action_statement"},
    {"events", "'event'", "event_schema", "event_name", "event_definition"},
    {"routines", "lower(routine_type)", "routine_schema", "routine_name", "routine_definition"}};

constexpr std::string_view kColumnsWithSequences =
    "SELECT 'column', table_schema, CONCAT(table_name, '.', column_name), column_default, '' "
    "FROM information_schema.columns WHERE column_default LIKE '%val(%'";  // NEXTVAL and LASTVAL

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
  const auto add = [&](std::string_view query) {
    for (const connector::Row& row : session.rows(query)) objects.push_back({row[0], row[1], row[2], row[3], row[4]});
  };
  for (const auto& [table, kind, database, name, text] : kListings) {
    add(fmt::format("SELECT {1}, {2}, {3}, {4}, definer FROM information_schema.{0} WHERE {2} NOT IN ('sys', 'mysql')",
                    table, kind, database, name, text));
  }
  add(kColumnsWithSequences);
  return objects;
}

}  // namespace ndb::sizing
