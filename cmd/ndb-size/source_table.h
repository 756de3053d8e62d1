// A table as the MariaDB server defines it, before any move.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "connector/session.h"

namespace ndb::sizing {

struct SourceColumn {
  std::string name;
  std::string type;                         // "varchar"
  std::string full_type;                    // "varchar(80)"
  std::string collation;                    // empty: it holds no text
  std::string expression;                   // of a generated column
  std::uint64_t characters = 0, bytes = 0;  // of a string, at most
  std::uint8_t precision = 0;               // digits or bits
  std::uint8_t scale = 0;                   // of a number or a time
  bool nullable = false;
  bool is_virtual = false;
  bool auto_increment = false;

  bool is_compressed() const { return !has_members() && full_type.contains("COMPRESSED"); }
  bool has_members() const { return type == "enum" || type == "set"; }
};

struct SourceIndex {
  struct Part {
    std::string column;
    std::uint16_t prefix = 0;  // in characters; 0 = all
  };
  std::string name;
  std::string kind;  // BTREE, HASH, FULLTEXT, SPATIAL or VECTOR
  std::string comment;
  bool unique = false;
  std::vector<Part> parts{};  // at least one

  bool is_fulltext() const { return kind == "FULLTEXT"; }
};

struct SourceTable {
  std::string database, name, engine;
  std::string statement{};  // SHOW CREATE TABLE; list_tables() leaves it empty
  std::vector<SourceColumn> columns{};
  std::vector<SourceIndex> indexes{};

  std::string full_name() const { return database + "." + name; }
  std::string quoted_name() const;
  const SourceColumn* find(std::string_view column_name) const;    // null: there is none
  const SourceColumn& column(std::string_view column_name) const;  // REQUIRES: it exists
  bool is_indexed(const SourceColumn& c) const;
  // Whether its engine is NDB, or one that ndb_local_tables = NDB replaces.
  bool moves() const;
};

// The tables that the account can see. Throws connector::Refusal if the database does not exist.
std::vector<SourceTable> list_tables(connector::Session& session, const std::string& database);

}  // namespace ndb::sizing
