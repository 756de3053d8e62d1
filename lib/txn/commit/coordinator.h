// The coordinator of transactions on several fragments, and of interactive ones. It sends each operation to the primary
// of its first write target and then, for rows that are being moved, the result to the second one; then it commits.
//
//   client      coordinator = primary of the anchor      other primaries (each: its stream to its backups)
//     | execute ->|                                          |
//     |           | branch_execute (+prepare) -------------->| locks, changes, "prepare" record
//     |           |<---------------------- branch_reply -----| when all its replicas hold it
//     |           | "decide" record in the anchor's stream   |
//     |           |====== commit point: all replicas of the anchor hold the record ======
//     |           | branch_commit -------------------------->| makes it visible, "commit" record
//     |<- reply --|<------------ branch_done (visible) ------|
//     |           |<---------------------- branch_done ------| when all its replicas hold it
//     |           | "forget" record in the anchor's stream   |
//
// A failure above the line aborts the transaction (a prepared participant asks the anchor's primary, which rules out a
// late commit by a "decide_abort" record). After a failure below the line it is committed, and the new primaries
// complete it.
//
// With two replicas, the backups relay the prepared branch's answer and the branch_commit (replication_relay.cc).
//
// A participant with more rows than a slice (slice.h) sends only the second branch_done.
//
// Files: coordinator.cc has the requests, coordinator_ranges.cc their range locks, coordinator_order.cc the order of
// their locks, coordinator_direct.cc the work that goes around it, coordinator_commit.cc what follows.
#pragma once
#include <map>
#include <unordered_map>
#include <vector>

#include "txn/commit/clients.h"
#include "txn/context.h"
#include "txn/commit/coordination.h"
#include "txn/commit/participant.h"
#include "txn/pool.h"
#include "txn/replicas.h"
#include "txn/replication/replication.h"

namespace ndb::txn {

class Coordinator {
 public:
  Coordinator(Context& context, Replicas& replicas, Replication& replication, Participant& participant,
              Clients& clients);

  void on_request(const wire::Execute& head, Bytes operations, env::LinkId link, std::uint64_t session,
                  const wire::ReplayHead* replay = nullptr);
  // From participants: branch_reply, branch_prepared, branch_done, branch_ask.
  void on_message(const wire::Message& m, NodeId from);
  void on_time();                                                // periodic
  bool give_up(const TxnId& t, env::LinkId link);                // wire::kGiveUp. False: it is not coordinated here
  void on_report(const TxnId& t, env::LinkId link, Bytes work);  // wire/direct.h
  void on_lost_request(const TxnId& t, env::LinkId link, Bytes body);                     // the same
  bool admit_branch(const TxnId& t, env::LinkId link, const wire::DirectTarget& target);  // the same
  void kill(std::uint32_t n, Error why = Error::killed);                                  // REQUIRES: it is not decided

  // ---- the decide record (RecordEffects)
  void decided(std::uint32_t n);             // committed, and its changes are visible at the anchor
  void decision_withdrawn(std::uint32_t n);  // dropped here; others may hold it

  // ---- changes around it
  void client_down(env::LinkId link);
  void node_down(NodeId node);
  // Participants may have other primaries: aborts undecided transactions and sends decisions to the new ones.
  void view_changed();
  // A transaction keeps its view only if a table that it has used has changed, so barriers wait for no other.
  void advance_views(const meta::Catalog& before);
  void abort_lost();  // those that node_down() and view_changed() have had no time for
  // Completes the decisions that an earlier primary of this anchor left unfinished.
  void adopt(const Replica& r);

  // ---- outcomes
  void abandon(const TxnId& t, env::LinkId link);  // aborts it, if it is open on this link
  bool knows(const TxnId& t) const { return find_or_adopted(t) != 0; }
  // A transaction that was never seen here: a record rules out a later commit, so that the answer stays true.
  void forbid(Replica& r, const TxnId& t);
  // Every participant has confirmed the decisions made here up to e. REQUIRES: the epoch is later than e.
  bool decided_upto(Epoch e);
  // A participant may have been beyond e when it heard of one of those decisions.
  bool had_late_decision(Epoch e) const { return late_decision_in_ > e; }
  void watch_decisions(Replica& r) { deciders_.add(r); }  // a primary that has decisions, or is in takeover
  void forget(Replica& r) { deciders_.remove(r); }        // it is removed
  const Pool<Coordination>& coordinations() const { return coordinations_; }
  const Coordination* coordination_of(const TxnId& t) const;   // null: no client has it open here
  std::size_t requested() const { return requested_.size(); }  // open transactions, without adopted ones

