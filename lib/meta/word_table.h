// The hidden table of a full-text index. The words of each row of its owner lie in one or more *lists*, a row each:
//
//   $word    the list (store/word_list.h)
//   $row     the owner's encoded primary key
//   $part    numbers the lists of that row, from kFirstWordList on
//
// Data nodes find the lists that have a word through their postings (engine/postings.h).
//
// An index that was made below feature level 13 has a row for each word of each row instead:
//
//   $word    the word's key (store/words.h). It alone places the row, so a search asks one fragment
//   $row     the owner's encoded primary key
//   $count   how often the row has the word
//
// Release 1.4 takes a table of lists for one of single words, by its first column and its one ordered index. Its
// searches fail on the type of that index, and data nodes refuse its writes, whose counts are below kFirstWordList.
#pragma once
#include "meta/table.h"

namespace ndb::meta {

inline constexpr std::uint16_t kWordColumn = 0, kRowKeyColumn = 1, kWordCountColumn = 2, kListNumberColumn = 2;
inline constexpr std::uint32_t kWordListBytesMax = 320, kFirstWordList = 1U << 16;
inline constexpr std::uint8_t kLevelWithWordLists = 13;
inline constexpr std::uint32_t kWordKeyBytesMax = 255;
inline constexpr std::size_t kFullTextIndexesMax = 16;
inline constexpr std::size_t kStopWordBytesMax = 256u << 10;  // of all indexes of a table, by stop_word_bytes()

std::size_t stop_word_bytes(const std::string& word);  // with its length
std::size_t stop_word_bytes(const Table& t);

enum class WordLayout : std::uint8_t { lists, single_words };

Table word_table(const Table& t, const FullTextIndex& index,
                 WordLayout layout = WordLayout::lists);  // without id and distribution
bool is_word_table(const Table& t);
WordLayout word_layout(const Table& t);  // REQUIRES: is_word_table()
inline bool holds_word_lists(const Table& t) { return is_word_table(t) && word_layout(t) == WordLayout::lists; }
Failure check_fulltext(const Table& t);  // REQUIRES: its columns and its other keys are valid
// The index of `old` that holds the same words under the same name, or null.
const FullTextIndex* kept_index(const Table& old, const FullTextIndex& index);
// Only a copy that is filled row by row can give a table a full-text index, or rebuild one that keeps such an index.
Failure check_fulltext_can_stay(const Table& old, const Table& target, bool rebuilds);

}  // namespace ndb::meta
