#include "handler/own_rows.h"

#include "client/constraints/unique_key.h"

namespace ndb::handler {

// The number of a row that changes now.
std::uint32_t OwnRows::enter(Bytes key) const {
  std::string scratch;
  const std::uint32_t number = rows_->identities.add(table_.shape().identity(key, scratch));
  if (number == rows_->images.size()) rows_->images.emplace_back();
  history_.push_back(number);
  return number;
}

const OwnRows::Rows& OwnRows::rows() const {
  if (unread_.empty()) return *rows_;
  for (Reader r(unread_.view()); r.left() > 0;) {
    const std::uint32_t number = enter(r.bytes16());
    const Bytes image = r.bytes32();
    rows_->images[number] = image.empty() ? Row() : Row(image);
  }
  unread_.clear();
  return *rows_;
}

OwnRows::Keys OwnRows::keys() const {
  rows();
  return Keys(rows_);
}

std::vector<std::string> OwnRows::primary_keys() const {
  std::vector<std::string> keys;
  store::KeyBuffer buffer;
  for (const Row& row : all()) {
    NDB_CHECK(row || !table_.shape().key_is_collated());
    const auto number = static_cast<std::uint32_t>(keys.size());
    keys.emplace_back(row ? table_.shape().key_of(*row, buffer) : rows_->identities.key(number));
  }
  return keys;
}

void OwnRows::set_for_good(Bytes key, Bytes image) {
  unread_.bytes16(key);
  unread_.bytes32(image);
}

void OwnRows::set(Bytes key, Row row, bool undoable) {
  if (!undoable) return set_for_good(key, row ? Bytes(*row) : Bytes());
  const std::size_t before = all().size();
  const std::uint32_t number = enter(key);
  undo_.push_back({number, {}});
  if (number < before) undo_.back().before.emplace(std::move(rows_->images[number]));
  rows_->images[number] = std::move(row);
}

void OwnRows::undo() {
  Undo last = std::move(undo_.back());
  undo_.pop_back();
  history_.push_back(last.number);
  if (last.before) {
    rows_->images[last.number] = std::move(*last.before);
    return;
  }
  shadowed_prefixes_.reset();
  if (rows_.use_count() > 1) rows_ = std::make_shared<Rows>(*rows_);  // the Keys of open scans keep the row
  rows_->identities.remove_last();
  rows_->images.pop_back();
}

bool OwnRows::Keys::contains(const store::RowShape& shape, Bytes key) const {
  std::string scratch;
  return !empty() && rows_->identities.find(shape.identity(key, scratch)) < count_;
}

const OwnRows::Row* OwnRows::find(Bytes key) const {
  std::string scratch;
  const std::uint32_t number = rows().identities.find(table_.shape().identity(key, scratch));
  return number == KeyNumbers::kNone ? nullptr : &rows_->images[number];
}

const std::string* OwnRows::image_of(const std::string& identity) const {
  const std::uint32_t number = rows_->identities.find(identity);
  return number == KeyNumbers::kNone || !rows_->images[number] ? nullptr : &*rows_->images[number];
}

const OwnRows::Sorted::value_type& OwnRows::Cursor::entry() const {
  NDB_CHECK(!at_end());
  return descending_ ? *std::prev(end_) : *begin_;
}

void OwnRows::Cursor::next() {
  NDB_CHECK(!at_end());
  if (descending_) {
    --end_;
  } else {
    ++begin_;
  }
  if (begin_ == end_) *this = {};
}

void OwnRows::catch_up(Ordered& index, const store::SortOrder* order) const {
  const Rows& changed = rows();
  if (index.seen == history_.size()) return;
  if (index.sorted.use_count() > 1) index.sorted = std::make_shared<Sorted>(*index.sorted);
  store::SortBuffer buffer;
  for (; index.seen < history_.size(); index.seen++) {
    const std::uint32_t number = history_[index.seen];
    if (number >= index.sort_keys.size()) index.sort_keys.resize(number + 1);
    std::string& key = index.sort_keys[number];
    // After a rollback, the same row may have come back under another number.
    const auto old = index.sorted->find(key);
    if (old != index.sorted->end() && old->second == number) index.sorted->erase(old);
    key.clear();
    if (number >= changed.images.size()) continue;
    const Row& row = changed.images[number];
    if (!row) continue;
    key = order != nullptr ? order->sort_key(*row, buffer) : changed.identities.key(number);
    index.sorted->insert_or_assign(key, number);
  }
}

OwnRows::Cursor OwnRows::scan(const store::SortOrder* order, store::SortPlace first, store::SortPlace last,
                              bool descending) {
  Ordered& index = ordered_[order != nullptr ? order->id() : 0];
  catch_up(index, order);
  Cursor cursor;
  cursor.begin_ = index.sorted->lower_bound(first);
  if (cursor.begin_ == index.sorted->end() || !last.follows(cursor.begin_->first)) return {};
  cursor.end_ = index.sorted->lower_bound(last);
  cursor.rows_ = rows_;
  cursor.sorted_ = index.sorted;
  cursor.descending_ = descending;
  return cursor;
}

std::shared_ptr<OwnRows::ShadowedPrefixes> OwnRows::shadowed_prefixes() {
  if (shadowed_prefixes_ == nullptr) shadowed_prefixes_ = std::make_shared<ShadowedPrefixes>();
  return shadowed_prefixes_;
}

std::set<std::string> OwnRows::with(const client::Table& table, std::size_t index, Bytes key) {
  const store::RowShape& shape = table.unique()[index].shape();
  const auto value_of = [&](const std::string& identity) -> std::optional<std::string> {
    const std::string* image = image_of(identity);
    const auto its = image == nullptr ? std::nullopt : unique_key(table, index, *image);
    return its ? std::optional(shape.identity(*its)) : std::nullopt;
  };
  Index& known = indexes_[table.unique()[index].id()];
  rows();
  for (; known.seen < history_.size(); known.seen++) {
    if (history_[known.seen] >= all().size()) continue;
    const std::string identity(rows_->identities.key(history_[known.seen]));
    if (const auto value = value_of(identity)) known.had_key[*value].insert(identity);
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
