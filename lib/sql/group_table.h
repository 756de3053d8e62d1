// The groups that the data nodes have computed for a SELECT (aggregate_query.h), as a virtual table of one statement.
// The columns of GROUP BY have their own names, types and collations, so expressions treat them as those of the table.
#pragma once
#include "sql/aggregate_query.h"

namespace ndb::sql {

class GroupTable {
 public:
  // No result: the statement is only explained. It has to be finalised before its tables are destroyed.
  GroupTable(sqlite3* db, AggregateQuery query, std::optional<client::Aggregates> result);
  ~GroupTable();
  GroupTable(const GroupTable&) = delete;
  GroupTable& operator=(const GroupTable&) = delete;

  std::string declaration() const;
  std::string plan() const;  // for EXPLAIN QUERY PLAN
  std::size_t size() const { return result_ ? result_->size() : 0; }
  void give(std::size_t group, std::size_t column, sqlite3_context* context) const;

 private:
  sqlite3* db_;
  AggregateQuery query_;
  std::optional<client::Aggregates> result_;
};

}  // namespace ndb::sql
