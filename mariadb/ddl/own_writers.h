// The sessions of the server that copies a table. MariaDB's copy stops them from writing that table and the parents of
// its new foreign keys. An online copy weakens those metadata locks to those of a change in place until its last pass.
#pragma once
#include "server.h"

#include "meta/table.h"

namespace ndb::mariadb {

class OwnWriters {
 public:
  using Parents = std::vector<const meta::Table*>;  // without the table itself

  explicit OwnWriters(TABLE& table) : table_(table) {}
  void admit(const Parents& parents);
  Failure stop(const Parents& parents);  // the table's readers, too

 private:
  TABLE& table_;
};

}  // namespace ndb::mariadb
