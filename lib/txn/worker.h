// The worker machine of a data node: it owns the replicas of some fragments outright (I1) and runs the transactions
// that touch them, as coordinator, as participant, as primary and as backup. Pure: its inputs are messages, time and
// new catalogs; its output goes straight into the links' frame buffers.
//
// This class only assembles the ones that do the work, and delivers to them. Each owns its state:
//
//   ClientRequests ─┬─▶ Coordinator ──▶ Participant ──▶ LockTable, RangeLocks      transactions
//   Scans           └──────────────────────┘ │
//                                            ▼
//   RowMoves (lib/reorg) ───────────▶ Replication ──▶ Persistence      records: to the backups, to the disk
//                                       │     ▲
//                        RecordEffects ◀┘     └── Takeover, FillSender, FillReceiver      roles, joining replicas
//
//                                       └──▶ ChangeRecorder ──▶ BackupWriter    what is committed, for backups
//   Snapshots ──▶ ClosedEpochs, Keeper, Holds, SettledEpochs            one moment of the cluster, for clients
//   Precedence ──▶ LockHistory                                          replays lock first at a new primary
//   Deadlocks                                                           cycles of waits for locks, across workers
//   Counters                                                            AUTO_INCREMENT numbers, for clients
//   DroppedIndexes                                                      writes wait until all workers know of one
//   FileServer                                                          redo and backups, for clients
//   DiskData                                                            data files: reads, cleaning, repairs
//   Inspector                                                           figures and locks, for ndbinfo
//   Surveyor                                                            load and open transactions, for operators
//
//   below all of them: Replicas (the rows), IndexBuilder, Compactor, Context (time, catalog, links, work)
//
// A write at the primary: lock, check, append to the fragment's stream, send to all in-sync replicas; when all have
// acknowledged, it is committed, visible to readers and answered (I5). Transactions on one fragment are one stream
// record. Others are prepared in each stream; the decision is one record in the anchor's stream, the anchor being the
// fragment of the first operation, whose primary coordinates.
#pragma once
#include <memory>
#include <utility>
#include <vector>

#include "txn/backup/backup_writer.h"
#include "txn/backup/change_recorder.h"
#include "txn/commit/client_requests.h"
#include "txn/commit/clients.h"
#include "txn/maintenance/compactor.h"
#include "txn/context.h"
#include "txn/commit/coordinator.h"
#include "txn/commit/counters.h"
#include "txn/locks/deadlocks.h"
#include "txn/maintenance/disk_data.h"
#include "txn/commit/dropped_indexes.h"
#include "txn/backup/file_server.h"
#include "txn/replication/fill_receiver.h"
#include "txn/replication/fill_sender.h"
#include "txn/maintenance/index_builder.h"
#include "txn/monitoring/inspector.h"
#include "txn/commit/held_messages.h"
#include "txn/commit/participant.h"
#include "txn/commit/precedence.h"
#include "txn/redo/persistence.h"
#include "txn/commit/record_effects.h"
#include "txn/redo/redo_space.h"
#include "txn/replicas.h"
#include "txn/replication/replication.h"
#include "txn/replication/row_moves.h"
#include "txn/redo/row_restorer.h"
#include "txn/reads/row_leases.h"
#include "txn/reads/scans.h"
#include "txn/reads/snapshots.h"
#include "txn/monitoring/surveyor.h"
#include "txn/locks/fences.h"
#include "txn/locks/table_gate.h"
#include "txn/replication/takeover.h"

namespace ndb::txn {

class Worker {
 public:
  explicit Worker(const WorkerOptions& options);
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  // ---- every call happens between begin() and end(): one step of the node
  void begin(Time now, env::Outbox& out, Writer& self);  // self: messages to this node's own workers
  void end();                                            // writes stream records and acknowledgements into the frames
  // Brings the rows of the first kFetchedTogether of these messages into the cache.
  static constexpr std::size_t kFetchedTogether = 32;
  void prefetch(std::span<const wire::Message> messages) const;
  // `from`: the data node that sent it; 0 = a client (its link tells which).
  void on_message(const wire::Message& m, env::LinkId link, NodeId from) {
    if (static_cast<wire::Type>(m.type) == wire::Type::execute) return requests_.on_execute(m, link);
    on_other_message(m, link, from);
  }
  void on_time();  // call when wake() is reached
  void on_disk(std::uint64_t tag, int status);
  Time wake() const;
  void set_catalog(std::shared_ptr<const meta::Catalog> catalog);
  void client_up(env::LinkId link, std::uint64_t session, NodeId api_node,
                 std::shared_ptr<const env::Identity> identity = {}, wire::PublicId id = 0) {
    clients_.up(link, session, api_node, std::move(identity), id);
  }
  void client_down(env::LinkId link);
  void node_up(NodeId node, env::LinkId link);
  void node_down(NodeId node);
  void set_epoch(Epoch e) { context_.epoch = e; }
  Epoch epoch() const { return context_.epoch; }
  void note_visible(Epoch e) { context_.visible = e; }
  // The ends of the lease and of the read lease. Between them, the caller must hold the messages of clients back.
  void serve_until(Time lease_end, Time read_lease_end = kNever) {
    context_.serve_until = lease_end;
    context_.read_until = std::min(lease_end, read_lease_end);
  }
  void set_lock_wait(Time t) { context_.lock_wait = t; }
  void set_inactive(Time t) { context_.inactive = t; }
  void set_before_images(bool on) { context_.before_images = on; }
  void set_memory(std::uint64_t bytes) { replicas_.set_memory(bytes); }
  void set_stopping(bool on) { context_.stopping = on; }   // orderly shutdown: new transactions go elsewhere
  void set_stopping_alone(bool on) { stops_alone_ = on; }  // without a drain, while the cluster goes on
  // Restores rows from the disk, a bounded piece per call; true when done.
  bool recover_some();

