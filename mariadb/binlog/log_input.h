// The change feed of a real cluster, for its binary log.
#pragma once
#include "server.h"

#include "binlog/host.h"
#include "binlog/long_values.h"

namespace ndb::mariadb {

class LogInput final : public binlog::Input {
 public:
  LogInput(client::Cluster& cluster, binlog::LongValues& values) : cluster_(cluster), values_(values) {}

  client::FeedReader& open_feed(const client::FeedOptions& options) override;
  Result<const feed::Batch*> next_slice() override;
  bool holds_objects(const meta::Table& t) override;
  Failure add_object(const feed::NetChange& row, binlog::ObjectChanges* objects) override;

 private:
  client::Cluster& cluster_;
  binlog::LongValues& values_;
  client::Feed feed_;
  bool has_warned_ = false;
};

}  // namespace ndb::mariadb
