// What data nodes tell management servers about their clients and their load (docs/internals/PROTOCOL.md, "Activity").
#pragma once
#include "base/hash.h"
#include "env/use.h"
#include "wire/client_names.h"

namespace ndb::wire {

// Operators know a client, a transaction, a snapshot or a table lock by twelve digits. They are a hash, because a
// client's session is its secret.
using PublicId = std::uint64_t;
inline constexpr PublicId kPublicIdMin = 100'000'000'000, kPublicIdEnd = 10 * kPublicIdMin;
inline PublicId public_id(std::uint64_t owner, std::uint64_t number) {
  const std::uint64_t both[] = {owner, number};
  const std::uint64_t hash = block_hash(Bytes(reinterpret_cast<const char*>(both), sizeof both));
  return kPublicIdMin + hash % (kPublicIdEnd - kPublicIdMin);
}
inline PublicId id_of_client(std::uint64_t session) { return public_id(session, 0); }
inline PublicId id_of_transaction(TxnId t) { return public_id(t.session, t.number); }
inline PublicId id_of_snapshot(PublicId client, Epoch epoch) { return public_id(client, epoch); }
inline PublicId id_of_table_lock(std::uint64_t session, std::uint64_t lock) { return public_id(~session, lock); }

struct ClientInfo {
  PublicId id = 0;
  NodeId node = 0;
  std::string address, certificate;  // as the data node sees them
  ClientName name;
  bool connected = false;
  NDB_FIELDS(id, node, address, certificate, name, connected)
};

// ---- every second

struct Traffic {
  std::uint64_t reads = 0, writes = 0, scanned_rows = 0, lock_waits = 0;
  NDB_FIELDS(reads, writes, scanned_rows, lock_waits)

