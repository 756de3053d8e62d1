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

// The table of shared accounts, its copy, or the table with the long values of either.
inline bool has_passwords(const Table& t) {
  std::string_view name = t.name;
  if (t.owner != 0 && name.ends_with(kSideSuffix)) name.remove_suffix(std::string_view(kSideSuffix).size());
  return same_name(without_copy_suffix(name), "mysql.ndb_accounts");
}

}  // namespace ndb::meta
