#include "client/constraints/word_rows.h"

#include <algorithm>

#include "client/constraints/table_rules.h"
#include "meta/word_table.h"
#include "store/word_list.h"

namespace ndb::client {

WordRows::WordRows(const meta::Table& owner, const meta::FullTextIndex& index, const meta::Table& hidden)
    : index_(index),
      rules_(owner, index),
      shape_(*store::RowShape::make(hidden)),
      has_lists_(holds_word_lists(hidden)) {}

std::vector<store::CountedWord> WordRows::words_of(const store::RowShape& owner, Bytes image,
                                                   const WholeText& whole) const {
  std::vector<std::string> keys;
  for (const std::uint16_t column : index_.columns) {
    const store::Value v = owner.get(image, column);
    if (!v.is_null()) rules_.add_keys(v.reference ? whole(v.bytes) : v.bytes, &keys);
  }
  return store::WordRules::counted(std::move(keys));
}

WordRows::Rows WordRows::rows_of(const store::RowShape& owner, Bytes image, const WholeText& whole) const {
  Rows rows;
  if (image.empty()) return rows;
  store::KeyBuffer owner_buffer, buffer;
  const store::Value owner_key = store::Value::of_bytes(owner.key_of(image, owner_buffer));
  Writer row, list;
  const auto add_row = [&](Bytes words, std::uint64_t number) {
    const store::Value values[] = {store::Value::of_bytes(words), owner_key, store::Value::of_uint(number)};
    row.clear();
    const Error e = shape_.encode(values, row);
    NDB_CHECK(e == Error::ok);
    rows.emplace(shape_.key_of(row.view(), buffer), row.view());
  };
  const auto end_list = [&] {
    add_row(list.view(), meta::kFirstWordList + rows.size());
    list.clear();
  };
  for (const store::CountedWord& word : words_of(owner, image, whole)) {
    const store::ListedWord listed{word.key, word.count};
    if (list.size() + listed.bytes() > meta::kWordListBytesMax) end_list();
    has_lists_ ? append_word(listed, list) : add_row(word.key, word.count);
  }
  if (!list.empty()) end_list();
  return rows;
}

// The owner's lock covers these rows, so they are written without being read.
void WordRows::add(Bytes key, Bytes image, Derivation& to) const {
  const bool removes = image.empty();
  const std::uint8_t flags = std::exchange(to.flags, removes ? to.flags | wire::kIfExists : to.flags);
  to.add(removes ? wire::Op::remove : wire::Op::write, index_.table, shape_.hash(key), key, image);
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
  const Rows old_rows = rows_of(owner, before, whole), new_rows = rows_of(owner, now, whole);
  for (const auto& [key, image] : old_rows) {
    if (!new_rows.contains(key)) add(key, {}, to);
  }
  for (const auto& [key, image] : new_rows) {
    const auto old = old_rows.find(key);
    if (old == old_rows.end() || old->second != image) add(key, image, to);
  }
}

}  // namespace ndb::client
