#include "handler/own_rows.h"

#include "client/unique_key.h"

namespace ndb::handler {

void OwnRows::set(Bytes key, Row row, bool undoable) {
  history_.push_back(table_.shape().identity(key));
  const auto [entry, first] = rows_->try_emplace(history_.back(), Entry{{}, rows_->size()});
  if (undoable) {
    undo_.push_back({history_.size() - 1, {}});
    if (!first) undo_.back().before.emplace(std::move(entry->second.row));
  }
  entry->second.row = std::move(row);
}

void OwnRows::undo() {
  Undo last = std::move(undo_.back());
  undo_.pop_back();
  std::string identity = history_[last.change];
  if (last.before) {
    rows_->at(identity).row = std::move(*last.before);
    history_.push_back(std::move(identity));
    return;
  }
  if (rows_.use_count() > 1) rows_ = std::make_shared<Rows>(*rows_);  // the Keys of open scans keep the row
  rows_->erase(identity);
}

bool OwnRows::Keys::contains(const store::RowShape& shape, Bytes key) const {
  if (empty()) return false;
  std::string scratch;
  const auto i = rows_->find(shape.identity(key, scratch));
  return i != rows_->end() && i->second.number < count_;
}

const OwnRows::Row* OwnRows::find(Bytes key) const {
  std::string scratch;
  const auto i = rows_->find(table_.shape().identity(key, scratch));
  return i == rows_->end() ? nullptr : &i->second.row;
}

const std::string* OwnRows::image_of(const std::string& identity) const {
  const auto i = rows_->find(identity);
  return i == rows_->end() || !i->second.row ? nullptr : &*i->second.row;
}

std::vector<std::pair<std::string, std::string>> OwnRows::between(const store::SortOrder& order, store::SortPlace first,
                                                                  store::SortPlace last) {
  store::SortBuffer buffer;
  Ordered& known = ordered_[order.id()];
  for (; known.seen < history_.size(); known.seen++) {
    const std::string& identity = history_[known.seen];
    if (const std::string* image = image_of(identity)) known.had_key.emplace(order.sort_key(*image, buffer), identity);
  }
  std::vector<std::pair<std::string, std::string>> found;
  auto i = known.had_key.lower_bound({std::string(first.key), {}});
  while (i != known.had_key.end() && last.follows(i->first)) {
    const std::string* image = image_of(i->second);
    const bool current = image != nullptr && order.sort_key(*image, buffer) == i->first;
    if (current && !first.follows(i->first)) found.emplace_back(i->first, *image);
    i = current ? std::next(i) : known.had_key.erase(i);
  }
  return found;
}

std::set<std::string> OwnRows::with(const client::Table& table, std::size_t index, Bytes key) {
  const store::RowShape& shape = table.unique()[index].shape();
  const auto value_of = [&](const std::string& identity) -> std::optional<std::string> {
    const std::string* image = image_of(identity);
    const auto its = image == nullptr ? std::nullopt : unique_key(table, index, *image);
    return its ? std::optional(shape.identity(*its)) : std::nullopt;
  };
  Index& known = indexes_[table.unique()[index].id()];
  for (; known.seen < history_.size(); known.seen++) {
    if (const auto value = value_of(history_[known.seen])) known.had_key[*value].insert(history_[known.seen]);
  }
  const auto found = known.had_key.find(shape.identity(key));
  if (found == known.had_key.end()) return {};
  std::erase_if(found->second, [&](const std::string& identity) { return value_of(identity) != found->first; });
  std::set<std::string> keys;
  store::KeyBuffer buffer;
  for (const std::string& identity : found->second) keys.emplace(table.shape().key_of(*image_of(identity), buffer));
  return keys;
}

}  // namespace ndb::handler
