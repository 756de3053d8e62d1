// One statement's change of a table: columns are renamed, converted, added and dropped, all with one commit point.
//
// Writers, passes and feeds match the columns of two versions by name. So a job works towards under_old_names(), which
// nobody ever sees as the table, and the entry that commits it gives the names to the new version and to the former
// one.
#pragma once
#include "meta/table.h"

namespace ndb::meta {

inline constexpr std::uint16_t kNewColumn = UINT16_MAX;

struct TableChange {
  // As it is to be, perhaps under another name. A new column has `old_rows`. Foreign keys of the table to itself use
  // its old name.
  Table table{};
  std::vector<std::uint16_t> origins{};  // for each column: its number in the old table, or kNewColumn
  std::vector<std::optional<std::string>> old_rows_texts{};  // for each column: `old_rows` of a new one, as a default
  friend bool operator==(const TableChange&, const TableChange&) = default;
};

// The other functions require this to pass.
Failure check_change(const Table& old, const TableChange& change);
// The new definition, with the old names of the table and its columns. The default of a new column is what the old rows
// get. It lacks the new foreign keys that no row can violate.
Table under_old_names(const Table& old, const TableChange& change);
// The table gains columns behind the others, and no row has to be read or rewritten for the rest of the change.
bool only_appends(const Table& old, const Table& under_old_names);
// The old table with the new names, and with the new columns added. Its rows are those of the old table, and turn into
// those of the new one by name. A dropped column whose name is taken gets another one, as do those of earlier versions.
Table bridge(const Table& old, const TableChange& change);

// A malformed input leaves the reader bad().
void encode(Writer& w, const TableChange& change);
void decode(Reader& r, TableChange* change);

}  // namespace ndb::meta
