// The head of a value that is stored in parts (long_value.h). `length` is meta::head_length() of its column.
#pragma once
#include <string>

#include "base/errors.h"
#include "meta/table.h"

namespace ndb::store {

bool lacks_head(const meta::Column& column, Bytes reference, std::uint32_t length);
// The reference with the shortest head that will do. `beginning` is the whole value, or at least its first part.
// row_too_large: the value begins with thousands of characters that its collation ignores.
Result<std::string> headed(const meta::Column& column, Bytes reference, Bytes beginning, std::uint32_t length);

}  // namespace ndb::store
