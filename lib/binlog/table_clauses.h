// The parts of a table's CREATE statement for a server without this engine, apart from foreign keys.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace ndb::binlog {

struct TableClauses {
  struct Column {
    std::string name;  // quoted
    std::string text;
    std::uint64_t identity = 0;  // 0: it is virtual
    std::string filler{};  // its text with the value of older rows as the default; empty if `text` gives them that
  };
  struct Constraint {  // or an index
    std::string text, drop;
    std::string index{};                            // its quoted name
    static Constraint of(const std::string& item);  // of SHOW CREATE TABLE
  };
  struct Partition {
    std::string name, text;
    friend bool operator==(const Partition&, const Partition&) = default;
  };
  void list_partitions();  // REQUIRES: `partitioning` is BY RANGE

  std::vector<Column> columns;
  std::vector<Constraint> constraints;
  std::string options;
  bool has_stored_expression = false;
  std::string partitioning;  // empty if InnoDB would refuse it
  // Of PARTITION BY RANGE:
  std::string partition_function;
  std::vector<Partition> partitions;
  std::optional<std::string> sequence_type;  // " AS tinyint"; empty for the default
};

}  // namespace ndb::binlog
