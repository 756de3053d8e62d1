// Log::Impl: messages between members.
#include "log/log.h"

#include <algorithm>
#include <cstring>

#include "env/limits.h"
#include "log/impl.h"

namespace ndb::log {

namespace {

constexpr std::size_t kHeldResultsMax = 4096;

}  // namespace

void Log::Impl::hand_over(std::uint64_t from, raft_message& m) {
  std::string address = codec::address_of(from);
  m.server_id = from;
  m.server_address = address.c_str();
  raft.receive(m);
}

void Log::Impl::receive(std::uint64_t from, codec::Message&& m) {
  raft_message out{};
  out.type = static_cast<MessageType>(m.type);
  switch (m.type) {
    case kAppendEntries:
      receive_append(from, std::move(m));
      return;
    case kInstallSnapshot:
      receive_snapshot(from, std::move(m));
      return;
    case kAppendEntriesResult:
      out.append_entries_result = {};
      out.append_entries_result.term = m.term;
      out.append_entries_result.rejected = m.rejected;
      out.append_entries_result.last_log_index = m.index;
      if (raft.state == RAFT_LEADER && m.term == raft.current_term && stored_term != raft.current_term) {
        if (held.size() < kHeldResultsMax) held.push_back({from, out});
        return;
      }
      break;
    case kRequestVote:
      if (m.id != from || m.index < known_committed) return;
      out.request_vote.term = m.term;
      out.request_vote.candidate_id = m.id;
      out.request_vote.last_log_index = m.index;
      out.request_vote.last_log_term = m.index_term;
      out.request_vote.disrupt_leader = m.flag;
      out.request_vote.pre_vote = m.pre_vote;
      vote(from, out);
      return;
    case kRequestVoteResult:
      out.request_vote_result.term = m.term;
      out.request_vote_result.vote_granted = m.flag;
      set_pre_vote(&out.request_vote_result, m.pre_vote);
      break;
    case kTimeoutNow:
      if (lone_voter(log.members(), id)) return;                               // libraft would lead without an election
      if (memberships.upper_bound(stored_index) != memberships.end()) return;  // see await_membership()
      out.timeout_now.term = m.term;
      out.timeout_now.last_log_index = m.index;
      out.timeout_now.last_log_term = m.index_term;
      break;
    default:
      return;
  }
  hand_over(from, out);
}

// A member votes even if its own list of members gives it no vote: the candidate may know a later list that does, and
// without this vote no member might ever learn of it. libraft checks its own list, so it is shown one with both members
// as voters.
void Log::Impl::vote(std::uint64_t from, raft_message& request) {
  if (raft.state == RAFT_FOLLOWER) {
    // A member refuses other candidates only until its leader has been silent for an election time-out (4.2.3). libraft
    // refuses them until this member begins an election itself, so that the one with the longest time-out would be
    // elected.
    const auto silent = static_cast<raft_time>(now / kMillisecond) - raft.election_timer_start;
    auto& leader_known = raft.follower_state.current_leader.id;
    if (leader_known == from || silent >= raft.election_timeout) leader_known = 0;
  }
  std::vector<MemberInfo> members = log.members();
  bool voter = std::any_of(members.begin(), members.end(),
                           [&](const MemberInfo& m) { return m.raft_id == id && m.role == Role::voter; });
  if (voter || raft.state != RAFT_FOLLOWER) {
    hand_over(from, request);
    return;
  }
  raft_configuration kept = raft.configuration;
  raft_configuration_init(&raft.configuration);
  NDB_CHECK(raft_configuration_add(&raft.configuration, id, codec::address_of(id).c_str(), RAFT_VOTER) == 0);
  NDB_CHECK(raft_configuration_add(&raft.configuration, from, codec::address_of(from).c_str(), RAFT_VOTER) == 0);
  hand_over(from, request);
  raft_configuration_close(&raft.configuration);
  raft.configuration = kept;
}

void Log::Impl::receive_append(std::uint64_t from, codec::Message&& m) {
  if (raft.state == RAFT_LEADER && m.term == raft.current_term) return;  // two leaders in one term: not a valid member
  if (std::ranges::any_of(m.entries, [&](const Entry& e) { return may_be_in_lost_write(e); })) return;
  if (m.term >= raft.current_term && !take_back_conflict(from, m)) return;
  if (m.term >= raft.current_term) {
    excused = 0;
    skip_committed(&m);
  }
  if (m.term > verified_term) {
    verified_term = m.term;
    verified_index = 0;
  }
  raft_message out{};
  out.type = kAppendEntries;
  out.append_entries.term = m.term;
  out.append_entries.prev_log_index = m.index;
  out.append_entries.prev_log_term = m.index_term;
  out.append_entries.leader_commit = m.commit;
  out.append_entries.n_entries = static_cast<unsigned>(m.entries.size());
  out.append_entries.entries = codec::build_entries(m.entries);
  checking_index = m.term < raft.current_term ? 0 : m.index + m.entries.size();
  rejected = false;
  hand_over(from, out);
  if (!rejected && m.term == verified_term && m.term == raft.current_term) {
    verified_index = std::max(verified_index, checking_index);
  }
  checking_index = 0;
}

// Whether this entry is new to the log, but perhaps one that was overwritten while it was being stored.
bool Log::Impl::may_be_in_lost_write(const Entry& e) const {
  const auto has_its_term = [&](const PendingAppend& a) { return a.overwritten && e.term <= a.last_term; };
  return e.index > raft.commit_index && term_of(e.index) != e.term && std::ranges::any_of(appends, has_its_term);
}

// The leader has everything that is committed here (3.4), so a message that begins earlier is cut to begin there. The
// entry before it may have been dropped from this log after a snapshot, and libraft would refuse for good what it
// cannot compare.
void Log::Impl::skip_committed(codec::Message* m) const {
  if (m->index >= raft.commit_index) return;
  std::uint64_t skipped = raft.commit_index - m->index;
  auto& e = m->entries;
  e.erase(e.begin(), e.begin() + static_cast<std::ptrdiff_t>(std::min<std::uint64_t>(skipped, e.size())));
  m->index = raft.commit_index;
  m->index_term = term_of(raft.commit_index);
}

// Hands libraft an empty heartbeat, which turns a leader of an older term or a candidate into a follower.
void Log::Impl::step_down(std::uint64_t from, std::uint64_t leader_term) {
  if (raft.state == RAFT_FOLLOWER) return;
  raft_message out{};
  out.type = kAppendEntries;
  out.append_entries = {};
  out.append_entries.term = leader_term;
  hand_over(from, out);
}

// If this message overwrites entries, takes back the memberships that came with them. False: it would overwrite
// committed entries, so one of the two logs cannot be trusted.
bool Log::Impl::take_back_conflict(std::uint64_t from, const codec::Message& m) {
  std::uint64_t previous = term_of(m.index);
  bool contradicts = m.index != 0 && previous != 0 && previous != m.index_term && m.index <= raft.commit_index;
  if (m.index == 0 || previous == m.index_term) {
    for (const Entry& e : m.entries) {
      std::uint64_t mine = term_of(e.index);
      if (mine == 0 || mine == e.term) continue;
      if (e.index <= raft.commit_index) {
        contradicts = true;
      } else if (raft.committed_membership() >= e.index || raft.configuration_uncommitted_index >= e.index) {
        step_down(from, m.term);
        install_configuration(e.index - 1);
      }
      break;
    }
  }
  if (contradicts) fail(Error::internal, "the metadata log contradicts that of a peer");
  return !contradicts;
}

// Makes the newest membership at or before this index the current one.
void Log::Impl::install_configuration(std::uint64_t index) {
  auto i = memberships.upper_bound(index);
  NDB_CHECK(i != memberships.begin());
  --i;
  raft_configuration c;
  raft_configuration_init(&c);
  codec::build_configuration(i->second, &c);
  raft_configuration_close(&raft.configuration);
  raft.configuration = c;
  raft.committed_membership() = i->first;
  raft.configuration_uncommitted_index = 0;
}

// libraft wants a snapshot to be sent. A transfer that is under way continues.
void Log::Impl::send_snapshot(const raft_message& m) {
  const raft_install_snapshot& s = m.install_snapshot;
  if (offered.index != s.last_index) return;  // libraft asks again
  Transfer& t = transfers[m.server_id];
  if (t.snapshot.index == s.last_index && t.term == s.term) return;
  t = {offered, s.term, 0};
  t.snapshot.membership_index = s.conf_index;
  t.snapshot.membership = codec::encode_membership(s.conf);
  send_pieces();
}

// Sends a piece each to a few waiting members, so that a step stays short, however many tables and members there are.
void Log::Impl::send_pieces() {
  if (raft.state != RAFT_LEADER) transfers.clear();
  for (auto i = transfers.begin(); i != transfers.end() && sent_in_tick < 2 * limits::kMetaPieceBytes;) {
    Transfer& t = i->second;
    Writer w;
    t.sent += codec::encode_piece(w, t.term, t.snapshot, t.sent);
    sent_in_tick += w.size();
    log.sends.push_back({i->first, std::string(w.view())});
    i = t.sent == t.snapshot.data.size() ? transfers.erase(i) : std::next(i);
  }
}

// Collects the pieces of a snapshot, in order; true when it is complete. If one is missing, the leader sends all of
// them again.
bool Log::Impl::take_piece(std::uint64_t from, codec::Message* m) {
  if (m->offset == 0) {
    arriving = {from, m->index, m->index_term, m->total, {}};
    arriving.data.reserve(m->total);
  }
  Arriving& a = arriving;
  if (a.from != from || a.index != m->index || a.index_term != m->index_term || a.total != m->total ||
      a.data.size() != m->offset || a.total - a.data.size() < m->data.size()) {
    return false;
  }
  a.data += m->data;
  if (a.data.size() < a.total) return false;
  arrived = Blob(std::move(a.data));
  arriving = {};
  return true;
}

void Log::Impl::receive_snapshot(std::uint64_t from, codec::Message&& m) {
  if (raft.state == RAFT_LEADER && m.term == raft.current_term) return;
  if (!take_piece(from, &m)) return;
  raft_message out{};
  out.type = kInstallSnapshot;
  out.install_snapshot.term = m.term;
  out.install_snapshot.last_index = m.index;
  out.install_snapshot.last_term = m.index_term;
  out.install_snapshot.conf_index = m.membership_index;
  raft_configuration_init(&out.install_snapshot.conf);
  codec::build_configuration(m.membership, &out.install_snapshot.conf);
  out.install_snapshot.data = codec::build_buffer(std::string(8, '\0'));  // libraft only passes them on
  if (m.term > verified_term) {
    verified_term = m.term;
    verified_index = 0;
  }
  checking_index = m.term < raft.current_term ? 0 : m.index;
  rejected = false;
  hand_over(from, out);
  if (!rejected && m.term == verified_term && m.term == raft.current_term) {
    verified_index = std::max(verified_index, checking_index);
  }
  checking_index = 0;
}

}  // namespace ndb::log
