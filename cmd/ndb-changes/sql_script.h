// The output of --format=sql: one transaction for each batch, which also moves the position that the target stores.
#pragma once
#include <set>

#include "cli/dispatch.h"
#include "sql_rows.h"

namespace ndb::changes {

class SqlScript {
 public:
  // `skipped`: events that the user has repeated by hand.
  SqlScript(const cli::Tool& tool, client::Cluster& cluster, std::set<std::uint64_t> skipped)
      : tool_(tool), cluster_(cluster), skipped_(std::move(skipped)) {}

  Failure print(const feed::Batch& batch);  // and flushes. Empty batches may be left out

 private:
  void start(Epoch after);
  void lock_position();
  Failure change_definitions(std::span<const feed::Event> entry);
  void warn_of_objects(const feed::Batch& batch);

  const cli::Tool& tool_;
  client::Cluster& cluster_;
  const std::set<std::uint64_t> skipped_;
  Output out_;
  SqlRows rows_{cluster_, out_};
  std::string own_row_;  // a condition; empty before the first batch
  Epoch position_ = 0;
  bool warned_ = false, warned_of_accounts_ = false;
};

}  // namespace ndb::changes
