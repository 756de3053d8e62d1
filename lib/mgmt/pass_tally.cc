#include "mgmt/pass_tally.h"

namespace ndb::mgmt {

void PassTally::take(wire::PassReport report) {
  wire::PassReport& known = reports_[report.fragment];
  const bool same_pass = known.view == report.view && known.placement == report.placement;
  if (report.view < known.view) return;
  // Any worker that runs short of memory says so, also in the name of a fragment that has ended.
  if (same_pass && known.ended && report.result.obstacle != Error::memory_full) return;
  known = std::move(report);
  changed_ = true;
}

const PassTally::Sum& PassTally::sum(const meta::Catalog& c, const meta::Job& job) {
  if (std::exchange(view_, c.view) != c.view) {
    placement_.emplace(*c.table(job.table));
    changed_ = true;
  }
  if (!std::exchange(changed_, false)) return sum_;
  job_view_ = job.view;
  sum_ = {true, {}};
  for (const FragmentId f : placement_->fragments()) {
    const auto r = reports_.find(f);
    const bool counts = r != reports_.end() && r->second.view == job.view && r->second.placement == placement_->id();
    sum_.ended = sum_.ended && counts && r->second.ended;
    if (counts) sum_.result.add(r->second.result);
  }
  sum_.ended = sum_.ended || sum_.result.decisive();
  return sum_;
}

}  // namespace ndb::mgmt
