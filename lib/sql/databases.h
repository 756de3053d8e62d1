// The statements about databases: USE, CREATE, ALTER and DROP DATABASE, SHOW DATABASES, SHOW TABLES and SHOW CREATE
// DATABASE. SCHEMA means the same as DATABASE.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "meta/catalog.h"
#include "sql/ddl/column_type.h"
#include "sql/session.h"

namespace ndb::sql {

struct DatabaseStatement {
  enum class Verb : std::uint8_t {
    use,
    create,
    alter,
    drop,
    show_databases,
    show_tables,
    show_create
  } verb = Verb::use;
  std::optional<std::string> name{};  // nothing: the current database
  bool if_needed = false;             // IF EXISTS, IF NOT EXISTS
  bool full = false;                  // SHOW FULL TABLES
  std::optional<std::string> like{};
  CharsetClauses charset{};
  std::vector<std::string> warnings{};
  bool changes() const { return verb == Verb::create || verb == Verb::alter || verb == Verb::drop; }
};

bool is_about_databases(const std::string& statement);
Result<DatabaseStatement> parse_database_statement(const std::string& statement);  // REQUIRES: is_about_databases()
// REQUIRES: one of the SHOW statements. `current`: the session's database.
Failure show_databases(const DatabaseStatement& x, const meta::Catalog& catalog, const std::string& current,
                       Sink& sink);
std::string create_statement(const meta::Database& d);
void add_database_functions(Session::State& s);  // DATABASE() and SCHEMA()

}  // namespace ndb::sql
