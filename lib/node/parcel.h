// Messages between a node and its workers (worker_part.h). With one worker the worker obeys each directive at once, in
// the node's step; with more, directives travel in parcels, and a worker is a machine of its own that lags behind the
// node.
//
//   Node --ToWorker: directives, and messages of peers and clients, in the order in which the node saw them-->
//   WorkerPart Node <--FromWorker: what it says on links, and to the other workers; then its state--------------------
//   WorkerPart
//
// A worker obeys in order, so its state is the one it would have in the node's thread, only later. What the node
// promises to others for its workers (heartbeats, reports of epochs and jobs, "in sync", "leaving") it reads from their
// states. Each state says which directives the worker had received, so a promise is never ahead of the workers. For
// links, `heard` also identifies output that a worker wrote for an earlier holder of a link's number.
//
// A client whose Hello names a worker has its link to that worker alone. The directive `client_here` keeps its place in
// the order of all directives; what the node has read of the link by then goes with it or before, and the socket goes
// with that parcel. So the worker sees the link's messages in order, and nothing of the number's earlier holders after
// them. A later epoch in these messages moves the worker to that epoch by itself; its parcels tell the node before
// anything else.
//
// Links to workers of other data nodes (route.h) come last in their parcel, and only while their node is up. So a
// worker gets them between the directives `node_up` and `node_down` of the connection that they belong to.
#pragma once
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "env/machine.h"
#include "meta/catalog.h"
#include "node/route.h"
#include "reorg/messages.h"
#include "txn/worker.h"

