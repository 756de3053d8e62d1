// Tells whether a row is a *leaf*: no other row of its own table refers to it.
//
// A DELETE must not meet the rows that the cascades of its earlier rows have removed or changed, so such cascades run
// at once. The deletes of leaves have none, and can share a request. The probe looks up the children of many rows
// together. These rows are locked exclusively, so other transactions cannot give them children afterwards.
#pragma once
#include "handler/transaction.h"

namespace ndb::handler {

class LeafProbe {
 public:
  // Both must outlive it. REQUIRES: BatchOrder::can_follow(), and the statement adds no references.
  LeafProbe(Transaction& x, const client::Table& table) : x_(x), table_(table) {}

  // False: it has a child, or that is not known. REQUIRES: this row and the next ones are locked.
  bool is_leaf(Bytes image, const NextImages& next);

 private:
  struct Children {  // by one foreign key
    const store::SortOrder* order;
    std::string place;  // in that index
    client::Lookups::Rows committed;
  };
  void look_up(std::span<const std::string> images);
  bool are_gone(const Children& children) const;

  Transaction& x_;
  const client::Table& table_;
  TxnId txn_;                                                        // that holds the locks
  std::map<std::string, std::vector<Children>, std::less<>> known_;  // by the key of the parent
};

}  // namespace ndb::handler
