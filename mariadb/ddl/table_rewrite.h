// A statement that fills or empties a table in place: CREATE TABLE .. SELECT, a large LOAD DATA, or TRUNCATE PARTITION.
// Until its end, other clients wait. Snapshots from before its end cannot read the table (txn/reads/complete_tables.h).
#pragma once
#include "server.h"

#include "meta/table.h"

namespace ndb::mariadb {

// REQUIRES: the session has the table's exclusive metadata lock, and no TableCopy. Nobody may write `unchanged`
// meanwhile.
Failure begin_rewrite(THD* thd, const meta::Table& t, const std::vector<std::string>& unchanged = {});

// MariaDB is about to create a table, has locked it, or has unlocked it. These act only in its CREATE TABLE .. SELECT.
Failure prepare_to_fill(const TABLE& table, const meta::Table& t);
Failure begin_to_fill(const TABLE& table, const meta::Table& t);
void stop_filling(const TABLE& table);

}  // namespace ndb::mariadb
