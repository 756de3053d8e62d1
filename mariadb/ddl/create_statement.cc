#include "create_statement.h"

#include "meta/declared.h"
#include "schema/mariadb_dialect.h"

namespace ndb::mariadb {

std::string create_statement(const meta::Table& t) {
  std::string items;
  const auto add = [&](const std::string& item) { items += (items.empty() ? "" : ", ") + item; };
  for (const std::uint16_t n : declared_columns(t)) {
    const meta::Column& c = t.columns[n];
    if (c.hidden) continue;
    add(schema::column_clause(t, n));
    if (c.storage != meta::Storage::as_table)
      items += c.storage == meta::Storage::disk ? " `STORAGE`=DISK" : " `STORAGE`=MEMORY";
  }
  for (const schema::KeyClause& key : schema::key_clauses(t)) add(key.text(t) + (key.hashed ? " USING HASH" : ""));
  return fmt::format("CREATE TABLE t ({}) {}", items, schema::table_options(t));
}

}  // namespace ndb::mariadb
