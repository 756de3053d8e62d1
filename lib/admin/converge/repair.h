// Spares replace failed members: one member of a group at a time, from a member in sync, and only in a zone that the
// living members lack. Otherwise the outage of one zone would use up all spares.
#pragma once
#include "admin/converge/model.h"

namespace ndb::admin::converge {

struct Repair {
  std::optional<Step> step;
  std::vector<std::string> unrepaired;  // without a step: why members stay that are due
};

// For members that failed at least `after_s` ago. A node that was stopped, or that has come back, has not failed.
Repair next_repair(const State& state, std::uint64_t after_s);

}  // namespace ndb::admin::converge
