// The objects of a database, each as lines that do not depend on the storage engine.
#pragma once
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace ndb::compare {

using Lines = std::vector<std::string>;

struct ObjectName {
  std::string database;
  std::string kind;  // as in SQL, in small letters: "table", "package body"
  std::string own;   // empty for a database

  bool is_database() const { return kind == "database"; }
  bool is_table() const { return kind == "table"; }
  bool is_sequence() const { return kind == "sequence"; }
  bool has_rows() const { return is_table() || is_sequence(); }
  std::string text() const;  // "table shop.orders"
  std::string sql() const;   // "`shop`.`orders`"
  auto operator<=>(const ObjectName&) const = default;
};

struct Definition {
  Lines lines;
  // The rest is of tables and sequences.
  std::string engine;
  std::string created;
  std::int64_t estimated_rows = 0;
  std::vector<std::pair<std::string, std::string>> exact_parts;  // of the columns whose lines have lost characters
  bool is_partitioned = false;
  bool is_young = false;  // another table that takes its name now could have the same time

  bool has_snapshots() const;
  bool is_disabled_by_replica() const;  // of an event
  // The lines to compare with those of another server, without what that one cannot know.
  Lines lines_beside(const Definition& counterpart) const;
  // For two readings of one server: the object has not changed.
  bool operator==(const Definition& later) const {
    return lines == later.lines && engine == later.engine && created == later.created;
  }
};

using Definitions = std::map<ObjectName, Definition>;

std::optional<Definition> find_definition(const Definitions& definitions, const ObjectName& name);

}  // namespace ndb::compare
