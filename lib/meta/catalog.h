// The catalog: everything that is not a row, at one version. It is a value: built by nothing but apply() from the
// metadata log, byte-identical on every member that is at the same version (invariant I2), and handed around as
// std::shared_ptr<const Catalog>. The cost of a copy grows with the number of nodes, not of tables: tables are shared.
#pragma once
#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/errors.h"
#include "base/ids.h"
#include "meta/backup.h"
#include "meta/databases.h"
#include "meta/features.h"
#include "meta/history.h"
#include "meta/journal.h"
#include "meta/requests.h"
#include "meta/shared_map.h"
#include "meta/sql_servers.h"
#include "meta/table_change.h"
#include "meta/table_locks.h"
#include "meta/triggers.h"
#include "meta/tables.h"
#include "meta/tablespaces.h"

namespace ndb::meta {

enum class NodeType : std::uint8_t { data = 0, api = 1, mgm = 2 };  // the numbers of the management protocol

enum class NodeState : std::uint8_t {
  down = 0,  // not in the cluster: never seen, stopped, or declared dead
  joining,   // known to run, its replicas are being filled; serves nothing
  in_sync,   // holds every acknowledged write of its group (a node without a group: simply up)
};

// The unplanned end of a data node's process.
struct Outage {
  std::int64_t when_s = 0;  // since 1970
  std::uint32_t incarnation = 0;
  bool is_crash = false;  // otherwise it ran, but was declared dead
  friend bool operator==(const Outage&, const Outage&) = default;
};
inline constexpr std::size_t kOutagesKept = 10;

struct Node {
  NodeId id = 0;
  NodeType type = NodeType::data;
  std::string host;                 // from the configuration
  bool disabled = false;            // kept in reserve: configured, but ignored until enabled
  bool no_group_wish = false;       // NodeGroup=65536 in the configuration
  GroupId wished_group = kNoGroup;  // explicit NodeGroup=g at the first start
  GroupId group = kNoGroup;         // its node group
  NodeState state = NodeState::down;
  std::uint32_t incarnation = 0;  // +1 with every start that was let in: tells an old process from a new one
  std::uint64_t raft_id = 0;      // member id in the metadata log; a node that lost its files gets a new one
  std::string address;            // actual address of its port, reported at its start
  std::uint16_t port = 0;
  std::uint8_t workers = 1;
  std::uint64_t generation = 0;  // of the configuration that it runs with
  bool removed = false;          // it was taken out of a node group, and has been in none since; clients are not told
  // From kLevelWithSpares on; clients are not told.
  std::int64_t failed_s = 0;  // when it was declared dead, in seconds since 1970; 0 = it runs, or may have been stopped
  NodeId replaces = 0;        // the failed member for which it has entered its group; outside one: the reverse
  std::uint64_t host_memory = 0;  // its DataMemory, if its host decides that and the configuration does not say it
  // From kLevelWithOutages on; clients are not told.
  std::vector<Outage> outages{};      // the last ones, oldest first
  std::uint64_t last_generation = 0;  // of the configuration when it went down; 0 = it runs, or that is not known
  friend bool operator==(const Node&, const Node&) = default;
};

inline constexpr std::size_t kMembersMax = limits::kReplicasMax + 1;  // the last one serves to move a replica

// A member on its way into its group, or out of it (meta/members.h).
enum class Passage : std::uint8_t {
  none = 0,
  entering,  // it has not been in sync since it was added
  reserved,  // the same, in a place that the configuration keeps for it: it may stay down
  leaving,   // it is a primary only if no other member is in sync
};

struct Group {
  GroupId id = 0;
  std::vector<NodeId> members;  // ascending; NoOfReplicas is the goal for their number
  View view = 0;                // of the last log entry that changed members' states: the view of the group's streams
  View restarted = 0;           // of the last RestartCluster: streams restart after it
  Epoch since = 0;              // durable epoch at its creation or first fragment: all its rows are later
  View grown = 0;               // of the last log entry that made a fragment in it
  std::map<NodeId, Passage> passages{};  // of members; without `none`
  bool leaving = false;   // all tables are drained from it, so it gets no new fragment; clients are not told
  View steady_since = 0;  // not 0: since this view, only members that serve nothing have changed; clients are not told
  Epoch empty_until = 0;  // a restart at this epoch has taken the group back to `since`; clients are not told
  View primaries_view() const { return steady_since != 0 ? steady_since : view; }  // they are the same since then
  Passage passage(NodeId node) const {
    const auto i = passages.find(node);
    return i == passages.end() ? Passage::none : i->second;
  }
  // A joining member must hold all rows as of this view.
  View content_view() const { return grown > view ? grown : view; }
  friend bool operator==(const Group&, const Group&) = default;
};

// One node or the system in a configuration, with its effective values: sorted by name.
struct ConfigNode {
  NodeId id = 0;
  NodeType type = NodeType::data;
  std::string host;
  bool disabled = false;
  GroupId wished_group = kNoGroup;
  bool has_group_wish = false;
  std::map<std::string, std::string> values;
  friend bool operator==(const ConfigNode&, const ConfigNode&) = default;
};
struct StoredConfig {
  std::string text;  // as given, in the ini dialect
  std::string name;  // [system] Name
  std::uint32_t replicas = 2;
  std::map<std::string, std::string> system;
  std::vector<ConfigNode> nodes;  // ascending by id
  friend bool operator==(const StoredConfig&, const StoredConfig&) = default;
};
struct Generation {
  std::uint64_t number = 0;
  std::int64_t when_s = 0;  // seconds since 1970, the proposer's clock
  std::string who;          // user@host
  std::string source;       // file name, "set", "rollback 3"
  std::string message;
  std::shared_ptr<const StoredConfig> image;
};

enum class JobKind : std::uint8_t { reorganise = 1, alter };
enum class JobState : std::uint8_t {
  running = 0,  // one reorganisation at a time; between two lots of its tables its phase is `none`
  done,
  rolled_back,  // it ended before all its tables were where requested; `moved` of them are
  waiting,      // for earlier jobs
};

// Tables that wait for their turn, in order. Copies share the list; taking from it is cheap.
class TableQueue {
 public:
  TableQueue() = default;
  explicit TableQueue(std::vector<TableId> ids) : ids_(std::make_shared<const std::vector<TableId>>(std::move(ids))) {}
  std::size_t size() const { return ids_ == nullptr ? 0 : ids_->size() - taken_; }
  bool empty() const { return size() == 0; }
  TableId operator[](std::size_t i) const { return (*ids_)[taken_ + i]; }
  void pop() {  // REQUIRES: !empty()
    NDB_CHECK(!empty());
    if (++taken_ == ids_->size()) *this = {};
  }
  friend bool operator==(const TableQueue& a, const TableQueue& b) {
    return a.size() == b.size() &&
           (a.empty() || std::equal(a.ids_->begin() + static_cast<std::ptrdiff_t>(a.taken_), a.ids_->end(),
                                    b.ids_->begin() + static_cast<std::ptrdiff_t>(b.taken_)));
  }

