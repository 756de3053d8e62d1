// Carries out a reorganisation: one mover beside each worker. It reads the phase of each table from the catalog and
// does the work of that phase for every fragment whose primary is on its worker (docs/internals/REORG.md):
//
//   copying    share-locks moving rows a range at a time, sends them to their new primaries, unlocks on the answers
//   deciding   holds back writes to a few buckets at a time and compares count and checksum with the new primary's
//   cleaning   sends outcomes of transactions to the new fragments, then removes the rows that have moved
//
// A batch must not take effect once its rows are unlocked: it could bring back a row that was removed since. So a batch
// whose link breaks keeps its locks until the new primary has answered an empty one on another link. Locks that are
// lost with their primary cannot be kept, so a receiver refuses batches from before a change of primaries.
//
// It reports to the leader. A fragment with a new primary starts over: every step may be repeated.
//
// Its speed follows the clients, and what an operator has asked for: pace.h.
#pragma once
#include <map>
#include <set>
#include <vector>

#include "env/machine.h"
#include "meta/catalog.h"
#include "reorg/messages.h"
#include "reorg/pace.h"
#include "reorg/row_access.h"
#include "wire/messages.h"

namespace ndb::reorg {

// For the mover's own parts only.
inline constexpr std::size_t kBatchesMax = 4;  // ranges of one fragment, in flight
inline constexpr Time kRetry = 2 * kMillisecond;
inline constexpr std::size_t kBatchRows = 512;       // rows examined at once
inline constexpr std::size_t kWaitingRowsMax = 512;  // for their locks: each takes one of the worker's branches

class Mover {
 public:
  struct Sender {  // how a mover writes to another worker, or to its own
    virtual ~Sender() = default;
    virtual bool reachable(NodeId node) const = 0;
    virtual Writer& to(NodeId node) = 0;
  };
  Mover(NodeId node, WorkerId worker, RowAccess& rows, Sender& sender)
      : node_(node), worker_(worker), rows_(rows), sender_(sender) {}

  void set_catalog(Time now, std::shared_ptr<const meta::Catalog> catalog);
  void node_down(NodeId node);
  // True: the message was for it.
  bool on_message(Time now, const wire::Message& m, NodeId from);
  void on_row_moved(FragmentRef to, std::uint64_t tag, bool ok);
  void on_row_locked(FragmentRef from, std::uint32_t hold, bool ok, Bytes image, Bytes key, std::uint64_t hash);
  void pump(Time now);  // at the end of each step
  Time wake() const { return wake_; }
  bool working() const { return !tasks_.empty(); }
  // Fills the report to the leader. True when it has changed since the last call.
  bool report(JobReport* r);

 private:
  struct Batch {
    FragmentId to = 0;
    NodeId node = 0;          // where it was sent; 0 = it is in doubt, and the empty one is yet to be sent
    std::uint32_t hold = 0;   // the batches of one range share it
    std::uint64_t start = 0;  // cursor to go back to when it fails
    std::uint32_t rows = 0;
    std::size_t limit = 0;  // its task's rows_max at that time
    bool in_doubt = false;  // its link broke: it may still arrive
  };
  struct Task {  // one fragment whose primary is here, in one phase
    FragmentRef from;
    std::vector<FragmentId> targets;
    // How far each of them has been sent rows or outcomes. One scan serves all that are equally far.
    std::vector<std::uint64_t> cursors;
    std::uint64_t cursor = 0;  // cleaning
    std::map<std::uint64_t, Batch> batches;
    std::size_t rows_max = kBatchRows;  // it shrinks until a batch fits the receiver's share of its redo log
    std::uint32_t waiting = 0;          // rows in lock queues
    std::uint16_t lo = 0, hi = 0;       // deciding
    std::set<FragmentId> asked;         // whose answers to this attempt are awaited
    std::uint32_t attempt = 0;
    std::vector<store::BucketSum> sums;  // sums here of [lo, hi), when the others were requested
    std::uint32_t differences = 0;       // in succession, although nothing changed
    bool frozen = false;
    Time frozen_since = 0;
    std::uint64_t rows = 0;
    Sequence mark = 0;     // cleaning: the stream up to here must be visible first
    bool told = false;     // ... and the new fragments have the outcomes
    bool cleaned = false;  // ... and all removals are before the mark
    bool done = false;
    Epoch epoch = 0;  // of this node when it was done
    Error error = Error::ok;
    Time retry = 0;

    std::size_t ranges() const;  // in flight
  };
  struct Incoming {  // rows from other workers, until this stream has committed them
    NodeId node = 0;
    WorkerId worker = 0;
    MoveMessage word{};
  };

  void start_tasks(Time now);
  void start_tasks(const meta::Table& t);
  void set_pace();
  std::uint32_t movers() const;
  bool may_take_batch(Task& t);
  std::size_t under_way() const;
  void stop_tasks();
  void finish(Task& t);
  void pump_copy(Time now, Task& t);
  void send_range(Task& t, const Taken& taken, std::uint64_t start);
  void end_batch(Task& t, std::uint64_t number);
  void end_batches(Task& t);
  void send_batch(Task& t, std::uint32_t hold, std::uint64_t start, FragmentId to, std::uint32_t rows, Bytes changes);
  bool send(const Task& t, std::uint64_t number, Batch& b, Bytes changes);
  bool settle_doubts(Task& t);
  bool expects(const MoveMessage& w, NodeId from, View sent_in) const;
  bool send_outcomes(Task& t);
  void pump_verify(Time now, Task& t);
  std::uint16_t range_end(const Task& t) const;
  void verify_later(Time now, Task& t);
  void pump_clean(Time now, Task& t);
  void on_move_rows(const wire::Message& m, NodeId from);
  void on_move_ack(Time now, const wire::Message& m);
  void on_sums_request(const wire::Message& m, NodeId from);
  void on_sums_reply(Time now, const wire::Message& m);
  void fail_batch(Task& t, std::uint64_t number, Time retry);
  bool find_primary(FragmentRef f, NodeId* node, WorkerId* worker) const;
  bool ours(FragmentRef f) const;  // its primary is on this worker
  Task* task_of(std::uint64_t job, FragmentRef from);
  void wish(Time t) {
    if (t < wake_) wake_ = t;
  }

  NodeId node_;
  WorkerId worker_;
  RowAccess& rows_;
  Sender& sender_;
  std::shared_ptr<const meta::Catalog> catalog_;
  std::uint64_t job_ = 0;
  std::vector<TableId> tables_;  // that move together
  meta::Phase phase_ = meta::Phase::none;
  View view_ = 0;
  std::vector<Task> tasks_;
  std::map<std::uint64_t, Incoming> incoming_;
  std::uint64_t next_batch_ = 1;
  std::uint32_t attempts_ = 0;
  std::uint64_t next_tag_ = 1;
  Time now_ = 0;  // of the last pump()
  Pace pace_;
  Time wake_ = kNever;
  Writer scratch_;
  std::vector<FragmentId> takers_;  // of the range in scratch_
  std::vector<Writer> parts_;       // of that range, for each of them
  bool changed_ = false;
};

}  // namespace ndb::reorg
