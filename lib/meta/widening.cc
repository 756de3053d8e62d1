#include "meta/widening.h"

#include <algorithm>

#include "meta/keys.h"
#include "meta/old_levels.h"

namespace ndb::meta {
namespace {

// The text for an invalid value of an ENUM is the empty one, or else a sign that is no member (store/domain.h).
bool appends_members(const Column& from, const Column& to) {
  const auto [old_end, first_new] = std::ranges::mismatch(from.members, to.members);
  if (old_end != from.members.end()) return false;
  const bool needs_sign = std::ranges::count(from.members, "") != 0;
  return std::none_of(first_new, to.members.end(), [&](const std::string& member) {
    if (member.size() != 1) return member.empty();
    return needs_sign && member.find_first_of("?!#%&*~^|\x7f") == 0;
  });
}

// A store::SortOrder without collations decides by its definition that all sort keys fit into a fixed buffer. Programs
// may still use the old definition, so the longer values must fit, too.
bool outgrows_sort_keys(const Table& t, std::size_t column) {
  if (t.columns[column].collation != Collation::none) return false;
  const std::uint32_t key_bytes = key_bytes_max(t);
  const bool is_in_key = std::ranges::count(t.primary_key, column) != 0;
  if (is_in_key && key_bytes > limits::kShortKeyBytesMax) return true;
  return std::ranges::any_of(t.ordered, [&](const OrderedIndex& index) {
    if (!is_in_key && std::ranges::count(index.parts, column, &OrderedIndex::Part::column) == 0) return false;
    std::uint32_t bytes = key_bytes;
    for (const OrderedIndex::Part& p : index.parts) bytes += bytes_max(t.columns[p.column]);
    return bytes > limits::kIndexBytesMax;
  });
}

}  // namespace

bool is_widening(const Column& from, const Column& to) {
  if (same_type(from, to) || from.type != to.type || from.collation != to.collation) return false;
  if (from.domain == Domain::json) return to.domain == Domain::plain && to.size_limit == 0;
  if (from.type != Type::varchar && from.type != Type::varbinary) return false;
  if (to.length < from.length || to.characters < from.characters) return false;
  if (to.domain == Domain::plain) return true;
  return to.domain == from.domain && appends_members(from, to);
}

bool widens_a_column(const Table& from, const Table& to) {
  for (std::size_t c = 0; c < std::min(from.columns.size(), to.columns.size()); c++) {
    if (is_widening(from.columns[c], to.columns[c])) return true;
  }
  return false;
}

Table widened(const Table& old, const Table& target, std::uint8_t level) {
  if (level < kLevelWithInstantChanges) return old;
  Table t = old;
  const auto type = [](auto& c) { return std::tie(c.length, c.characters, c.domain, c.members); };
  for (std::size_t c = 0; c < std::min(t.columns.size(), target.columns.size()); c++) {
    if (is_widening(t.columns[c], target.columns[c])) type(t.columns[c]) = type(target.columns[c]);
  }
  for (std::size_t c = 0; c < t.columns.size(); c++) {
    if (t.columns[c].length != old.columns[c].length && outgrows_sort_keys(t, c)) return old;
  }
  return t;
}

}  // namespace ndb::meta