 private:
  std::shared_ptr<const std::vector<TableId>> ids_;
  std::size_t taken_ = 0;
};

// How fast a job may work. What follows from it: reorg/pace.h.
struct Pace {
  std::uint64_t rows_per_s = 0;  // in the whole cluster; 0 = no limit
  std::uint32_t max_p99_us =
      0;  // slower when a hundredth of the clients' requests takes longer than this; 0 = no limit
  bool paused = false;
  friend bool operator==(const Pace&, const Pace&) = default;
};

// What a reorganisation spreads its tables over. A node holds a row twice while it goes to another of its workers.
enum class Spread : std::uint8_t { workers, only_groups };

// Where the sizes of their rows send some tables (meta/destinations.h). Copies share the list; null = it is empty.
struct Destination;
struct Destinations : std::shared_ptr<const std::vector<Destination>> {
  Destinations() = default;
  explicit Destinations(std::vector<Destination> all);
  friend bool operator==(const Destinations& a, const Destinations& b);
};

// Node groups get buckets in proportion to these (meta/weights.h).
using Weights = std::map<GroupId, std::uint64_t>;

// An ordered index gets an automatic directory, or loses it (meta/directory_table.h).
struct DirectoryChange {
  TableId table = 0;
  std::uint64_t index = 0;  // OrderedIndex::id
  bool adds = false;
  bool is_begun = false;  // an alteration has been started for it
  friend bool operator==(const DirectoryChange&, const DirectoryChange&) = default;
};

// A reorganisation takes its tables through the phases in lots of limits::kLotTables.
struct Job {
  std::uint64_t id = 0;
  JobKind kind = JobKind::reorganise;
  JobState state = JobState::waiting;
  std::vector<TableId> tables;  // those that are moving, all in the same phase
  TableQueue queue;             // those to be moved after them
  std::uint32_t total = 0;      // tables that were not where requested at the start
  std::uint32_t moved = 0;      // of them, those that are there now
  std::string table_name;       // of the first one
  std::vector<GroupId> drain;   // groups to be emptied of these tables
  Phase phase = Phase::none;
  bool resume_on_failure = false;
  Spread spread = Spread::workers;
  std::uint64_t leader_number = 0;  // `Catalog::leader_number` when it was started or resumed
  Error error = Error::ok;          // why it ends, or ended, before all was done
  std::string detail;
  std::int64_t started_s = 0;
  std::uint64_t rows_to_move = 0;  // estimate at the start
  std::uint64_t rows_moved = 0;    // so far, without the tables that are moving
  bool undoing = false;            // the moving tables are rolled back: copies are being removed
  Pace pace;
  // An alteration (docs/internals/TABLES.md) runs beside other jobs. Its `queue` has the fully replicated tables whose
  // copies follow the node groups, without `drain`, when it has ended. It has no lots, and these instead:
  TableId table = 0;
  bool copies = false;           // a reorganisation has begun it, for the copies of a fully replicated table
  View view = 0;                 // in which its present step began
  bool rows_pending = false;     // in this step a management server goes through the rows
  std::vector<TableId> retired;  // dropped at its end; after a rebuild the old version is the first
  bool spreads = false;          // its tables were built where there was room, so a reorganisation follows it
  Destinations destinations{};   // of an active reorganisation
  // What an active reorganisation has yet to do behind its last lot; the one that an alteration does for it.
  std::vector<DirectoryChange> directories{};
  bool alters() const { return kind == JobKind::alter && active(); }
  bool active() const { return state == JobState::running || state == JobState::waiting; }
  friend bool operator==(const Job&, const Job&) = default;
};

// A table that is about to be dropped or truncated. Its streams hold the decisions of the transactions that it
// anchors, so it must outlast them: it anchors no new ones, and goes when the others are complete.
struct Seal {
  View view = 0;      // in which it began
  RequestId request;  // that asked for it; the outcome of this request is not final before the seal has ended
  bool truncates = false;
  bool unchecked = false;  // SealTable::unchecked
  bool for_copy = false;   // SealTable::for_copy
  friend bool operator==(const Seal&, const Seal&) = default;
};

struct Protection;  // meta/protection.h

struct Catalog {
  Version version = 0;           // index of the last applied log entry
  View view = 0;                 // of the last entry that changed topology or a distribution
  std::uint64_t cluster_id = 0;  // drawn at the first start; in every hello
  std::string name;
  bool started = false;             // the first start of the cluster has happened (node groups exist)
  std::uint32_t replicas = 2;       // NoOfReplicas at the first start: worker() depends on it. See wanted_replicas()
  Epoch durable_epoch = 0;          // everything that was decided up to here is on the disks of all nodes in sync
  std::uint64_t generation = 0;     // of the configuration; 0 = none committed yet
  Version changed_version = 0;      // of the last entry that changed tables, groups, jobs or the generation (I3)
  std::uint64_t leader_number = 0;  // +1 each time a member becomes leader of the log
  std::uint64_t leader_raft_id = 0;
  NodeId single_user = 0;      // the only API node that is served (single user mode); 0 = all
  std::uint32_t lease_ms = 0;  // the longest lease that a leader may give; 0 = limits::kLease
  std::uint8_t feature_level = 1;
  TableId next_table = 1;
  std::uint64_t next_job = 1;
  std::uint64_t next_backup = 1;  // no lower id is free, also after the loss of a whole cluster (NodeJoins::backup)
  std::map<NodeId, Node> nodes;
  std::map<GroupId, Group> groups;
  Tables tables;
  Databases databases;
  DiskObjects disk;
  History history;
  SchemaJournal journal;                                     // clients are not told
  std::map<TableId, Seal> seals;                             // of users' tables
  std::map<std::uint64_t, Job> jobs;                         // the last 64
  std::map<std::uint64_t, Backup> backup_jobs;               // the last limits::kBackupsKept
  SharedMap<std::shared_ptr<const Generation>> generations;  // the last limits::kGenerationsKept
  TableLocks locks;
  TriggeredTables triggered{};
  std::map<std::uint64_t, std::shared_ptr<const TableChange>> changes;  // by the job that will commit them
  Requests requests;  // the last limits::kRequestIdsKept, oldest first
  SqlServers sql_servers{};
  std::shared_ptr<const Protection> protection{};  // null = nothing is stated or known; clients are not told
  // The round of durable_epoch began in this view, so data nodes may close later epochs among themselves while it lasts
  // (node/peer_rounds.h). 0 = they may not. Clients are not told.
  View peer_view = 0;

