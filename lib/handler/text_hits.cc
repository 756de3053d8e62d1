#include "handler/text_hits.h"

#include "handler/table.h"

namespace ndb::handler {

Failure TextHits::assign(std::vector<TextSearch::Hit> hits) {
  NDB_CHECK(hits_.empty());
  hits_ = std::move(hits);
  for (std::size_t place = 0; place < hits_.size(); place++) places_[table_.shape().identity(hits_[place].key)] = place;
  const OwnRows* own = x_.writes().changed(table_.id());
  return own == nullptr ? Failure{} : follow_moved_rows(*own);
}

std::optional<std::size_t> TextHits::place_of(Bytes image) const {
  store::KeyBuffer buffer;
  const auto found = places_.find(table_.shape().identity(table_.shape().key_of(image, buffer)));
  if (found == places_.end()) return std::nullopt;
  return found->second;
}

const std::string& TextHits::searched_key(std::size_t place) const {
  const auto moved = old_keys_.find(place);
  return moved == old_keys_.end() ? hits_[place].key : moved->second;
}

Failure TextHits::fetch(std::span<const std::size_t> places) {
  std::vector<std::string> keys;
  for (const std::size_t place : places) keys.push_back(searched_key(place));
  auto images = searched_.read_keys(table_, keys);
  if (!images) return images.failure();
  fetched_.clear();
  for (std::size_t i = 0; i < images->size(); i++) fetched_[places[i]] = std::move((*images)[i]);
  return {};
}

// Empty: the search has read no snapshot, and the row is gone.
Result<std::string> TextHits::searched_row(std::size_t place) const {
  if (has_fetched(place)) return fetched_.at(place);
  std::string image;
  const Result<bool> found = searched_.read(table_, searched_key(place), &image);
  if (!found) return found.failure();
  return image;
}

// Of all indexed columns.
Result<std::string> TextHits::text_of(Bytes image, const CommittedRows& values) const {
  Writer all;
  for (const std::uint16_t column : table_.definition().fulltext[index_].columns) {
    const store::Value value = table_.shape().get(image, column);
    if (!value.reference) {
      all.bytes32(value.bytes);
      continue;
    }
    std::string whole;
    if (Failure failure = values.read_value(table_, value, [&](Bytes piece) { whole += piece; })) return failure;
    all.bytes32(whole);
  }
  return std::string(all.view());
}

Result<bool> TextHits::has_searched_text(std::size_t place, Bytes image) const {
  const Result<std::string> before = searched_row(place);
  if (!before) return before.failure();
  if (before->empty()) return false;
  const auto stays = [&](std::uint16_t column) { return same_value(table_.shape(), *before, image, column); };
  if (std::ranges::all_of(table_.definition().fulltext[index_].columns, stays)) return true;
  const Result<std::string> old_text = text_of(*before, searched_);
  if (!old_text) return old_text.failure();
  const Result<std::string> new_text = text_of(image, x_.read_view().newest());
  if (!new_text) return new_text.failure();
  return *old_text == *new_text;
}

// A hit whose key no longer has its text goes to an own row that has it. This also finds the rows that cascades move.
Failure TextHits::follow_moved_rows(const OwnRows& own) {
  std::multimap<std::string, std::size_t> lost;  // by text
  for (std::size_t place = 0; place < hits_.size(); place++) {
    const OwnRows::Row* row = own.find(hits_[place].key);
    if (row == nullptr) continue;
    const Result<bool> stays = *row ? has_searched_text(place, **row) : false;
    if (!stays) return stays.failure();
    if (*stays) continue;
    places_.erase(table_.shape().identity(hits_[place].key));
    const Result<std::string> before = searched_row(place);
    if (!before) return before.failure();
    if (before->empty()) continue;
    Result<std::string> text = text_of(*before, searched_);
    if (!text) return text.failure();
    lost.emplace(std::move(*text), place);
  }
  store::KeyBuffer buffer;
  for (const OwnRows::Row& row : own.all()) {
    if (lost.empty()) break;
    if (!row || place_of(*row)) continue;
    const Result<std::string> text = text_of(*row, x_.read_view().newest());
    if (!text) return text.failure();
    const auto hit = lost.extract(*text);
    if (hit.empty()) continue;
    const std::size_t place = hit.mapped();
    old_keys_[place] = std::exchange(hits_[place].key, table_.shape().key_of(*row, buffer));
    places_[table_.shape().identity(hits_[place].key)] = place;
  }
  return {};
}

}  // namespace ndb::handler
