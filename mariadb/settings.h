// The system variables ndb_*.
#pragma once
#include "server.h"

#include "base/ids.h"
#include "meta/table.h"

namespace ndb::mariadb::settings {

st_mysql_sys_var** variables();                    // ends with null
TYPELIB choices_of(std::span<const char*> names);  // which end with null, too

std::string connectstring();
NodeId node_id();               // 0 = that of the connect string, if any
std::string tls_search_path();  // empty = the default of ndb(7)
unsigned connections();
std::size_t row_cache_bytes();
Time wait_connected();
bool durable(THD* thd);
unsigned prefetched_numbers(THD* thd);
Time lock_wait_timeout(THD* thd);
bool rolls_back_on_timeout();
bool has_isolation_levels(THD* thd);
enum class LocalTables : std::uint8_t { warn, allow, ndb, refuse };
LocalTables local_tables(THD* thd);
bool allows_mixed_commits(THD* thd);
bool reports_innodb(THD* thd);
bool shares_objects(THD* thd);
bool shares_accounts(THD* thd);
bool shares_locks(THD* thd);
bool allows_copying_alter(THD* thd);
bool explains_alter(THD* thd);  // and the statement is one
bool shares_read_lock(THD* thd);
std::string stop_word_table(THD* thd);         // as InnoDB's variables name it; empty = none
meta::FullTextIndex fulltext_rules(THD* thd);  // by InnoDB's variables; without name and columns
bool takes_shortcuts(THD* thd);                // shortcuts.h applies these three
bool pushes_conditions(THD* thd);
bool pushes_aggregates(THD* thd);

}  // namespace ndb::mariadb::settings
