// How many rows of a table pass the conditions of a query. SQLite chooses the order of a join by these figures.
//
// Statistics cost a round trip, so a query asks for them only if they can change its plan: the table has an ordered
// index, or a condition whose value comes from elsewhere, as in a join.
#pragma once
#include "sql/plan.h"

namespace ndb::sql {

class Estimates {
 public:
  Estimates(const VirtualTable& t, sqlite3_index_info* info, const Usable& usable);

  const client::TableSummary& table() const { return *summary_; }
  double rows_in(const meta::OrderedIndex& index, const IndexMatch& match) const;  // that its range holds
  double share_beside(const IndexMatch& match) const;  // of those, the part that passes the other conditions

 private:
  bool is_known(int at) const;  // the sample can be tested for this condition
  bool has_sample(const std::vector<int>& positions) const;
  double matches(const std::vector<int>& positions) const;

  const VirtualTable& t_;
  Statistics& statistics_;
  const client::TableSummary* summary_;
  std::vector<Condition> conditions_;  // with the values of literals
  std::vector<bool> lists_;
  bool samples_ = false;
};

const client::TableSummary& summary(const VirtualTable& t);

}  // namespace ndb::sql
