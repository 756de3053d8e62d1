// What a session knows about the rows of a table, for estimates: the summary of the data nodes, and a sample.
//
// The sample is the first rows of a scan. A scan reads in the order of hashes, so they are as good as random. It serves
// columns with and without an index alike, also in combination, and costs one round trip and no memory in a data node.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/reads/index_range.h"

namespace ndb::sql {

class Statistics {
 public:
  // As of the last seconds. It asks again sooner if this session has inserted or deleted many rows.
  const client::TableSummary& summary(client::Cluster& cluster, const client::Table& t);
  const client::TableSummary& last_summary() const { return summary_; }
  void count_change() { changes_++; }

  // Makes sure that the sample is recent and has these columns. False: there is none; a small table needs none.
  // REQUIRES: summary() was called.
  bool sample(client::Cluster& cluster, const client::Table& t, const std::vector<std::uint16_t>& columns);
  // REQUIRES for the rest: a sample with the columns in question.
  double sampled() const { return static_cast<double>(sample_.size()); }
  double matches(const client::Table& t, Bytes filter) const;             // in the sample
  double different_values(const client::Table& t, std::uint16_t column);  // in the table; at least 1

 private:
  client::TableSummary summary_{.rows = 1e6, .rows_per_value = {}};
  bool answered_ = false;  // the last question for it
  Time asked_at_ = 0, sampled_at_ = 0;
  std::uint64_t changes_ = 0;
  double rows_when_sampled_ = 0;
  std::vector<std::uint16_t> columns_;  // of the sample
  std::vector<std::string> sample_;
  std::map<std::uint16_t, double> different_;
};

}  // namespace ndb::sql
