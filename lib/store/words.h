// The words of a text, as InnoDB's full-text indexes see them. A word is a run of letters, digits and underscores. One
// character and an apostrophe in front of it, as in "l'eau", do not count.
//
// The *key* of a word is equal for all spellings that its collation takes for equal. The key of a word's beginning
// begins the word's key.
#pragma once
#include <string>
#include <vector>

#include "meta/table.h"
#include "store/collator.h"

namespace ndb::store {

struct Word {
  Bytes text;
  std::size_t characters = 0;
};

struct CountedWord {
  std::string key;
  std::uint16_t count = 0;  // it stops at its maximum
  friend auto operator<=>(const CountedWord&, const CountedWord&) = default;
};

// Of one index.
class WordRules {
 public:
  WordRules(const meta::Table& t, const meta::FullTextIndex& index);

  bool next_word(Bytes* text, Word* word) const;  // takes it off the text. False: there is none
  std::string key_of(Bytes word) const;
  bool is_too_short(const Word& word) const { return word.characters < shortest_; }
  bool is_too_long(const Word& word) const { return word.characters > longest_; }
  bool is_indexed(const Word& word, const std::string& key) const;

  void add_keys(Bytes text, std::vector<std::string>* keys) const;         // of its indexed words
  static std::vector<CountedWord> counted(std::vector<std::string> keys);  // ascending

 private:
  bool take_character(Bytes* text) const;  // true: it belongs to a word

  const Collator* collator_;  // null: bytes are compared
  bool is_latin1_;
  std::size_t shortest_, longest_;
  std::vector<std::string> stop_keys_;  // ascending
};

}  // namespace ndb::store
