#include "control/roll_call.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "base/probe.h"
#include "config/image.h"

namespace ndb::control {

namespace {

constexpr std::uint8_t kRollAnswer = 2;                    // the first byte; member.cc has the others
constexpr Time kRollPatience = 2 * limits::kMetaElection;  // elections come first
constexpr Time kRollEvery = 200 * kMillisecond;
constexpr Time kRollAnswerLasts = 3 * kRollEvery;

// This process or a management server that it has a link to is not in its list of members.
bool sees_newcomer(const Member& member, const Peers& peers) {
  const std::vector<log::MemberInfo> members = member.log().members();
  const auto is_new = [&](std::uint64_t raft_id) {
    return std::ranges::find(members, raft_id, &log::MemberInfo::raft_id) == members.end();
  };
  if (peers.self().kind == wire::PeerKind::mgm && is_new(member.raft_id())) return true;
  return std::ranges::any_of(peers.links(wire::PeerKind::mgm), [&](env::LinkId l) { return is_new(peers.raft_of(l)); });
}

bool is_inactive_server(const meta::Catalog& catalog, NodeId id) {
  return std::ranges::any_of(catalog.config()->nodes, [&](const meta::ConfigNode& n) {
    return n.id == id && config::value_of(n, "NodeActive") == "0";
  });
}

}  // namespace

bool RollCall::is_answer(Bytes message) { return !message.empty() && message.front() == kRollAnswer; }

void RollCall::on_answer(Time now, std::uint64_t from_raft_id, Bytes message) {
  Reader r(message.substr(1));
  const Answer heard{r.u64(), r.u64(), r.u64(), now};
  if (r.done() && next_ != kNever && answers_.size() <= limits::kNodeIdMax) answers_[from_raft_id] = heard;
}

void RollCall::step(Time now, Member& member, const Peers& peers, env::Outbox& out) {
  if (member.leader_raft_id() != 0 || member.failed) {
    next_ = kNever;
    answers_.clear();
    return;
  }
  if (next_ == kNever) next_ = now + kRollPatience;
  if (now < next_) return;
  next_ = now + kRollEvery;
  std::erase_if(answers_, [&](const auto& a) { return now - a.second.heard > kRollAnswerLasts; });
  if (answers_.empty() && !sees_newcomer(member, peers)) return;
  answer(member, peers);
  if (!all_answer(member, peers) || !is_chosen(member)) return;
  std::uint64_t term = 0;
  std::vector<std::uint64_t> others;
  for (const auto& [raft_id, a] : answers_) {
    term = std::max(term, a.term);
    others.push_back(raft_id);
  }
  if (!member.log().vote_alone(now, term, others)) return;
  NDB_PROBE("control.roll_call");
  out.log(env::Severity::warning,
          "management servers have forgotten their votes; all nodes answer, and the metadata log continues from this "
          "one, which has the most of it");
}

void RollCall::answer(Member& member, const Peers& peers) {
  std::set<std::uint64_t> listeners;
  for (const env::LinkId link : peers.links(wire::PeerKind::mgm)) listeners.insert(peers.raft_of(link));
  for (const env::LinkId link : peers.links(wire::PeerKind::data)) listeners.insert(peers.raft_of(link));
  if (const meta::Catalog* catalog = peers.newest_catalog()) {
    for (const auto& [id, node] : catalog->nodes) listeners.insert(node.raft_id);  // a server relays to these
  }
  listeners.erase(0);
  listeners.erase(member.raft_id());
  Writer w;
  w.u8(kRollAnswer);
  w.u64(member.log().term());
  w.u64(member.log().last_term());
  w.u64(member.log().last_index());
  for (const std::uint64_t raft_id : listeners) member.sends.push_back({raft_id, std::string(w.view())});
}

bool RollCall::all_answer(const Member& member, const Peers& peers) const {
  const meta::Catalog* catalog = peers.newest_catalog();
  if (catalog == nullptr || !catalog->started) return false;
  return std::ranges::all_of(catalog->nodes, [&](const auto& entry) {
    const meta::Node& n = entry.second;
    if (n.type == meta::NodeType::data)
      return n.raft_id == 0 || n.raft_id == member.raft_id() || answers_.contains(n.raft_id);
    if (n.type != meta::NodeType::mgm || n.id == peers.self().node) return true;
    const env::LinkId link = peers.link_of(n.id);
    return link != 0 ? answers_.contains(peers.raft_of(link)) : is_inactive_server(*catalog, n.id);
  });
}

bool RollCall::is_chosen(const Member& member) const {
  std::size_t voters = 0, present = 0;
  for (const log::MemberInfo& m : member.log().members()) {
    if (m.role != log::Role::voter) continue;
    ++voters;
    present += m.raft_id == member.raft_id() || answers_.contains(m.raft_id) ? 1 : 0;
  }
  if (2 * present > voters) return false;
  const std::tuple own(member.log().last_term(), member.log().last_index(), member.raft_id());
  return std::ranges::all_of(
      answers_, [&](const auto& a) { return std::tuple(a.second.last_term, a.second.last_index, a.first) < own; });
}

}  // namespace ndb::control
