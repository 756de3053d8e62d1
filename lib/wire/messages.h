// Every message on a frame link. Hot ones (execute .. stream_ack) have fixed heads that are copied as they are,
// followed by variable parts; the others are written with Writer and read with Reader. docs/internals/PROTOCOL.md
// describes the exchanges.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/errors.h"
#include "base/ids.h"
#include "wire/frame.h"
#include "env/identity.h"
#include "wire/disk_report.h"

namespace ndb::wire {

inline constexpr std::uint32_t kProtocolVersion = 4;

enum class Type : std::uint16_t {
  // --- links; to worker kControl
  hello = 1,    // first message each way: Hello
  refused = 2,  // u16 error, text: the link is closed after it
  // --- metadata log, process to process
  member = 10,        // bytes of control::Member, opaque
  get_catalog = 11,   // u32 request, u64 have: answered with catalog when the version is newer than `have`
  catalog = 12,       // u32 request, u64 version, encoded meta::Catalog (empty = not newer)
  heartbeat = 13,     // data node -> leader: Heartbeat
  heartbeat_ok = 14,  // leader -> data node: HeartbeatOk
  node_order = 15,    // leader or mgmd -> data node: NodeOrder
  node_report = 16,   // data node -> asker: u32 request, text (key=value lines)
  epoch_order = 17,   // leader -> data node: EpochOrder
  epoch_report = 18,  // data node -> leader: EpochReport
  relay = 19,  // data node -> mgmd -> data node without a link: u64 to, u64 from (raft ids), bytes of control::Member
  statistics = 20,   // data node -> management servers: Statistics (wire/statistics.h)
  certificate = 21,  // data node -> management servers: wire/certificates.h
  alive = 22,        // between data nodes, every second; empty
  // --- links between the workers of two data nodes: wire/worker_links.h
  worker_link_offer = 23,
  worker_link_hello = 24,
  worker_link_state = 25,
  // --- client <-> whoever reads its link
  client_heartbeat = 26,  // wire/client_lease.h
  // --- client -> data node; a call, like those below
  table_lock = 27,  // wire/table_lock.h
  // --- data node -> client, after its hello
  client_rights = 28,  // wire/client_rights.h
  // --- client <-> worker
  execute = 30,        // Execute, ops
  execute_reply = 31,  // ExecuteReply, results
  scan = 32,           // ScanRequest, filter bytes
  range = 33,          // RangeRequest, filter bytes, two places
  scan_batch = 34,     // ScanBatch, rows: u32 bytes, image
  range_batch = 35,    // RangeBatch, a place, rows as in scan_batch
  outcome = 36,        // u32 request, u64 session, u64 number, u32 table, u16 fragment, u64 hash of the first key: what
                       // became of it? u8 1 = is it durable? u64 epoch of the last answer 3, or 0; u32 its age in s
  outcome_reply =
      37,  // u32 request, u8: 0 ask again · 1 committed · 2 aborted for good · 3 committed, and durable when
           // the epoch is: ask again; u16 error: why 0; u64 view; u64 epoch of 3
  // Calls: each begins with u32 request and is answered with call_reply.
  feed_state = 38,    // u64 epoch wanted durable, u64 time of the reader's epoch, u64 that epoch: FeedState, History
  redo_read = 39,     // u64 position, u32 bytes at most, u8 feature level: RedoExtent, bytes of the redo log
  backup_read = 40,   // u64 offset, u32 bytes at most, u64 backup, u8 worker, [u16 node]: u64 size of the part, bytes
  call_reply = 41,    // u32 request, u16 error, then the result or a sentence
  snapshot = 42,      // wire/snapshot.h
  journal_read = 44,  // u64 event, u32 table, u8 level: a JournalPage, then events or identities (meta/journal.h)
  lookup = 45,        // wire/lookup.h
  backup_write = 46,  // u64 offset, u64 backup, u8 worker, u16 node, u8 last, bytes of a copy of that part: empty
  counter = 48,       // wire/counter.h
  table_users = 49,   // wire/table_lock.h
  // --- coordinator <-> participant
  branch_execute = 50,
  branch_reply,
  branch_prepare,
  branch_prepared,
  branch_commit,
  branch_abort,
  branch_done,
  branch_ask,
  branch_answer,
  branch_give_up,
  // --- replication streams
  stream = 70,
  stream_ack,
  stream_resume,
  fill_request,
  fill_rows,
  fill_ack,
  fill_end,
  copy_confirmed,
  stream_relay,
  // --- reorganisation
  move_rows = 90,
  move_ack,
  sums_request,
  sums_reply,
  job_order,
  job_report,
  // --- alterations
  pass_report = 100,  // data node -> management servers: PassReport (wire/pass_report.h)
  // --- Disk Data, between the workers of a node group
  row_wanted = 110,  // txn::RowWanted
  row_offered,       // u64 request, the image or nothing
  disk_pressure,     // u8 0: the sender's data files do not keep up
  // --- between all workers
  view_note = 120,  // u64 the sender's view, u64 a view that it waits for, or 0 (txn/commit/dropped_indexes.h)
  round,            // txn/reads/keeper.h
  round_answer,
  holds,
  waits,  // txn/locks/deadlocks.h
  waits_wanted,
  wait_broken,
  // --- client -> data node: wire/client_names.h
  client_name = 140,
  transaction_user,
  snapshot_users,
  // --- data node <-> management server: wire/activity.h
  load_report,
  sql_servers,
  survey,
  worker_survey,
  node_survey,
  kill,
  killed,
  // --- SQL server -> data node; calls: servers/messages.h
  server_probe = 160,
  server_report,
  fence_state,  // to a worker, empty: FenceState (wire/client_names.h)
  // --- management server <-> registrar
  guest_claims,
  guest_verdicts,
  // --- client -> data node; a call with meta::NoteTriggers, answered like table_lock
  note_triggers = 166,
  // --- the proposer of planned work <-> data nodes -> management servers: wire/drain.h
  drain_orders = 170,
  drain_reports,
  drain_notes,
  // --- client <-> worker: wire/replay.h
  replay = 180,
  caught_up,
  lost_release,
  view_news,
  lost_notice,
  // --- between data nodes
  peer_progress = 190,  // wire/peer_progress.h
  // --- between the workers of a node group: txn/reads/settled_epochs.h
  settled_wanted,
  settled,
  // --- data node -> management servers
  node_health = 198,  // wire/node_health.h
  // --- client -> worker; calls
  row_lease = 200,  // wire/row_lease.h
  store_epoch,      // u64 the client's view: empty, when no restart can undo the present epoch
};

// All that a client may send after its hello, and the right that it needs. Other messages from clients are dropped.
struct ClientMessage {
  Type type;
  const char* name;
  env::Right right;
  const char* scope;
};
inline constexpr ClientMessage kClientMessages[] = {
    {Type::get_catalog, "get_catalog", env::Right::observe, ""},
    {Type::client_heartbeat, "client_heartbeat", env::Right::observe, ""},
    {Type::execute, "execute", env::Right::read, "on each table; write to change or lock rows"},
    {Type::scan, "scan", env::Right::read, "on the table"},
    {Type::range, "range", env::Right::read, "on the table"},
    {Type::lookup, "lookup", env::Right::read, "on the table"},
    {Type::counter, "counter", env::Right::read, "on the table; write to take numbers"},
    {Type::table_lock, "table_lock", env::Right::write, "on each table"},
    {Type::note_triggers, "note_triggers", env::Right::write, "on mysql.ndb_objects"},
    {Type::table_users, "table_users", env::Right::observe, ""},
    {Type::server_probe, "server_probe", env::Right::read, ""},
    {Type::server_report, "server_report", env::Right::read, "write on each table that it locks"},
    {Type::fence_state, "fence_state", env::Right::observe, ""},
    {Type::outcome, "outcome", env::Right::read, "on the table"},
    {Type::feed_state, "feed_state", env::Right::read, "on all tables"},
    {Type::redo_read, "redo_read", env::Right::read, "on all tables"},
    {Type::backup_read, "backup_read", env::Right::read, "on all tables"},
    {Type::backup_write, "backup_write", env::Right::operate, ""},
    {Type::snapshot, "snapshot", env::Right::read, "on each table that it reads"},
    {Type::journal_read, "journal_read", env::Right::read, "on all tables"},
    {Type::client_name, "client_name", env::Right::observe, ""},
    {Type::transaction_user, "transaction_user", env::Right::observe, ""},
    {Type::snapshot_users, "snapshot_users", env::Right::observe, ""},
    {Type::replay, "replay", env::Right::read, "as execute"},
    {Type::caught_up, "caught_up", env::Right::read, ""},
    {Type::lost_release, "lost_release", env::Right::read, ""},
    {Type::row_lease, "row_lease", env::Right::read, "on the table"},
    {Type::store_epoch, "store_epoch", env::Right::read, ""},
};
constexpr env::Right right_for(Type type) {
  const auto found = std::ranges::find(kClientMessages, type, &ClientMessage::type);
  return found == std::end(kClientMessages) ? env::Right::join : found->right;
}

// --- links ---

enum class PeerKind : std::uint8_t { data = 0, api = 1, mgm = 2 };
struct Hello {
  std::uint32_t protocol = kProtocolVersion;
  std::uint64_t cluster_id = 0;  // 0 = does not know yet
  std::string cluster_name;      // empty = does not know yet
  PeerKind kind = PeerKind::api;
  NodeId node = 0;  // 0 = an API client without an id
  std::uint64_t raft_id = 0;
  std::uint32_t incarnation = 0;  // API clients: the highest feature level they know; 0 = 8 or lower
  std::uint64_t session = 0;      // API clients: their TxnId::session; servers: the highest feature level they know
  std::uint16_t port = 0;         // where it listens for frame links; 0 = it does not
  std::uint8_t workers = 0;
  std::uint64_t view = 0;  // of the sender's catalog
  // From an API client: 1 + the only worker that this link is for; 0 = for all. From a data node to a client: the
  // number of workers that take links of their own. Omitted from the encoding when it is 0.
  std::uint8_t worker_links = 0;
  // Added to the `session` of a server whose cluster has not had its first start.
  static constexpr std::uint64_t kUnstarted = std::uint64_t{1} << 32;
  std::uint64_t feature_level() const { return session == 0 ? 1 : session % kUnstarted; }  // of a server
  bool of_started_cluster() const { return cluster_id != 0 && (session & kUnstarted) == 0; }
};
void encode(Writer& w, const Hello& h);
bool decode(Reader& r, Hello* h);

// What a data node, or a worker of it, has done for the running backup (meta/backup.h).
enum class BackupStage : std::uint8_t {
  none = 0,   // nothing to do
  failed,     // `error`, `detail`
  recording,  // changes, since `epoch`
  copying,    // rows, too
  copied,     // its rows; nothing in the copies is later than `epoch`. It goes on recording changes
  written,    // all of it is on disk
};
struct BackupProgress {
  std::uint64_t backup = 0;
  std::uint32_t attempt = 0;
  BackupStage stage = BackupStage::none;
  Epoch epoch = 0;
  std::uint64_t rows = 0, changes = 0, bytes = 0;  // so far
  Error error = Error::ok;
  std::string detail;
  friend bool operator==(const BackupProgress&, const BackupProgress&) = default;
};

// What the leader must know of a node before it releases a leaving member (control/member_changes.h).
struct Handover {
  bool owes_checkpoint = false;      // its files cannot restore its rows yet
  Epoch feed_position = UINT64_MAX;  // of the slowest change feed that reports to it, if any
};

struct Heartbeat {
  NodeId node = 0;
  std::uint32_t incarnation = 0;
  std::uint64_t sent = 0;    // sender's clock, ns; echoed: the lease runs from here
  Version version = 0;       // catalog version applied
  View oldest_open = 0;      // no transaction of an older view is open
  Epoch restored = 0;        // joining: 1 + the epoch that its files restored exactly; 0 = none
  Epoch durable_wanted = 0;  // a client or checkpoint waits for this epoch; 0 = none
  std::uint64_t memory_used = 0, memory_total = 0;
  std::uint64_t rows = 0;             // in primary fragments
  std::uint8_t phase = 0;             // start phase for display, 0..101
  std::uint8_t percent = 0;           // of what it is doing
  std::uint32_t left_s = 0;           // until that is done, as an estimate; 0 = unknown
  std::string doing;                  // "fetching rows from node 1"; of a serving node: what is wrong with it
  std::uint32_t longest_step_us = 0;  // of the last minute or two, of any of its threads
  std::string longest_step;           // the same in words
  std::vector<NodeId> nowait;         // not in sync: nodes that a cluster start need not wait for (--nowait-nodes)
  // In sync: joining nodes whose acknowledgements its writers wait for already, and members in sync that it has not
  // heard for seconds. Omitted from the encoding when there are none.
  std::vector<NodeId> awaited;
  std::vector<NodeId> clients;  // ids of connected API nodes; most clients have none. Omitted as well
  BackupProgress backup;        // omitted while there is none
  // Tables with ordered indexes that are not complete here, ascending; only 0 = more than kIndexingTold. Omitted as
  // well
  std::vector<TableId> indexing;
  static constexpr std::size_t kIndexingTold = 32;
  DiskReport disk;                   // omitted while its version is 0
  std::optional<Handover> handover;  // only while some member is leaving its group, and with `reach`
  // Joining, once it has looked through its redo logs: 1 + the latest epoch that they restore. 0 = they cannot vouch
  // for the last acknowledged commit.
  std::optional<Epoch> reach;
};
void encode(Writer& w, const Heartbeat& h);
bool decode(Reader& r, Heartbeat* h);

// No node is in sync in this view, and the cluster will restart at this epoch.
struct RestartTarget {
  Epoch epoch = 0;
  View view = 0;
};

struct HeartbeatOk {
  std::uint64_t sent = 0;      // echoed
  std::uint64_t lease_ns = 0;  // the node may serve until its own `sent` + this
  std::uint64_t leader_number = 0;
  std::uint32_t left_s = 0;  // of what follows
  bool in_vain = false;      // all members of a node group are there, none with its rows
  std::string waiting;       // what a start of the cluster waits for: "for node 2 (StartPartialTimeout)"
  std::optional<RestartTarget> target;
};
void encode(Writer& w, const HeartbeatOk& h);
bool decode(Reader& r, HeartbeatOk* h);

// Closing an epoch, step by step (docs/internals/PROTOCOL.md). A node answers a step when its condition holds there.
enum class EpochStep : std::uint8_t {
  // It is in a later epoch, and every decision it made up to this one is visible at all participants.
  enter = 1,
  // Every replica of its primaries' fragments has applied what was in the streams when all had entered.
  make_visible = 2,
  flush = 3,  // all that is on its disk
};
struct EpochOrder {
  std::uint64_t round = 0;
  Epoch epoch = 0;  // to be closed
  EpochStep step = EpochStep::enter;
  std::uint64_t time_ms = 0;  // flush: since 1970, by the leader's clock; no decision of the epoch is later
  View view = 0;              // in which the round began
  // Only with the step `enter`:
  bool must_be_new = false;  // no round of an earlier view may have entered this epoch or a later one
  bool has_joiner = false;   // a joining node takes part, so there are no more peer rounds in this view
};
void encode(Writer& w, const EpochOrder& o);
bool decode(Reader& r, EpochOrder* o);
struct EpochReport {
  NodeId node = 0;
  std::uint32_t incarnation = 0;
  std::uint64_t round = 0;  // 0: a joining node asks to take part in the next rounds
  Epoch now = 0;            // the epoch that the node is in
  Epoch filled = 0;         // enter: it can close no earlier epoch, as when its peers have filled it in this one
  EpochStep step = EpochStep::enter;
  bool is_visible = false;  // enter: if every node says so, the step make_visible has nothing left to do
};
void encode(Writer& w, const EpochReport& o);
bool decode(Reader& r, EpochReport* o);

enum class OrderKind : std::uint8_t {
  stop = 1,
  restart = 2,
  restart_initial = 3,
  start = 4,
  leaving = 5,  // the sender shuts down: a management server gives up its vote; a data node is drained
  set_parameter = 6,
  report = 7,
  complaint = 8  // to management servers: why the sender is about to exit
};
struct NodeOrder {
  OrderKind kind = OrderKind::report;
  std::uint32_t request = 0;
  std::string text;  // set_parameter: name=value; report: tables or now; complaint: a sentence
};
void encode(Writer& w, const NodeOrder& h);
bool decode(Reader& r, NodeOrder* h);

// --- client <-> worker. All structs below go over the wire as they are: no padding, little-endian.
#pragma pack(push, 1)

// A step of a transaction. `execute` goes to the worker that is primary for the first operation's key: it becomes the
// coordinator. begin|commit in one message = the whole transaction (one shot): the fast path.
enum ExecuteFlags : std::uint8_t {
  kBegin = 1,
  kCommit = 2,
  kAbort = 4,
  kKeepGoing = 8,    // a failing operation fails alone; without it the first failing write aborts the transaction
  kDurable = 16,     // answer when the commit's epoch is durable
  kWithView = 32,    // the operations are followed by u64: the view whose rules they obey (meta::Table::rules_view)
  kBrief = 64,       // the next request follows at once, unless the client hangs: the transaction may not idle for long
  kWithSteps = 128,  // wire/steps.h
};
// How a request waits for locks.
enum WaitFlags : std::uint8_t {
  kPatient = 1,      // until it is a deadlock's victim, or its client gives up
  kGiveUp = 2,       // no request, and no answer: the waits of the one under way end with lock_wait_timeout
  kPrepareLate = 4,  // no branch is prepared while another one may wait
  kResends = 8,      // if it follows outdated rules, it is refused without effect, and its transaction stays open
  kRetried = 16,     // the library runs the whole transaction, perhaps for another one that waits (wire/drain.h)
  kLocked = 32,      // of a commit: its writes have their locks already, so all branches may prepare at once
  kDirect = 64,      // wire/direct.h
  kReport = 128,     // the same; no request, and no answer
};
inline bool is_about_catalog(Error e) {  // the refusals for kResends
  return e == Error::stale_view || e == Error::not_ready || e == Error::no_such_table;
}

struct Execute {
  std::uint32_t request;  // echoed in the reply; chosen by the client, except for kReplayable (wire/replay.h)
  std::uint8_t flags;
  std::uint8_t reserved;  // WaitFlags
  std::uint16_t operations;
  std::uint64_t number;  // TxnId::number; the session is the link's
};
static_assert(sizeof(Execute) == 16);

enum class Op : std::uint8_t {
  read = 1,  // committed image, no lock, never waits
  read_shared = 2,
  read_exclusive = 3,
  insert = 4,   // payload = image; row_exists when there is one
  update = 5,   // payload = patch (store/row.h); no_such_row when there is none
  replace = 6,  // payload = image; no_such_row when there is none
  write = 7,    // payload = image; insert or replace
  remove = 8,   // no_such_row when there is none
};
enum OperationFlags : std::uint8_t {
  kPlanned = 1,   // this transaction also does what follows from the write (client/constraints/write_plan.h)
  kNoWait = 2,    // a row that others have locked gives lock_timeout at once; an insert then fails, a read does not
  kIfExists = 4,  // removing a row that is not there is no error
  kFollows = 8,   // a write that begins when the other operations of its request have their locks
  // Of reads:
  kAbsent = 16,      // if there is no such row, its key is locked
  kRange = 32,       // it has no key, and its payload names the rows to lock (wire/range_lock.h)
  kFailsAlone = 64,  // lock_wait_timeout is its result, and the other operations go on
  kSettled = 128,    // without a lock, as the only operation: it waits while a commit is visible in part
  // Of locking reads. Instead of reading, it cancels one earlier locking read of its key and kind. The lock keeps the
  // mode that the others need, unless the transaction has written the row.
  kUnlock = 4,
  // Of read_exclusive: it fails with verify_failed unless the row is its payload.
  kExpected = 8,
};
struct Operation {
  Op kind;
  std::uint8_t flags;
  std::uint16_t key_bytes;
  std::uint32_t payload_bytes;
  std::uint32_t table;
  std::uint64_t hash;  // key_hash of the distribution key
  // then key, then payload
};
static_assert(sizeof(Operation) == 20);

enum class TxnState : std::uint8_t {
  open = 0,
  committed = 1,
  aborted = 2,
  unknown = 3,
  undone = 4
};  // undone: steps.h
struct ExecuteReply {
  std::uint32_t request;
  Error error;  // why it was aborted, or of the first failed operation
  TxnState state;
  std::uint8_t stalled;   // 1: redo_full stands for disk_stalled
  std::uint16_t results;  // one for each operation of the request that was executed, in order
  std::uint16_t reserved2;
  std::uint64_t view;  // the node's: with stale_view or not_ready the client compares and refreshes
};
static_assert(sizeof(ExecuteReply) == 20);
struct OpResult {
  Error error;
  std::uint16_t reserved;
  std::uint32_t bytes;  // reads: the row image follows
};
static_assert(sizeof(OpResult) == 8);

// Each request of a scan carries its position in a fragment (docs/internals/PROTOCOL.md, section 9). To read all
// batches as of one moment, it also asks for a cursor at the node, which is named by link, scan number and fragment.
enum CursorUse : std::uint8_t {
  kNoCursor = 0,        // the rows as they are
  kOpenCursor = 1,      // the same; unless this batch is the last, a cursor stays open
  kContinueCursor = 2,  // the rows as they were then
  kCloseCursor = 3,     // no rows and no answer; in a ScanRequest, also for a range
  kInSnapshot = 4,      // the rows of a snapshot, whose name ends the request (wire/snapshot.h); no cursor stays open
};
struct ScanRequest {
  std::uint32_t request;
  std::uint32_t table;
  std::uint16_t fragment;
  std::uint16_t batch_rows;    // 0 = the server's choice
  std::uint64_t view;          // Distribution::view of the table in the client's catalog
  std::uint64_t cursor;        // opaque; 0 at the beginning, then that of the last batch
  std::uint32_t filter_bytes;  // store/filter.h, after this
  std::uint8_t flags;          // kScanCountOnly
  std::uint8_t cursor_use;     // CursorUse
  std::uint8_t scan_number;
  std::uint8_t reserved;  // the high byte of the scan's number (wire/scan_number.h)
};
static_assert(sizeof(ScanRequest) == 36);
inline constexpr std::uint8_t kScanCountOnly = 1;  // no images; the matches are only counted
// Instead of rows one description of the fragment: u64 rows, u16 indexes, for each u64 id, u16 columns, and for each
// column an f64: how many different values it has in proportion to the rows, together with the columns before it.
inline constexpr std::uint8_t kScanSummary = 2;
inline constexpr std::uint8_t kScanUncommitted = 4;  // only rows that open transactions are writing
inline constexpr std::uint8_t kScanRetired = 8;      // the table may be retired
struct ScanBatch {
  std::uint32_t request;
  Error error;
  std::uint16_t reserved;
  std::uint32_t rows;
  std::uint32_t scanned;  // rows examined
  std::uint64_t cursor;   // where the next batch begins; store::kScanEnd = this was the last
  std::uint64_t view;
};
static_assert(sizeof(ScanBatch) == 32);

// The rows of a fragment between two places of an ordered index (store/sort_order.h). The answer says how far it
// went, and the next request begins there.
enum RangeFlags : std::uint8_t {
  kRangeDescending = 1,   // from the second place back to the first
  kRangeBehindFirst = 2,  // behind all rows that begin with the bytes of the first place, not before them
  kRangeBehindLast = 4,
};
struct RangeRequest {
  std::uint32_t request;
  std::uint32_t table;
  std::uint16_t fragment;
  std::uint16_t batch_rows;    // 0 = the server's choice
  std::uint64_t view;          // Distribution::view of the table in the client's catalog
  std::uint64_t index;         // meta::OrderedIndex::id
  std::uint32_t filter_bytes;  // after this, then the bytes of the two places
  std::uint16_t first_bytes;
  std::uint16_t last_bytes;
  std::uint8_t flags;       // RangeFlags
  std::uint8_t cursor_use;  // as in ScanRequest
  std::uint8_t scan_number;
  std::uint8_t reserved;  // the high byte of the scan's number (wire/scan_number.h)
};
static_assert(sizeof(RangeRequest) == 40);
struct RangeBatch {
  std::uint32_t request;
  Error error;
  std::uint16_t place_bytes;  // after this: the sort key of the last row examined; none = the range has ended
  std::uint32_t rows;
  std::uint32_t scanned;  // rows examined
  std::uint64_t view;
};
static_assert(sizeof(RangeBatch) == 24);

struct FeedState {
  Version version;  // of the node's catalog, which the next two and the history come from
  View view;
  Epoch durable;
  Epoch epoch;            // the worker's
  std::uint64_t time_ms;  // since 1970
};
// No bytes follow if the position that was asked for is outside [begin, end).
struct RedoExtent {
  std::uint64_t begin, end;
  Epoch durable;  // if the log has the end of this epoch at all, it is before `end`
};
#pragma pack(pop)

}  // namespace ndb::wire
