#include "sql/own_rows.h"

namespace ndb::sql {

std::optional<std::string> unique_key(const client::Table& table, std::size_t index, Bytes image) {
  std::vector<store::Value> values;
  for (const std::uint16_t c : table.definition().unique[index].columns) {
    if (table.shape().is_null(image, c)) return {};
    values.push_back(table.shape().get(image, c));
  }
  Writer key;
  if (table.unique()[index].shape().encode_key(values, key) != Error::ok) return {};
  return std::string(key.view());
}

void OwnRows::set(Bytes key, Row row) {
  const auto entry = rows_->try_emplace(std::string(key), Entry{{}, rows_->size()}).first;
  entry->second.row = std::move(row);
  history_.emplace_back(entry);
}

bool OwnRows::Keys::contains(Bytes key) const {
  if (empty()) return false;
  const auto i = rows_->find(key);
  return i != rows_->end() && i->second.number < count_;
}

std::vector<std::pair<std::string, std::string>> OwnRows::between(const store::SortOrder& order, store::SortPlace first,
                                                                  store::SortPlace last) {
  store::SortBuffer buffer;
  Ordered& known = ordered_[order.id()];
  for (; known.seen < history_.size(); known.seen++) {
    const auto& [key, entry] = *history_[known.seen];
    if (entry.row) known.had_key.emplace(order.sort_key(*entry.row, buffer), key);
  }
  std::vector<std::pair<std::string, std::string>> found;
  auto i = known.had_key.lower_bound({std::string(first.key), {}});
  while (i != known.had_key.end() && last.follows(i->first)) {
    const Row& row = *find(i->second);
    const bool current = row && order.sort_key(*row, buffer) == i->first;
    if (current && !first.follows(i->first)) found.emplace_back(i->first, *row);
    i = current ? std::next(i) : known.had_key.erase(i);
  }
  return found;
}

const OwnRows::Row* OwnRows::find(Bytes key) const {
  const auto i = rows_->find(key);
  return i == rows_->end() ? nullptr : &i->second.row;
}

std::set<std::string> OwnRows::with(const client::Table& table, std::size_t index, const std::string& key) {
  const auto key_of = [&](const Row& row) { return row ? unique_key(table, index, *row) : std::nullopt; };
  Index& known = indexes_[table.definition().unique[index].columns];
  for (; known.seen < history_.size(); known.seen++) {
    const auto& [primary_key, entry] = *history_[known.seen];
    if (const auto its = key_of(entry.row)) known.had_key[*its].insert(primary_key);
  }
  const auto found = known.had_key.find(key);
  if (found == known.had_key.end()) return {};
  std::erase_if(found->second, [&](const std::string& primary_key) { return key_of(*find(primary_key)) != key; });
  return found->second;
}

}  // namespace ndb::sql
