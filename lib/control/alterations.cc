#include "control/alterations.h"

namespace ndb::control {

namespace {
// The first may be under way. In the second the nodes report their epochs, and the third covers these.
constexpr int kEpochsAwaited = 3;
}  // namespace

void Alterations::step(Time now, Member& member, const Leader& leader) {
  durable_wanted_ = 0;
  if (!member.leading() || !leader.leading()) return steps_.clear();
  const auto c = member.catalog();
  for (const auto& [id, job] : c->jobs) {
    if (!job.alters()) steps_.erase(id);
    if (!job.alters() || job.rows_pending || (job.pace.paused && !past_commit_point(job.phase))) continue;
    if (std::ranges::any_of(job.retired, [&](TableId t) { return c->job_of(t) != nullptr; })) continue;
    Step& s = steps_[id];
    if (s.view != job.view) {
      // Later, the nodes abort the transactions that matter, so those on other tables need not end.
      if (!leader.barrier_reached(*c, job.view, job.phase <= meta::Phase::doubling)) continue;
      s = {job.view, c->durable_epoch};
    }
    if (std::exchange(s.durable, c->durable_epoch) != c->durable_epoch) s.epochs++;
    if (s.epochs < kEpochsAwaited) {
      durable_wanted_ = c->durable_epoch + 1;
    } else if (s.asked.none() || !member.proposing(s.asked)) {
      s.asked = member.propose(now, {{}, 0, meta::AdvanceAlteration{id, job.view}});
    }
  }
}

}  // namespace ndb::control
