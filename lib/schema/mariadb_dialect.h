// A table of the catalog in MariaDB's words.
#pragma once
#include "meta/table.h"

namespace ndb::schema {

std::string quoted_name(std::string_view name);
std::string string_literal(std::string_view text);  // with backslashes, so not for NO_BACKSLASH_ESCAPES
std::string hex_literal(Bytes bytes);

// The stored name, or a substitute if MariaDB would refuse it: one that is too long, has a character of four bytes, or
// is PRIMARY for another key than the primary one.
std::string shown_name(const meta::OrderedIndex& index);
std::string shown_name(const meta::Table& t, const meta::UniqueIndex& key);  // REQUIRES: t is from the catalog

std::string column_clause(const meta::Table& t, std::uint16_t column);  // "`n` int NOT NULL COMMENT ''"
std::string table_options(const meta::Table& t);

struct KeyClause {
  std::string_view kind;  // "UNIQUE KEY"
  std::string name;
  std::vector<meta::OrderedIndex::Part> parts;
  bool hashed = false;  // it has no ordered index beside it, so it finds rows only by all its columns
  bool global = false;
  std::string text(const meta::Table& t, std::string_view after_kind = {}) const;
};
std::vector<KeyClause> key_clauses(const meta::Table& t);

// "FOREIGN KEY", `after_kind`, and the rest. `parent` is quoted.
std::string foreign_key_clause(const meta::Table& child, const meta::ForeignKey& key, std::string_view parent,
                               std::string_view after_kind = {});

}  // namespace ndb::schema
