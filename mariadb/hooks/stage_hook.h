// Hooks between the parsing of a change of definitions and its first metadata lock, after any statement has opened its
// tables, and before it commits.
//
// MariaDB reports each stage of a statement to the performance schema, through a table of functions that it has even
// if that is off. A change of definitions enters "checking permissions" after its implicit commit, and before it looks
// at any name. That also holds for prepared statements, stored programs and the threads of a replica.
#pragma once

namespace ndb::mariadb {

void hear_of_stages(bool on);

}  // namespace ndb::mariadb
