// The duties of the metadata log's leader, in whichever process that is: the failure detector with its leases, starts
// of the whole cluster, and the wanted membership of the log. Every management server and data node holds one Leader.
// It acts while Member::leading(), and always stores heartbeats (management servers receive all of them, for reports).
//
// Leases (docs/internals/PROTOCOL.md, section 5). By its own clock, a data node may serve until `sent` + lease, where
// `sent` is when it sent the heartbeat that was answered. The leader counts from its answer, which is later, and adds a
// margin for clock drift. So a node that is declared dead for silence has already stopped serving (invariant I6). A
// node that is given a shorter lease keeps a longer one that it has: the leader waits for the one that ends last. A new
// leader waits kLeaderSilence (with the longest lease of the log) before it acts on silence, even that of a node that
// was just let in, because an earlier leader may have answered up to two election times after it lost its majority. So
// the log holds the longest lease that may be given (AllowLease). Longer leases are given once the entry has been
// applied; the entry for shorter ones is written when no longer lease can still be valid (leader_lease.cc).
//
// A joining node serves no requests, so its silence does no harm. As long as it is linked and no writer waits for its
// acknowledgements (Heartbeat::awaited), it is given limits::kJoiningPatience, so a node that is reading its files or
// is short of processor time is not declared dead. A silent member in sync is declared dead: its group's writers wait
// for it, and after its lease has run out it serves no requests either.
//
// A node whose port refuses connections is declared dead as soon as its short read lease has ended (node/read_lease.h).
// Its process is probably gone, but a firewall looks the same. A group's last member in sync that is merely silent is
// awaited, until a peer has restored its rows from disk and StartPartialTimeout has passed.
// Of two nodes that reach the leader but not each other, one gets no more leases, and so is declared dead. So is a node
// whose disk is full or has timed out (node/disk_watch.h), unless its group has no member with a better disk.
//
// Commands that place rows wait (Member::let_place) until this leader has heard every node in sync. Nodes may have died
// while there was no leader, and rows placed on a group without live members would take the cluster down. They also
// wait while a silent node is about to be declared dead.
//
// Members of the log are all management servers and data nodes that are linked or that the catalog knows; management
// servers and data nodes that were let in want a vote. An unknown member (a management server that has not been seen
// since this process started) stays a member and counts as dead.
//
// Starts of the whole cluster (leader_start.cc). The first start waits without limit for every configured node that
// belongs to a group, and StartNoNodegroupTimeout for the others. A restart from disks waits StartPartialTimeout for
// nodes that it could do without; then, when no group is complete, StartPartitionedTimeout more. Neither waits for
// nodes that a starting node excludes (--nowait-nodes). Every answer to a heartbeat says what the start is waiting for.
//
// Use: heartbeat messages to on_heartbeat(), changes of Peers to on_change(), then step() at the end of every step of
// the owner, after Member's vectors were drained. A proposal made here may show up in Member::finished: ignore it.
#pragma once
#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "config/settings.h"
#include "control/cuts.h"
#include "control/member.h"
#include "control/peers.h"
#include "env/machine.h"
#include "wire/messages.h"

namespace ndb::control {

// A lease is limits::kLease or longer (HeartbeatIntervalDbDb). Clocks run up to a tenth apart.
inline constexpr Time kLeaseMargin = limits::kLease / 10;
inline constexpr Time kMemberGrace = 2 * kSecond;  // a lost management server counts as alive for this long
inline constexpr Time kLeaderSilence = 2 * limits::kMetaElection + limits::kLease + kLeaseMargin;

class Leader {
 public:
  struct Report {
    wire::Heartbeat last;
    Time received = 0;
  };

  // `body` of a wire::Type::heartbeat from `link`. Malformed ones, and those that name another node than the link's,
  // are dropped. Answers while leading.
  void on_heartbeat(Time now, env::LinkId link, Bytes body, const Member& member, const Peers& peers, env::Outbox& out);
  // The same without a link: for a data node that leads, its own heartbeat. The answer is the lease, ns; 0 = none.
  std::uint64_t heard(Time now, wire::Heartbeat heartbeat, const Member& member);
  void on_change(Time now, const Peers::Change& change);
  // A management server is about to shut down: it is demoted at once, so that the quorum consists of the remaining
  // members.
  void leaves(std::uint64_t raft_id) {
    if (raft_id != 0) leaving_.insert(raft_id);
  }
  // While the whole cluster is being stopped, no member loses its vote for stopping first: any majority can then start
  // the cluster again.
  void keep_votes(bool keep) { keep_votes_ = keep; }
  // See control/former_members.h.
  void hold_placements(bool holds) { holds_placements_ = holds; }
  void step(Time now, Member& member, const Peers& peers, env::Outbox& out);  // requests its next call with wake_at()

