// The participant in transactions: it runs their branches in the fragments whose primary is here, appends their records
// and answers the coordinators, or the client itself when its whole transaction is in one fragment.
//
//   execute -> running <-> waiting (LockTable)
//                 |
//               idle -> logging -> prepared -> finishing -> gone     one branch of several
//                 |        `-> gone                                  the only branch, or the anchor's
//                gone                                                nothing was written
//
// A single write goes straight to `logging` (participant_straight.cc).
//
// A large branch stays `running` for several steps, and is `undoing` before it is gone (slice.h). Before it is
// `logging`, it is `staging` (participant_pieces.cc).
//
// A branch whose transaction is lost without a conflict is `orphaned` instead of gone (participant_orphans.cc).
//
// A transaction that is prepared is described by its entry in Replica::prepared, here as at the backups. The branch
// adds the locks that it holds at the primary that prepared it. A new primary has the entry without a branch: it needs
// no locks, since a fragment in takeover serves no requests.
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "txn/branch.h"
#include "txn/commit/clients.h"
#include "txn/context.h"
#include "txn/locks/lock_table.h"
#include "txn/commit/operations.h"
#include "txn/pool.h"
#include "txn/redo/redo_space.h"
#include "txn/replicas.h"
#include "txn/replication/replication.h"
#include "wire/direct.h"

namespace ndb::txn {

class Participant {
 public:
  Participant(Context& context, Replicas& replicas, RedoSpace& space, Replication& replication, Clients& clients);

  // A whole transaction on one fragment.
  void start(const wire::Execute& head, Bytes operations, env::LinkId link, std::uint64_t session, Replica& r);
  // The same for one write, in fewer steps. False: nothing has happened, and it needs start().
  bool write_straight(const wire::Execute& head, const RequestedWrite& write, env::LinkId link, std::uint64_t session,
                      Replica& r);
  // wire/direct.h. False: nothing has happened. REQUIRES: the operations are valid, and need neither ranges nor disks.
  bool run_direct(const wire::Execute& head, Bytes operations, const wire::DirectTarget& target, env::LinkId link,
                  Replica& r);
  void close_direct(const TxnId& t, FragmentRef ref);
  // From coordinators: branch_execute, branch_prepare, branch_commit, branch_abort, branch_answer, branch_give_up.
  void on_message(const wire::Message& m, NodeId from);

  // ---- pending operations
  void run_ready();
  void wake_loaded() { operations_.wake_loaded(); }  // those that have waited for a data file
  void expire_waits();
  void give_up(const TxnId& t, env::LinkId link);  // wire::kGiveUp, for a transaction without a coordinator
  void break_wait(const BrokenWait& w);
  // REQUIRES: it is direct, and running or waiting.
  void kill(std::uint32_t id, Error why = Error::killed);
  void continue_slices();  // of branches that execute many operations, or are being undone
  Time next_deadline() const { return locks_.next_deadline(); }

  // ---- the anchor's branch, which is next to its coordinator
  Error may_decide(std::uint32_t id, const TxnId& t) const;
  bool stalled() const { return space_.stalled(); }
  bool may_log(const Replica& r) const { return space_.admit(r, 0) == Error::ok; }
  // True: its changes have to go ahead of the decision. After begin_pieces() it answers as if it had been prepared.
  bool needs_pieces(std::uint32_t id) const;
  void begin_pieces(std::uint32_t id);
  // Appends the decision: the other participants, and this branch's own changes.
  void decide(std::uint32_t id, std::uint32_t coordination, Epoch epoch, const std::vector<FragmentRef>& participants);
  void note_relay(std::uint32_t id) { branches_[id].relayed_in = context_.epoch; }  // of the record just appended

