// Foreign keys live only in the catalog: MariaDB hands them over once, and asks for them whenever it shows them.
#pragma once
#include "server.h"

#include "meta/catalog.h"
#include "schema/mariadb_dialect.h"

namespace ndb::mariadb {

// Adds those of a CREATE TABLE or ALTER TABLE statement.
Failure add_foreign_keys(THD* thd, const Alter_info& statement, meta::Table* t);
Failure check_types_of_waiting_children(THD* thd, const meta::Table& parent);  // against those of this new table
std::string constraint_text(const meta::Catalog& catalog, const meta::Table& child, const meta::ForeignKey& key);
// The constraint that a failure of the cluster names, in the words of SHOW CREATE TABLE.
std::string violated_constraint(const meta::Table& t, const Failure& failure);
using schema::quoted_name;

}  // namespace ndb::mariadb
