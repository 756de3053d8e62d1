// The inside of Log: a raft_io on top of a Store, and around libraft the checks that its assertions would have made.
// Private.
//
// How a call runs: time is set, libraft is called, and run_until_idle() then runs the completions that libraft
// expects "later" (sends, its own snapshots) until none is left. Where libraft is looser than the Raft paper,
// this code is strict:
//
// - A leader counts replicas only once an entry of its own term is stored here (paper, 5.4.2). Until then the answers
//   of followers are held back. It appends a barrier as soon as it leads, so this takes one write.
// - A follower reports as stored only entries that the leader's messages of this term have shown to be the same (5.3).
//   libraft would also report leftovers of an older term.
// - When an uncommitted membership entry is overwritten, the previous membership is restored from a list kept here.
//   libraft looks for it in the log, where a snapshot may have dropped it, and fails to restore it after a restart.
// - A member that is asked for its vote votes, even if it is no member by its own list (4.2.1). libraft refuses: of two
//   members, one of which has not heard of its promotion yet, neither would ever become leader again.
// - A member that refuses a pre-vote request of an older term answers with its own term. libraft answers with the
//   candidate's term: a member with a later term and one with a longer log would keep each other from leading forever.
// - A lone voter gets a new term before it elects itself. libraft would continue in the old term and could replace
//   entries that its followers received before it crashed.
// - A leader stores a membership change before it sends it. Otherwise a follower that loses its vote by the change
//   could keep the leader from being elected again; and unlike the dissertation (4.2.2), libraft does not let that
//   follower be elected either.
// - No membership change before an entry of the leader's own term is committed.
// - A message is dropped if it brings back an overwritten entry whose write has not ended; the leader repeats it.
//   libraft counts references by term and index, and would free the new entry while it is in the log.
// - While a snapshot from the leader is being stored, everything else is dropped; the leader repeats it. Own snapshots
//   are complete for libraft at once: until they are durable, the disk holds the older snapshot and the longer log.
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/prng.h"
#include "log/codec.h"
#include "log/libraft.h"
#include "log/log.h"

namespace ndb::log {

// Is this member the only voter?
bool lone_voter(const std::vector<MemberInfo>& members, std::uint64_t id);

struct Log::Impl {
  Impl(Log& l, Store& s, std::uint64_t own_id, std::uint64_t seed);
  ~Impl();
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  struct PendingAppend {
    std::uint64_t tag = 0;
    raft_io_append* request = nullptr;
    std::uint64_t last_index = 0;  // lowered when the entries are overwritten meanwhile
    std::uint64_t last_term = 0;
    bool as_leader = false;
    bool overwritten = false;
  };
  struct HeldResult {
    std::uint64_t from = 0;
    raft_message message{};
  };
  struct Delayed {
    std::uint64_t after = 0;
    Send send;
  };

  Failure start(Time now);
  void run_until_idle();
  void settle() { raft.settle(memberships.empty() ? 0 : memberships.rbegin()->first); }
  void at(Time t);
  void hold_back();
  void await_membership();
  template <class Call>
  bool change(Time t, Call call);
  void fail(Error error, std::string text);
  void fail_to_write();
  bool running() const { return started && !failure; }
  bool leading() const { return running() && raft.state == RAFT_LEADER; }
  bool calm() const;
  bool may_change_membership() const;
  std::uint64_t term_of(std::uint64_t index) const { return raft.term_of(index); }

  void receive(std::uint64_t from, codec::Message&& m);
  void vote(std::uint64_t from, raft_message& request);
  void receive_append(std::uint64_t from, codec::Message&& m);
  void receive_snapshot(std::uint64_t from, codec::Message&& m);
  bool take_piece(std::uint64_t from, codec::Message* m);
  void send_snapshot(const raft_message& m);
  void send_pieces();
  void hand_over(std::uint64_t from, raft_message& m);
  bool take_back_conflict(std::uint64_t from, const codec::Message& m);
  bool may_be_in_lost_write(const Entry& e) const;
  void skip_committed(codec::Message* m) const;
  void step_down(std::uint64_t from, std::uint64_t leader_term);
  void install_configuration(std::uint64_t index);
  void complete_append(const PendingAppend& a);
  void complete_install();
  bool announce_commit();
  void before_self_election();

