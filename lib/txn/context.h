// What the classes of a worker share: time, epoch and catalog of the step under way, the links to send on, and how much
// work the step has done. It owns neither rows nor transactions, and knows none of the classes that use it.
#pragma once
#include <algorithm>
#include <deque>
#include <memory>
#include <string>

#include "base/check.h"
#include "base/histogram.h"
#include "base/work.h"
#include "env/machine.h"
#include "meta/catalog.h"
#include "engine/memory.h"
#include "wire/inspection.h"
#include "txn/node_memory.h"
#include "txn/monitoring/traffic_meter.h"
#include "wire/messages.h"

namespace ndb::txn {

class DeferredReads;

// Stands for the link of the transactions that a worker runs for itself. Their replies go to Context::self.
inline constexpr env::LinkId kOwnLink = UINT32_MAX;

struct WorkerOptions {
  NodeId node = 0;
  WorkerId worker = 0;
  std::uint64_t memory_bytes = 0;  // DataMemory divided by the number of workers
  Time lock_wait = 0;              // how long an operation waits for a row lock
  Time inactive = kNever;          // how long a transaction may be idle
  store::Memory::Ahead memory_ahead;
  std::uint32_t tables_at_once = limits::kMetaTablesAtOnce;  // whose roles change in one step
  bool accepts_older_epoch = false;                          // than the last one that its files know to be durable
  std::uint32_t slice_rows = limits::kSliceRowsMin;          // fewer, for tests: every slice ends after so many rows
  wire::Process process{};
  std::shared_ptr<NodeMemory> node_memory{};  // null: it is the only worker
};

struct WorkerCounters {
  std::uint64_t reads = 0, writes = 0, commits = 0, aborts = 0, lock_waits = 0, scans = 0, scanned_rows = 0;
  std::uint64_t stream_records = 0, copied_rows = 0, fetched_rows = 0, moved_rows = 0;
  std::uint64_t lookup_calls = 0, lookup_keys = 0, lookup_rows = 0;
  std::uint64_t redo_bytes = 0, checkpoint_bytes = 0, checkpoint_waits = 0;  // as in wire::Meters
  // How long requests of clients took here, from their arrival to the step that answers them: plain reads; requests of
  // transactions that lock, write or involve other nodes; batches of scans. Without the wait for a durable epoch.
  Histogram read_time, transaction_time, scan_time;
  Histogram service_times() const {  // without scans
    Histogram all = read_time;
    return all += transaction_time;
  }
};

// The views that the open transactions follow. The barriers of jobs wait for the oldest one.
class OpenViews {
 public:
  void begin(View v);
  void end(View v);
  void advance(View* v, View newest) {
    end(*v);
    *v = newest;
    begin(newest);
  }
  View oldest(View current) const { return open_.empty() ? current : open_.front().view; }

 private:
  struct Open {
    View view;
    std::uint64_t transactions;
  };
  std::deque<Open> open_;
};

struct Context {
  explicit Context(const WorkerOptions& o)
      : node(o.node),
        worker(o.worker),
        tables_at_once(o.tables_at_once),
        accepts_older_epoch(o.accepts_older_epoch),
        slice_rows(o.slice_rows),
        lock_wait(o.lock_wait),
        inactive(o.inactive) {}

  const NodeId node;
  const WorkerId worker;
  const std::uint32_t tables_at_once;
  const bool accepts_older_epoch;
  const std::uint32_t slice_rows;
  Time lock_wait;
  Time inactive;
  bool before_images = false;  // changes carry the old row, for feeds

  // ---- time
  Time now = 0;
  Epoch epoch = 1;
  Epoch top = 0;      // the highest epoch of any record that it has appended or received
  Epoch visible = 0;  // a peer round has found all changes up to this epoch in all replicas
  void enter(Epoch e) {
    epoch = std::max(epoch, e);
    out->epoch = std::max(out->epoch, e);
  }
  bool guards_epochs = false;  // nobody may learn of a change before its epoch is closed (reads/closed_epochs.h)
  Time serve_until = 0;        // the lease
  Time read_until = 0;         // the read lease, which ends no later; between the two, requests wait
  bool stopping = false;       // new transactions go elsewhere, and commits are answered when they are durable
  bool serving() const { return now < serve_until; }
  bool has_read_lease() const { return now < read_until; }
  // A read lease that covers a message's arrival is enough, even if it has ended since.
  bool awaits_read_lease(Time arrival) const { return arrival >= read_until && serving(); }
  // A node that is late by more than this will be declared dead, or is in a cluster without a leader.
  Time longest_delay() const { return catalog->longest_silence() + 2 * kSecond; }
  bool awaits_lease() const { return !serving() && serve_until != 0 && now < serve_until + longest_delay(); }
  // Since when the requests of this step may have waited.
  Time arrival() const { return out->input_since != 0 ? std::min(out->input_since, now) : now; }
  Time next_round = 0;                                // of periodic work
  Time continue_at = kNever;                          // background work that was interrupted
  Time report_waits_at = kNever;                      // deadlocks.h
  static constexpr Time kPause = 100 * kMicrosecond;  // for other work
  void continue_soon() { continue_at = std::min(continue_at, now + kPause); }

