// What a definition uses of the formats that later feature levels have brought. That decides how it is encoded, and
// whether an entry of an old log may create it.
#pragma once
#include "meta/table.h"

namespace ndb::meta {

bool uses_unicode_14(const Table& t);
bool has_newest_format(const Table& t);  // of level 10 or 11
bool has_latest_format(const Table& t);  // of level 11
bool has_format_of_level_12(const Table& t);

}  // namespace ndb::meta