namespace ndb::node {

struct Directive {
  enum class Kind : std::uint8_t {
    messages,   // from `link` and `node` (0 = a client): bytes [a, b) of the parcel; backlog = unsent bytes of the link
    client_up,  // link, session a, wire::PublicId b, node
    client_here,   // the same; its link comes with this parcel (env::Parcel::links)
    client_down,   // link
    node_up,       // node, link
    node_down,     // node
    catalog,       // the node obeys this one from here on
    state,         // a: bits of State
    lease,         // serve until a; the read lease ends at b
    memory,        // a bytes
    lock_wait,     // a ns
    inactive,      // a ns
    heartbeats,    // of clients: every a ns
    old_rows,      // a: changes carry before images
    epoch_step,    // step a of closing epoch b: Status::epoch_done becomes `number` when it is done here
    peer_step,     // the same in a peer round, with PeerStatus::done
    peer_stored,   // a peer round has stored epoch a
    peer_closure,  // `closure` holds for all nodes in view a
    target,        // a: wire::RestartTarget::epoch
    no_new,        // if a is 1, no new transactions: the node is about to stop; if b is 1, at once and alone
    stored,        // an order to its disk has ended: tag a, status
    report_on,     // table a: its fragments are in the reports that follow; b: so are its buckets
    report,        // report your counters, and those fragments; the reports before number a are answered
    survey,        // wire::Survey with the request `number` from `link`, for a items
    kill,          // wire::Kill likewise, of the id a; b: it is a dry run
    drains,        // all their orders
  } kind = Kind::messages;
  NodeId node = 0;
  env::LinkId link = 0;
  int status = 0;
  std::uint64_t a = 0, b = 0;
  std::uint64_t number = 0;
  std::shared_ptr<const env::Identity> identity{};  // of a client
  std::uint64_t backlog = 0;
  std::uint64_t time_ms = 0;  // epoch_step: as in wire::EpochOrder
  wire::Closure closure{};
  std::shared_ptr<const meta::Catalog> catalog = nullptr;
  std::shared_ptr<const wire::DrainOrders> drains = nullptr;
};

enum State : std::uint64_t {
  kJoined = 1,      // admitted: the disk may be read
  kInSync = 2,      // checkpoints may be written
  kDamaged = 4,     // some worker's files are: no worker continues with its own
  kStalled = 8,     // commits do not become durable: no new writes
  kTimesDisk = 16,  // it may be slow: probe it when it is idle
};

// What peer_rounds.h needs to know of a worker.
struct PeerStatus {
  Epoch wanted = 0;  // to be stored, for commits that wait
  std::uint64_t done = 0;
  bool is_visible = false;
  View view = 0;  // of `closure`
  wire::Closure closure{};
  friend bool operator==(const PeerStatus&, const PeerStatus&) = default;
};

// A consistent state: all values are of the same moment.
struct Status {
  std::uint64_t heard = 0;  // the node's directives up to this mark
  Version version = 0;      // of its catalog
  View oldest_open = 0;
  Epoch durable_wanted = 0;
  Epoch filled_epoch = 0;
  Epoch restored = 0;
  Epoch flushed = 0;                        // joining: as in meta::NodeInSync
  std::optional<Epoch> reach, recovers_to;  // txn::RecoveryTarget
  std::uint64_t epoch_done = 0;
  PeerStatus peer;
  std::uint64_t flush_awaited = 0;     // the tag of the oldest one
  std::uint64_t data_files_stall = 0;  // txn::DiskData::stall()
  std::uint64_t fetched_rows = 0;
  std::uint32_t own_links = 0;                            // of clients
  std::uint32_t peer_links = 0;                           // in use, to workers of other nodes
  std::vector<std::pair<NodeId, std::uint32_t>> awaited;  // joining nodes, as of txn::Worker
  std::vector<TableId> indexing;                          // tables with unfinished ordered indexes
  std::vector<wire::DrainReport> drains;
  std::vector<wire::DrainNote> drain_notes;
  bool filled = false;
  bool epoch_is_visible = false;  // wire::EpochReport::is_visible
  bool quiet = false;             // it takes nothing new, and nothing is open
  bool recovered = false;
  bool damaged = false;
  bool tail_doubted = false;  // damaged, but only if no other member is in sync
  bool disk_failed = false;
  bool data_files_failed = false;
  bool disk_full = false;
  bool redo_runs_out = false;  // ... and writers will soon have to wait
  bool owes_checkpoint = false;
  bool out_of_memory = false;
  friend bool operator==(const Status&, const Status&) = default;
};

// For people; sent now and then.
struct Details {
  std::uint64_t memory_used = 0, memory_total = 0;  // the total is its share of DataMemory, which it may exceed
  std::uint64_t rows = 0;
  txn::WorkerCounters counters;
  wire::DiskReport disk;
  store::SyncTimes syncs;
  std::uint64_t unacknowledged_bytes = 0;
  std::uint64_t feed_lag_ms = 0;
  Epoch feed_position = UINT64_MAX;
  const char* recovering = "";
  int recovered_percent = 0;
  int filled_percent = 100;
  std::set<NodeId> fills_from;
  work::StepTime longest_step;  // of the thread that steps it
};

struct FromWorker;

struct ToWorker : env::Parcel {
  std::uint64_t mark = 0;
  Epoch epoch = 0;
  std::vector<Directive> directives;
  std::vector<WorkerLink> peer_links;  // they are among env::Parcel::links
  Writer bytes;
  std::vector<std::unique_ptr<FromWorker>> empties;  // buffers that go round
};

struct FromWorker : env::Parcel {
  struct Piece {
    env::LinkId link = 0;
    std::size_t begin = 0, end = 0;
  };
  unsigned answers = 0;  // answers this many ToWorkers
  Epoch epoch = 0;
  Status status;
  std::vector<Piece> pieces;  // of `bytes`: what the worker says on links
  Writer bytes;
  Writer others;  // messages to other workers of this node
  std::vector<std::pair<env::Severity, std::string>> logs;
  std::vector<WorkerLink> ended_links;  // these two as in Route::Context
  std::vector<NodeId> confused;
  bool has_details = false;
  Details details;
  bool has_backup = false;
  wire::BackupProgress backup;
  bool has_job = false;
  reorg::JobReport job;
  Writer passes;              // messages for the management servers
  std::uint64_t reports = 0;  // report directives heard
  std::string fragments;      // to the latest of them
  std::vector<std::unique_ptr<ToWorker>> empties;
};

}  // namespace ndb::node