  // ---- records of branches (RecordEffects)
  bool show(std::uint32_t id, Sequence sequence, Slice slice) { return operations_.apply(id, sequence, slice); }
  void show_straight(std::uint32_t id, Bytes image, Sequence sequence) {
    operations_.apply_straight(id, image, sequence);
  }
  void commit_straight(Replica& r, const Run& run);  // shows and answers each
  void write_committed(std::uint32_t id, Epoch epoch);
  void prepare_committed(std::uint32_t id);
  void commit_committed(std::uint32_t id);
  std::uint32_t decide_committed(std::uint32_t id);  // gives the coordination
  void withdrawn(std::uint32_t id);                  // a new primary does not have the record
  std::uint32_t decide_withdrawn(std::uint32_t id);  // gives the coordination
  void abort_unwanted();                             // resolves those whose outcome came before they were prepared
  bool put_under_writer(Replica& r, const ChangeView& c, Bytes key, Sequence sequence) {
    return operations_.put_under_writer(r, c, key, sequence);
  }

  // ---- changes around it
  void advance_views(const meta::Catalog& before);  // as the coordinator does, for the branches without one
  void client_down(env::LinkId link);
  void node_down(NodeId node);
  // This node is not the fragment's primary any more. Records in the stream stay: the new primary decides about them.
  void demote(Replica& r, Role role);
  bool finish_undoing(Replica& r, Slice slice);  // its branches in that state; false: the slice is over
  void drop_pieces(Replica& r);                  // that no record will use
  // Asks the anchors of prepared branches whose coordinator is silent.
  void ask_anchors();
  void ask_anchor(const TxnId& t, const Anchor& anchor, FragmentRef ref, std::uint32_t id = 0);
  void end_confirmed();  // branches whose coordinator has lost its link, and cannot decide any more
  bool knows(const TxnId& t) const;
  const LockTable& locks() const { return locks_; }
  const RangeLocks& ranges() const { return ranges_; }

  // ---- orphans (participant_orphans.cc)
  // The request would open a branch where an earlier number of its transaction is still in its commit.
  bool awaits_predecessor(const BranchExecute& h, const wire::Lineage& lineage);
  void tend_orphans();  // periodic
  void on_release(env::LinkId link, Bytes body);
  View oldest_orphan() const;  // the view of its transaction; at its maximum if there is none

  // ---- reads without locks (participant_visibility.cc). True: the read has to wait.
  // A commit of this epoch or an earlier one may still change the fragment, or this row of it.
  bool will_show(const Replica& r, Epoch epoch);
  bool will_show(const Replica& r, Epoch epoch, Bytes key, std::uint64_t hash);
  // Other rows of the commit that changes this one may be visible already.
  bool shows_in_part(const Replica& r, Bytes key, std::uint64_t hash) const;

  std::vector<Bytes> uncommitted_images(const Replica& r) const;  // valid until the next operation

  // ---- rows that a reorganisation moves (RowMoves)
  std::uint32_t hold_rows(Replica& r);  // a branch for share(); 0 = too many are open
  // Share-locks a row without waiting.
  LockTable::Grant share(std::uint32_t id, store::RowRef row);
  // Share-locks a row in a branch of its own. It may have to wait: row_locked is called at the end.
  bool request_row(Replica& r, Bytes key, std::uint64_t hash);
  void release_rows(std::uint32_t id);
  std::function<void(FragmentRef, std::uint32_t id, bool ok, Bytes image, Bytes key, std::uint64_t hash)> row_locked;
  // Whether a commit is under way in these buckets.
  bool commits_in(const Replica& r, std::uint16_t from, std::uint16_t to) const;
  void freeze(Replica& r, std::uint16_t from, std::uint16_t to) { operations_.freeze(r, from, to); }

  const Pool<Branch>& branches() const { return branches_; }

