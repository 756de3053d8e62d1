#include "cluster_table.h"

#include <algorithm>
#include <ranges>

#include "base/text.h"
#include "column_types.h"
#include "connector/quoting.h"
#include "meta/names.h"
#include "meta/server_image.h"
#include "schema/index_comment.h"
#include "schema/key_order.h"
#include "store/value.h"

namespace ndb::sizing {
namespace {

using Part = meta::OrderedIndex::Part;

constexpr std::uint32_t kDigestBytes = 16;       // mariadb/digest.h, which needs the server's headers
constexpr std::uint64_t kMemberNumberBytes = 1;  // at least, of an ENUM or SET in MariaDB's own key

std::vector<std::uint16_t> columns_of(const std::vector<Part>& parts) {
  return parts | std::views::transform(&Part::column) | std::ranges::to<std::vector>();
}

}  // namespace

ClusterTable::ClusterTable(SourceTable source) : source_(std::move(source)) {
  place(&definition_, source_.database, source_.name);
  for (const SourceColumn& column : source_.columns) {
    const bool is_indexed = source_.is_indexed(column);
    if (column.is_virtual && !is_indexed) continue;
    definition_.columns.push_back(cluster_column(column, is_indexed));
    origins_.push_back(column.name);
  }
  stored_columns_ = origins_.size();
  for (const SourceIndex& index : source_.indexes) add_index(index);
  if (definition_.primary_key.empty()) {
    add_hidden_key(&definition_);
    definition_.ordered.push_back({std::string(schema::kInsertionOrder), {{definition_.primary_key.front()}}});
  }
  for (SourceForeignKey& key : CreateStatement(source_.statement).foreign_keys()) add_foreign_key(std::move(key));
}

bool ClusterTable::has_digest(const SourceColumn& column) const {
  return std::ranges::contains(origins_ | std::views::drop(stored_columns_), column.name);
}

void ClusterTable::add_index(const SourceIndex& index) {
  if (index.kind == "SPATIAL" || index.kind == "VECTOR") return;  // the cluster has no such thing
  Parts parts;
  for (const SourceIndex::Part& part : index.parts)
    parts.push_back({.column = number_of(part.column), .prefix = part.prefix});
  if (index.is_fulltext()) {
    definition_.fulltext.push_back({index.name, columns_of(parts)});
    return;
  }

  const bool is_long = is_long_unique(index, parts);
  for (Part& part : parts) {
    const SourceColumn& column = origin(part.column);
    const bool is_text = is_string(part.column) && !column.has_members();
    if (lacks_collation(column) || (is_long && is_text)) replace_by_digest(&part);
  }
  shorten_by_digests(&parts);

  const bool global = schema::says_global(index.comment).value_or(false);
  if (!index.unique) {
    definition_.ordered.push_back({.name = index.name, .parts = parts, .global = global});
    return;
  }
  if (index.kind != "HASH" && !is_long)
    definition_.ordered.push_back({.name = schema::internal_order_name(index.name), .parts = parts, .global = global});
  add_unique_key(index, parts);
}

// A primary key with a prefix or a digest becomes a unique index, and the table gets a hidden key.
void ClusterTable::add_unique_key(const SourceIndex& index, const Parts& parts) {
  meta::UniqueIndex unique{index.name, columns_of(parts)};
  if (std::ranges::any_of(parts, [](const Part& part) { return part.prefix != 0; }))
    unique.prefixes = parts | std::views::transform(&Part::prefix) | std::ranges::to<std::vector>();
  const bool has_digests = std::ranges::max(unique.columns) >= stored_columns_;
  if (index.name == schema::kPrimaryKey && unique.prefixes.empty() && !has_digests) {
    definition_.primary_key = unique.columns;
  } else {
    definition_.unique.push_back(std::move(unique));
  }
}

void ClusterTable::add_foreign_key(SourceForeignKey foreign) {
  meta::ForeignKey& key = foreign.key;
  Parts parts;
  for (const std::string& name : foreign.columns) {
    if (definition_.column(name) < 0) return;  // the table has changed since it was listed
    parts.push_back({number_of(name)});
  }
  key.columns = columns_of(parts);
  if (supporting_index(definition_, key) == nullptr)
    definition_.ordered.push_back({schema::internal_order_name(key.name + "$"), parts});
  if (foreign.parent_database.empty()) foreign.parent_database = source_.database;
  parents_[key.name] = connector::quote_name(foreign.parent_database, key.parent);
  definition_.foreign.push_back(std::move(key));
}

std::uint16_t ClusterTable::number_of(std::string_view column) const {
  const int number = definition_.column(column);
  NDB_CHECK(number >= 0);
  return static_cast<std::uint16_t>(number);
}

// A UUID is binary in the cluster, but no string in MariaDB.
bool ClusterTable::is_string(std::uint16_t column) const {
  return store::is_variable(definition_.columns[column]) || origin(column).type == "binary";
}

std::uint64_t ClusterTable::key_bytes(const Part& part) const {
  const meta::Column& column = definition_.columns[part.column];
  if (is_long(column.type) && part.prefix == 0) return limits::kIndexBytesMax + 1;
  return counted_bytes(column, part.prefix);
}

// MariaDB would replace such a key by a hash of its own. The source's engine may have done that to a shorter one.
bool ClusterTable::is_long_unique(const SourceIndex& index, const Parts& parts) const {
  if (index.kind != "HASH" || !index.unique) return false;
  std::uint64_t bytes = 0;
  for (const Part& part : parts) bytes += origin(part.column).has_members() ? kMemberNumberBytes : key_bytes(part);
  return bytes > limits::kIndexBytesMax;
}

// The cluster counts the texts of ENUM and SET, so a key that MariaDB accepts can be too long. Those parts become
// digests first. Other strings follow from the key's end.
void ClusterTable::shorten_by_digests(Parts* parts) {
  std::uint64_t bytes = 0;
  for (const Part& part : *parts) bytes += key_bytes(part);
  for (const bool has_members : {true, false}) {
    for (Part& part : *parts | std::views::reverse) {
      if (bytes <= limits::kIndexBytesMax) return;
      if (key_bytes(part) <= kDigestBytes || !is_string(part.column)) continue;
      if (origin(part.column).has_members() != has_members) continue;
      bytes -= key_bytes(part) - kDigestBytes;
      replace_by_digest(&part);
    }
  }
}

// Indexes share the digest of a column and a prefix.
void ClusterTable::replace_by_digest(Part* part) {
  const SourceColumn& column = origin(part->column);
  const std::string name = fmt::format("{}{} {}", schema::kDigestPrefix, part->column, part->prefix);
  if (definition_.column(name) < 0) {
    definition_.columns.push_back(
        {.name = name, .type = meta::Type::binary, .length = kDigestBytes, .nullable = column.nullable});
    origins_.push_back(column.name);
  }
  *part = {number_of(name)};
}

}  // namespace ndb::sizing
