// Where the tables of a backup go: their databases and their names.
//
// Before there were databases, a restore called a native backup's table shop.orders "orders", or "copy_orders" with
// --rewrite-database=shop,copy. The table keeps that short name beside its full one, unless another table has it.
#pragma once
#include <optional>
#include <string>

#include "meta/catalog.h"

namespace ndb::restore {

struct Destination {
  std::string database, own_name;  // an empty database is the default one
  std::string short_name{};        // by which the table is also known outside of its database; may be empty
  bool renamed = false;            // `own_name` was given by the operator, and may begin with a database
  std::string full_name() const;
};

// Divides the name that --rename gave, by the databases that exist here or in the backup.
void divide_new_name(const meta::Databases& here, const meta::Databases& in_backup, Destination* to);
// Names a table as it is called in this cluster, or is to be called. Fails if an unrelated table has that name.
Failure name_in_cluster(const meta::Catalog& c, const Destination& to, meta::Table* t);

}  // namespace ndb::restore
