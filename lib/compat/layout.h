// Tables and values as the programs of NDB Cluster print them, for scripts that read that output.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "meta/table.h"

namespace ndb::compat {

struct ValueStyle {
  std::string null = "[NULL]";
  std::string string_quote = "\"";  // around CHAR, VARCHAR, BINARY and VARBINARY
  bool hex_binary = false;          // BINARY and VARBINARY, even if all their bytes are printable
  bool hex_integers = false;
};
// `text`: the value as store/text.h writes it.
std::string value_layout(const meta::Column& column, std::optional<Bytes> text, const ValueStyle& style);

struct IndexListing {
  std::string name;  // "PRIMARY", "by_weight", "name$unique"
  bool unique = false;
  std::vector<std::uint16_t> columns;
  std::uint64_t id = 0;  // of an ordered index, or of a unique index's table
  bool ready = true;
  const char* type() const { return unique ? "UniqueHashIndex" : "OrderedIndex"; }
};
std::vector<IndexListing> indexes_of(const meta::Table& table);  // without the hash index of the primary key

// What ndb_desc prints, in its order.
std::string properties_layout(const meta::Table& table);
std::string attributes_layout(const meta::Table& table);
std::string indexes_layout(const meta::Table& table);  // and foreign keys
std::string index_layout(const meta::Table& table, const IndexListing& index);

}  // namespace ndb::compat
