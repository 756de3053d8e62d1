#include "meta/ties.h"

#include <algorithm>

namespace ndb::meta {

std::vector<OrderedIndex::Part> key_suffix(const OrderedIndex& index, const std::vector<std::uint16_t>& primary_key) {
  std::vector<OrderedIndex::Part> suffix;
  for (const std::uint16_t column : primary_key) {
    const auto holds = [&](const OrderedIndex::Part& p) { return p.column == column && p.prefix == 0; };
    if (std::ranges::none_of(index.parts, holds)) suffix.push_back({column});
  }
  return suffix;
}

std::uint64_t id_by_key(const Table& t, const OrderedIndex& index) {
  return key_suffix(index, t.primary_key).empty() ? index.id : index.id | OrderedIndex::kByKey;
}

void settle_index_ids(Table* t) {
  for (OrderedIndex& index : t->ordered) {
    index.id &= ~OrderedIndex::kByKey;
    if (t->ties == Ties::by_key) index.id = id_by_key(*t, index);
  }
}

bool needs_conversion(const Table& t) { return t.purpose == Purpose::user && t.ties != Ties::by_key; }

}  // namespace ndb::meta
