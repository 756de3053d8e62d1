// Which fragments a table needs to use all workers of its node groups alike. A fragment's number decides its worker
// (Catalog::worker), so a table that is older than the number of workers may miss some, or load them unevenly.
#pragma once
#include <vector>

#include "meta/catalog.h"

namespace ndb::meta {

// `groups`: of the table's fragments. Always false below kLevelWithWorkerSpread.
bool misses_workers(const Catalog& c, const std::vector<GroupId>& groups, Balance balance);

// Gives the table as many fragments on each of `homes` as a new table would get, with the same workers and primaries.
// Keeps those that suit, and appends the others to *groups, which may get gaps. Returns the fragments, ascending.
Result<std::vector<FragmentId>> spread_over_workers(const Catalog& c, const std::vector<GroupId>& homes,
                                                    Balance balance, std::vector<GroupId>* groups);

// The largest number of the table's buckets that one of so many workers holds in this group, and that all do.
struct WorkerLoad {
  std::uint32_t fullest = 0, all = 0;
};
WorkerLoad worker_load(const Catalog& c, const Distribution& d, GroupId group, std::uint8_t workers);

}  // namespace ndb::meta
