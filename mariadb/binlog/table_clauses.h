// The parts of a table's CREATE statement for a server without this engine, apart from foreign keys.
#pragma once
#include "server.h"

#include "meta/journal.h"

namespace ndb::mariadb {

struct TableClauses {
  struct Column {
    std::string name;  // quoted
    std::string text;
    std::uint64_t identity = 0;  // 0: it is virtual
    std::string filler;  // its text with the value of older rows as the default; empty if `text` gives them that
  };
  struct Constraint {  // or an index
    std::string text, drop;
    std::string index{};  // its quoted name
  };
  struct Partition {
    std::string name, text;
    friend bool operator==(const Partition&, const Partition&) = default;
  };
  static Result<TableClauses> of(THD* thd, const meta::TableState& table);

  std::vector<Column> columns;
  std::vector<Constraint> constraints;
  std::string options;
  std::string partitioning;  // empty if InnoDB would refuse it
  // Of PARTITION BY RANGE:
  std::string partition_function;
  std::vector<Partition> partitions;
  std::optional<std::string> sequence_type;  // " AS tinyint"; empty for the default
};

}  // namespace ndb::mariadb
