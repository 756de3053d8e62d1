// A statement of the log, and what only an SQL server can contribute to its text.
#pragma once
#include "binlog/table_clauses.h"
#include "meta/journal.h"

namespace ndb::binlog {

enum class Zone : std::uint8_t { any, utc, of_server };

// It names nothing with its own database, so that replicas and mariadb-binlog can rewrite that.
struct Statement {
  std::string database;
  std::string text;
  bool uses_database = true;  // false: the name only serves the filters of replicas
  Zone zone = Zone::any;
  std::string sql_mode = "NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES";
  std::string charset = "utf8mb4", collation = "utf8mb4_general_ci";  // of the text
};
using Statements = std::vector<Statement>;

struct Name {
  std::string database, object;
  std::string seen_from(std::string_view default_database) const;  // quoted
  friend auto operator<=>(const Name&, const Name&) = default;
};

// One statement for pairs that take effect at once. REQUIRES: there is a pair.
Statement rename_statement(const std::vector<std::pair<Name, Name>>& pairs);
Statement create_default_database();  // the catalog has no event for it

class Dialect {
 public:
  virtual ~Dialect() = default;
  virtual Name name_of(const meta::Table& t) = 0;
  // feed_gap: the server cannot read the definition. `zone`: of the defaults of TIMESTAMP columns.
  virtual Result<TableClauses> clauses_of(const meta::TableState& t, Zone zone) = 0;
  virtual std::string clause_of(const meta::Table& child, const meta::ForeignKey& key) = 0;
  virtual std::string encode(const std::string& utf8, const std::string& charset) = 0;
};

}  // namespace ndb::binlog
