// Makes SHOW TABLE STATUS and information_schema.tables say "partitioned" in Create_options, by which scripts find
// such tables. MariaDB says so only for its own partition engine. They also name the engine that
// ndb_reported_engine asks for.
#pragma once

namespace ndb::mariadb {

void report_partitioned_tables(bool reports);  // false: before the plugin is unloaded

}  // namespace ndb::mariadb
