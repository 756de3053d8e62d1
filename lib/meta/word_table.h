// The hidden table of a full-text index. It has a row for each word of each row of its owner:
//
//   $word    the word's key (store/words.h). It alone places the row, so a search asks one fragment
//   $row     the owner's encoded primary key
//   $count   how often the row has the word
#pragma once
#include "meta/table.h"

namespace ndb::meta {

inline constexpr std::uint16_t kWordColumn = 0, kRowKeyColumn = 1, kWordCountColumn = 2;
inline constexpr std::uint32_t kWordKeyBytesMax = 255;
inline constexpr std::size_t kFullTextIndexesMax = 16;
inline constexpr std::size_t kStopWordBytesMax = 256u << 10;  // of all indexes of a table, by stop_word_bytes()

std::size_t stop_word_bytes(const std::string& word);  // with its length
std::size_t stop_word_bytes(const Table& t);

Table word_table(const Table& t, const FullTextIndex& index);  // without id and distribution
bool is_word_table(const Table& t);
Failure check_fulltext(const Table& t);  // REQUIRES: its columns and its other keys are valid
// The index of `old` that holds the same words under the same name, or null.
const FullTextIndex* kept_index(const Table& old, const FullTextIndex& index);
// Only a copy that is filled row by row can give a table a full-text index, or rebuild one that keeps such an index.
Failure check_fulltext_can_stay(const Table& old, const Table& target, bool rebuilds);

}  // namespace ndb::meta
