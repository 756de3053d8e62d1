// InnoDB's settings that promise to protect data. Where the cluster would break the promise, the engine refuses.
#pragma once
#include "server.h"

namespace ndb::mariadb {

// For a table that enters the cluster. innodb_encrypt_tables and innodb_encrypt_log need EncryptedFileSystem on all
// data nodes. As in InnoDB, ENCRYPTED=NO exempts a table, unless the former is FORCE.
Failure check_encryption(THD* thd, const TABLE_SHARE& share);
Failure check_server_may_write();  // innodb_read_only

}  // namespace ndb::mariadb