 private:
  std::uint32_t find(const TxnId& t) const;
  std::uint32_t find_or_adopted(const TxnId& t) const;
  Error why_it_is_gone(const TxnId& t) const;
  std::uint32_t open(const TxnId& t, env::LinkId link);
  Error read_operations(Coordination& c, std::uint16_t count) const;
  bool may_repeat_lost_request(Coordination& c) const;
  Error read_steps(Coordination& c) const;
  Error plan_first_round(Coordination& c);
  bool follow_index_row(std::uint32_t n);  // coordinator_index_reads.cc
  bool plan_second_round(Coordination& c);
  std::uint16_t branch_for(Coordination& c, FragmentRef ref) const;
  void send_round(std::uint32_t n, bool second);
  void on_reply(const wire::Message& m);
  void round_done(std::uint32_t n);
  // coordinator_order.cc
  Error plan_lock_order(Coordination& c);
  bool continue_in_order(std::uint32_t n);
  void send_operations(std::uint32_t n, std::size_t begin, std::size_t end);
  void send_retractions(std::uint32_t n);
  // coordinator_ranges.cc
  std::vector<FragmentId> fragments_of_range(const Coordination& c, const RequestedOperation& o) const;
  FragmentId first_of_range(const Coordination& c, const RequestedOperation& o, FragmentId usual) const;
  bool is_lone_range_with(const Coordination& c, std::uint8_t flags) const;  // of wire::RangeLock
  void take_range_result(Coordination& c, RequestedOperation& o, FragmentId fragment, Error error, Bytes result);
  void release_gaps(std::uint32_t n);
  // coordinator_commit.cc
  void end_waits(std::uint32_t n);
  void plan_finale(Coordination& c) const;
  void relay_decision(std::uint32_t n);
  void begin_commit(std::uint32_t n);
  void on_prepared(const BranchMessage& m);
  void decide(std::uint32_t n);
  void on_done(const BranchMessage& m);
  void branch_visible(std::uint32_t n, RemoteBranch& b);
  void branch_done(std::uint32_t n, RemoteBranch& b);
  void answer_committed(std::uint32_t n);
  void finish_commit(std::uint32_t n);
  void resend_commits();
  void on_ask(const BranchMessage& m, NodeId from, WorkerId from_worker);
  void reply(Coordination& c, wire::TxnState state);
  void roll_back(std::uint32_t n);  // as its client asks
  void on_released(std::uint32_t n, std::uint32_t slot);
  void abort_branch(std::uint32_t n, std::uint32_t slot, bool keeps_locks);
  void abort(std::uint32_t n, Error e, bool tell_client);  // also releases the locks of one that only read
  void lose(std::uint32_t n, Error e, Slice& slice);
  void free(std::uint32_t n);

  Context& context_;
  Replicas& replicas_;
  Replication& replication_;
  Participant& participant_;
  Clients& clients_;
  Pool<Coordination> coordinations_;
  struct Requested {
    std::uint32_t coordination = 0;
    void reset() { coordination = 0; }
  };
  TxnMap<Requested> requested_;
  std::map<TxnId, std::uint32_t> adopted_;
  std::vector<std::uint32_t> lost_;
  std::deque<std::pair<TxnId, Error>> killed_;  // the last ones whose clients do not know it yet
  static constexpr std::uint32_t kOpenOfReaderMax = 1024;
  std::unordered_map<std::string, std::uint32_t> open_by_reader_;  // by Coordination::reader
  ReplicaList deciders_{&Replica::decides};  // primaries with decisions that are not confirmed, or in takeover
  Epoch late_decision_in_ = 0;               // the last epoch in which a decision of an earlier one has ended
  bool adopt_again_ = false;                 // there was no room for an inherited decision
  std::vector<FragmentRef> participants_;    // scratch: of a decision
};

// The operation in the request, with its key and payload.
inline wire::Operation operation_at(const Coordination& c, const RequestedOperation& o, Bytes* key, Bytes* payload) {
  const auto op = load<wire::Operation>(c.body.data() + o.at);
  *key = c.body.view().substr(o.at + sizeof op, op.key_bytes);
  *payload = c.body.view().substr(o.at + sizeof op + op.key_bytes, op.payload_bytes);
  return op;
}

// With a branch, or in the request under way.
template <class Predicate>
bool uses_any_table(const Coordination& c, const Predicate& is_wanted) {
  const auto has_branch = [&](const RemoteBranch& b) { return is_wanted(b.ref.table); };
  const auto will_follow = [&](const RequestedOperation& o) {
    return o.follows && is_wanted(TableId{load<wire::Operation>(c.body.data() + o.at).table});
  };
  return std::ranges::any_of(std::span(c.branches).first(c.branches_used), has_branch) ||
         std::ranges::any_of(c.operations, will_follow);
}

}  // namespace ndb::txn