  // --- the barrier of reorganisations
  // True when every in-sync node has reported to this leader that it has applied version v and has nothing open that is
  // older than v. False when this process does not lead.
  // Without `transactions`, it is enough that they have the view.
  bool barrier_reached(const meta::Catalog& catalog, View v, bool transactions = true) const;
  // The oldest view that a transaction or scan may still be running in, over all in-sync and joining nodes; 0 =
  // unknown.
  View oldest_open(const meta::Catalog& catalog) const;

  // Each group that holds more than copies has a member in sync with current heartbeats. Only while leading.
  bool all_rows_served(Time now, const meta::Catalog& catalog) const;

  // No group that is served by the catalog has gone silent. Only while leading.
  bool all_groups_serve(Time now, const meta::Catalog& catalog) const;

  // The latest heartbeat; nullptr = none since this process started.
  const Report* report(NodeId node) const;
  bool leading() const { return since_ != kNever; }
  // Why the cluster cannot be started now; empty: it runs, or no node is there. Only while leading.
  struct Waiting {
    std::string text;      // "for node 2 (StartPartialTimeout)"
    Time until = kNever;   // if known
    bool in_vain = false;  // all members of a node group are there, none with its rows
    std::uint32_t left_s(Time now) const {
      return until == kNever || until <= now ? 0 : static_cast<std::uint32_t>((until - now + kSecond - 1) / kSecond);
    }
  };
  const Waiting& waiting() const { return waiting_; }
  const std::optional<wire::RestartTarget>& restart_target() const { return target_; }  // for the joining nodes

  void configure(const config::Settings& settings);  // before the first step, and after every change

 private:
  struct Watch {
    std::uint32_t incarnation = 0;
    Time seen = 0;              // first, by this leader
    bool heard = false;         // by this leader, in this incarnation
    Time heard_at = 0;          // last
    Time lease_end = 0;         // when its last lease from this leader has run out, with the margin
    Time read_lease_end = 0;    // the same for its read lease
    bool knows_leader = false;  // it takes no read lease from an earlier leader any more
    Time alone_at = 0;          // last, without a peer that waits for it
    Time disk_late_at = 0;      // when it last reported a disk that does not answer
    bool disk_lost = false;     // it gets no lease for that reason
    meta::RequestId verdict;    // NodeDown, proposed
  };
  void begin(Time now, const meta::Catalog& catalog);
  void forget_suspicions();
  void confirm(Time now, Member& member);
  void discount_silence(Time now, Time deaf);
  bool was_away(Time now) const { return now - stepped_ > limits::kLease / 2; }
  // It really leads: no other member took over while this process was stopped.
  bool confirmed(Time now, const Member& member) const {
    return !was_away(now) && member.catalog()->version > unconfirmed_;
  }
  // --- leader_lease.cc
  Time lease_to_give(const meta::Catalog& catalog) const { return std::min({lease_, catalog.longest_lease(), cap_}); }
  void agree_on_lease(Time now, Member& member, env::Outbox& out);
  Time may_read_until(const Member& member, const meta::Node& node, const Watch& w) const;

