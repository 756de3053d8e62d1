// When two clusters write to each other, the source may not have followed a change of a table here yet. Its rows then
// belong to an earlier version of that table, and take the same steps as the rows that were here.
#pragma once
#include <map>
#include <optional>
#include <span>
#include <string>

#include "store/row_converter.h"

namespace ndb::apply {

struct VersionedRow {
  TableId version = 0;
  std::string key{}, image{};  // without an image, the row is deleted
};

// A table of the primary key's columns alone; its rows have the same keys.
meta::Table key_table(const meta::Table& t);

// What `here` was like at the lower revision of `source`, with the source's names for its columns. None: the source is
// not behind, or the table never was like that. `followed`: the two have been in step, so positions mean the same.
std::optional<meta::Table> earlier_version(const meta::Table& here, const meta::Table& source, bool followed);

// A later version has dropped the i-th column, and given its name to another one (ndb-changes(1)).
bool gave_up_name(const meta::Table& source, std::size_t i);
// A missing column is then not a new one, but the result of several renames.
bool columns_have_moved(const meta::Table& here, const meta::Table& source);
// Columns of the source have taken each other's names on the way to this revision, as far as one can tell.
bool may_have_swapped(const meta::Table& here, const meta::Table& source, std::uint32_t revision);

bool descends_from(const meta::Table& t, TableId version);

// Converts rows of former versions. A row skips the versions that it does not fit, except for the last one.
class Upgrades {
 public:
  Failure apply(const meta::Table& t, VersionedRow* row);  // REQUIRES: the same table each time

 private:
  struct Step {
    store::RowConverter rows, keys;
  };
  Failure step(std::span<const meta::Table* const> versions, VersionedRow* row);  // from the first to the last

  std::map<std::pair<TableId, TableId>, Step> steps_;
};

}  // namespace ndb::apply
