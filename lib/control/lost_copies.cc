#include "control/lost_copies.h"

#include <algorithm>

namespace ndb::control {

void LostCopies::step(Time now, Member& member, const Leader& leader, env::Outbox& out) {
  if (!leader.leading()) {
    since_ = kNever;
    return;
  }
  const auto c = member.catalog();
  const auto lost = std::ranges::find_if(c->groups, [&](const auto& g) { return has_lost_copies(*c, g.first); });
  if (lost == c->groups.end() || !leader.all_rows_served(now, *c)) {
    since_ = kNever;
    return;
  }
  since_ = std::min(since_, now);
  if (now < since_ + limits::kTargetPatience) return out.wake_at(since_ + limits::kTargetPatience);
  if (asked_.none() || !member.proposing(asked_)) asked_ = member.propose(now, {{}, 0, meta::DropCopies{lost->first}});
}

}  // namespace ndb::control