  void watch_nodes(Time now, Member& member, const Peers& peers, env::Outbox& out);
  Time silent_from(const Watch& w) const;
  bool awaited(const meta::Catalog& catalog, NodeId joining) const;
  bool peer_waits(Time now, const meta::Catalog& catalog, const meta::Node& node) const;
  bool heard_lately(Time now, const meta::Node& node) const;
  bool serves(Time now, const meta::Catalog& catalog, const meta::Group& group) const;
  bool refuses(const meta::Node& node) const;  // its port does, so the verdict is only a matter of time
  bool speaks(Time now, NodeId id) const;
  bool all_heard(Time now, const meta::Catalog& catalog) const;
  bool last_in_sync(const meta::Catalog& catalog, const meta::Node& node) const;
  bool can_do_without(Time now, const meta::Catalog& catalog, const meta::Node& node) const;
  bool has_peer_with_room(const meta::Catalog& catalog, const meta::Node& node) const;
  void declare(Time now, Member& member, const meta::Node& node, const char* reason, bool forced, env::Outbox& out);
  std::vector<Hearing> hearings(Time now, const meta::Catalog& catalog) const;
  void watch_cuts(Time now, const meta::Catalog& catalog);
  bool replaceable(Time now, const meta::Catalog& catalog, const meta::Node& node, Time silent_since, env::Outbox& out);
  void start_cluster(Time now, Member& member, env::Outbox& out);
  // Of the nodes that a restart may use, at one of its two stages.
  struct Attendance {
    std::vector<NodeId> ready;
    std::vector<NodeId> absent;  // may have the rows that are needed, or still read their files
  };
  using Readiness = std::function<std::optional<bool>(const meta::Node&, const wire::Heartbeat&)>;  // nothing: not yet
  Attendance attendance(Time now, const meta::Catalog& catalog, const Readiness& is_ready) const;
  bool suffices(Time now, const meta::Catalog& catalog, const Attendance& nodes, Epoch epoch, env::Outbox& out);
  std::optional<Epoch> choose_restart_epoch(Time now, const meta::Catalog& catalog, env::Outbox& out);
  void restart_cluster(Time now, Member& member, env::Outbox& out);
  void wait_until(Time now, std::string text, Time until, env::Outbox& out);
  const wire::Heartbeat* joining_report(
      const meta::Node& node) const;  // nullptr: it is not joining, or has sent no heartbeat
  std::set<NodeId> not_waited_for(const meta::Catalog& catalog) const;
  void want_members(Time now, Member& member, const Peers& peers);
  void add_zones(const meta::Catalog& catalog, std::vector<WantedMember>* wanted);

  Time stepped_ = 0;             // the last step
  Time woke_ = 0;                // the last step after a pause that was long enough for an election
  Time reading_at_ = 0;          // when the environment last looked for input, without hold_input
  Time deaf_at_ = 0;             // the last step long after that
  Version unconfirmed_ = 0;      // end of the log after a pause of this process: a committed entry after it shows
                                 // that a majority still follows this leader
  Time since_ = kNever;          // leading since; kNever = not leading
  std::uint64_t number_ = 0;     // Catalog::leader_number of this term
  Version first_version_ = 0;    // of the catalog in this term
  Time earlier_reads_end_ = 0;   // when the read leases of earlier leaders have run out
  Time lease_ = limits::kLease;  // as configured, like the next three
  Time no_group_wait_ = kNever, partial_wait_ = kNever, partitioned_wait_ = kNever;
  Time longest_ = limits::kLease;  // of the catalog
  Time wanted_ = 0;                // the last lease_ ..
  Time wanted_since_ = 0;          // .. and since when
  Time cap_ = kNever;              // limit on new leases: a shorter maximum was proposed, and may be in the log
  meta::RequestId lease_request_;  // AllowLease, proposed
  std::map<NodeId, Watch> watched_;
  std::set<NodeId> cut_off_;  // they get no lease (control/cuts.h)
  Time cut_since_ = kNever;
  std::map<NodeId, Report> reports_;
  std::map<std::uint64_t, NodeId> holders_;  // raft id -> node, of those seen
  std::map<std::uint64_t, Time> lost_;       // raft id of a management server -> when its link broke
  std::set<std::uint64_t> leaving_;          // raft ids of management servers; until they return
  std::map<NodeId, std::uint32_t> refused_;  // node -> incarnation whose port refused
  Time start_asked_ = kNever;                // since when only nodes without a group are missing
  meta::RequestId start_request_;
  Time start_retry_ = 0;
  Time restart_since_ = kNever;  // since when a node is there that could be restored from its disk
  meta::RequestId restart_request_;
  std::map<NodeId, NodeId> zones_;  // meta::Layout::zones_of_votes()
  std::uint64_t zones_generation_ = 0;
  Waiting waiting_;
  std::optional<wire::RestartTarget> target_;
  bool keep_votes_ = false;
  bool holds_placements_ = false;
  bool diskless_ = false;
};

}  // namespace ndb::control
