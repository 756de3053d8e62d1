// What a certificate allows on a table.
#pragma once
#include "env/identity.h"
#include "meta/names.h"

namespace ndb::meta {

// A table with a local name is also known by a name outside of its database. A copy counts as its original.
inline bool has_right(const env::Identity& who, env::Right right, const Table& t) {
  return who.has(right, t.database, without_copy_suffix(own_name(t))) ||
         (!t.local_name.empty() && who.has(right, t.name));
}

}  // namespace ndb::meta