  const Node* node(NodeId id) const {
    auto i = nodes.find(id);
    return i == nodes.end() ? nullptr : &i->second;
  }
  const Group* group(GroupId id) const {
    auto i = groups.find(id);
    return i == groups.end() ? nullptr : &i->second;
  }
  const Table* table(TableId id) const { return tables.find(id); }
  const Table* table(std::string_view table_name) const { return tables.find(table_name); }
  const Generation* generation_of(std::uint64_t number) const {
    const auto* g = generations.find(static_cast<std::uint32_t>(number));
    return g == nullptr ? nullptr : g->get();
  }
  const StoredConfig* config() const {
    const Generation* g = generation_of(generation);
    return g == nullptr ? nullptr : g->image.get();
  }
  const CommandResult* outcome_of(const RequestId& id) const;
  bool awaits_seal(const RequestId& id) const;
  bool sealed(TableId id) const;  // a hidden table shares the seal of its owner
  // No lease that is still valid is longer than this.
  Time longest_lease() const {
    return lease_ms * kMillisecond > limits::kLease ? lease_ms * kMillisecond : limits::kLease;
  }
  // By then a silent node has been declared dead; until then it holds up the epochs.
  Time longest_silence() const { return longest_lease() + longest_lease() / 4; }
  const Backup* running_backup() const;    // nullptr = none
  const Job* current_job() const;          // of any kind: the one that an operator means by default
  const Job* running_job() const;          // reorganisation; nullptr = none
  const Job* next_job_to_run() const;      // the one that runs, else the first one that waits
  const Job* job_of(TableId table) const;  // that moves this table now

