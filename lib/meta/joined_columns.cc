#include "meta/joined_columns.h"

#include <algorithm>

#include "base/text.h"
#include "meta/old_levels.h"
#include "meta/origin.h"

namespace ndb::meta {
namespace {

constexpr std::string_view kPrefix = "$numbered ";

bool is_marker(const OrderedIndex& index) { return index.name.starts_with(kPrefix); }

}  // namespace

bool comparable(const Column& a, const Column& b, std::uint8_t level) {
  if (is_integer(a.type) && is_integer(b.type)) return true;
  if (a.collation != b.collation) return false;
  const auto is_text = [](const Column& x) { return x.collation != Collation::none && !is_long(x.type); };
  const auto is_bytes = [](const Column& x) { return x.type == Type::binary || x.type == Type::varbinary; };
  const bool are_strings = (is_text(a) && is_text(b)) || (is_bytes(a) && is_bytes(b));
  if (are_strings && level >= kLevelWithLooseKeys) return true;
  return same_type(a, b) ||
         (a.type == b.type && (a.type == Type::character || a.type == Type::varchar || a.type == Type::varbinary));
}

bool is_numbered(const Table& child, const ForeignKey& key) {
  return std::ranges::any_of(child.ordered, [&](const OrderedIndex& index) {
    return is_marker(index) && std::ranges::equal(index.parts, key.columns, {}, &OrderedIndex::Part::column);
  });
}

void make_numbered(Table* child, const ForeignKey& key) {
  if (is_numbered(*child, key)) return;
  const auto number = std::ranges::count_if(child->ordered, is_marker) + 1;
  OrderedIndex index{fmt::format("{}{}{}", kPrefix, number, kInternalIndexSuffix), {}};
  for (const std::uint16_t column : key.columns) index.parts.push_back({column});
  child->ordered.push_back(std::move(index));
}

bool members_conflict(const Column& a, const Column& b) {
  if (a.members.empty() || b.members.empty()) return false;
  if (a.domain != b.domain) return true;
  const auto [in_a, in_b] = std::ranges::mismatch(a.members, b.members);
  return in_a != a.members.end() && in_b != b.members.end();
}

}  // namespace ndb::meta
