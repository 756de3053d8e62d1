// Jobs of the cluster (reorganisations), asked for and waited for.
#pragma once
#include <string>
#include <vector>

#include "admin/client.h"
#include "view/job.h"

namespace ndb::admin {

using view::Job;
using view::parse_job;

// id 0 = the newest; without any job so far the answer has id 0.
Result<Job> read_job(Client& tool, std::uint64_t id, Time patience = 0);
Result<std::vector<Job>> read_jobs(Client& tool);  // newest first

// Shows the job to the job_watcher() until it has ended or `timeout` is over (0 = no limit): then the answer is
// still running(). Tolerates the loss of management servers for kJobPatience.
inline constexpr Time kJobPatience = 60 * kSecond;
Result<Job> wait_for_job(Client& tool, std::uint64_t id, Time timeout);
Result<Job> follow_job(Client& tool, std::uint64_t id,
                       const std::function<bool(const Job&)>& stops);  // or until it ends

struct TableName {
  std::string name, phase;
  std::uint64_t columns = 0, fragments = 0;
  std::string index_of;     // hidden: holds a unique index of that table
  std::string full_name{};  // only if it is not `name` (meta/names.h)
};
Result<std::vector<TableName>> read_tables(Client& tool);

}  // namespace ndb::admin
