// Writes and reads the directory of an ordered index (meta/directory_table.h).
//
// A reader needs no answer from it. If a value has too many rows, a node fails, or the directory is newer than the
// snapshot or has been dropped, the reader asks every fragment, as it does for a local index.
#pragma once
#include <optional>

#include "client/links/routing.h"
#include "store/sort_order.h"

namespace ndb::client {

class DirectoryRows {
 public:
  DirectoryRows(const meta::Table& owner, const meta::OrderedIndex& index);
  DirectoryRows(const DirectoryRows&) = delete;
  DirectoryRows& operator=(const DirectoryRows&) = delete;

  // Appends the directory's row for a row of the owner. False: it has none.
  bool write(Bytes image, const store::RowShape& directory, Writer& row) const;

 private:
  const store::RowShape shape_;
  const store::SortOrder order_;
  const std::vector<std::uint16_t> key_;
};

// What to look up (wire/lookup.h) in the directory for the rows between two places of the global index. Empty: these
// rows may differ in the first column, or it is null.
std::string directory_key(const store::SortOrder& order, Bytes first, Bytes last);
std::uint16_t bucket_of_directory_key(Bytes key);
// The encoded primary key of the row that an entry stands for. Empty: it does not fit this shape of the owner.
std::string owner_key_in(const store::RowShape& directory, Bytes entry, const store::RowShape& owner);

using Buckets = std::vector<std::uint16_t>;
// `rows`: of the directory, each u32 bytes and image. Nothing: they are malformed.
std::optional<Buckets> buckets_in(const store::RowShape& directory, Bytes rows);
std::vector<FragmentId> fragments_with(const Routing& routing, TableId table, const Buckets& buckets);  // each once

}  // namespace ndb::client
