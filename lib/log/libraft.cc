#include "log/libraft.h"

#include <algorithm>
#include <climits>
#include <utility>

#include "base/check.h"

#ifndef RAFT_VERSION_MINOR  // 0.15

namespace ndb::log {

static_assert(kAppendEntries == RAFT_IO_APPEND_ENTRIES && kTimeoutNow == RAFT_IO_TIMEOUT_NOW);

bool is_pre_vote(const raft_request_vote_result& result) { return result.pre_vote == raft_tribool_true; }
void set_pre_vote(raft_request_vote_result* result, bool pre_vote) {
  result->pre_vote = pre_vote ? raft_tribool_true : raft_tribool_false;
}

void Libraft::lift_limits() {}
void Libraft::tick() { on_tick_(io); }
void Libraft::receive(raft_message& m) { on_message_(io, &m); }

void Libraft::settle(raft_index newest_membership) {
  // If a snapshot replaces the entry of a membership, libraft never sees that membership committed.
  if (newest_membership <= last_applied) configuration_uncommitted_index = 0;
}

raft_term Libraft::term_of(raft_index index) const {
  if (index != 0 && index == log.snapshot.last_index) return log.snapshot.last_term;
  const std::size_t n = log.size == 0 ? 0 : (log.back + log.size - log.front) % log.size;
  if (index <= log.offset || index > log.offset + n) return 0;
  return log.entries[(log.front + (index - log.offset - 1)) % log.size].term;
}

raft_index& Libraft::committed_membership() { return configuration_index; }
bool Libraft::may_campaign() { return true; }
bool Libraft::changes_membership() const { return leader_state.change != nullptr; }

}  // namespace ndb::log

#elif RAFT_VERSION_MAJOR == 0 && RAFT_VERSION_MINOR == 22

// raft.h only declares this. tick_as_leader() checks the layout against the library that is loaded.
struct raft_progress {
  std::uint64_t states;
  raft_index next_index, match_index;
  raft_time last_send, last_heard;
  std::uint64_t snapshot[2];
};

namespace ndb::log {

static_assert(kAppendEntries == RAFT_APPEND_ENTRIES && kTimeoutNow == RAFT_TIMEOUT_NOW);

bool is_pre_vote(const raft_request_vote_result& result) { return result.pre_vote; }
void set_pre_vote(raft_request_vote_result* result, bool pre_vote) {
  result->version = 2;  // below that, libraft would count a pre-vote as a vote
  result->pre_vote = pre_vote;
}

// Members do not report their free space, and the codec bounds the size of a message.
void Libraft::lift_limits() {
  raft_set_capacity_threshold(this, 0);
  raft_set_max_inflight_entries(this, INT_MAX);
}

// libraft restarts the timer of a follower that may not campaign. The timer must still tell how long the leader has
// been silent.
void Libraft::tick() {
  if (state == RAFT_LEADER) return tick_as_leader();
  const raft_time began = election_timer_start;
  on_tick_(io);
  if (state == RAFT_FOLLOWER) election_timer_start = began;
}

// libraft checks its quorum at every tick, and stops the pipeline of each member that it has not heard since the tick
// before. Here the check is due once in an election time-out; in between, every member counts as heard.
void Libraft::tick_as_leader() {
  for (unsigned place = 0; place < configuration.n; place++) {
    raft_time& heard = leader_state.progress[place].last_heard;
    if (heard == ULLONG_MAX) heard = 0;
  }
  raft_index matched = 0;
  const unsigned last = configuration.n - 1;
  NDB_CHECK(raft_match_index(this, configuration.servers[last].id, &matched) == 0 && matched == match_index(last));
  const raft_time time = io->time(io), began = election_timer_start;
  const bool is_due = time - began >= election_timeout;
  election_timer_start = !is_due ? 0 : last_check_.term == current_term ? last_check_.time : 1;
  if (is_due) last_check_ = {current_term, time};
  on_tick_(io);
  if (state == RAFT_LEADER) election_timer_start = is_due ? time : began;
}

void Libraft::receive(raft_message& m) {
  // For a late vote, libraft would read the fields of a candidate out of those of another state.
  if (m.type == kRequestVoteResult && state != RAFT_CANDIDATE) return;
  if (m.type == kAppendEntries) {  // a follower commits only what it has stored
    raft_append_entries& a = m.append_entries;
    raft_index known = a.prev_log_index;
    for (unsigned i = 0; i < a.n_entries && term_of(known + 1) == a.entries[i].term; i++) known++;
    a.leader_commit = std::min({a.leader_commit, known, last_stored});
  }
  on_message_(io, &m);
}

void Libraft::settle(raft_index newest_membership) {
  // libraft notes the index of a message's first entry for a membership further on, and then never sees it committed.
  configuration_uncommitted_index = newest_membership > commit_index ? newest_membership : 0;
  // It asks a successor to campaign before that one has the whole log, and would not ask again.
  if (raft_index matched = 0;
      raft_match_index(this, raft_transferee(this), &matched) == 0 && matched < raft_last_index(this))
    leader_state.transferring = false;
  // It leaves finished requests in a ring that only its own I/O layer empties. All kinds have the link at one offset.
  void** const ring = legacy.requests;
  for (void* link = ring[0]; link != ring;)
    raft_free(static_cast<char*>(std::exchange(link, *static_cast<void**>(link))) - offsetof(ApplyRequest, queue));
  ring[0] = ring[1] = ring;
}

// The trail is a ring with the last index of each term.
raft_term Libraft::term_of(raft_index index) const {
  if (index == trail.snapshot.index) return trail.snapshot.term;
  for (unsigned i = trail.front; index > trail.offset && i != trail.back; i = (i + 1) % trail.size) {
    if (index <= trail.records[i].index) return trail.records[i].term;
  }
  return 0;
}

raft_index& Libraft::committed_membership() { return configuration_committed_index; }
bool Libraft::may_campaign() { return last_stored >= raft_last_index(this); }
bool Libraft::changes_membership() const { return legacy.change != nullptr; }

}  // namespace ndb::log

#else
#error "the metadata log needs libraft 0.15 or 0.22"
#endif

namespace ndb::log {

void Libraft::connect(raft_io_tick_cb on_tick, raft_io_recv_cb on_message) {
  on_tick_ = on_tick;
  on_message_ = on_message;
}

raft_index Libraft::match_index(unsigned place) const { return leader_state.progress[place].match_index; }
void Libraft::make_heartbeat_due(unsigned place) { leader_state.progress[place].last_send = 0; }

}  // namespace ndb::log
