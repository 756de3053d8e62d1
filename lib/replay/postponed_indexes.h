// Lets the data nodes build the ordered indexes of a large table by sorting, after its rows have arrived
// (docs/decisions/0076-bulk-moves.md). It changes no definition, and the nodes need no call to end it.
#pragma once
#include <map>
#include <string>

#include "admin/client.h"
#include "meta/table.h"

namespace ndb::restore {

class PostponedIndexes {
 public:
  explicit PostponedIndexes(const admin::Client& tool) : tool_(tool) {}

  // If the cluster refuses, as for a certificate without the right `observe`, it indexes row by row.
  void postpone(const meta::Table& table);
  Failure build(client::Cluster& cluster);  // all of them, and waits

 private:
  const admin::Client& tool_;
  std::map<TableId, std::string> tables_;  // with their names
};

}  // namespace ndb::restore
