// Waits for a reorganisation until its tables lie as asked: ndb-reorg start --wait, and REORGANIZE PARTITION.
#pragma once
#include <functional>

#include "admin/job.h"

namespace ndb::admin {

// As wait_for_job(), which also ends early when `interrupted` says so.
Result<Job> wait_for_job(Client& tool, std::uint64_t id, Time timeout, const std::function<bool()>& interrupted);

// The answer to 'ndb start reorg'.
struct ReorgStart {
  std::uint64_t job = 0;  // 0 = there is none to wait for
  bool changed = false;
  bool behind = false;  // the job is somebody's ALTER TABLE, which the copies of a table have to wait for
  static ReorgStart of(const text::Answer& answer);
};

// One job may not do all, so this repeats the request with `again` until the cluster has nothing left to do, or
// somebody has asked for another placement. Returns the first job that is not done, else the first one that has moved
// rows; its id is 0 if none was needed. `timeout` 0: none.
Result<Job> await_placement(Client& tool, ReorgStart start, const std::function<Result<text::Answer>()>& again,
                            Time timeout, const std::function<bool()>& interrupted);

// Spreads the table over all node groups and workers, and waits for that. Returns the catalog's version at the end;
// 0 = it was spread already. An interruption ends only the wait.
Result<Version> reorganise_table(Client& tool, const std::string& table, const std::function<bool()>& interrupted);

}  // namespace ndb::admin
