// The foreign keys against which an online copy has to test its rows. The copy itself has none, so that the writers of
// their parents never meet it. The test comes after the last pass, while the table and those parents are locked.
#pragma once
#include "server.h"

#include "client/cluster.h"

namespace ndb::mariadb {

class TestedKeys {
 public:
  // Takes all foreign keys out of the copy's definition, and gives it their indexes. Fails if one does not fit.
  static Result<TestedKeys> take_from(meta::Table* copy, const meta::Catalog& catalog);

  // Whether one of them is a key of this table whose parent or its columns have other names by now.
  bool have_lost_parent(const meta::Table& table) const;
  Failure test(client::Cluster& cluster, TableId copy) const;  // it reports a missing parent as InnoDB does

 private:
  std::vector<meta::ForeignKey> keys_;
};

}  // namespace ndb::mariadb
