// A key for operations that have to name a row of a table, but do not care which.
#pragma once
#include <cstdint>
#include <string>

#include "meta/table.h"

namespace ndb::client {

// A key that the table could have. Different seeds spread over its fragments.
std::string any_key(const meta::Table& t, std::uint64_t seed);

class Table;
// Such a key, if possible at the same worker as the row of `other` that has this hash.
std::string key_beside(const Table& t, const meta::Table& other, std::uint64_t hash);

}  // namespace ndb::client
