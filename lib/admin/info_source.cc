#include "admin/info_source.h"

#include "admin/activity.h"
#include "admin/config.h"
#include "admin/job.h"
#include "admin/status.h"

namespace ndb::admin {

namespace {

class InfoSource final : public info::Management {
 public:
  explicit InfoSource(Client& tool) : tool_(tool) {}
  Result<ClusterStatus> status() override { return read_status(tool_); }
  Result<ClusterStatus> fresh_status() override { return read_fresh_status(tool_); }
  Result<config::Config> configuration(std::uint64_t generation) override {
    auto stored = read_config(tool_, generation);
    if (!stored) return stored.failure();
    return std::move(stored->config);
  }
  Result<std::vector<Job>> jobs() override { return read_jobs(tool_); }
  Result<view::Activity> activity() override { return read_activity(tool_); }
  Result<view::Usage> usage() override { return read_usage(tool_); }

 private:
  Client& tool_;
};

}  // namespace

std::unique_ptr<info::Management> info_source(Client& tool) { return std::make_unique<InfoSource>(tool); }

}  // namespace ndb::admin
