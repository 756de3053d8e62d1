// The comment of an index, and the option in it: NDB_INDEX=GLOBAL, or NDB_INDEX=LOCAL, which is the default.
#pragma once
#include "meta/table.h"

namespace ndb::schema {

inline constexpr std::string_view kGlobalOption = "NDB_INDEX=GLOBAL";

Result<bool> says_global(std::string_view comment);  // other text may surround the option
std::string index_comment(bool global);              // the clause with a space before it, or nothing

// With the option exactly if `global`.
std::string comment_of_index(const meta::Table& t, const std::string& index, bool global);
// False: the comment is too long, and the index has none.
bool set_comment_of_index(const std::string& index, std::string_view comment, meta::Table* t);

}  // namespace ndb::schema