  std::uint64_t load() const { return reads + writes + scanned_rows; }
  void add(const Traffic& other) {
    reads += other.reads;
    writes += other.writes;
    scanned_rows += other.scanned_rows;
    lock_waits += other.lock_waits;
  }
};

struct FragmentTraffic {
  TableId table = 0;
  FragmentId fragment = 0;
  Traffic traffic;
  std::uint32_t samples = 0, key_samples = 0;  // of operations by key; at least so many of them had `key`
  std::string key;                             // as text
  NDB_FIELDS(table, fragment, traffic, samples, key_samples, key)
};

// Of a worker or of the node's own machine, since the start of the process.
struct Meters {
  std::uint64_t at_ms = 0;  // by the node's clock
  env::ThreadUse thread;
  std::uint64_t redo_bytes = 0, checkpoint_bytes = 0;  // written; backups count as checkpoints
  std::uint64_t disk_waits = 0, busy_steps = 0;        // that have put a checkpoint off, or all background work
  NDB_FIELDS(at_ms, thread, redo_bytes, checkpoint_bytes, disk_waits, busy_steps)
};

struct LoadReport {
  static constexpr Type kType = Type::load_report;
  Meters meters;
  std::uint64_t period_ms = 0;
  std::vector<FragmentTraffic> fragments;  // the busiest of the period
  Traffic others;
  NDB_FIELDS(meters, period_ms, fragments, others)
};

// What troubles an SQL server, or whom a metadata lock waits for.
struct ServerNote {
  bool is_trouble = false;
  std::string sentence;
  bool is_notable = false;  // a health check mentions it, although it is no trouble
  NDB_FIELDS(is_trouble, sentence, is_notable)
  friend auto operator<=>(const ServerNote&, const ServerNote&) = default;
};

// Also as soon as one comes or goes.
struct SqlServers {
  static constexpr Type kType = Type::sql_servers;
  std::vector<ClientInfo> servers;
  std::vector<ServerNote> notes{};
  NDB_FIELDS(servers, notes)
};

// ---- when asked

inline constexpr std::uint32_t kSurveyItemsMax = 1000;

struct Survey {
  static constexpr Type kType = Type::survey;
  std::uint32_t request = 0;
  bool of_workers = false;        // each answers with a WorkerSurvey; otherwise the node, with a NodeSurvey
  std::uint32_t most = 0;         // items of each list; 0 asks for the links instead
  std::vector<PublicId> clients;  // which the node describes besides
  NDB_FIELDS(request, of_workers, most, clients)
};

enum class Stage : std::uint8_t { idle, running, preparing, committing };

struct OpenTransaction {  // at its coordinator
  PublicId id = 0, client = 0;
  SqlUser user;
  Stage stage = Stage::idle;
  std::uint64_t age_ms = 0, idle_ms = 0, operations = 0, pending_operations = 0;
  NDB_FIELDS(id, client, user, stage, age_ms, idle_ms, operations, pending_operations)
};

struct OpenBranch {
  PublicId transaction = 0, client = 0;
  TableId table = 0;
  std::uint64_t locks = 0, bytes = 0;
  NDB_FIELDS(transaction, client, table, locks, bytes)
};

struct LockWait {
  PublicId waiter = 0, holder = 0;  // no waiter: it has just given up
  TableId table = 0;
  std::uint64_t waited_ms = 0;
  std::string key;  // as text; empty for a range
  NDB_FIELDS(waiter, holder, table, waited_ms, key)
};

struct OpenSnapshot {
  PublicId client = 0;
  SnapshotUsers::Item item;
  NDB_FIELDS(client, item)
};

struct HeldVersions {
  Epoch epoch = 0;
  std::uint64_t bytes = 0;
  NDB_FIELDS(epoch, bytes)
};

struct Deadlock {
  struct Member {
    PublicId transaction = 0, client = 0;
    TableId table = 0;  // in which it waited for the next member
    NDB_FIELDS(transaction, client, table)
  };
  static constexpr std::size_t kKept = 10, kMembersMax = 16;
  std::uint64_t when_s = 0;
  std::vector<Member> members;  // the victim first
  NDB_FIELDS(when_s, members)
};

struct IndexLookups {
  TableId table = 0;
  std::uint64_t index = 0;    // meta::OrderedIndex::id
  std::uint16_t columns = 0;  // so many of its first columns had one value
  std::uint64_t count = 0;
  NDB_FIELDS(table, index, columns, count)
};

struct PeerLinks {  // the open links to one node; 0: to all clients without a node id
  NodeId node = 0;
  std::uint64_t connects = 0, backlog_bytes = 0;
  std::string address;
  env::LinkUse total;
  NDB_FIELDS(node, connects, backlog_bytes, address, total)
};

struct WorkerMemory {  // in bytes
  std::uint64_t transactions = 0, old_versions = 0, old_versions_max = 0, redo_buffer = 0, redo_buffer_max = 0;
  NDB_FIELDS(transactions, old_versions, old_versions_max, redo_buffer, redo_buffer_max)
};

struct WorkerSurvey {
  static constexpr Type kType = Type::worker_survey;
  std::uint32_t request = 0;
  std::vector<OpenTransaction> transactions;
  std::vector<OpenBranch> branches;
  std::vector<LockWait> waits;
  std::vector<OpenSnapshot> snapshots;
  std::uint64_t left_out = 0;  // transactions and snapshots
  std::vector<HeldVersions> versions;
  std::vector<Deadlock> deadlocks;
  std::vector<IndexLookups> lookups;
  std::vector<PeerLinks> links;
  WorkerMemory memory;
  Meters meters;
  NDB_FIELDS(request, transactions, branches, waits, snapshots, left_out, versions, deadlocks, lookups, links, memory,
             meters)
};

struct NodeSurvey {
  static constexpr Type kType = Type::node_survey;
  std::uint32_t request = 0;
  std::vector<ClientInfo> clients;
  std::uint64_t clients_left_out = 0;
  std::vector<PeerLinks> links;
  // How long its start took until it was admitted, had read its files, and served, as far as it has come.
  std::vector<std::uint64_t> start_ms;
  Meters meters;
  NDB_FIELDS(request, clients, clients_left_out, links, start_ms, meters)
};

// ---- ending something

struct Kill {
  static constexpr Type kType = Type::kill;
  std::uint32_t request = 0;
  PublicId id = 0;
  bool dry_run = false;
  NDB_FIELDS(request, id, dry_run)
};

struct Killed {  // from the node, and from each of its workers
  static constexpr Type kType = Type::killed;
  std::uint32_t request = 0;
  std::uint64_t transactions = 0;
  std::uint64_t committing = 0;  // transactions that were left to complete
  std::vector<Epoch> snapshots;
  bool client = false;
  NDB_FIELDS(request, transactions, committing, snapshots, client)
};

}  // namespace ndb::wire
