// The voters of the metadata log, and whether enough of them are reachable.
#include <algorithm>
#include <set>

#include "base/text.h"
#include "mgmt/server.h"

namespace ndb::mgmt {

namespace {
constexpr Time kQuorumPatience = 5 * kSecond;  // without a leader, until the reason is logged
}

// Would the remaining voters be no majority?
bool Server::vote_is_needed() const {
  const auto v = plane_.votes();
  const auto members = member_.log().members();
  const bool voter = std::any_of(members.begin(), members.end(), [&](const log::MemberInfo& m) {
    return m.raft_id == options_.raft_id && m.role == log::Role::voter;
  });
  return v.others > 0 && 2 * v.others <= v.all + (voter ? 0 : 1);  // the leader may be about to give it a vote
}

std::string Server::no_quorum() const {
  const auto v = plane_.votes();
  const std::size_t here = v.others + v.own;
  if (2 * here > v.all || v.all == 0) return {};
  std::string text = fmt::format("of {} voters, {}{}", v.all, here, here == 1 ? " is reachable" : " are reachable");
  std::set<std::uint64_t> members;
  for (const log::MemberInfo& m : member_.log().members()) members.insert(m.raft_id);
  std::vector<NodeId> anew;
  for (const env::LinkId link : peers_.links(wire::PeerKind::data)) {
    const std::uint64_t raft = peers_.raft_of(link);
    if (raft != 0 && members.count(raft) == 0) anew.push_back(peers_.node_of(link));
  }
  if (anew.empty()) return text;
  std::sort(anew.begin(), anew.end());
  return text + "; " + node_list(anew) + (anew.size() == 1 ? " has" : " have") +
         " come back without earlier metadata: start the other voters with their files, or see --force-quorum in "
         "ndb-node(8); to give up all tables and their rows, start the management servers with --initial, too";
}

void Server::watch_quorum() {
  if (!plane_.started() || member_.leader_raft_id() != 0) {
    alone_since_ = kNever;
    told_no_quorum_.clear();
    return;
  }
  if (alone_since_ == kNever) alone_since_ = now_;
  if (now_ < alone_since_ + kQuorumPatience) return;
  std::string text = no_quorum();
  if (text.empty() || text == told_no_quorum_) return;
  out_->log(env::Severity::warning, "the metadata log has no leader: " + text);
  told_no_quorum_ = std::move(text);
}

}  // namespace ndb::mgmt
