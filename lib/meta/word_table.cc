#include "meta/word_table.h"

#include <algorithm>
#include <set>

#include "base/text.h"
#include "meta/ascii.h"
#include "meta/check_definition.h"
#include "meta/keys.h"
#include "meta/names.h"

namespace ndb::meta {
namespace {

constexpr const char* kWordName = "$word";

// Empty = fine.
std::string wrong_text_index(const Table& t, const FullTextIndex& index) {
  if (auto wrong = wrong_name(index.name); !wrong.empty()) return "its name " + wrong;
  if (index.columns.empty() || index.columns.size() > limits::kKeyColumnsMax)
    return fmt::format("it has 1 to {} columns", limits::kKeyColumnsMax);
  for (const std::uint16_t number : index.columns) {
    if (number >= t.columns.size()) return "it names a column that does not exist";
    const Column& c = t.columns[number];
    if (c.type != Type::character && c.type != Type::varchar && c.type != Type::text)
      return fmt::format("column \"{}\" holds no text", c.name);
    if (c.collation != t.columns[index.columns.front()].collation) return "its columns have different collations";
  }
  for (const std::string& word : index.stop_words) {
    if (word.size() > limits::kMetaTextBytesMax) return "a stop word is too long";
  }
  const Table hidden = word_table(t, index, WordLayout::single_words);  // its key is the longer one
  if (same_name(hidden.name, side_table(t).name)) return "its name is reserved";
  if (auto wrong = wrong_hidden_name(t, hidden.name); !wrong.empty()) return "the name of its table " + wrong;
  return definition::check_keys(hidden) ? "the primary key is too long to be stored beside each word" : "";
}

}  // namespace

std::size_t stop_word_bytes(const std::string& word) { return sizeof(std::uint32_t) + word.size(); }

std::size_t stop_word_bytes(const Table& t) {
  std::size_t bytes = 0;
  for (const FullTextIndex& index : t.fulltext) {
    for (const std::string& word : index.stop_words) bytes += stop_word_bytes(word);
  }
  return bytes;
}

Table word_table(const Table& t, const FullTextIndex& index, WordLayout layout) {
  Table hidden;
  hidden.name = fmt::format("{}${}", t.name, index.name);
  const std::uint32_t key_bytes = key_bytes_max(t) + key_bytes_for_escapes(t);
  hidden.columns = {{.name = kWordName, .type = Type::varbinary, .length = kWordKeyBytesMax, .nullable = false},
                    {.name = "$row", .type = Type::varbinary, .length = key_bytes, .nullable = false},
                    {.name = "$count", .type = Type::usmallint, .nullable = false}};
  hidden.primary_key = {kWordColumn, kRowKeyColumn};
  hidden.distribution_key = {kWordColumn};
  hidden.ordered = {{"words", {{kWordColumn}}}};
  hidden.owner = t.id;
  hidden.purpose = Purpose::unique_index;
  if (layout == WordLayout::single_words) return hidden;
  hidden.columns[kWordColumn].length = kWordListBytesMax;
  hidden.columns[kListNumberColumn] = {.name = "$part", .type = Type::uinteger, .nullable = false};
  hidden.primary_key = {kListNumberColumn, kRowKeyColumn};
  hidden.distribution_key = {kRowKeyColumn};
  hidden.ordered = {{"parts", {{kListNumberColumn}}}};
  return hidden;
}

WordLayout word_layout(const Table& t) {
  return t.primary_key.front() == kWordColumn ? WordLayout::single_words : WordLayout::lists;
}

bool is_word_table(const Table& t) {
  return t.purpose == Purpose::unique_index && t.ordered.size() == 1 && t.columns.front().name == kWordName;
}

Failure check_fulltext(const Table& t) {
  NDB_CHECK(!t.primary_key.empty());
  if (t.fulltext.empty()) return {};
  if (t.fulltext.size() > kFullTextIndexesMax || t.owner != 0)
    return definition::bad(fmt::format("a table takes at most {} full-text indexes", kFullTextIndexesMax));
  if (stop_word_bytes(t) > kStopWordBytesMax)
    return definition::bad(fmt::format("the stop words of a table take at most {} bytes", kStopWordBytesMax));
  std::set<std::string> names;
  for (const UniqueIndex& index : t.unique) names.insert(lowered(index.name));
  for (const OrderedIndex& index : t.ordered) names.insert(lowered(index.name));
  for (const FullTextIndex& index : t.fulltext) {
    const std::string wrong =
        names.insert(lowered(index.name)).second ? wrong_text_index(t, index) : "another index has its name";
    if (!wrong.empty()) return definition::bad(fmt::format("full-text index \"{}\": {}", index.name, wrong));
  }
  return {};
}

const FullTextIndex* kept_index(const Table& old, const FullTextIndex& index) {
  const auto same = std::ranges::find(old.fulltext, index.as_defined(), &FullTextIndex::as_defined);
  return same == old.fulltext.end() ? nullptr : &*same;
}

Failure check_fulltext_can_stay(const Table& old, const Table& target, bool rebuilds) {
  for (const FullTextIndex& index : target.fulltext) {
    if (rebuilds || kept_index(old, index) == nullptr)
      return {Error::illegal_change, fmt::format("only a copy can build the full-text index '{}'", index.name)};
  }
  return {};
}

}  // namespace ndb::meta
