// The statements that bring the rows of a plain MariaDB from the beginning of a batch to its end.
//
// A feed orders only the changes of each row, so states in between could violate unique keys. Each changed row is
// therefore written once, as it is at the end of the batch.
#pragma once
#include <map>
#include <set>
#include <string>

#include "client/cluster.h"
#include "feed/batch.h"
#include "output.h"
#include "store/long_value.h"

namespace ndb::changes {

class SqlRows {
 public:
  SqlRows(client::Cluster& cluster, Output& out) : cluster_(cluster), out_(out) {}
  Failure print(const feed::Batch& batch);

 private:
  struct Row {
    const feed::Change *first, *last;
    std::string key;  // in any of its spellings
  };
  using Rows = std::map<std::string, Row>;  // by the identity of the key

  void keep_part(const feed::Change& c);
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
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::string> parts_;  // of long values that no row has taken yet
  std::set<std::uint64_t> taken_;                                         // in this batch
  std::set<std::string> facts_;                                           // the variables that this batch has set
  std::size_t variables_ = 0;                                             // for the long values of one statement
};

}  // namespace ndb::changes
