// A dump defines a long unique key with USING HASH. MariaDB takes that for a plain key, of any length, if the engine
// has hash keys of its own. So the engine denies having them while a statement defines such a key.
#pragma once
#include "server.h"

namespace ndb::mariadb {

bool defines_long_hash_key(THD* thd);  // it may be null

}  // namespace ndb::mariadb
