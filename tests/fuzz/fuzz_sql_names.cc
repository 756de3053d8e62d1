// Any text as a statement: resolving its names does not crash, and the edits lead back to the text. A statement about
// databases is understood or refused.
#include <cstdint>

#include "base/check.h"
#include "meta/names.h"
#include "sql/databases.h"
#include "sql/resolve.h"

namespace {

ndb::meta::Catalog with_two_databases() {
  ndb::meta::Catalog c;
  for (const char* database : {"", "a", "b"}) {
    if (*database != '\0') c.databases.put({database});
    ndb::meta::Table t;
    t.id = c.next_table++;
    t.columns = {{.name = "x"}};
    t.ordered = {{"i", {{0}}}};
    place(&t, database, "t");
    c.tables.put(std::move(t));
  }
  return c;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace ndb::sql;
  static const ndb::meta::Catalog catalog = with_two_databases();
  if (size > 16u << 10) return 0;
  const std::string text(reinterpret_cast<const char*>(data), size);
  if (is_about_databases(text)) (void)parse_database_statement(text);
  for (const char* current : {"", "a", "dropped"}) {
    const auto resolved = resolve_names(text, {catalog, current, [](const std::string& name) { return name == "u"; }});
    if (resolved && !resolved->sql.empty()) NDB_CHECK(resolved->as_written(resolved->sql) == text);
  }
  return 0;
}
