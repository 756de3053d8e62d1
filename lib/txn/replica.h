// One replica of one fragment on this worker: its rows, its end of the replication stream and, at the primary, the
// other replicas, which must acknowledge.
//
// The stream (PacificA's scheme: Lin, Yang, Zhang, Zhou, MSR-TR-2008-25): the primary numbers records 1, 2, 3 .. and
// sends them to every in-sync replica; a record is committed when all of them hold it. Rows change only then, in
// stream order, on the primary and the backups alike; `committed` counts a record once all of its rows have changed.
// The exception: a primary begins to show a prepared branch when it appends the commit record, because the decision is
// safe at the anchor.
//
//   committed <= acknowledged by every replica that counts <= appended       (checked wherever one of them moves)
#pragma once
#include <algorithm>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "meta/catalog.h"
#include "engine/fragment.h"
#include "txn/monitoring/fragment_counters.h"
#include "txn/outcomes.h"
#include "txn/record.h"
#include "txn/redo/state_rest.h"
#include "txn/stream_buffer.h"
#include "txn/txn_map.h"
#include "wire/row_lease.h"

namespace ndb::txn {

enum class Role : std::uint8_t {
  joining,  // being filled; not in sync
  backup,
  takeover,  // primary of this view, but the old primary's records are not resolved yet: serves no requests
  primary,
};

// Another replica of the fragment, as the primary sees it.
struct RemoteReplica {
  NodeId node = 0;
  WorkerId worker = 0;
  std::uint32_t resumed_on = 0;  // the Context::link_number on which it has said where to resume
  bool counts = false;           // writes wait for its acknowledgement
  Sequence acked = 0;
  Sequence sent_sequence = 0;  // the last record sent
  std::uint64_t sent = 0;      // position in the stream buffer after it
  Sequence told_committed = 0;
  Sequence visible = 0;  // the last record that it has acknowledged as committed and visible
};

// A transaction that is prepared in this fragment. Every replica has this entry from the commit of the "prepare" record
// to that of the "commit" or "abort" record. At the primary that prepared it, a branch holds the locks of its rows.
struct Prepared {
  Anchor anchor;
  store::SharedBuffer changes;
  std::uint32_t branch = 0;  // 0 = none: a backup, or inherited from an earlier primary
  Epoch bound = 0;           // its decision has this epoch or a later one
  bool resolved = false;     // primary: the "commit" or "abort" record is in the stream
  void set(const Anchor& a, Bytes what) {
    anchor = a;
    changes.clear();
    changes.append(what);
    branch = 0;
    bound = 0;
    resolved = false;
  }
  void reset() { set({}, {}); }
};

// A commit decision in the anchor's stream, and the participants that must apply it.
struct Decided {
  Epoch epoch = 0;
  std::vector<FragmentRef> participants;
  void reset() {
    epoch = 0;
    participants.clear();
  }
};

// What waits until a record of this primary is committed.
struct Pending {
  Sequence sequence = 0;
  std::uint32_t branch = 0;  // 0 = none
  bool straight = false;     // Branch::straight
  std::uint64_t tag = 0;     // of a row move
};

// Filling a joining replica, at the primary.
struct Fill {
  NodeId node = 0;
  std::uint64_t cursor = 0;
  std::uint64_t sent = 0, acked = 0;  // batches
  std::size_t batch_bytes = 0;
  bool first = true;
  bool done = false;
  bool some = false;  // only rows of the `wanted` buckets are sent
  std::vector<bool> wanted;
  StateRest state;  // goes before the rows
  std::uint64_t summed_ranges = 0, differing_ranges = 0;
  std::vector<store::HashRange> wanted_ranges;  // whose sums differ, and whose rows are yet to be sent
  // Rows on disk that the joining replica has asked for: u16 length and key each, from `wants_at` on.
  std::string wants;
  std::size_t wants_at = 0;
  store::Pins pins;
  Time retry_at = 0;  // one of them could not be read
};

// What a primary knows of the leases on its rows (reads/row_leases.h).
struct RowLeaseState {
  Time until = 0;           // writes wait so long
  bool is_watched = false;  // a client has asked for one
  Sequence sequence = 0;    // Replica::appended at the last such question
  Time quiet_since = 0;
  Epoch since = 0;  // of the first lease after that time; 0 = there was none
  void hold(Time now) { until = now + wire::kRowLeaseTermAtNode; }
  void disturb(Time now) {
    quiet_since = now;
    since = 0;
  }
};

struct TableState {
  std::shared_ptr<const meta::Table> table;
  store::RowShape shape;
  store::RowPacker packer;
  bool holds_word_lists = false;
  bool guarded = false;      // only clients that obey its rules may write
  Error closed = Error::ok;  // the answer to every operation: another table takes its place
  View rules_view = 0;
  store::OrderedIndexes::Orders orders{};
  std::unique_ptr<store::Placement> placement{};          // null: no column has been on disk
  std::vector<std::unique_ptr<struct Replica>> replicas;  // by fragment; null = none on this worker
};

struct Replica {
  Replica(FragmentRef r, TableState& t, store::Slab& slab, store::Memory& memory)
      : ref(r), table(t), rows(slab, memory, t.shape, &t.packer) {}

