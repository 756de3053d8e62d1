#include "node/start_progress.h"

#include <algorithm>

#include "base/text.h"
#include "meta/listed.h"

namespace ndb::node {

void StartProgress::describe(bool wanted, bool damaged, wire::Heartbeat* h) {
  const meta::Node* self = context_.self();
  std::string what;
  int percent = 0;
  const std::size_t reached = context_.in_sync() ? 3 : !context_.admitted() ? 0 : context_.workers.recovered() ? 2 : 1;
  if (reached > milestones_ms_.size()) milestones_ms_.resize(reached, static_cast<std::uint64_t>(age() / kMillisecond));
  if (context_.in_sync()) {
    stage_.clear();
    return;
  }
  h->nowait = context_.options.nowait;
  if (!wanted) {
    what = "waiting for the order to start";
  } else if (!context_.admitted()) {
    what = context_.plane.member().leader_raft_id() == 0 ? "looking for a leader of the metadata log"
                                                         : "waiting to be admitted";
  } else if (damaged) {
    what = "its files are damaged; waiting for a node of its group that has its rows";
  } else if (!context_.workers.recovered() && !awaits_leader()) {
    for (const WorkerProxy& w : context_.workers) {  // the slowest one counts
      const int p = w.details.recovered_percent;
      if (w.status.recovered || (!what.empty() && p >= percent)) continue;
      what = *w.details.recovering != 0 ? w.details.recovering : "looking for a checkpoint";
      percent = p;
    }
  } else if (!cluster_waits_.empty()) {
    h->doing = "waiting " + cluster_waits_;
    h->left_s = cluster_waits_s_;
    stage_.clear();
    return;
  } else if (self != nullptr && self->state == meta::NodeState::joining) {
    std::set<NodeId> from;
    percent = 100;
    for (const WorkerProxy& w : context_.workers) {
      percent = std::min(percent, w.details.filled_percent);
      from.insert(w.details.fills_from.begin(), w.details.fills_from.end());
    }
    what = from.empty() ? "joining its node group" : fmt::format("fetching rows from node {}", meta::listed(from));
    if (const NodeId far = context_.out_of_reach(); far != 0 && from.empty())
      what = fmt::format("waiting for a link to node {}", far);
  }
  if (what != stage_) {
    stage_ = what;
    stage_since_ = context_.now;
    stage_from_ = percent;
  }
  h->doing = std::move(what);
  h->percent = static_cast<std::uint8_t>(std::clamp(percent, 0, 100));
  if (percent > stage_from_ && percent < 100) {
    const Time left = (context_.now - stage_since_) / (percent - stage_from_) * (100 - percent);
    h->left_s = static_cast<std::uint32_t>(std::min<Time>(left / kSecond + 1, 86400));
  }
}

bool StartProgress::awaits_leader() const { return context_.workers.awaits_target() && !cluster_waits_.empty(); }

void StartProgress::cluster_waits(std::string why, std::uint32_t left_s) {
  cluster_waits_s_ = left_s;
  if (why == cluster_waits_) return;
  cluster_waits_ = std::move(why);
  cluster_waits_since_ = context_.now;
}

std::string StartProgress::standing(bool wanted, bool damaged) const {
  constexpr Time kElection = 2 * kSecond;        // an existing leader is found by then, and answers
  constexpr Time kHeardOf = 250 * kMillisecond;  // by then the leader knows that this node waits for others
  const std::string who = fmt::format("node {}", context_.options.node);
  if (context_.in_sync()) return who + " serves";
  if (!wanted) return who + " is waiting for the order to start";
  if (!context_.admitted()) {
    if (context_.now < began_ + kElection) return {};
    return who + (context_.plane.member().leader_raft_id() == 0 ? " is waiting for a leader of the metadata log"
                                                                : " is waiting to be admitted");
  }
  if (damaged && context_.self() != nullptr && context_.self()->group == kNoGroup)
    return who + " holds no rows, and starts again without its damaged files";
  if (damaged) return who + " is waiting for a node of its group that has its rows: its own files are damaged";
  const bool has_read = context_.workers.recovered() || awaits_leader();
  const bool waits = has_read && !cluster_waits_.empty() && context_.now >= cluster_waits_since_ + kHeardOf;
  const bool for_itself = cluster_waits_.starts_with("for " + who + " (");  // the leader has yet to hear of it
  return waits && !for_itself ? who + " is waiting " + cluster_waits_ : std::string();
}

}  // namespace ndb::node
