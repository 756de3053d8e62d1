// The hidden table of a global index, its *directory*; other indexes may get one, too (automatic_directories.h). It
// tells which fragments hold the rows with a value, and these then answer from their own ordered indexes. It has a row
// for each row whose first indexed column is not null:
//
//   $value   the hash of that column's sort key. It alone places the row, so a look-up asks one fragment
//   $entry   a shorter hash for each further column, and then the u16 bucket of the owner's row
//   ...      the owner's primary key
//
// $entry is not in the key, so a row that keeps its first value is never absent, even while a commit shows in part.
#pragma once
#include "meta/table.h"

namespace ndb::meta {

inline constexpr std::uint16_t kDirectoryValueColumn = 0, kDirectoryEntryColumn = 1, kDirectoryKeyColumn = 2;
inline constexpr std::uint32_t kValueHashBytes = 8, kFurtherHashBytes = 4;
inline constexpr std::size_t kGlobalIndexesMax = 8;

Table directory_table(const Table& t, const OrderedIndex& index);  // without id and distribution
bool is_directory(const Table& t);
Failure check_global_indexes(const Table& t);  // REQUIRES: its columns and its other keys are valid
bool has_valid_directory(const Table& t, const OrderedIndex& index);  // whatever its name is
// The directory in `old` of an index with the same name and columns, if this one has a directory, too; or 0.
TableId kept_directory(const Table& old, const OrderedIndex& index);

}  // namespace ndb::meta
