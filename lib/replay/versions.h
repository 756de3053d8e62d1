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

// Tables that have revisions in both clusters have their columns in the same order, so a column is known by its place.
// Its name says less: the feed gives a former version its old revision, but the newest names.

// The first columns of `t` have the types and the key of `other`.
bool begins_like(const meta::Table& t, const meta::Table& other);
// What `here` was like at the revision of `source`, with the source's names for its columns; none: not like the source.
std::optional<meta::Table> version_at(const meta::Table& here, const meta::Table& source);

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
