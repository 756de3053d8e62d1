// PARTITION BY. The cluster places rows by a hash of the primary key, or of the part of it that BY KEY names. Other
// partitions are not stored apart: they only say which rows the table takes.
#pragma once
#include "server.h"

#include "meta/table.h"

namespace ndb::mariadb {

void apply_partitions(partition_info& partitions, meta::Table* t);  // REQUIRES: its keys are defined
int check_partition(TABLE& table);                                  // of record[0]; a handler's status
std::optional<std::size_t> partition_of(TABLE& table);              // the same; subpartitions are numbered one by one
// For each of these numbers, whether the statement names it. Nothing: the session has the error of an unknown name.
std::optional<std::vector<bool>> named_partitions(const Alter_info& statement, const TABLE& table);
// Whether the partitions after this ALTER TABLE take every row that those before it take.
bool keeps_all_rows(const Alter_info& statement, const partition_info* after);
// MariaDB refuses such a function only when it creates a table, for example one that depends on the time zone.
bool sets_invalid_function(const Alter_info& statement, const partition_info* after);
// The statement may give values of the DEFAULT partition to another one, and does not name the former.
bool splits_default_partition(const Alter_info& statement, const TABLE& old);
// MariaDB's partition engine then leaves the rows with such values in DEFAULT. Here they would change their partition,
// and a later DROP PARTITION would delete them. REQUIRES: nobody writes.
Failure check_default_keeps_rows(const Alter_info& statement, TABLE& old, TABLE& altered);

// MariaDB copies the table for ORDER BY, and for any change of partitions unless the engine partitions all tables by
// itself. The first call has it ask the engine instead: it hides the clause, and lets the second one claim that, once.
void prevent_unasked_copy(const TABLE& table, HA_CREATE_INFO& options);
uint partition_abilities();
bool moves_partitions(const Alter_info& statement);  // it changes their list, and nothing else

}  // namespace ndb::mariadb
