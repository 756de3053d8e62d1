// The statements that bring the rows of a plain MariaDB from the beginning of a batch to its end.
//
// A feed orders only the changes of each row, so states in between could violate unique keys. Each changed row is
// therefore written once, as it is at the end of the batch.
#pragma once
#include <set>
#include <string>

#include "client/cluster.h"
#include "feed/net_changes.h"
#include "feed/value_parts.h"
#include "output.h"
#include "store/long_value.h"

namespace ndb::changes {

class SqlRows {
 public:
  SqlRows(client::Cluster& cluster, Output& out) : cluster_(cluster), out_(out) {}
  Failure print(const feed::Batch& batch);

 private:
  using Row = feed::NetChange;
  using Rows = std::vector<Row>;

  Failure print_table(const feed::Table& table, const Rows& rows);
  Failure remove(const feed::Table& table, const Row& row);
  std::string key_condition(const feed::Table& table, Bytes key);
  Result<std::string> tuple(const feed::Table& table, Bytes key, Bytes image);
  std::string literal(const meta::Table& t, std::uint16_t column, const store::Value& value);
  std::string column_fact(const meta::Table& t, std::uint16_t column, std::string_view fact);
  Result<std::string> long_literal(const feed::Table& table, Bytes key, std::uint16_t column,
                                   const store::Value& value);
  Result<std::string> long_bytes(const meta::Table& t, const store::Value& value);

  client::Cluster& cluster_;
  Output& out_;
  feed::ValueParts parts_{nullptr};
  std::set<std::string> facts_;  // the variables that this batch has set
  std::size_t variables_ = 0;    // for the long values of one statement
};

}  // namespace ndb::changes