  FragmentRef ref;
  TableState& table;
  store::Fragment rows;
  GroupId group = 0;
  View made = 0;        // the view in which this worker made the replica
  View born = 0;        // the view in which the running reorganisation made this fragment; 0 = it is older
  View group_view = 0;  // the view whose roles these are: the last change of the group, or `born` when later
  Role role = Role::backup;
  NodeId primary = 0;
  WorkerId primary_worker = 0;
  FragmentCounters counters;

  // ---- stream
  Sequence appended = 0;
  Sequence committed = 0;              // and applied here, and logged
  StreamBuffer buffer;                 // records (committed, appended]
  std::vector<RemoteReplica> remotes;  // primary: the other in-sync replicas, and joining ones that are being filled
  std::deque<Pending> pending;         // ascending by sequence
  bool resumed = false;                // backup: stream_resume was sent in this view; joining: the first batch is here
  View followed = 0;                   // backup: the last view in which it followed its primary's stream
  Sequence mark = 0;                   // an epoch is closed when the records up to here are visible in all replicas
  bool shown_in_part = false;          // record committed + 1, by earlier slices (slice.h)
  std::size_t shown_bytes = 0;         // where applying its changes from their bytes resumes, also in recovery
  std::size_t recorded_bytes = 0;      // where copying them for a backup resumes, when all are applied
  Sequence late_upto = 0;              // every replica holds the records up to here, but some are not applied yet
  std::uint64_t counted = 0;           // log bytes of the buffer, as counted in RedoSpace
  bool counted_primary = false;

  // ---- transactions
  std::uint32_t branches = 0;         // that are open here
  std::uint32_t undoing = 0;          // of them, those in that state
  std::uint32_t ranged = 0;           // and those that RangeLocks knows
  std::uint32_t promised_splits = 0;  // nodes of ordered indexes that they may split
  TxnMap<Prepared> prepared;
  store::Pieces pieces;          // that are committed
  std::uint32_t stager = 0;      // primary: the branch whose pieces are in the stream; 0 = none
  std::size_t stager_bytes = 0;  // of all its changes
  Outcomes outcomes;
  TxnMap<Decided> decided;       // committed here as anchor; some participants have not confirmed it
  std::vector<TxnId> forbidden;  // primary: their decide_abort records are not committed yet
  // While buckets are compared, writes to them wait: [frozen_from, frozen_to).
  std::uint16_t frozen_from = 0, frozen_to = 0;
  std::vector<std::uint32_t> frozen_waiters;  // branches
  RowLeaseState row_lease;

  // ---- takeover
  bool tail_committed = false;  // the old primary's records are committed
  Sequence takeover_end = 0;    // ... up to here
  View takeover_view = 0;       // the view of that takeover; later records than takeover_end were appended here

  // ---- filling
  std::vector<Fill> fills;  // primary
  bool filled = false;      // joining: every row is here, and the primary waits for our acknowledgements
  std::uint64_t fill_batches = 0;
  std::optional<Sequence> held_upto;  // joining: committed records wait for the prepared transactions of its state
  std::vector<bool> refilled;         // joining: the buckets whose rows are sent; none = all
  std::uint8_t fill_percent = 0;
  bool fill_ack_held = false;  // held until there is room in the redo log
  std::string fill_wants;      // keys for the next acknowledgement, as in Fill::wants
  Time fill_asked = 0;
  std::uint32_t fill_since = 0;  // rows have not changed since this request: its answer fits
  int fill_outrun = 0;           // answers that did not

