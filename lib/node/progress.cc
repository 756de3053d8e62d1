// What a node reports about its start: the present step, its progress, and the time it may take.
#include <algorithm>

#include "base/probe.h"
#include "base/text.h"
#include "meta/listed.h"
#include "node/node.h"

namespace ndb::node {

void Node::describe_start(wire::Heartbeat* h) {
  const meta::Node* self = catalog_->node(options_.node);
  std::string what;
  int percent = 0;
  if (in_sync()) {
    stage_.clear();
    h->doing = disk_trouble();
    return;
  }
  h->nowait = options_.nowait;
  if (!start_wanted_) {
    what = "waiting for the order to start";
  } else if (start_ != StartStage::joined) {
    what = member_.leader_raft_id() == 0 ? "looking for a leader of the metadata log" : "waiting to be admitted";
  } else if (damaged_) {
    what = "its files are damaged; waiting for a node of its group that has its rows";
  } else if (!workers_.recovered()) {
    for (const WorkerProxy& w : workers_) {  // the slowest one counts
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
    for (const WorkerProxy& w : workers_) {
      percent = std::min(percent, w.details.filled_percent);
      from.insert(w.details.fills_from.begin(), w.details.fills_from.end());
    }
    what = from.empty() ? "joining its node group" : fmt::format("fetching rows from node {}", meta::listed(from));
  }
  if (what != stage_) {
    stage_ = what;
    stage_since_ = now_;
    stage_from_ = percent;
  }
  h->doing = std::move(what);
  h->percent = static_cast<std::uint8_t>(std::clamp(percent, 0, 100));
  if (percent > stage_from_ && percent < 100) {
    const Time left = (now_ - stage_since_) / (percent - stage_from_) * (100 - percent);
    h->left_s = static_cast<std::uint32_t>(std::min<Time>(left / kSecond + 1, 86400));
  }
}

void Node::cluster_waits(std::string why) {
  if (why == cluster_waits_) return;
  cluster_waits_ = std::move(why);
  cluster_waits_since_ = now_;
}

std::string Node::standing() const {
  constexpr Time kElection = 2 * kSecond;        // an existing leader is found by then, and answers
  constexpr Time kHeardOf = 250 * kMillisecond;  // by then the leader knows that this node waits for others
  const std::string who = fmt::format("node {}", options_.node);
  if (in_sync()) return who + " serves";
  if (!start_wanted_) return who + " is waiting for the order to start";
  if (start_ != StartStage::joined) {
    if (now_ < began_ + kElection) return {};
    return who + (member_.leader_raft_id() == 0 ? " is waiting for a leader of the metadata log"
                                                : " is waiting to be admitted");
  }
  if (damaged_) return who + " is waiting for a node of its group that has its rows: its own files are damaged";
  const bool waits = workers_.recovered() && !cluster_waits_.empty() && now_ >= cluster_waits_since_ + kHeardOf;
  return waits ? who + " is waiting " + cluster_waits_ : std::string();
}

// StartFailureTimeout, from the moment the node may start.
void Node::give_up_start() {
  if (options_.start_failure == kNever || !start_wanted_ || was_in_sync_ || in_sync() || stop_ != Stop::no) return;
  if (start_until_ == 0) start_until_ = now_ + options_.start_failure;
  out_->wake_at(start_until_);
  if (now_ < start_until_) return;
  NDB_PROBE("node.start_given_up");
  log(env::Severity::critical,
      fmt::format("the start was not over in {} ms (StartFailureTimeout): {}", options_.start_failure / kMillisecond,
                  cluster_waits_.empty() ? stage_ : "waiting " + cluster_waits_));
  begin_stop(kExitError, true);
}

}  // namespace ndb::node
