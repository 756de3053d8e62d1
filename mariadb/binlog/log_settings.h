// The variable ndb_log_bin, and what it needs of the server and the cluster.
#pragma once
#include "server.h"

#include "meta/catalog.h"

namespace ndb::mariadb {

st_mysql_sys_var* log_bin_variable();
bool logs_cluster();
bool logs_own_writes();  // the binary log is on, but ndb_log_bin is off

// Each failure names the line to change.
Failure check_server_can_log();
Failure check_cluster_can_log(const meta::Catalog& catalog);  // passes if no management server answers

// Settings that would shape the log of InnoDB's tables, but not the cluster's.
void log_ignored_settings();
void warn_of_ignored_log_settings(THD* thd);  // that its statement has assigned

// With ndb_log_bin, sessions log nothing: their events would have GTIDs that the other servers lack.
void silence_new_sessions();
void silence_session(THD* thd);

}  // namespace ndb::mariadb
