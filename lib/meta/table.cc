#include "meta/table.h"

#include <algorithm>

namespace ndb::meta {

const char* name_of(Phase p) {
  switch (p) {
    case Phase::none:
      return "none";
    case Phase::prepare:
      return "prepare";
    case Phase::doubling:
      return "doubling";
    case Phase::copying:
      return "copying";
    case Phase::deciding:
      return "deciding";
    case Phase::switched:
      return "switched";
    case Phase::settling:
      return "settling";
    case Phase::cleaning:
      return "cleaning";
  }
  return "unknown";
}

const char* name_of(Type t) {
  static const char* const names[] = {"",
                                      "tinyint",
                                      "tinyint unsigned",
                                      "smallint",
                                      "smallint unsigned",
                                      "mediumint",
                                      "mediumint unsigned",
                                      "int",
                                      "int unsigned",
                                      "bigint",
                                      "bigint unsigned",
                                      "float",
                                      "double",
                                      "decimal",
                                      "char",
                                      "varchar",
                                      "binary",
                                      "varbinary",
                                      "date",
                                      "time",
                                      "datetime",
                                      "timestamp",
                                      "year",
                                      "bit",
                                      "text",
                                      "blob"};
  const auto i = static_cast<std::size_t>(t);
  return i < std::size(names) ? names[i] : "unknown";
}

// --- definition

std::uint32_t bytes_max(const Column& c) {
  switch (c.type) {
    case Type::tinyint:
    case Type::utinyint:
      return 1;
    case Type::smallint:
    case Type::usmallint:
    case Type::year:
      return 2;
    case Type::mediumint:
    case Type::umediumint:
    case Type::integer:
    case Type::uinteger:
    case Type::float32:
    case Type::date:
      return 4;
    case Type::bigint:
    case Type::ubigint:
    case Type::float64:
    case Type::time:
    case Type::datetime:
    case Type::timestamp:
      return 8;
    case Type::decimal:
      return c.precision / 2u + 2;
    case Type::character:
    case Type::binary:
      return c.length;
    case Type::varchar:
    case Type::varbinary:
      return c.length + 2;
    case Type::bit:
      return (c.length + 7) / 8;
    case Type::text:
    case Type::blob:
      return 4;
  }
  return 0;
}

std::string default_index_name(const Table& t, const std::vector<std::uint16_t>& columns) {
  std::string name;
  for (const std::uint16_t c : columns) name += (name.empty() ? "" : "_") + t.columns[c].name;
  return name;
}

std::string default_index_name(const Table& t, const std::vector<OrderedIndex::Part>& parts) {
  std::vector<std::uint16_t> columns;
  for (const OrderedIndex::Part& p : parts) columns.push_back(p.column);
  return default_index_name(t, columns);
}

}  // namespace ndb::meta