 private:
  void on_execute(const wire::Message& m, NodeId from);
  void on_prepare(const BranchMessage& m, NodeId from, WorkerId from_worker);
  void on_commit(const BranchMessage& m, NodeId from, WorkerId from_worker);
  void on_abort(const BranchMessage& m);
  void on_answer(const BranchMessage& m);
  void refuse_waits(std::uint32_t id, Error e);
  std::uint32_t writer_of(const Replica& r, Bytes key, std::uint64_t hash) const;
  bool may_be_decided_by(std::uint32_t id, Epoch epoch) const;
  bool may_commit_by(const Prepared& q, Epoch epoch);
  std::uint32_t open(Replica& r, const TxnId& t);
  void answers_client(Branch& branch, const wire::Execute& head, env::LinkId link);
  void close(std::uint32_t id, Branch& branch);  // it holds nothing, and is reset
  std::uint32_t find(const BranchMessage& m) const;
  std::uint32_t idle_branch(const TxnId& t, FragmentRef ref) const;
  std::uint32_t open_direct(const TxnId& t, const wire::DirectTarget& target, Replica& r);
  std::uint32_t hand_over(const TxnId& t, FragmentRef ref, std::uint32_t coordinator, std::uint16_t slot);
  void relay_prepared(std::uint32_t id);
  void write_reply(Writer& w, std::uint32_t id, Error e, bool stays) const;
  BranchMessage message_of(std::uint32_t id) const;
  Error admit_branch(const BranchExecute& h, const Replica* r, NodeId from) const;
  Error open_for(const BranchExecute& h, const wire::Lineage& lineage, NodeId from, std::uint32_t* id);
  std::uint32_t relative_in(const TxnId& origin, FragmentRef ref) const;
  void inherit(std::uint32_t id, const TxnId& heir);
  void list(std::uint32_t id);  // in open_in_
  void unlist(std::uint32_t id);
  bool is_claimed(const Branch& branch) const;
  void abandon(std::uint32_t id) { abandon(id, Slice(context_)); }  // end(), unless it becomes an orphan
  void abandon(std::uint32_t id, Slice slice);
  void announce_orphan(Branch& branch);
  bool swamped(const Branch& branch);
  void run(std::uint32_t id);
  void requests_done(std::uint32_t id);
  void await_request(std::uint32_t id, Error e);
  void append(std::uint32_t id, RecordKind kind);
  Bytes changes_of_record(std::uint32_t id);
  Error admit_record(std::uint32_t id) const;
  std::size_t piece_bytes(const Branch& branch) const;
  Error admit_piece(std::uint32_t id);
  void continue_pieces(std::uint32_t id);
  void append_piece(std::uint32_t id);
  void end_pieces(std::uint32_t id);
  bool resolve(Replica& r, const TxnId& t, bool commit, Epoch epoch);
  void fail(std::uint32_t id, Error e);  // end(), with an error reply
  // Undoes what it still holds and frees it, without a reply.
  void end(std::uint32_t id) { end(id, Slice(context_)); }
  void end(std::uint32_t id, Slice slice);
  bool undo_some(std::uint32_t id, Slice slice);
  void answer_client(std::uint32_t id, Error e, wire::TxnState state);
  void reply(std::uint32_t id, Error e, bool stays);
  void tell_coordinator(std::uint32_t id, wire::Type type, Error e = Error::ok);
  void tell_row_locked(std::uint32_t id, bool ok);

  Context& context_;
  Replicas& replicas_;
  RedoSpace& space_;
  Replication& replication_;
  Clients& clients_;
  Pool<Branch> branches_;
  LockTable locks_;
  RangeLocks ranges_{context_, branches_, locks_};
  Operations operations_;
  std::vector<std::pair<std::uint32_t, TxnId>> cut_off_;  // confirmed branches whose coordinator has lost its link
  std::vector<std::uint32_t> unwanted_;                   // prepared, and their outcome is known
  struct Branches {
    std::vector<std::uint32_t> all;
    void reset() { all.clear(); }
  };
  TxnMap<Branches> open_in_;  // of each transaction with a coordinator, and of each origin
  std::set<std::uint32_t> orphans_;
  std::deque<std::uint32_t> sliced_;       // branches that go on in the next step
  Writer changes_, held_;                  // scratch
  std::map<TableId, Time> anchor_missed_;  // dropped tables that anchored prepared transactions: since when
};

}  // namespace ndb::txn
