#include "client/reads/named_epochs.h"

#include "base/probe.h"
#include "wire/peer_progress.h"
#include "wire/snapshot.h"

namespace ndb::client {
namespace {

constexpr Time kRestAfterRefusal = 500 * kMillisecond;
constexpr Time kListAfterName = 50 * kMillisecond;  // unless a further question takes the list along
constexpr Time kListRenewal = 200 * kMillisecond;
constexpr Time kListPatience = kSecond;

// The longest pause between snapshots that count as frequent. After a pause the guess is often wrong, which costs a
// second round trip. That is still less than a keeper takes, but more than a client's own round in a small cluster.
Time longest_pause(const meta::Catalog& c) {
  constexpr std::size_t kWorkersOfSmallCluster = 8;
  std::size_t workers = 0;
  for (const auto& [id, node] : c.nodes) {
    if (node.type == meta::NodeType::data && node.group != kNoGroup) workers += std::max<WorkerId>(node.workers, 1);
    if (workers > kWorkersOfSmallCluster) return wire::kNamingLasts;
  }
  return wire::kNamingLasts / 10;
}

}  // namespace

// ---- questions

// The nodes that are connected take turns. 0: there is none.
NodeId NamedEpochs::choose_node() {
  const meta::Catalog& c = *context_.catalog;
  NodeId first = 0;
  for (const auto& [id, node] : c.nodes) {
    if (node.type != meta::NodeType::data || node.state != meta::NodeState::in_sync || node.group == kNoGroup) continue;
    const Peer* peer = links_.peer(id);
    if (peer == nullptr || peer->state != Peer::State::up || peer->silent) continue;
    if ((first != 0 && id <= last_node_) || !meta::holds_fragments(c, node.group)) continue;
    if (id > last_node_) return last_node_ = id;
    first = id;
  }
  return last_node_ = first;
}

NamedEpochs::Question NamedEpochs::ask(NodeId node, View view, Time now) {
  Question question{0, node != 0 ? node : choose_node(), view, std::max<Epoch>(context_.epoch, 2) - 1};
  Namer& namer = namers_[question.node];
  const bool takes_list = namer.due != kNever && now - namer.listed_at >= limits::kHoldNarrowing;
  if (takes_list && namer.list == 0) list(question.node, namer, now);
  Writer body;
  body.put(wire::SnapshotCall{wire::SnapshotStep::name, question.least, view});
  question.call =
      calls_.start({question.node, 0, wire::Type::snapshot, std::string(body.view()), wire::kNamingPatience});
  namer.asked.insert(question.least);
  return question;
}

std::optional<Epoch> NamedEpochs::take(Question& question, Time now) {
  const Result<std::string> answer = calls_.take(question.call);
  const Question asked = question;
  cancel(question);
  if (!answer || answer->size() != sizeof(Epoch)) {
    NDB_PROBE("client.name_is_refused");
    ready_until_ = 0;
    const bool is_stale = answer.error() == Error::stale_view;
    rests_until_ = now + (is_stale ? limits::kHoldNarrowing : kRestAfterRefusal);
    if (is_stale) context_.refresh();
    return std::nullopt;
  }
  ready_until_ = now + longest_pause(*context_.catalog);
  ready_in_ = asked.view;
  const auto epoch = load<Epoch>(answer->data());
  uses_.try_emplace(epoch, Use{0, asked.node, now}).first->second.snapshots++;
  return epoch;
}

// The node may have named an epoch all the same, so a list has to follow.
void NamedEpochs::cancel(Question& question) {
  if (question.call == 0) return;
  calls_.cancel(std::exchange(question.call, 0));
  Namer& namer = namers_.at(question.node);
  namer.asked.erase(namer.asked.find(question.least));
  has_lists_to_plan_ = namer.needs_list = true;
}

void NamedEpochs::release(Epoch epoch) {
  Use& use = uses_.at(epoch);
  if (--use.snapshots != 0) return;
  if (use.node == 0) {
    keeper_.release(epoch);
  } else {
    has_lists_to_plan_ = namers_.at(use.node).needs_list = true;
  }
  uses_.erase(epoch);
}

void NamedEpochs::probe(Time now) {
  if (probe_.call != 0 && answered(probe_)) {
    if (const std::optional<Epoch> epoch = take(probe_, now)) release(*epoch);
  }
  if (!std::exchange(has_other_snapshot_, false) || !context_.catalog) return;
  const bool is_frequent = now < std::exchange(is_frequent_until_, now + longest_pause(*context_.catalog));
  if (!is_frequent || probe_.call != 0 || now < rests_until_ || is_ready()) return;
  if (context_.catalog->feature_level >= wire::kLevelWithClosures) probe_ = ask(0, context_.catalog->view, now);
}

// ---- lists

void NamedEpochs::list(NodeId node, Namer& namer, Time now) {
  Writer body;
  body.put(wire::SnapshotCall{wire::SnapshotStep::named, namer.asked.empty() ? 0 : *namer.asked.begin(), 0});
  Time oldest = kNever;
  for (const auto& [epoch, use] : uses_) {
    if (use.node != node) continue;
    body.u64(epoch);
    oldest = std::min(oldest, use.since);
  }
  const bool has_uses = oldest != kNever;
  const CallId call =
      calls_.start({node, 0, wire::Type::snapshot, std::string(body.view()), has_uses ? kListPatience : 0});
  namer.listed_at = now;
  namer.needs_list = false;
  namer.due = has_uses ? now + kListRenewal : kNever;
  if (!has_uses) return;
  namer.list = call;
  lists_under_way_++;
  if (now - oldest >= kListRenewal) with_lasting_uses_.push_back(node);
}

// The workers hold the epochs of a failed node long enough for the keeper to list them.
void NamedEpochs::take_list_answer(NodeId node, Namer& namer) {
  lists_under_way_--;
  if (calls_.take(std::exchange(namer.list, 0))) return;
  NDB_PROBE("client.named_snapshots_go_to_keeper");
  for (auto& [epoch, use] : uses_) {
    if (use.node != node) continue;
    use.node = 0;
    keeper_.adopt(epoch);
  }
  namer.needs_list = true;
}

Time NamedEpochs::due() const { return ready_until_ != 0 ? std::min(ready_until_, lists_due_) : lists_due_; }

std::vector<NodeId> NamedEpochs::advance(Time now) {
  if (now >= ready_until_) ready_until_ = 0;
  probe(now);
  if (std::exchange(has_lists_to_plan_, false) || lists_under_way_ != 0 || now >= lists_due_) {
    lists_due_ = kNever;
    for (auto& [node, namer] : namers_) {
      if (namer.list != 0 && calls_.answered(namer.list)) take_list_answer(node, namer);
      if (std::exchange(namer.needs_list, false)) namer.due = std::min(namer.due, now + kListAfterName);
      if (namer.list != 0) continue;
      if (now >= namer.due) list(node, namer, now);
      if (namer.list == 0) lists_due_ = std::min(lists_due_, namer.due);
    }
  }
  return std::exchange(with_lasting_uses_, {});
}

}  // namespace ndb::client
