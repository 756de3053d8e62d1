// A change of definitions claims its names in the whole cluster before MariaDB tests whether they exist.
//
//   lock at home -> claim -> apply the last holder's change -> MariaDB runs -> publish -> release
//
// Tables, views and sequences share one space of names. A statement also claims its trigger, and shares the claim on
// its database with the other changes in it. While it waits, it has opened nothing, and its locks at home still let
// this server write the views and triggers of others.
#pragma once
#include "server.h"

#include "dictionary.h"

namespace ndb::mariadb {

// Nothing, if the statement only concerns this server's own objects, or lacks the privilege. After a failure it must
// not run.
Failure claim_names(THD* thd);

// For DROP DATABASE: until the statement ends, no session of any server uses these.
Failure claim_contents(THD* thd, const std::vector<TableName>& names);

}  // namespace ndb::mariadb
