#include "client/constraints/word_rows.h"

#include <algorithm>

#include "client/constraints/table_rules.h"

namespace ndb::client {

WordRows::WordRows(const meta::Table& owner, const meta::FullTextIndex& index, const meta::Table& hidden)
    : index_(index), rules_(owner, index), shape_(*store::RowShape::make(hidden)) {}

std::vector<store::CountedWord> WordRows::words_of(const store::RowShape& owner, Bytes image,
                                                   const WholeText& whole) const {
  std::vector<std::string> keys;
  for (const std::uint16_t column : index_.columns) {
    const store::Value v = image.empty() ? store::Value::null() : owner.get(image, column);
    if (!v.is_null()) rules_.add_keys(v.reference ? whole(v.bytes) : v.bytes, &keys);
  }
  return store::WordRules::counted(std::move(keys));
}

// The owner's lock covers these rows, so they are written without being read.
void WordRows::add(const store::CountedWord& word, Bytes row_key, bool removes, Derivation& to) const {
  const store::Value values[] = {store::Value::of_bytes(word.key), store::Value::of_bytes(row_key),
                                 store::Value::of_uint(word.count)};
  to.part.clear();
  const Error e = shape_.encode(values, to.part);
  NDB_CHECK(e == Error::ok);
  store::KeyBuffer buffer;
  const Bytes key = shape_.key_of(to.part.view(), buffer);
  const std::uint8_t flags = std::exchange(to.flags, removes ? to.flags | wire::kIfExists : to.flags);
  to.add(removes ? wire::Op::remove : wire::Op::write, index_.table, shape_.hash(key), key,
         removes ? Bytes() : to.part.view());
  to.flags = flags;
}

bool WordRows::differ(const store::RowShape& owner, Bytes before, Bytes now) const {
  if (before.empty() || now.empty()) return before != now;
  store::KeyBuffer old_key, new_key;
  return owner.key_of(before, old_key) != owner.key_of(now, new_key) ||
         std::ranges::any_of(index_.columns,
                             [&](std::uint16_t c) { return owner.get(before, c).bytes != owner.get(now, c).bytes; });
}

void WordRows::change(const store::RowShape& owner, Bytes before, Bytes now, const WholeText& whole,
                      Derivation& to) const {
  store::KeyBuffer old_buffer, new_buffer;
  const Bytes old_key = before.empty() ? Bytes() : owner.key_of(before, old_buffer);
  const Bytes new_key = now.empty() ? Bytes() : owner.key_of(now, new_buffer);
  const auto old_words = words_of(owner, before, whole), new_words = words_of(owner, now, whole);
  for (const store::CountedWord& word : old_words) {
    if (old_key != new_key || !std::ranges::binary_search(new_words, word.key, {}, &store::CountedWord::key))
      add(word, old_key, true, to);
  }
  for (const store::CountedWord& word : new_words) {
    if (old_key != new_key || !std::ranges::binary_search(old_words, word)) add(word, new_key, false, to);
  }
}

}  // namespace ndb::client
