#include "client/reads/own_rounds.h"

#include "base/check.h"
#include "base/probe.h"

namespace ndb::client {
namespace {

constexpr std::size_t kOwnRoundWorkersMax = 8;  // with more, it pays to share a keeper's rounds with other clients
constexpr Time kOwnRoundPatience = 500 * kMillisecond;
constexpr Time kRestAfterSilence = 10 * kSecond;
constexpr Epoch kEpochsAhead = 2;  // durable commits may have ended so many since the client's last answer

}  // namespace

bool OwnRounds::find_members() {
  members_.clear();
  for (const auto& [id, node] : context_.catalog->nodes) {
    if (node.type != meta::NodeType::data || node.state != meta::NodeState::in_sync || node.group == kNoGroup) continue;
    const Peer* peer = links_.peer(id);
    if (peer == nullptr || peer->state != Peer::State::up || peer->closing || peer->silent) return false;
    for (WorkerId worker = 0; worker < std::max<WorkerId>(node.workers, 1); worker++) members_.emplace_back(id, worker);
    if (members_.size() > kOwnRoundWorkersMax) return false;
  }
  return !members_.empty();
}

void OwnRounds::call_all(wire::SnapshotStep step) {
  const wire::SnapshotCall head{step, epoch_, view_};
  const std::string body(reinterpret_cast<const char*>(&head), sizeof head);
  for (const auto& [node, worker] : members_)
    pending_.push_back(calls_.start({node, worker, wire::Type::snapshot, body, kOwnRoundPatience}));
  context_.counts.sent++;
  is_second_ = step == wire::SnapshotStep::confirm;
}

bool OwnRounds::begin() {
  NDB_CHECK(is_free());
  if (!context_.catalog) return false;
  if (rests_until_ != 0 || used_.size() >= limits::kClientEpochsMax / 2 || !find_members()) return false;
  holders_.insert(members_.begin(), members_.end());
  view_ = context_.catalog->view;
  top_ = epoch_ = std::max(epoch_, context_.epoch) + kEpochsAhead;
  call_all(wire::SnapshotStep::propose);
  return true;
}

OwnRounds::News OwnRounds::advance(Time now) {
  if (now >= rests_until_) rests_until_ = 0;
  if (is_free()) return News::none;
  for (; !pending_.empty(); pending_.pop_back()) {
    if (!calls_.answered(pending_.back())) return News::none;
    const Result<std::string> top = calls_.take(pending_.back());
    if (!top || top->size() != sizeof(Epoch)) {
      NDB_PROBE("client.own_round_fails");
      if (top.error() == Error::node_failure) rests_until_ = now + kRestAfterSilence;
      for (const CallId call : std::exchange(pending_, {})) calls_.cancel(call);
      has_surplus_ = true;
      return News::failed;
    }
    top_ = std::max(top_, load<Epoch>(top->data()));
  }
  has_surplus_ = true;
  if (is_second_ || top_ == epoch_) return News::confirmed;
  NDB_PROBE("client.own_round_is_repeated");
  epoch_ = top_;
  call_all(wire::SnapshotStep::confirm);
  return News::other_epoch;
}

void OwnRounds::release(Epoch epoch) {
  if (--used_.at(epoch) != 0) return;
  used_.erase(epoch);
  has_surplus_ = true;
}

bool OwnRounds::renew(Time now) {
  if (std::exchange(has_surplus_, false)) due_ = std::min(due_, now + limits::kHoldNarrowing);
  if (now < due_) return false;
  Writer body;
  body.put(wire::SnapshotCall{wire::SnapshotStep::retain, is_free() ? 0 : epoch_, 0});
  for (const auto& [epoch, snapshots] : used_) body.u64(epoch);
  std::erase_if(holders_, [&](const Member& holder) {
    const meta::Node* node = context_.catalog->node(holder.first);
    return node == nullptr || node->state != meta::NodeState::in_sync ||
           holder.second >= std::max<WorkerId>(node->workers, 1);
  });
  for (const auto& [id, node] : context_.catalog->nodes) {  // a new member inherits the snapshots
    if (used_.empty()) break;
    if (node.type != meta::NodeType::data || node.state != meta::NodeState::in_sync || node.group == kNoGroup) continue;
    for (WorkerId worker = 0; worker < std::max<WorkerId>(node.workers, 1); worker++) holders_.emplace(id, worker);
  }
  for (const auto& [node, worker] : holders_)
    calls_.start({node, worker, wire::Type::snapshot, std::string(body.view()), 0});
  if (used_.empty() && is_free()) holders_.clear();
  due_ = used_.empty() ? kNever : now + limits::kHoldRenewal;
  return true;
}

}  // namespace ndb::client
