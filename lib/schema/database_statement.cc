#include "schema/database_statement.h"

#include "base/text.h"
#include "schema/mariadb_dialect.h"

namespace ndb::schema {

std::string database_statement(const meta::SchemaEvent& e) {
  const std::optional<meta::Database>& d = e.database_after ? e.database_after : e.database_before;
  if (!d || d->name == "mysql") return {};
  const std::string name = quoted_name(d->name);
  if (!e.database_after) return "DROP DATABASE IF EXISTS " + name;
  std::string options = " COMMENT " + string_literal(d->details.comment);
  if (!d->details.server_collation.empty()) {
    options += " COLLATE " + quoted_name(d->details.server_collation);
  } else if (d->collation != meta::Collation::none) {
    options += fmt::format(" COLLATE {}", name_of(d->collation));
  }
  return (e.database_before ? "ALTER DATABASE " : "CREATE DATABASE IF NOT EXISTS ") + name + options;
}

}  // namespace ndb::schema
