// What differs between two definitions of a table. The log and ndb-changes turn that into their own statements.
#pragma once
#include "binlog/table_clauses.h"

namespace ndb::binlog {

// The numbers are places in the lists of the two definitions.
struct TableDifference {
  struct Column {
    std::optional<std::size_t> from;  // nothing: it is new
    std::size_t to = 0;
    std::string place;  // " FIRST", " AFTER `a`"
    bool moves = false;
  };
  static TableDifference between(const TableClauses& from, const TableClauses& to);

  std::vector<std::size_t> dropped_columns;
  std::vector<Column> columns;  // new or changed, in their new order
  std::vector<std::size_t> dropped_constraints, new_constraints;
  std::vector<std::size_t> toggled_indexes;  // of the new definition; only IGNORED differs
  bool has_new_options = false, has_new_partitioning = false;
};

inline constexpr std::string_view kIgnored = " IGNORED";

}  // namespace ndb::binlog
