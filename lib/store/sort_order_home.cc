// Reads a sort key back, as far as needed to tell where its rows are stored.
#include <algorithm>

#include "store/collator.h"
#include "store/sort_order.h"

namespace ndb::store {

namespace {

// Takes what write_text() has written off the front of a key.
bool take_indexed_text(Bytes* key, std::string* text) {
  for (std::size_t i = 0; i + 1 < key->size(); i++) {
    const char c = (*key)[i];
    if (c == 0 && (*key)[++i] == 1) {
      key->remove_prefix(i + 1);
      return true;
    }
    *text += c;
  }
  return false;
}

// The key of a prefix has only the first level, which is all that the insensitive collation has.
const Collator& reader_of_keys(const Collator& collator, std::size_t prefix) {
  using enum meta::Collation;
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): collators are never destroyed
  if (prefix == 0 || !collator.has_levels()) return collator;
  return Collator::of(collator.pads() ? utf8mb4_uca1400_ai_ci : utf8mb4_uca1400_nopad_ai_ci);
}

Bytes common_beginning(Bytes a, Bytes b) {
  return a.substr(0, static_cast<std::size_t>(std::ranges::mismatch(a, b).in1 - a.begin()));
}

}  // namespace

// Takes a column off the front of a place, and gives the form that it has in an identity (row.h), if it can be part of
// one. False: the place ends within the column.
bool SortOrder::take(const Part& p, Bytes* place, std::string* identity) const {
  std::string upright(*place);
  if (p.descending) std::ranges::transform(upright, upright.begin(), [](char c) { return static_cast<char>(~c); });
  Bytes rest = upright;
  if (rest.empty()) return false;
  const bool null = p.nullable && rest.front() == 0;
  if (p.nullable) rest.remove_prefix(1);
  const ColumnShape& column = shape_.column(p.column);
  if (!null && p.form == Form::text) {
    if (!take_indexed_text(&rest, identity)) return false;
    const auto length = static_cast<std::uint16_t>(identity->size());
    if (column.variable)
      identity->insert(0, reinterpret_cast<const char*>(&length), sizeof length);
    else
      identity->resize(column.bytes, ' ');
  } else if (!null) {
    const std::size_t bytes = p.form == Form::collated ? reader_of_keys(*p.collator, p.prefix).key_bytes(rest)
                              : p.prefix != 0          ? std::min(p.prefix, column.bytes)
                                                       : column.bytes;
    if (bytes > rest.size()) return false;
    *identity = rest.substr(0, bytes);
    rest.remove_prefix(bytes);
    if (p.form == Form::signed_integer) identity->front() = static_cast<char>(identity->front() ^ '\x80');
    if (p.form == Form::signed_integer || p.form == Form::unsigned_integer) std::ranges::reverse(*identity);
  }
  place->remove_prefix(place->size() - rest.size());
  return true;
}

std::optional<std::uint64_t> SortOrder::home(Bytes first, Bytes last) const {
  Bytes shared = common_beginning(first, last);
  if (shared.empty()) return {};
  const std::vector<std::uint16_t> columns = shape_.distribution_columns();
  std::vector<std::string> identities;  // of the first columns of the index
  std::string key;
  for (const std::uint16_t column : columns) {
    const auto part = std::ranges::find_if(
        parts_, [&](const Part& p) { return p.column == column && p.prefix == 0 && p.form != Form::real; });
    const auto n = static_cast<std::size_t>(part - parts_.begin());
    if (n >= columns_) return {};
    while (identities.size() <= n) {
      const Part& next = parts_[identities.size()];
      if (!take(next, &shared, &identities.emplace_back())) return {};
    }
    key += identities[n];
  }
  return key_hash(key);
}

std::vector<Bytes> SortOrder::shared_values(Bytes first, Bytes last) const {
  std::vector<Bytes> values;
  Bytes rest = common_beginning(first, last);
  for (const Part& p : std::span(parts_).first(columns_)) {
    const Bytes before = rest;
    if (std::string identity; !take(p, &rest, &identity)) break;
    values.push_back(before.substr(0, before.size() - rest.size()));
  }
  return values;
}

}  // namespace ndb::store
