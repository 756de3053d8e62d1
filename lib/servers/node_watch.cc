#include "servers/node_watch.h"

namespace ndb::servers {
namespace {

constexpr Time kProbeEvery = 500 * kMillisecond, kHurriedProbeEvery = 20 * kMillisecond;
constexpr Time kCutMargin = 3 * kSecond;  // for an election, and for the news of a node's death
constexpr Time kDrainLook = 10 * kMillisecond;

bool serves(const meta::Node* node) {
  return node != nullptr && node->type == meta::NodeType::data && node->state == meta::NodeState::in_sync;
}

}  // namespace

Time NodeWatch::step(client::ClientMachine& machine, Time now, const Probe& probe) {
  take_answers(machine, now);
  if (now >= probed_ + (is_hurried_ ? kHurriedProbeEvery : kProbeEvery)) probe_all(machine, now, probe);
  return std::min(probed_ + (is_hurried_ ? kHurriedProbeEvery : kProbeEvery), watch_drain(machine, now));
}

// Silence counts only while other nodes answer: otherwise this process or the whole cluster has stood still.
void NodeWatch::take_answers(client::ClientMachine& machine, Time now) {
  for (auto& [id, node] : nodes_) {
    if (node.call == 0 || !machine.calls().answered(node.call)) continue;
    const Result<std::string> bytes = machine.calls().take(std::exchange(node.call, 0));
    const auto answer = bytes ? wire::read_record<ProbeAnswer>(*bytes) : std::nullopt;
    if (!answer) continue;
    if (now - std::exchange(heard_, now) > kCutMargin) {
      for (auto& other : nodes_) other.second.unanswered_since = kNever;
    }
    node.unanswered_since = kNever;
    if (answer->term >= newest_.term) newest_ = *answer;
  }
}

void NodeWatch::probe_all(client::ClientMachine& machine, Time now, const Probe& probe) {
  probed_ = now;
  is_hurried_ = false;
  const auto catalog = machine.catalog();
  std::erase_if(nodes_, [&](const auto& entry) {
    if (serves(catalog->node(entry.first))) return false;
    machine.calls().cancel(entry.second.call);
    return true;
  });
  for (const auto& [id, listed] : catalog->nodes) {
    if (!serves(&listed)) continue;
    Watched& node = nodes_[id];
    if (listed.group != kNoGroup) node.unanswered_since = std::min(node.unanswered_since, now);
    if (node.call == 0) node.call = machine.calls().start({id, kControl, wire::Type::server_probe, bytes_of(probe)});
  }
  if (!nodes_.contains(newest_.registrar)) machine.refresh();
}

NodeId NodeWatch::unreachable() const {
  const Time silence = newest_.silence_ms * kMillisecond;
  return silent_for(std::max(silence, kCutMargin + silence / 2));  // a long silence includes its own margin
}

NodeId NodeWatch::overdue() const { return silent_for(kCutMargin); }

NodeId NodeWatch::silent_for(Time limit) const {
  const auto found =
      std::ranges::find_if(nodes_, [&](const auto& n) { return n.second.unanswered_since < heard_ - limit; });
  return found == nodes_.end() ? NodeId{0} : found->first;
}

Time NodeWatch::watch_drain(client::ClientMachine& machine, Time now) {
  client::Calls& calls = machine.calls();
  if (!std::ranges::all_of(drain_calls_, [&](client::CallId id) { return calls.answered(id); })) return kNever;
  std::set<Version> versions;
  for (const client::CallId id : std::exchange(drain_calls_, {})) {
    const Result<std::string> bytes = calls.take(id);
    const auto state = bytes ? wire::read_record<wire::FenceState>(*bytes) : std::nullopt;
    const bool counts = state && state->view == drain_view_;
    versions.insert(counts ? state->drained : 0);
    if (!counts) machine.refresh();
  }
  if (!versions.empty()) drained_ = std::max(drained_, *versions.begin());
  if (drained_ >= ended_) return kNever;
  if (now < next_drain_) return next_drain_;
  next_drain_ = now + kDrainLook;
  const auto catalog = machine.catalog();
  drain_view_ = catalog->view;
  for (const auto& [id, node] : catalog->nodes) {
    if (!serves(&node) || node.group == kNoGroup) continue;
    for (WorkerId worker = 0; worker < node.workers; worker++)
      drain_calls_.push_back(calls.start({id, worker, wire::Type::fence_state, {}}));
  }
  return next_drain_;
}

}  // namespace ndb::servers
