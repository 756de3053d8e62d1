#include "client/constraints/conflict_search.h"

#include <numeric>

#include "base/check.h"

namespace ndb::client {

std::vector<KeyId> all_keys_of(const Table& table) {
  std::vector<KeyId> keys(1 + table.unique().size());
  std::iota(keys.begin(), keys.end(), kPrimaryKeyId);
  return keys;
}

const std::vector<std::uint16_t>& columns_of_key(const meta::Table& table, KeyId key) {
  NDB_CHECK(key <= table.unique.size());
  return key == kPrimaryKeyId ? table.primary_key : table.unique[key - 1].columns;
}

Result<std::optional<Conflict>> find_conflict(const Table& table, std::span<const KeyId> keys,
                                              const ConflictSearch& search,
                                              const std::function<Result<KeyHolders>(KeyId)>& read_holders) {
  NDB_CHECK(!search.image.empty());
  const store::RowShape& shape = table.shape();
  store::KeyBuffer buffer;
  const Bytes new_key = shape.key_of(search.image, buffer);
  const auto is_replaced = [&](Bytes key) { return !search.old_key.empty() && shape.same_key(search.old_key, key); };
  for (const KeyId key : keys) {
    if (key == kPrimaryKeyId && (search.unique_only || is_replaced(new_key))) continue;
    if (std::ranges::count(columns_of_key(table.definition(), key), search.fresh_column) != 0) continue;
    const Result<KeyHolders> holders = read_holders(key);
    if (!holders) return holders.failure();
    for (const std::string& holder : *holders) {
      if (is_replaced(holder)) continue;
      if (key != kPrimaryKeyId && shape.same_key(holder, new_key)) continue;
      return std::optional(Conflict{key, holder});
    }
  }
  return std::optional<Conflict>();
}

}  // namespace ndb::client
