// The option in the comment of an index: NDB_INDEX=GLOBAL, or NDB_INDEX=LOCAL, which is the default.
#pragma once
#include "meta/table.h"

namespace ndb::schema {

inline constexpr std::string_view kGlobalOption = "NDB_INDEX=GLOBAL";

Result<bool> says_global(std::string_view comment);  // other text may surround the option
std::string index_comment(bool global);              // the clause with a space before it, or nothing

}  // namespace ndb::schema
