// From a cluster to a file, one step at a time.
//
// Promises: a member that serves leaves its group only while NoOfReplicas others serve, a group is drained only when
// the others have all the members that they can get, and a member restarts only beside another one.
#pragma once
#include <functional>

#include "admin/converge/goal.h"

namespace ndb::admin::converge {

// Every node may leave a group, enter one, start and restart, and each of these may wait for a job.
inline constexpr std::size_t kStepsMax = std::size_t{10} * limits::kDataNodeIdMax;

// Nothing: no step is left. Fails if steps are left, and none can be taken.
using NextStep = Result<std::optional<Step>>;
NextStep next_step(const Goal& goal, const State& state);

// All the steps that `next` takes if nothing else happens.
Result<std::vector<Step>> foresee_steps(State state, const std::function<NextStep(const State&)>& next);

struct Plan {
  Goal goal;
  std::vector<Step> steps;
};
// Fails, with the reason, unless the steps reach the file.
Result<Plan> make_plan(const std::string& text, const Wishes& wishes, const State& state);

}  // namespace ndb::admin::converge
