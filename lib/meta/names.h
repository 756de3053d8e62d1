// The names of tables, columns and indexes.
#pragma once
#include <string>
#include <string_view>

namespace ndb::meta {

// Empty = fine, else what is wrong with it: "is empty".
std::string wrong_name(std::string_view name);

}  // namespace ndb::meta
