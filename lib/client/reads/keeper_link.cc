#include "client/reads/keeper_link.h"

#include "base/check.h"
#include "base/probe.h"
#include "base/text.h"
#include "wire/snapshot.h"

namespace ndb::client {
namespace {

constexpr Time kKeeperPatience = kSecond;  // for an answer; a keeper that fails is passed over for as long

std::string body_of(std::uint8_t flags, View view) {
  const wire::SnapshotCall head{wire::SnapshotStep::keep, flags, view};
  return {reinterpret_cast<const char*>(&head), sizeof head};
}

}  // namespace

// 0: no data node is in reach.
NodeId KeeperLink::choose(Time now, env::Outbox& out) {
  std::erase_if(shunned_, [&](const auto& node) { return node.second <= now; });
  NodeId last_resort = 0;
  for (const auto& [id, node] : context_.catalog->nodes) {
    if (node.type != meta::NodeType::data || node.state != meta::NodeState::in_sync || node.group == kNoGroup) continue;
    if (links_.up(id, now, out) == nullptr) continue;
    if (!shunned_.contains(id)) return id;
    if (last_resort == 0 || shunned_.at(id) < shunned_.at(last_resort)) last_resort = id;
  }
  return last_resort;
}

Failure KeeperLink::call(std::uint8_t flags, Time now, env::Outbox& out) {
  NDB_CHECK(is_free());
  const NodeId node = choose(now, out);
  if (node == 0) return {Error::unreachable, "a snapshot needs a data node, and none answers"};
  if (const NodeId former = std::exchange(keeper_, node); former != node) {
    const Peer* p = former == 0 ? nullptr : links_.peer(former);
    if (p != nullptr && p->state == Peer::State::up)
      calls_.start({former, 0, wire::Type::snapshot, body_of(wire::kKeepLeave, 0), 0});
    if (!used_.empty()) NDB_PROBE("client.snapshots_change_keeper");
    lacks_list_ = true;
  }
  if (lacks_list_ || now >= due()) flags |= wire::kKeepList;
  std::string body = body_of(flags, context_.catalog->view);
  if ((flags & wire::kKeepList) != 0) {
    for (const auto& [epoch, snapshots] : used_) body.append(reinterpret_cast<const char*>(&epoch), sizeof epoch);
    has_surplus_ = lacks_list_ = false;
    listed_ = now;
  }
  opens_ = (flags & wire::kKeepOpen) != 0;
  context_.counts.sent += opens_ ? 1 : 0;
  call_ = calls_.start({node, 0, wire::Type::snapshot, std::move(body), kKeeperPatience});
  return {};
}

Failure KeeperLink::open(Time now, env::Outbox& out) { return call(wire::kKeepOpen, now, out); }

std::optional<Result<KeeperLink::Granted>> KeeperLink::take(Time now) {
  if (call_ == 0 || !calls_.answered(call_)) return std::nullopt;
  const Result<std::string> answer = calls_.take(std::exchange(call_, 0));
  if (!answer) {
    shunned_[keeper_] = now + kKeeperPatience;
    lacks_list_ = !used_.empty();
    context_.refresh();
  }
  has_surplus_ = has_surplus_ || opens_;
  if (!opens_) return std::nullopt;
  if (!answer) return Result<Granted>(answer.failure());
  Reader in(*answer);
  const Granted granted{in.u64(), in.u64()};
  return in.done() ? Result<Granted>(granted) : Error::bad_message;
}

void KeeperLink::release(Epoch epoch) {
  if (--used_.at(epoch) != 0) return;
  used_.erase(epoch);
  has_surplus_ = true;
}

Time KeeperLink::due() const {
  if (has_surplus_ || lacks_list_) return listed_ + limits::kHoldNarrowing;
  return used_.empty() ? kNever : listed_ + limits::kHoldRenewal;
}

void KeeperLink::renew(Time now, env::Outbox& out) {
  if (!is_free() || now < due() || !call(0, now, out)) return;
  listed_ = now;
  has_surplus_ = false;
  lacks_list_ = !used_.empty();
}

}  // namespace ndb::client