  store::Pins move_pins;        // of the batch that a reorganisation waits for
  bool logged = false;          // the redo log records that this replica exists
  std::uint64_t copies_in = 0;  // recovery: the last checkpoint to which the log has left copied rows

  // ---- backups (ChangeRecorder)
  std::uint32_t backup_number = 0;  // of the backup that the next line is about
  bool backed_up = false;           // from here

  // ---- in which ReplicaLists it is
  bool dirty = false, ack_due = false, commit_untold = false;  // Replication: something to send
  bool late = false, since_mark = false, mark_open = false;    // Replication: something to apply; marks
  bool unsettled = false;                                      // Replication: not all is visible everywhere
  bool decides = false, filling = false, in_doubt = false;     // Coordinator, FillSender, Takeover

  // The outcome of a transaction that was already answered or is forbidden. A request may arrive late, over a link that
  // its client has given up, after the client has asked for the outcome and received it.
  Outcome known_outcome(const TxnId& t) const {
    for (const TxnId& f : forbidden) {
      if (f == t) return Outcome::aborted;
    }
    return outcomes.get_final(t);
  }
  // The changes that become visible with a record.
  Bytes changes_shown_by(const RecordHead& head, Bytes body) const {
    if (drops_buckets(head)) return {};
    if (head.kind == RecordKind::rows || head.kind == RecordKind::drop) return body;
    if (head.kind == RecordKind::write || head.kind == RecordKind::decide)
      return head.pieced != 0 ? pieces.view() : store::own_changes(head, body);
    const Prepared* q = head.kind == RecordKind::commit ? prepared.find(head.txn()) : nullptr;
    return q == nullptr ? Bytes{} : q->changes.view();
  }
  // Of the changes that it holds for transactions that are not decided here.
  std::size_t prepared_bytes() const {
    std::size_t bytes = std::max(pieces.view().size(), stager_bytes);
    prepared.any([&](const Prepared& q) { return bytes += q.changes.size(), false; });
    return bytes;
  }
  bool is_primary() const { return role == Role::primary || role == Role::takeover; }
  RemoteReplica* remote(NodeId n) {
    for (RemoteReplica& p : remotes) {
      if (p.node == n) return &p;
    }
    return nullptr;
  }

  // ---- replays (precedence.h, lock_history.h)
  View primary_since = 0;    // 0: it has taken no other primary's place
  View former_view = 0;      // its predecessor has been the primary since then at least
  View primaries_view = 0;   // Group::primaries_view() as of group_view
  View precedence_view = 0;  // the last one in which transactions had to lock its rows again
};

// Replicas that need something, each once. So a step costs what there is to do, however many replicas there are.
class ReplicaList {
 public:
  explicit ReplicaList(bool Replica::*listed) : listed_(listed) {}
  void add(Replica& r) {
    if (std::exchange(r.*listed_, true)) return;
    if (next_ == all_.size()) clear();
    all_.push_back(&r);
  }
  void remove(Replica& r) {
    if (!std::exchange(r.*listed_, false)) return;
    all_.erase(std::find(all_.begin() + static_cast<std::ptrdiff_t>(next_), all_.end(), &r));
  }
  // Takes the first one off the list; null: it is empty.
  Replica* take() {
    if (next_ == all_.size()) return nullptr;
    Replica* r = all_[next_++];
    r->*listed_ = false;
    return r;
  }
  // Those for which keep(replica) is false leave the list. True: some are left. keep must not change the list.
  template <class Keep>
  bool keep_if(Keep keep) {
    std::erase_if(all_, [&, i = std::size_t{0}](Replica* r) mutable {
      return i++ < next_ || !(keep(*r) || (r->*listed_ = false));
    });
    next_ = 0;
    return !all_.empty();
  }
  // The same up to the first one that is kept.
  template <class Keep>
  bool drop_until(Keep keep) {
    while (size() != 0 && !keep(*all_[next_])) take();
    return size() != 0;
  }
  std::size_t size() const { return all_.size() - next_; }

 private:
  void clear() {
    all_.clear();
    next_ = 0;
  }
  bool Replica::*listed_;
  std::vector<Replica*> all_;
  std::size_t next_ = 0;  // those before it were taken
};

}  // namespace ndb::txn
