// What information_schema and SHOW TABLE STATUS say about tables.
#pragma once
#include "server.h"

#include "binding.h"

namespace ndb::mariadb {

// Of one replica of each fragment, with the table's hidden tables.
struct TableSize {
  std::uint64_t rows = 0, data_bytes = 0, index_bytes = 0;
  std::uint64_t next_number = 0;  // of AUTO_INCREMENT; 0 = only the counter itself can tell
  std::uint64_t written_s = 0;    // since 1970; 0 = unknown
};
using TableSizes = std::map<TableId, TableSize>;

// The first call of a statement asks the data nodes about all tables. Nothing: they cannot tell for this one.
std::optional<TableSize> size_of(THD* thd, const meta::Table& table);

time_t creation_time(const KnownTable& table);  // of MariaDB's definition; 0 = another front end has defined it

// The cluster does not store partitions apart, so this reads the rows, or a sample of a large table. It gives 0 only
// for a partition that it knows to be empty. A table without partitions has one.
std::vector<ha_rows> rows_of_partitions(Binding& binding, ha_rows table_rows);

}  // namespace ndb::mariadb
