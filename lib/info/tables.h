// The tables of the database ndbinfo, for all front ends: their columns, and the functions that give their rows. Names
// and meanings are those of NDB; a column for which this product has no figure is null. ndbinfo(7) describes them.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/errors.h"

namespace ndb::client {
class Cluster;
}

namespace ndb::info {

class Management;

enum class Type : std::uint8_t { number, text };  // BIGINT and VARCHAR; texts compare without regard to case
inline constexpr std::uint32_t kTextCharactersMax = 512;

struct Column {
  std::string_view name;
  Type type = Type::number;
};

using Value = std::variant<std::monostate, std::int64_t, std::string>;
using Row = std::vector<Value>;

struct Contents {
  std::vector<Row> rows;
  std::vector<std::string> warnings;  // about rows that are missing
};

struct Sources {
  client::Cluster& cluster;
  Management& management;
};

struct Table {
  std::string_view name;
  std::vector<Column> columns;
  Failure (*fill)(const Sources&, Contents*);

  Result<Contents> read(const Sources& sources) const;
  std::string column_definitions(std::string_view collation) const;  // "`a` BIGINT, `b` VARCHAR(512) COLLATE .."
};

std::span<const Table> tables();                 // by name
const Table* find_table(std::string_view name);  // in either case; null: there is none

}  // namespace ndb::info
