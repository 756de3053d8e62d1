// Spares replace members: one member of a group at a time, from a member in sync. view/spares.h chooses the spare.
#pragma once
#include "admin/converge/model.h"

namespace ndb::admin::converge {

struct Repair {
  std::optional<Step> step;
  std::vector<std::string> unrepaired;    // without a step: why members stay that are due
  std::vector<std::string> short_groups;  // without a step: the other groups that lack members that serve, and why
};

// For members that failed at least `after_s` ago. A node that was stopped, or that has come back, has not failed.
Repair next_repair(const State& state, std::uint64_t after_s);

// For this member, whatever its state. No step: a spare has taken its place, and it has left its group.
Result<std::optional<Step>> next_replacement(const State& state, NodeId member);

}  // namespace ndb::admin::converge
