// The executor of lib/schema for ndb-restore and ndb-apply. It says what it waits for, such as the alteration of a
// parent. It does not await new catalogs, because these tools write their rows through other connections.
#pragma once
#include "admin/management_schema.h"
#include "schema/executor.h"

namespace ndb::restore {

class ToolExecutor final : private schema::Requester {
 public:
  // `patience`: with a busy table; 0 = without end.
  ToolExecutor(admin::Client& tool, client::Cluster& cluster, Time patience)
      : schema_(admin::management_schema(tool)), executor_(*schema_, cluster, *this), patience_(patience) {}

  schema::Executor& get() { return executor_; }

 private:
  bool is_interrupted() const override { return false; }
  Failure may_wait(const Failure& busy, Time waited) override {
    schema_->waits(busy);
    return patience_ != 0 && waited >= patience_ ? busy : Failure{};
  }
  Failure await(Version) override { return {}; }

  const std::unique_ptr<client::Schema> schema_;
  schema::Executor executor_;
  const Time patience_;
};

}  // namespace ndb::restore