  // ---- queries of the node
  const meta::Catalog& catalog() const { return *context_.catalog; }
  const WorkerCounters& counters() const { return context_.counters; }
  Replica* replica(FragmentRef ref) const { return replicas_.find(ref); }
  bool admits() const { return context_.serving() && !context_.stopping && roles_settled(); }        // new transactions
  bool quiet() const { return context_.open == 0 || (context_.stopping && has_only_replayable()); }  // safe to stop
  // The view of the oldest open transaction; the catalog's view when none is older.
  View oldest_open() const {
    return std::min(context_.views.oldest(context_.catalog->view), participant_.oldest_orphan());
  }
  bool out_of_memory() const {
    return context_.out_of_memory;
  }  // for a change that must be applied: the node must stop
  std::uint64_t unacknowledged_bytes() const { return space_.unacknowledged(); }
  bool has_room_for_planned() const { return space_.has_room_for_planned(); }
  bool roles_settled() const { return context_.roles_settled; }
  bool filled() const {
    const bool is_saved = !persistence_.owes_checkpoint() && !persistence_.has_unsaved_tables();
    return has_all_rows() && is_saved && !index_builder_.is_busy() && !replicas_.value_log().places().creating();
  }
  bool recovered() const { return persistence_.recovered() && !index_builder_.builds_recovered(); }
  int filled_percent(std::set<NodeId>* from) const { return fill_receiver_.filled_percent(from); }
  const std::vector<std::pair<NodeId, std::uint32_t>>& awaited() const { return fill_sender_.awaited(); }
  Epoch durable_wanted() const;  // the newest epoch that a client or a checkpoint waits for; 0 = none

  // ---- parts with an interface of their own for the node
  Replicas& replicas() { return replicas_; }
  const Replicas& replicas() const { return replicas_; }
  Persistence& persistence() { return persistence_; }
  const Persistence& persistence() const { return persistence_; }
  DiskData& disk_data() { return disk_data_; }
  const DiskData& disk_data() const { return disk_data_; }
  Replication& replication() { return replication_; }
  Clients& clients() { return clients_; }
  const Clients& clients() const { return clients_; }
  Coordinator& coordinator() { return coordinator_; }
  Snapshots& snapshots() { return snapshots_; }
  const Snapshots& snapshots() const { return snapshots_; }
  DrainGate& drains() { return drains_; }
  const DrainGate& drains() const { return drains_; }
  Surveyor& surveyor() { return surveyor_; }
  BackupWriter& backup() { return backup_; }
  const BackupWriter& backup() const { return backup_; }
  bool is_indexing() const { return !index_builder_.is_idle() || persistence_.has_unsaved_tables(); }
  std::vector<TableId> indexing() const;  // as in wire::Heartbeat
  const FileServer& files() const { return files_; }
  RowMoves& moves() { return moves_; }
  const RowMoves& moves() const { return moves_; }

 private:
  void on_other_message(const wire::Message& m, env::LinkId link, NodeId from);
  void on_client_message(const wire::Message& m, env::LinkId link);
  bool has_all_rows() const { return roles_settled() && !out_of_memory() && fill_receiver_.filled(); }
  bool has_only_replayable() const;
  void follow_view();
  void collect_reads();

  Context context_;
  Replicas replicas_;
  IndexBuilder index_builder_;
  Compactor compactor_;
  Persistence persistence_;
  RedoSpace space_;
  ChangeRecorder recorder_;
  Replication replication_;
  Clients clients_;
  Participant participant_;
  Coordinator coordinator_;
  RowMoves moves_;
  FillSender fill_sender_;
  FillReceiver fill_receiver_;
  Takeover takeover_;
  RecordEffects effects_;
  RowRestorer restorer_;
  Counters numbers_;
  DroppedIndexes dropped_;
  TableGate gate_{context_, replicas_, clients_, participant_, coordinator_};
  Fences fences_{context_, clients_, participant_, coordinator_};
  ClientRequests requests_;
  Snapshots snapshots_;
  DrainGate drains_{context_, clients_, coordinator_, snapshots_};
  HeldMessages held_{context_, replicas_, clients_, participant_, drains_, std::bind_front(&Worker::on_message, this)};
  Precedence precedence_{context_, replicas_, clients_};
  Deadlocks deadlocks_{context_, participant_};
  RowLeases row_leases_{context_, replicas_, clients_, participant_};
  Scans scans_;
  BackupWriter backup_;
  FileServer files_;
  Inspector inspector_;
  Surveyor surveyor_{context_, replicas_, clients_, persistence_, participant_, coordinator_, snapshots_, deadlocks_};
  DiskData disk_data_;
  bool stops_alone_ = false;
};

}  // namespace ndb::txn
