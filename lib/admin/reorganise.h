// ALTER TABLE .. REORGANIZE PARTITION: the job of ndb-reorg for one table.
#pragma once
#include <functional>

#include "admin/job.h"

namespace ndb::admin {

// As wait_for_job(), which also ends early when `interrupted` says so.
Result<Job> wait_for_job(Client& tool, std::uint64_t id, Time timeout, const std::function<bool()>& interrupted);

// Spreads the table over all node groups, and waits for that. Returns the catalog's version at the end; 0 = it was
// spread already. An interruption ends only the wait.
Result<Version> reorganise_table(Client& tool, const std::string& table, const std::function<bool()>& interrupted);

}  // namespace ndb::admin
