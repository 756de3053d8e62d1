// A binary log of the table `t` (id, and one column of values), and a strict replica that follows only that table.
#pragma once
#include <map>
#include <optional>

#include "binlog/host.h"
#include "meta/table.h"

namespace ndb::simtest {

using ReplicaRows = std::map<std::int64_t, std::int64_t>;

struct LoggedGroup {
  struct Row {
    std::string table, column;
    std::int64_t id = 0;
    std::optional<std::int64_t> before{}, after{};
    friend bool operator==(const Row&, const Row&) = default;
  };
  binlog::Sequence sequence = 0;
  std::string statement{};
  std::vector<Row> rows{};
  friend bool operator==(const LoggedGroup&, const LoggedGroup&) = default;
};

class LogReplica {
 public:
  std::string apply(const LoggedGroup& group);  // empty, or why it stops
  const ReplicaRows& rows() const { return rows_; }

 private:
  std::string run(const std::string& statement);

  binlog::Sequence position_ = 0;
  std::string column_;  // quoted; empty: it has no table yet
  ReplicaRows rows_;
};

}  // namespace ndb::simtest
