#include "compat/layout.h"

#include <algorithm>
#include <cstdlib>

#include "base/text.h"
#include "meta/declared.h"

namespace ndb::compat {
namespace {

using meta::Type;

std::string upper_hex(Bytes bytes) {
  std::string text = bytes.empty() ? "0x0" : "0x";
  for (const char c : bytes) text += fmt::format("{:02X}", static_cast<unsigned char>(c));
  return text;
}

std::string joined_names(const std::vector<std::string>& names, const char* separator) {
  std::string text;
  for (const std::string& name : names) text += (text.empty() ? "" : separator) + name;
  return text;
}

std::uint32_t declared_bytes(const meta::Column& c) {
  return meta::declared_length(c) * meta::bytes_per_character(meta::charset_of(c.collation));
}

std::string type_layout(const meta::Column& c) {
  constexpr const char* kPlain[] = {"Tinyint",   "Tinyunsigned",   "Smallint", "Smallunsigned",
                                    "Mediumint", "Mediumunsigned", "Int",      "Unsigned",
                                    "Bigint",    "Bigunsigned",    "Float",    "Double"};
  const char* collation = meta::name_of(c.collation);
  const bool long_length = declared_bytes(c) > UINT8_MAX;
  switch (c.type) {
    case Type::decimal:
      return fmt::format("Decimal({},{})", c.precision, c.scale);
    case Type::character:
      return fmt::format("Char({};{})", declared_bytes(c), collation);
    case Type::varchar:
      return fmt::format("{}({};{})", long_length ? "Longvarchar" : "Varchar", declared_bytes(c), collation);
    case Type::binary:
      return fmt::format("Binary({})", c.length);
    case Type::varbinary:
      return fmt::format("{}({})", long_length ? "Longvarbinary" : "Varbinary", c.length);
    case Type::date:
      return "Date";
    case Type::time:
      return fmt::format("Time2({})", c.scale);
    case Type::datetime:
      return fmt::format("Datetime2({})", c.scale);
    case Type::timestamp:
      return fmt::format("Timestamp2({})", c.scale);
    case Type::year:
      return "Year";
    case Type::bit:
      return fmt::format("Bit({})", c.length);
    case Type::text:
      return fmt::format("Text(256,2000,0;{})", collation);
    case Type::blob:
      return "Blob(256,2000,0)";
    default:
      return kPlain[static_cast<std::size_t>(c.type) - static_cast<std::size_t>(Type::tinyint)];
  }
}

std::string attribute_layout(const meta::Table& t, std::size_t number) {
  const meta::Column& c = t.columns[number];
  const bool key = std::ranges::count(t.primary_key, number) != 0;
  std::string line = fmt::format("{} {} {}", c.name, type_layout(c),
                                 key          ? "PRIMARY KEY"
                                 : c.nullable ? "NULL"
                                              : "NOT NULL");
  if (key && (t.distribution_key.empty() || std::ranges::count(t.distribution_key, number) != 0))
    line += " DISTRIBUTION KEY";
  const bool variable = c.type == Type::varchar || c.type == Type::varbinary;
  const bool medium = meta::is_long(c.type) || (variable && declared_bytes(c) > UINT8_MAX);
  line += fmt::format(" AT={} ST={}",
                      medium     ? "MEDIUM_VAR"
                      : variable ? "SHORT_VAR"
                                 : "FIXED",
                      std::ranges::count(t.disk.columns, number) != 0 ? "DISK" : "MEMORY");
  if (c.auto_increment) line += " AUTO_INCR";
  if (meta::is_long(c.type)) line += fmt::format(" BV=2 BT=NDB$BLOB_{}_{}", t.id, number);
  if (c.default_value) line += " DEFAULT " + value_layout(c, *c.default_value, {});
  return line + "\n";
}

}  // namespace

std::string value_layout(const meta::Column& column, std::optional<Bytes> text, const ValueStyle& style) {
  if (!text) return style.null;
  std::string value(*text);
  switch (column.type) {
    case Type::float32:
      return fmt::format("{:f}", std::strtof(value.c_str(), nullptr));
    case Type::float64:
      return fmt::format("{:f}", std::strtod(value.c_str(), nullptr));
    case Type::decimal: {  // NDB's backups give all digits
      const std::size_t first = value.starts_with('-') ? 1 : 0, point = std::min(value.find('.'), value.size());
      return point <= first ? value
                            : value.erase(first, std::min(value.find_first_not_of('0', first), point - 1) - first);
    }
    case Type::datetime:
      std::ranges::replace(value, ' ', '/');
      return value;
    case Type::bit:
      return fmt::format("H'0x{:X}", std::strtoull(value.c_str(), nullptr, 10));
    case Type::text:
      return fmt::format("{}:{}", value.size(), value);
    case Type::blob:
      return fmt::format("{}:{}", value.size(), value.empty() ? "" : upper_hex(value));
    case Type::character:
      value.erase(value.find_last_not_of(' ') + 1);
      [[fallthrough]];
    case Type::varchar:
    case Type::binary:
    case Type::varbinary: {
      const bool printable = std::ranges::all_of(value, [](char c) { return c >= ' ' && c <= '~'; });
      const bool as_hex = !printable || (style.hex_binary && meta::is_binary(column.type));
      return style.string_quote + (as_hex ? upper_hex(value) : value) + style.string_quote;
    }
    default:
      if (!style.hex_integers || !meta::is_integer(column.type)) return value;
      const std::uint64_t bits = std::strtoull(value.c_str(), nullptr, 10);  // a negative one wraps round
      return fmt::format("H'{:08x}", column.type >= Type::bigint ? bits : bits & UINT32_MAX);
  }
}

std::vector<IndexListing> indexes_of(const meta::Table& table) {
  std::vector<IndexListing> all;
  for (const meta::OrderedIndex& index : table.ordered) {
    all.push_back({index.name, false, {}, index.id, index.ready});
    for (const meta::OrderedIndex::Part& part : index.parts) all.back().columns.push_back(part.column);
  }
  for (const meta::UniqueIndex& index : table.unique)
    all.push_back({index.name + "$unique", true, index.columns, index.table});
  return all;
}

// The figures that only NDB's own storage has are its defaults.
std::string properties_layout(const meta::Table& t) {
  const auto& groups = t.distribution.groups;
  const auto fragments = std::ranges::count_if(groups, [](GroupId g) { return g != kNoGroup; });
  return fmt::format(
      "Version: {}\nFragment type: HashMapPartition\nK Value: 6\nMin load factor: 78\nMax load factor: 80\n"
      "Temporary table: no\nNumber of attributes: {}\nNumber of primary keys: {}\nLength of frm data: 0\nMax Rows: 0\n"
      "Row Checksum: 1\nRow GCI: 1\nSingleUserMode: 0\nForceVarPart: 0\nPartitionCount: {}\nFragmentCount: {}\n"
      "PartitionBalance: {}\nExtraRowGciBits: 0\nExtraRowAuthorBits: 0\nTableStatus: Retrieved\nTable options:{}\n"
      "HashMap: DEFAULT-HASHMAP-{}-{}\n",
      std::max<std::uint32_t>(t.revision, 1), declared_columns(t).size(), t.primary_key.size(), fragments, fragments,
      meta::kBalances[static_cast<std::size_t>(t.balance)], t.fully_replicated ? " readbackup, fullyreplicated" : "",
      limits::kBuckets, fragments);
}

std::string attributes_layout(const meta::Table& table) {
  std::string text = "-- Attributes --\n";
  for (const std::uint16_t c : declared_columns(table)) text += attribute_layout(table, c);
  return text;
}

std::string indexes_layout(const meta::Table& table) {
  std::string text =
      "-- Indexes -- \nPRIMARY KEY(" + joined_names(table.names(table.primary_key), ", ") + ") - UniqueHashIndex\n";
  for (const IndexListing& index : indexes_of(table))
    text += fmt::format("{}({}) - {}\n", index.name, joined_names(table.names(index.columns), ", "), index.type());
  if (!table.foreign.empty()) text += "-- ForeignKeys --\n";
  for (const meta::ForeignKey& key : table.foreign) {
    text +=
        fmt::format("{} ({}) REFERENCES {} ({}) on update {} on delete {}\n", key.name,
                    joined_names(table.names(key.columns), ", "), key.parent, joined_names(key.parent_columns, ", "),
                    lowered(meta::kActions[static_cast<std::size_t>(key.on_update)]),
                    lowered(meta::kActions[static_cast<std::size_t>(key.on_delete)]));
  }
  return text;
}

std::string index_layout(const meta::Table& table, const IndexListing& index) {
  std::string text = fmt::format(
      "-- {} --\nVersion: 1\nBase table: {}\nNumber of attributes: {}\nLogging: {}\n"
      "Index type: {}\nIndex status: Retrieved\n-- Attributes --\n",
      index.name, table.name, index.columns.size(), int{index.unique}, index.type());
  for (const std::uint16_t c : index.columns) text += attribute_layout(table, c);
  return text;
}

}  // namespace ndb::compat
