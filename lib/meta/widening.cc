#include "meta/widening.h"

#include <algorithm>

#include "meta/keys.h"
#include "meta/old_levels.h"

namespace ndb::meta {
namespace {

constexpr std::uint8_t kLevelWithInstantCollations = 13;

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

bool gains_characters(Collation from, Collation to) {
  return charset_of(from) == Charset::utf8mb3 && charset_of(to) == Charset::utf8mb4;
}

// Every stored value of the first is one of the second.
bool takes_all_values(const Column& from, const Column& to) {
  if (from.type != to.type) return false;
  if (charset_of(from.collation) != charset_of(to.collation) && !gains_characters(from.collation, to.collation))
    return false;
  if (from.domain == Domain::json) return to.domain == Domain::plain && to.size_limit == 0;
  if (from.type == Type::text) return from.domain == to.domain && from.size_limit == to.size_limit;
  if (from.type == Type::character) return from.collation != Collation::none && from.characters == to.characters;
  if (from.type != Type::varchar && from.type != Type::varbinary) return false;
  if (to.length < from.length || to.characters < from.characters) return false;
  if (to.domain == Domain::plain) return true;
  return to.domain == from.domain && appends_members(from, to);
}

// A collation of utf8mb3, and the one of utf8mb4 with the same weights.
bool are_twins(Collation from, Collation to) {
  const auto rules = [](Collation c) {
    return std::string_view(name_of(c)).substr(std::string_view("utf8mb3").size());
  };
  return gains_characters(from, to) && rules(from) == rules(to);
}

// Twins give keys and indexes the same order and the same hashes (store/key_collator.h).
bool depends_on_collation(const Table& t, std::size_t column, bool has_twin) {
  const auto has_it = [&](const auto& rule) { return std::ranges::count(rule.columns, column) != 0; };
  if (std::ranges::any_of(t.fulltext, has_it) || std::ranges::any_of(t.foreign, has_it)) return true;
  if (std::ranges::any_of(t.checks, has_it)) return true;
  if (!has_twin && std::ranges::count(t.primary_key, column) != 0) return true;
  const auto unique_depends = [&](const UniqueIndex& index) {
    const auto place = static_cast<std::size_t>(std::ranges::find(index.columns, column) - index.columns.begin());
    if (place == index.columns.size()) return false;
    return !has_twin || (!index.prefixes.empty() && index.prefixes[place] != 0);
  };
  const auto order_depends = [&](const OrderedIndex& index) {
    const auto part = std::ranges::find(index.parts, column, &OrderedIndex::Part::column);
    return part != index.parts.end() && (!has_twin || part->prefix != 0);
  };
  return std::ranges::any_of(t.unique, unique_depends) || std::ranges::any_of(t.ordered, order_depends);
}

bool can_take_collation(const Table& old, const Table& target, std::size_t column, std::uint8_t level) {
  const Collation from = old.columns[column].collation, to = target.columns[column].collation;
  if (from == to) return true;
  if (level < kLevelWithInstantCollations) return false;
  const bool has_twin = are_twins(from, to);
  return !depends_on_collation(old, column, has_twin) && !depends_on_collation(target, column, has_twin);
}

}  // namespace

// Another collation alone widens nothing: readers of backups take the wider of two definitions for the newer one.
bool is_widening(const Column& from, const Column& to) {
  if (!takes_all_values(from, to)) return false;
  if (gains_characters(from.collation, to.collation)) return true;
  return std::tie(from.length, from.characters, from.domain, from.members) !=
         std::tie(to.length, to.characters, to.domain, to.members);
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
  const auto type = [](auto& c) { return std::tie(c.length, c.characters, c.collation, c.domain, c.members); };
  for (std::size_t c = 0; c < std::min(t.columns.size(), target.columns.size()); c++) {
    if (!takes_all_values(old.columns[c], target.columns[c]) || !can_take_collation(old, target, c, level)) continue;
    type(t.columns[c]) = type(target.columns[c]);
  }
  for (std::size_t c = 0; c < t.columns.size(); c++) {
    if (t.columns[c].length != old.columns[c].length && outgrows_sort_keys(t, c)) return old;
  }
  return t;
}

}  // namespace ndb::meta
