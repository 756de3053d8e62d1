// Whether InnoDB would leave an ALTER TABLE to MariaDB's copy. The values depend on it: a copy computes stored columns
// again and turns NULL into zero, where a change in place keeps those columns and stores the former default.
#pragma once
#include "server.h"

namespace ndb::mariadb {

// It follows ha_innobase::check_if_supported_inplace_alter(), for the default row format.
bool innodb_copies(const TABLE& old, const TABLE& altered, const Alter_inplace_info& info);
// The virtual columns that its change in place computes, for the indexes that it builds.
std::vector<std::size_t> innodb_computed_columns(const TABLE& old, const TABLE& altered,
                                                 const Alter_inplace_info& info);
bool has_default_for_each_row(const Field& field);  // else InnoDB computes it once

}  // namespace ndb::mariadb