  // The node group that has this fragment; kNoGroup = the table or the fragment does not exist (any more).
  GroupId home(FragmentRef f) const {
    const Table* t = table(f.table);
    return t == nullptr || f.fragment >= t->distribution.groups.size() ? kNoGroup : t->distribution.groups[f.fragment];
  }
  // First in-sync member of the fragment's group in the rotation that starts at fragment mod replicas; 0 = none. In a
  // group of another size, the start depends on the table, too.
  NodeId primary(GroupId group_id, FragmentRef fragment) const;
  NodeId primary(FragmentRef f) const { return primary(home(f), f); }
  NodeId preferred_primary(const Group& g, FragmentRef fragment) const;  // when all members are in sync
  // All in-sync members but the primary, in rotation order.
  std::vector<NodeId> backups(GroupId group_id, FragmentRef fragment) const;
  // The same for no table in particular: they tell whether a group serves, but not where a row is.
  NodeId primary(GroupId group_id, FragmentId fragment) const { return primary(group_id, FragmentRef{0, fragment}); }
  std::vector<NodeId> backups(GroupId group_id, FragmentId fragment) const {
    return backups(group_id, FragmentRef{0, fragment});
  }
  // The worker that owns this fragment's replica on that node.
  WorkerId worker(const Node& n, FragmentId fragment) const {
    return static_cast<WorkerId>((fragment / replicas) % (n.workers ? n.workers : 1));
  }
};

inline constexpr Time kLeaseMax = 60 * kSecond;  // whatever is configured

const char* name_of(NodeType t);   // "data"
const char* name_of(NodeState s);  // "in sync"
const char* name_of(JobState s);   // "rolled back"
// A readable description for logs, tests and dumps.
std::string describe(const Catalog& c);

// Whether any fragment of any table is on this group.
bool holds_fragments(const Catalog& c, GroupId group);
// The same, but new fragments of a reorganisation before its commit point do not count. They hold only copies, and the
// job is rolled back when their group is lost. From kLevelWithSpareCopies on, neither do copies of fully replicated
// tables, which are dropped then (DropCopies).
bool holds_rows_that_count(const Catalog& c, GroupId group);
// It has such copies, no rows that count, and no member in sync.
bool has_lost_copies(const Catalog& c, GroupId group);
// A fully replicated table, and what belongs to it apart from its copies. Its own fragments go only to groups that hold
// rows that count, and move only in a drain: a group that has just its copy can then be lost.
bool stays_with_other_rows(const Catalog& c, const Table& t);
// A group that holds such rows has no member in sync. No epoch becomes durable then.
bool has_lost_group(const Catalog& c);
// Its group holds such rows, and no other member is in sync: the node's files may be the only ones that have them.
bool may_hold_last_copy(const Catalog& c, NodeId node);
// The same, and the group had rows at the durable epoch: a restart may need this node's log up to that epoch.
bool may_hold_last_log(const Catalog& c, NodeId node);
bool is_young(const Catalog& c, const Group& g);  // it had no rows at the durable epoch
// A group that the running job copies rows to, before its commit point, and that has no member in sync. Only copies are
// lost, but the job cannot continue. nullptr = none.
const Group* lost_target(const Catalog& c);
std::string lost_target_text(const Group& g);
// Fragments that a new table gets on this group: by default, replicas for each worker that every member has.
std::uint32_t fragments_on(const Catalog& c, const Group& g, Balance balance = {});
bool has_table_lock(const Catalog& c, const std::string& table);
bool being_drained(const Catalog& c, GroupId g);  // it is leaving, or an active job drains it
// Those that should each have a copy of this table.
std::vector<GroupId> groups_for_copies(const Catalog& c, const Table& t, const std::vector<GroupId>& drain);
// Those of them that have none, or one that misses workers.
std::vector<GroupId> lacking_copies(const Catalog& c, const Table& t, const std::vector<GroupId>& drain);
// The distribution of a table that is created now. not_ready: no group, or one without an in-sync member.
Result<Distribution> new_distribution(const Catalog& c, const Table& t, GroupId only = kNoGroup);
// The same for a table that is not fully replicated.
Result<Distribution> new_distribution(const Catalog& c, Balance balance = {}, GroupId only = kNoGroup);
// The tables that a reorganisation moves, each with its hidden tables: `names`, or all when it is
// empty, without those that are already where requested. A moving table is among them: it may still be rolled back.
// Cheap: checks groups and workers, not buckets. A drain spreads only over groups.
Result<std::vector<TableId>> tables_to_move(const Catalog& c, const std::vector<std::string>& names,
                                            const std::vector<GroupId>& drain, Spread spread = Spread::workers);
// The distribution that a reorganisation would give this table: `groups` with the new fragments, `map`, `next`. An
// empty `next`: nothing to do. Costs a few passes over the buckets.
Result<Distribution> planned_distribution(const Catalog& c, const Table& t, const std::vector<GroupId>& drain,
                                          Spread spread = Spread::workers);

// The whole catalog as bytes: the snapshot of the metadata log, what clients fetch, what I2 compares.
void encode(Writer& w, const Catalog& c);
bool decode(Reader& r, Catalog* c);  // false: malformed
// The same in bounded steps, since there may be many tables.
class CatalogDecoder {
 public:
  // The result shares the tables that equal these, so that only the others look changed.
  explicit CatalogDecoder(const Tables& known = {}) : known_(known), next_(known_.begin()) { c_.tables = known; }
  // True: at the end, or malformed. `r` is the same reader each time, and its bytes stay.
  bool step(Reader& r, std::size_t tables_max);
  bool malformed() const { return part_ == Part::malformed; }
  Catalog take() { return std::move(c_); }

