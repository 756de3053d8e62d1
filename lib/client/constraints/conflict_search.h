// The search for the row that conflicts with a new image: the one that has its primary key or one of its unique values.
//
// It decides which keys are tested and which rows count. Its caller reads the rows, because an upsert of the C++ API
// asks the data nodes, while the statement layer also knows writes that it has not sent.
#pragma once
#include <set>

#include "client/constraints/unique_key.h"

namespace ndb::client {

using KeyId = std::size_t;  // the primary key, and then the table's unique indexes
inline constexpr KeyId kPrimaryKeyId = 0;
inline KeyId unique_key_id(std::size_t index) { return index + 1; }
std::vector<KeyId> all_keys_of(const Table& table);
const std::vector<std::uint16_t>& columns_of_key(const meta::Table& table, KeyId key);

struct Conflict {
  KeyId key;
  std::string primary_key;  // of the row that has it
};

struct ConflictSearch {
  Bytes image;
  Bytes old_key{};         // of the row that the image replaces, which is no conflict
  Lock lock = Lock::none;  // for the conflicting row; an absent one may still appear afterwards
  bool unique_only = false;
  int fresh_column = -1;  // has a newly generated value, so its keys are not tested
};

// The primary keys of the rows that have a key. There are several only while a violation is undetected.
using KeyHolders = std::set<std::string>;

// The first conflict in the order of `keys`. No key behind it is read.
Result<std::optional<Conflict>> find_conflict(const Table& table, std::span<const KeyId> keys,
                                              const ConflictSearch& search,
                                              const std::function<Result<KeyHolders>(KeyId)>& read_holders);

}  // namespace ndb::client
