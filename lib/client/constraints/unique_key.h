// What a row has in a unique index. `image` is one of `shape`, and `index` belongs to that table.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "client/cluster.h"

namespace ndb::client {

// How often a write is tried whose conflicting row is gone each time that the client looks for it.
inline constexpr int kConflictRetriesMax = 16;
inline bool is_duplicate(Error error) { return error == Error::row_exists || error == Error::unique_violation; }

// The key in the hidden table for values of the index's columns, which need not be cut to their prefixes.
Error encode_unique_key(const Table& t, std::size_t index, Values values, Writer& key);
// The values of the index's columns, cut to their prefixes; views of the image. Nothing: one is null, so the index
// leaves the row out.
std::optional<std::vector<store::Value>> unique_values(const store::RowShape& shape, const meta::UniqueIndex& index,
                                                       Bytes image);
inline std::optional<std::vector<store::Value>> unique_values(const Table& t, std::size_t index, Bytes image) {
  return unique_values(t.shape(), t.definition().unique[index], image);
}
// The same as a key of the hidden table. Compare such keys with RowShape::same_key() of that table.
std::optional<std::string> unique_key(const Table& t, std::size_t index, Bytes image);
// Appends the primary key that a row of the hidden table names.
Error key_in(const Table& t, std::size_t index, Bytes row, Writer* key);

}  // namespace ndb::client
