#include "store/words.h"

#include <algorithm>
#include <array>

#include "meta/word_table.h"
#include "store/charset.h"

namespace ndb::store {
namespace {

constexpr char32_t kWordEdges[] = {
#include "store/word_characters.def"
};
constexpr char32_t kSignsInLatin1[] = {0xaa, 0xb2, 0xb3, 0xb5, 0xb9, 0xba, 0xbc, 0xbd, 0xbe, 0x2c6};

constexpr Bytes kStopWords[] = {"a",   "about", "an",   "are",   "as",   "at",   "be",   "by", "com",
                                "de",  "en",    "for",  "from",  "how",  "i",    "in",   "is", "it",
                                "la",  "of",    "on",   "or",    "that", "the",  "this", "to", "und",
                                "was", "what",  "when", "where", "who",  "will", "with", "www"};

constexpr bool is_word_character(char32_t c) {
  return (std::ranges::upper_bound(kWordEdges, c) - std::begin(kWordEdges)) % 2 == 1;
}

constexpr auto kAsciiInWords = [] {
  std::array<bool, 128> table{};
  for (char32_t c = 0; c < table.size(); c++) table.at(c) = is_word_character(c);
  return table;
}();

}  // namespace

WordRules::WordRules(const meta::Table& t, const meta::FullTextIndex& index)
    : shortest_(index.shortest), longest_(index.longest) {
  const meta::Collation collation = t.columns[index.columns.front()].collation;
  collator_ = collation == meta::Collation::none ? nullptr : &Collator::of(collation);
  is_latin1_ = charset_of(collation) == meta::Charset::latin1;
  if (!index.skips_stop_words) return;
  for (const std::string& word : index.stop_words) {
    if (collator_ == nullptr || valid_text(charset_of(collation), word)) stop_keys_.push_back(key_of(word));
  }
  if (index.stop_words.empty()) {
    for (const Bytes word : kStopWords) stop_keys_.push_back(key_of(word));
  }
  std::ranges::sort(stop_keys_);
}

inline bool WordRules::take_character(Bytes* text) const {
  if (const auto byte = static_cast<unsigned char>(text->front()); byte < kAsciiInWords.size()) {
    text->remove_prefix(1);
    return kAsciiInWords[byte];
  }
  const char32_t c = next_character(*text);
  return is_word_character(c) && !(is_latin1_ && std::ranges::binary_search(kSignsInLatin1, c));
}

bool WordRules::next_word(Bytes* text, Word* word) const {
  *word = {};
  while (!text->empty()) {
    const Bytes here = *text;
    if (take_character(text)) {
      const char* begin = word->characters++ == 0 ? here.data() : word->text.data();
      word->text = Bytes(begin, static_cast<std::size_t>(text->data() - begin));
    } else if (word->characters == 1 && here.front() == '\'') {
      *word = {};
    } else if (word->characters != 0) {
      break;
    }
  }
  return word->characters != 0;
}

// The key of a word has to begin with those of its prefixes, so the levels take turns.
static std::string key_by_characters(const Collator& collator, Bytes word) {
  std::string key;
  while (!word.empty()) {
    const Bytes before = word;
    next_character(word);
    collator.append_key(before.substr(0, before.size() - word.size()), &key);
  }
  return key.substr(0, meta::kWordKeyBytesMax);
}

std::string WordRules::key_of(Bytes word) const {
  word = word.substr(0, 4 * std::size_t{meta::kWordKeyBytesMax});
  if (collator_ == nullptr) return std::string(word.substr(0, meta::kWordKeyBytesMax));
  if (collator_->has_levels()) return key_by_characters(*collator_, word);
  char key[Collator::key_bytes_max(4 * std::size_t{meta::kWordKeyBytesMax})];
  const auto bytes = static_cast<std::size_t>(collator_->write_key(word, key) - key) - 1;  // without its end
  return {key, std::min<std::size_t>(bytes, meta::kWordKeyBytesMax)};
}

bool WordRules::is_indexed(const Word& word, const std::string& key) const {
  return !is_too_short(word) && !is_too_long(word) && !std::ranges::binary_search(stop_keys_, key);
}

void WordRules::add_keys(Bytes text, std::vector<std::string>* keys) const {
  for (Word word; next_word(&text, &word);) {
    if (std::string key = key_of(word.text); is_indexed(word, key)) keys->push_back(std::move(key));
  }
}

std::vector<CountedWord> WordRules::counted(std::vector<std::string> keys) {
  std::ranges::sort(keys);
  std::vector<CountedWord> words;
  words.reserve(keys.size());
  for (std::string& key : keys) {
    if (words.empty() || words.back().key != key) words.push_back({std::move(key)});
    if (words.back().count < UINT16_MAX) words.back().count++;
  }
  return words;
}

}  // namespace ndb::store