  // libraft's calls
  int load(raft_term* term, RaftId* vote, raft_snapshot** snapshot, raft_index* start_index, raft_entry** entries,
           std::size_t* n);
  int bootstrap(const raft_configuration& c);
  int set_term(raft_term term);
  int set_vote(RaftId id);
  int send(raft_io_send* request, const raft_message& message, raft_io_send_cb cb);
  std::uint64_t must_be_stored_before(const raft_message& m) const;
  int append(raft_io_append* request, const raft_entry* entries, unsigned n, raft_io_append_cb cb);
  int truncate(raft_index index);
  int snapshot_put(unsigned trailing, raft_io_snapshot_put* request, const raft_snapshot& s,
                   raft_io_snapshot_put_cb cb);
  int snapshot_get(raft_io_snapshot_get* request, raft_io_snapshot_get_cb cb);
  int random(int min, int max);
  int apply(const raft_buffer& buffer);
  int snapshot(raft_buffer** buffers, unsigned* n);
  int restore(raft_buffer* buffer);
  void close(raft_io_close_cb cb);
  raft_snapshot* build_snapshot(const Snapshot& from) const;
  void connect_io();

  Log& log;
  Store& store;
  std::optional<Store::State> loaded;  // ahead of the start
  const std::uint64_t id;
  Prng prng;
  Libraft raft;
  raft_io io{};
  raft_fsm fsm{};
  raft_term term_in_store = 0;
  bool started = false;
  Failure failure;
  Time now = 0;
  Time last_tick = 0;
  Time excused = 0;  // of the silence since a leader, or as leader a majority, was last heard
  bool reluctant = false;
  std::uint64_t known_committed = 0;
  std::uint32_t threshold;
  std::uint32_t trailing;

  std::deque<std::function<void()>> later;
  std::deque<PendingAppend> appends;  // in the order of the store's completions
  std::uint64_t next_tag = 1;
  std::uint64_t next_index = 1;    // of the next entry appended
  std::uint64_t stored_index = 0;  // everything up to here is stored
  std::uint64_t stored_term = 0;   // highest term of an entry that is stored
  std::uint64_t barrier_term = 0;  // a barrier was appended as leader of this term
  std::uint64_t announced_commit = 0;
  std::vector<std::uint64_t> announced_to;  // by place in the configuration: what that member could commit then
  std::vector<HeldResult> held;
  std::deque<Delayed> delayed;  // ascending

  // As a follower: what of the log is known to be the leader's, in this term.
  std::uint64_t verified_term = 0;
  std::uint64_t verified_index = 0;
  std::uint64_t checking_index = 0;  // last entry that the message in hand speaks of
  bool rejected = false;             // the message in hand was refused

  // libraft is shown snapshots without their bytes, which are here. A late member gets them piece by piece, one a tick.
  struct Transfer {
    Snapshot snapshot;
    std::uint64_t term = 0;
    std::size_t sent = 0;
  };
  struct Arriving {
    std::uint64_t from = 0, index = 0, index_term = 0;
    std::size_t total = 0;
    std::string data;
  };
  Snapshot newest;                              // what a late member gets
  Snapshot offered;                             // what libraft is about to send
  Blob own;                                     // of the snapshot that libraft is making
  Blob arrived;                                 // of the one from the leader
  std::map<std::uint64_t, Transfer> transfers;  // by receiver
  std::size_t sent_in_tick = 0;                 // of their bytes
  Arriving arriving;
  std::map<std::uint64_t, std::string> memberships;  // entry index -> encoding: of the snapshot and of the log
  raft_io_snapshot_put* install = nullptr;           // a snapshot from the leader that is being stored
  raft_io_snapshot_put_cb install_cb = nullptr;
  std::uint64_t install_tag = 0;
  std::uint64_t restoring_index = 0;
};

}  // namespace ndb::log
