// What ndbinfo asks of a management server; admin/info_source.h provides it.
#pragma once
#include <vector>

#include "config/config.h"
#include "view/job.h"
#include "view/status.h"
#include "view/usage.h"

namespace ndb::info {

class Management {
 public:
  virtual ~Management() = default;
  virtual Result<view::ClusterStatus> status() = 0;
  virtual Result<view::ClusterStatus> fresh_status() = 0;  // asks the data nodes, too
  virtual Result<config::Config> configuration(std::uint64_t generation) = 0;
  virtual Result<std::vector<view::Job>> jobs() = 0;
  virtual Result<view::Activity> activity() = 0;
  virtual Result<view::Usage> usage() = 0;
};

}  // namespace ndb::info
