#include "meta/directory_table.h"

#include <algorithm>

#include "base/text.h"
#include "meta/check_definition.h"
#include "meta/names.h"

namespace ndb::meta {
namespace {

constexpr const char* kValueHashName = "$value";

// Empty = fine.
std::string wrong_directory(const Table& t, const Table& directory) {
  if (auto wrong = wrong_hidden_name(t, directory.name); !wrong.empty()) return "the name of its table " + wrong;
  if (const Failure f = definition::check_columns(directory)) return f.text;
  return definition::check_keys(directory) ? "the primary key is too long to be stored beside each value" : "";
}

}  // namespace

Table directory_table(const Table& t, const OrderedIndex& index) {
  Table directory = hidden_table(t, {index.name + "$global", t.primary_key});
  for (Column& c : directory.columns) c.hidden = false;
  const auto entry = static_cast<std::uint32_t>((index.parts.size() - 1) * kFurtherHashBytes + sizeof(std::uint16_t));
  directory.columns.insert(
      directory.columns.begin(),
      {{.name = kValueHashName, .type = Type::binary, .length = kValueHashBytes, .nullable = false},
       {.name = "$entry", .type = Type::binary, .length = entry, .nullable = false}});
  for (std::uint16_t& column : directory.primary_key) column += kDirectoryKeyColumn;
  directory.primary_key.insert(directory.primary_key.begin(), kDirectoryValueColumn);
  directory.distribution_key = {kDirectoryValueColumn};
  directory.ordered = {{"values", {{kDirectoryValueColumn}, {kDirectoryEntryColumn}}}};
  return directory;
}

bool is_directory(const Table& t) {
  return t.purpose == Purpose::unique_index && t.ordered.size() == 1 && t.columns.front().name == kValueHashName;
}

Failure check_global_indexes(const Table& t) {
  NDB_CHECK(!t.primary_key.empty());
  std::size_t count = 0;
  for (const OrderedIndex& index : t.ordered) {
    if (!index.global) continue;
    if (++count > kGlobalIndexesMax || t.owner != 0)
      return definition::bad(fmt::format("a table takes at most {} global indexes", kGlobalIndexesMax));
    if (const std::string wrong = wrong_directory(t, directory_table(t, index)); !wrong.empty())
      return definition::bad(fmt::format("global index \"{}\": {}", index.name, wrong));
  }
  return {};
}

bool has_valid_directory(const Table& t, const OrderedIndex& index) {
  const Table directory = directory_table(t, index);
  return !definition::check_columns(directory) && !definition::check_keys(directory);
}

TableId kept_directory(const Table& old, const OrderedIndex& index) {
  const auto same = std::ranges::find(old.ordered, index.name, &OrderedIndex::name);
  if (same == old.ordered.end() || same->parts != index.parts) return 0;
  return index.has_directory() ? same->directory : 0;
}

}  // namespace ndb::meta
