// What the binary logs of all servers must know of a copying ALTER TABLE (binlog/copies.h).
#pragma once
#include "server.h"

#include "binlog/copies.h"

namespace ndb::mariadb {

binlog::CopyFacts facts_of_copy(const TABLE& source, const meta::Table& old, const Alter_info& statement);

}  // namespace ndb::mariadb