 private:
  enum class Part : std::uint8_t { head, tables, gone, generations, journal, laws, done, malformed } part_ = Part::head;
  bool fail() {
    part_ = Part::malformed;
    return true;
  }
  bool read_tables(Reader& r, std::size_t most);
  void read_jobs(Reader& r);
  std::uint8_t format_ = 0;
  std::uint32_t left_ = 0;  // of this part
  Tables known_;
  Tables::Map::Iterator next_;  // of the parts `gone` and `laws`
  std::vector<TableId> ids_;    // of the tables read
  Catalog c_;
};

// What clients need: nodes, groups, databases, tablespaces and tables. With `before`, the tables that the client has,
// only those that differ.
void encode_for_client(Writer& w, const Catalog& c, const Tables* before);
// That is this head, the ids of the tables that are gone if it is `partial`, and meta/client_tables.h.
void encode_head_for_client(Writer& w, const Catalog& c, bool partial = false);
// Encodes a few hundred more tables, and appends the blocks so far, which live as long as `tables`. True: that was all.
bool encode_ahead(const Tables& tables, std::vector<Bytes>* blocks = nullptr);
// *c: the client's previous catalog, replaced by the new one. Also reads an encoded catalog.
bool decode_for_client(Reader& r, Catalog* c);

void encode(Writer& w, const StoredConfig& image);
bool decode(Reader& r, StoredConfig* image);
std::uint64_t fingerprint(const Catalog& c);  // block_hash of the encoding

}  // namespace ndb::meta
