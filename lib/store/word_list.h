// A list of words, as a row of a full-text index holds it (meta/word_table.h). Each word is
//
//   u8 length · its key (words.h) · u16 how often the text has it
#pragma once
#include "base/bytes.h"

namespace ndb::store {

// A word, or all that begin with it.
struct SoughtWord {
  Bytes key;
  bool is_prefix = false;
  bool matches(Bytes word) const { return is_prefix ? word.starts_with(key) : word == key; }
};

struct ListedWord {
  Bytes key;
  std::uint16_t count = 0;
  std::size_t bytes() const { return sizeof(std::uint8_t) + key.size() + sizeof count; }
};

// REQUIRES: the key has at most 255 bytes.
inline void append_word(const ListedWord& word, Writer& list) {
  list.u8(static_cast<std::uint8_t>(word.key.size()));
  list.raw(word.key);
  list.u16(word.count);
}

// False: the list has ended. Any bytes will do: a word that is cut off ends it, too.
inline bool next_word(Reader& list, ListedWord* word) {
  word->key = list.raw(list.u8());
  word->count = list.u16();
  return !list.bad();
}

inline bool has_word(Bytes list, const SoughtWord& sought) {
  Reader words(list);
  for (ListedWord word; next_word(words, &word);) {
    if (sought.matches(word.key)) return true;
  }
  return false;
}

}  // namespace ndb::store