  // ---- catalog: this node's, which may lag behind
  std::shared_ptr<const meta::Catalog> catalog = std::make_shared<meta::Catalog>();
  // Every replica has the role that the catalog gives it. Until then no transaction begins, and the worker vouches for
  // neither the catalog nor an epoch.
  bool roles_settled = true;
  bool in_sync(NodeId n) const;
  struct Member {
    NodeId node = 0;
    WorkerId worker = 0;
    auto operator<=>(const Member&) const = default;
  };
  std::vector<Member> members() const;  // the workers of the nodes in sync that are in a group, ascending
  // A writer obeys the rules of this view, which the node has not reached. One that it never reaches is forgotten.
  void writer_is_ahead(View view) {
    rules_ahead = writers_are_ahead() ? std::max(rules_ahead, view) : view;
    rules_ahead_until = now + limits::kClientDeadline;
  }
  bool writers_are_ahead() const { return rules_ahead > catalog->view && now < rules_ahead_until; }
  View rules_ahead = 0;
  Time rules_ahead_until = 0;
  struct Home {  // the primary of a fragment
    bool exists = false;
    NodeId node = 0;  // 0 = there is none
    WorkerId worker = 0;
  };
  Home home(FragmentRef ref) const;

  // ---- links
  env::Outbox* out = nullptr;
  Writer* self = nullptr;       // messages to this node's own workers
  env::LinkId links[256] = {};  // to data nodes
  std::uint32_t links_lost[256] = {};
  std::uint32_t link_number(NodeId n) const { return links_lost[n] + 1; }  // of the present link, or the next
  bool can_reach(NodeId n) const { return n == node || links[n] != 0; }
  Writer& writer(env::LinkId link) {
    static_assert(env::kSelf == 0 && static_cast<std::int32_t>(kOwnLink) < 0);
    return static_cast<std::int32_t>(link) <= 0 ? *self : out->link(link);
  }
  Writer& writer_to(NodeId n) {
    NDB_CHECK(can_reach(n));
    return n == node ? *self : out->link(links[n]);
  }
  // Sends a message of fixed layout; one to a node that cannot be reached is dropped.
  template <class Body>
  void send(NodeId to, WorkerId to_worker, wire::Type type, const Body& body) {
    if (!can_reach(to)) return;
    Writer& w = writer_to(to);
    const std::size_t at = wire::begin_message(w, type, to_worker, worker);
    w.put(body);
    wire::end_message(w, at);
  }
  // The same with a list behind its head.
  template <class Head, class Item>
  void send(Member to, wire::Type type, const Head& head, const std::vector<Item>& items) {
    if (!can_reach(to.node)) return;
    Writer& w = writer_to(to.node);
    const std::size_t at = wire::begin_message(w, type, to.worker, worker);
    w.put(head);
    w.raw(Bytes(reinterpret_cast<const char*>(items.data()), items.size() * sizeof(Item)));
    wire::end_message(w, at);
  }
  void answer_call(env::LinkId link, std::uint32_t request, Error error, Bytes result = {});
  void log(env::Severity severity, std::string text) { out->log(severity, std::move(text)); }

  // ---- work
  // This step has done so much that background work has to wait for the next one.
  bool step_full() const { return work::meter.units - step_began >= kStepFull; }
  // Of a large transaction's changes in one record. In tests, small transactions play large ones.
  std::size_t piece_bytes() const { return slice_rows < limits::kSliceRowsMin ? 16 * slice_rows : 256u << 10; }
  std::size_t state_bytes() const {
    return std::max<std::size_t>(piece_bytes() / 4, 24);
  }  // the same for the state of a replica
  // Far more than any ordinary client asks for at once.
  bool step_overfull() const { return work::meter.units - step_began >= 8 * limits::kStepWorkMax; }
  static constexpr std::uint64_t kStepFull = 8192;  // units of work (base/work.h)
  std::uint64_t step_began = 0;
  std::size_t step_results = 0;  // bytes that branches have read in this step
  class TableGate* gate = nullptr;
  class HeldMessages* held = nullptr;
  class Fences* fences = nullptr;
  class ClosedEpochs* closed = nullptr;
  class LockHistory* lock_history = nullptr;  // null unless it is recording
  // Replicas with a later Replica::precedence_view admit only replays. It is at its maximum if there are none.
  View replayed_view = kAllReplayed;
  static constexpr View kAllReplayed = UINT64_MAX;
  Time replays_awaited_until = 0;     // by planned work, unless all claimants catch up before
  DeferredReads* deferred = nullptr;  // for requests that wait for a data file, or for a commit
  WorkerCounters counters;
  TrafficMeter traffic;
  OpenViews views;
  std::uint32_t open = 0;      // branches and coordinations that are open
  bool out_of_memory = false;  // a change that must be applied found no memory: the node has to stop
};

}  // namespace ndb::txn
