// The closed list of commands of the metadata log, and the one pure function that applies them. A command that is not
// allowed changes only the version and yields an Outcome with an error: refusals are decided here, in the order of the
// log, so that two racing requests have one winner.
//
// Checks common to all: a request id that was applied before yields the stored outcome again and changes nothing (I4);
// `expect_version` != 0 is refused with version_moved when tables, groups, jobs or the configuration's generation have
// changed since (I3: it is older than Catalog::changed_version, or newer than the log). While a job runs, changes of
// node groups are refused with schema_busy, and so is dropping a table that is moving; the text says which.
#pragma once
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "meta/catalog.h"

namespace ndb::meta {

// A member became leader of the log. It takes over the running jobs. Below feature level 11, this entry rolls back
// those before their commit point, unless they are marked resume_on_failure.
struct LeaderStarts {
  std::uint64_t raft_id = 0;
};
// The first entry of a new cluster, or a later configuration. `expect_generation` must be the current one. New nodes
// appear down and without a group; nodes that are gone must be down, hold no data, and leave their (empty) group first.
struct ChangeConfig {
  std::uint64_t expect_generation = 0;
  std::uint64_t cluster_id = 0;    // used when this is generation 1
  Generation generation;           // number is assigned by apply
  std::uint8_t feature_level = 1;  // used when this is generation 1
};
// A data node asks to be let in (again). Allowed when it is configured, enabled and down (or when its old incarnation
// still counts as up: this entry then first declares that one dead). `initial` = it has no rows. `empty_disk` = its
// disk has no rows: some are missing, unless its raft id is unchanged, because then nothing was durable yet.
struct NodeJoins {
  NodeId node = 0;
  std::uint64_t raft_id = 0;
  std::string address;
  std::uint16_t port = 0;
  std::uint8_t workers = 1;
  std::uint64_t generation = 0;
  bool initial = false;
  bool empty_disk = false;
  std::uint64_t backup = 0;       // the highest id of the backups in its directory; 0 = none
  std::uint64_t host_memory = 0;  // as in Node
  // From kLevelWithOutages on:
  std::int64_t now_s = 0;
  bool follows_stop = false;  // its last process has ended in good order, which the log may have missed
};
// Before the cluster's first start: all of `nodes` (joining) become members of groups (filled in the order of node ids,
// explicit wishes first) and in_sync at once, with empty tables. Refused when started already.
struct StartCluster {
  std::vector<NodeId> nodes;
};
// The node is filled: every primary has confirmed that it waits for the node's acknowledgements. Refused
// (version_moved) unless the group's view still equals `group_view` and the incarnation fits. A node without a group:
// group_view = 0. Also refused while another group that holds rows has no member in sync: all nodes are then restored
// together (RestartCluster).
struct NodeInSync {
  NodeId node = 0;
  std::uint32_t incarnation = 0;
  View group_view = 0;  // Group::content_view() that it was filled under
  Epoch flushed = 0;    // its files restore the durable epoch, unless that is later than this one; 0 = no condition
};
// The failure detector's verdict, or a node's notice that it stops. Refused (would_lose_group) when the node is the
// last in-sync member of a group that holds more than copies, unless `forced`. If a reorganisation before its commit
// point was copying to a group that loses its last member with this entry, the entry rolls it back. `leader_number`:
// the leader that gave the verdict; refused (version_moved) when another one leads by now. 0 = any.
struct NodeDown {
  NodeId node = 0;
  std::uint32_t incarnation = 0;
  std::string reason;
  bool forced = false;
  std::uint64_t leader_number = 0;
  std::int64_t failed_s = 0;  // of a verdict: Node::failed_s
};
// One or several new groups, all in one change. Checks and numbers: 325, 322, 326 per id in list order, then 320, 324.
struct CreateGroups {
  std::vector<std::vector<NodeId>> groups;
  GroupId lowest_id = 0;  // they get the lowest free ids from this one on
};
// Refused with group_in_use (text lists the tables) while any fragment of any table is there.
struct DropGroup {
  GroupId group = 0;
};
// `table.id`, `.created` and `.distribution` are assigned by apply: replicas*workers fragments for each group.
struct CreateTable {
  Table table;
  bool if_not_exists = false;
};
struct DropTable {
  std::string name;
  bool if_exists = false;
  bool unchecked = false;  // foreign keys that refer to it stay, without a parent (ForeignKey::unchecked)
};
// Spreads tables over all groups that exist, each with its unique indexes: one job, which runs at once or waits for
// those before it. `drain` lists groups to be emptied of these tables. If there is nothing to do: ok, changed = false,
// and no job, or the job that does the same already.
struct StartReorg {
  std::vector<std::string> tables;  // empty = all
  bool resume_on_failure = false;
  std::vector<GroupId> drain;
  std::int64_t now_s = 0;
  std::uint64_t rows_to_move = 0;
  Pace pace;
  Spread spread = Spread::workers;
  Destinations destinations{};                 // from kLevelWithPlacement on
  std::vector<DirectoryChange> directories{};  // from kLevelWithAutomaticDirectories on
};
// Changes the pace of an active job; what is not given stays.
struct ChangePace {
  std::uint64_t job = 0;
  std::optional<std::uint64_t> rows_per_s;
  std::optional<std::uint32_t> max_p99_us;
  std::optional<bool> paused;
};
// The driver's next step; `phase` must be the successor of the job's phase, Phase::none after cleaning = finished.
struct AdvanceReorg {
  std::uint64_t job = 0;
  Phase phase = Phase::none;
  std::uint64_t rows_moved = 0;
};
// The driver begins with the next tables of the next job, or with its next directory. Every target group has a member
// that serves.
struct ContinueReorg {
  std::uint64_t job = 0;
};
// Ends a job. Moving tables are rolled back before their commit point; past it they complete their move. Refused with
// past_commit_point when no others are left.
struct AbortReorg {
  std::uint64_t job = 0;
  Error error = Error::cancelled;
  std::string detail;
};
struct SetSingleUser {
  NodeId api_node = 0;
};  // 0 = leave
struct SetNodeEnabled {
  NodeId node = 0;
  bool enabled = true;
};
// Every node in sync has all decisions up to this epoch on its disk (control::EpochClock sees to that). `view`: the
// catalog's view when the nodes reported it. Refused (version_moved) when the view has changed since, because a node
// that has rejoined has discarded what its files held beyond the durable epoch. 0 = any.
struct EpochDurable {
  Epoch epoch = 0;
  View view = 0;
  bool allows_peer_rounds = false;  // in that view; from kLevelWithPeerRounds on
};
// The cluster is restored from its disks: no node is in sync, and these (joining) nodes hold exactly the decisions up
// to `epoch`. That is the durable one, or a later one of a peer round, which becomes durable with this entry. Every
// group that holds fragments has a node among them. They are in sync at once. A reorganisation before its commit point
// is rolled back, or repeats its copying phase (resume_on_failure).
struct RestartCluster {
  struct RestoredNode {
    NodeId node = 0;
    std::uint32_t incarnation = 0;
  };
  std::vector<RestoredNode> nodes;
  Epoch epoch = 0;
  std::int64_t now_s = 0;  // from kLevelWithReplacements on: Node::failed_s of the members that are down
};

// From now on leaders may give leases of up to `ms` (Leader, leader_lease.cc): written before the first longer lease is
// given, and again when the last one has run out. Refused (version_moved) when another leader leads by now.
struct AllowLease {
  std::uint32_t ms = 0;  // 0 = limits::kLease
  std::uint64_t leader_number = 0;
};

// Backups (meta/backup.h). One runs at a time.
struct StartBackup {
  std::uint64_t backup = 0;         // 0 = the next id
  std::vector<std::string> tables;  // empty = all
  BackupOptions options;
  std::int64_t now_s = 0;
};
// Every writer has done what the state before demanded.
struct AdvanceBackup {
  std::uint64_t backup = 0;
  std::uint32_t attempt = 0;
  BackupState state = BackupState::copying;
  Epoch epoch = 0;  // copying: Backup::since; closing: Backup::epoch
};
// All of it is on disk, or it has failed or is to be aborted.
struct EndBackup {
  std::uint64_t backup = 0;
  std::uint32_t attempt = 0;  // 0 = any
  Error error = Error::ok;
  std::string detail;
  std::int64_t now_s = 0;
  std::uint64_t rows = 0, changes = 0, bytes = 0;
};
// Every node deletes its files of this backup, also a node that is down now, when it is back.
struct RemoveBackup {
  std::uint64_t backup = 0;
};

// Changes the definition of a table with one entry; no row is touched. Refused with schema_busy when rows would have to
// stay where they are, and move (truncate).
struct AlterTable {
  enum class Change : std::uint8_t {
    add_index = 1,  // `index`; its id is assigned by apply. The replicas build it, then IndexesReady follows
    drop_index,     // `name`
    add_column,     // `column`, behind the others
    rename_column,  // `name` to `new_name`
    rename_table,   // to `new_name`, which is that of a table of `database`
    truncate,       // the table gets another id, and its rows go with the old one
    revise,         // only its revision changes
    identify,       // it takes the identity of the command's provenance
    convert,        // its indexes get Ties::by_key. The replicas build that order, then IndexesReady follows
  } change = Change::add_index;
  std::string table;
  std::string name, new_name;
  OrderedIndex index;
  Column column;
  bool if_needed = false;      // IF EXISTS, IF NOT EXISTS: having nothing to do is no error
  std::uint32_t revision = 0;  // of the table afterwards, unless it has a higher one; 0 = count this change
  bool unchecked = false;      // truncate: although foreign keys refer to it
  std::string database{};
};
// Every replica that counts has built the ordered indexes of this table that were created up to this version.
struct IndexesReady {
  TableId table = 0;
  Version created = 0;
};

// Gives a table another definition; columns are matched by name. If rows must be checked or copied, this starts a job
// (docs/internals/TABLES.md), and the result has its id.
struct RedefineTable {
  Table table;
  std::uint64_t based_on = 0;  // fingerprint() of the definition that it was made from; 0 = any
  std::int64_t now_s = 0;
  std::uint64_t rows = 0;  // an estimate
};
// The step of this job that began in this view is complete.
struct AdvanceAlteration {
  std::uint64_t job = 0;
  View view = 0;
  std::uint64_t rows = 0;
};

// Every server knows this feature level. There is no way back.
struct RaiseLevel {
  std::uint8_t level = 0;
};

// Begins to drop or truncate a table (Seal). Refused if that could not be done now.
struct SealTable {
  std::string name;
  bool if_exists = false;
  bool truncates = false;
  bool unchecked = false;  // as in DropTable and AlterTable
  bool for_copy = false;   // the copy that an applier has filled takes the place of the dropped table
};
// Every transaction that the table anchored is complete. Drops or truncates it, or finds that this is no longer
// possible. Either becomes the outcome of the request that sealed it.
struct EndSeal {
  TableId table = 0;
  View view = 0;  // of the seal
};

// The cluster goes on without the copies of fully replicated tables on this group (has_lost_copies()). One entry drops
// limits::kLotTables of them, and its text names their tables. Refused while the cluster has to restart from its disks.
struct DropCopies {
  GroupId group = 0;
};

// Gives it another collation. Its tables keep theirs.
struct AlterDatabase {
  Database database;
};
// Seals all its tables; the database goes when the last seal ends, and that is the outcome of the request. Refused if a
// table of another database has a foreign key to one of them.
struct DropDatabase {
  std::string name;
  bool if_exists = false;
  bool unchecked = false;  // as in DropTable
};

// Every data node that is up has completed this pass over the rows of a table (DiskPlacement::pass).
struct StorageSettled {
  TableId table = 0;
  Version pass = 0;
};
// No data node that is up needs this closed file any more.
struct DataFileDrained {
  DataFileId file = 0;
};
// A tablespace that grows by itself gets another file. Has nothing to do unless its open files have `from_bytes`.
struct GrowTablespace {
  TablespaceId tablespace = 0;
  std::uint64_t from_bytes = 0, by_bytes = 0;
};

// Adds a member to a group or removes one (meta/members.h). Adding a leaving member, or removing an entering one,
// undoes the earlier change. A removal is refused (would_lose_group) unless another member is in sync and stays.
struct ChangeMembers {
  enum class Step : std::uint8_t { add = 1, remove, finish, undo } step = Step::add;
  GroupId group = 0;
  NodeId node = 0;
  View view = 0;  // finish and undo, which the leader proposes: refused (version_moved) unless the group has this view
  NodeId replaces = 0;  // add: Node::replaces
};

// Gives a table another definition and name (meta/table_change.h). As with RedefineTable, this may start a job, whose
// id is in the result. Either this entry or one of the job's makes the whole change.
struct ChangeTable {
  std::string table;
  TableChange change;
  std::uint64_t based_on = 0;  // this and the next two: as in RedefineTable
  std::int64_t now_s = 0;
  std::uint64_t rows = 0;
};
// All of these in their order, or none.
struct RenameTables {
  struct Pair {
    std::string table, new_name, database;  // as in AlterTable
    AlterTable command() const;
  };
  static constexpr std::size_t kPairsMax = 1024;
  std::vector<Pair> pairs;
};

// Refused with schema_busy while another owner has a lock that conflicts. Data nodes admit no further transaction to
// these tables; the owner waits for the open ones (client/table_lock.h).
struct LockTables {
  TableLockId id = 0;
  std::uint64_t owner = 0;
  std::vector<LockedTable> tables;
};
// From the owner, or from a data node that has lost it. Drops a copy that has not replaced its table.
struct UnlockTables {
  TableLockId id = 0;
  std::uint64_t owner = 0;
};
// Seals the table that the command's lock alters. The end of the seal replaces it by its copy, and is the outcome of
// the request. The copy then gets the name and the foreign keys of `result`.
struct ExchangeTable {
  std::string table;
  Table result;
};

// Records what should protect the cluster against its loss, or what a tool has found (meta/protection.h).
struct ProtectionNote;
struct NoteProtection {
  std::shared_ptr<const ProtectionNote> note;  // null = an empty one
};

using CommandBody =
    std::variant<LeaderStarts, ChangeConfig, NodeJoins, StartCluster, NodeInSync, NodeDown, CreateGroups, DropGroup,
                 CreateTable, DropTable, StartReorg, AdvanceReorg, AbortReorg, SetSingleUser, SetNodeEnabled,
                 EpochDurable, RestartCluster, AllowLease, ContinueReorg, StartBackup, AdvanceBackup, EndBackup,
                 RemoveBackup, ChangePace, AlterTable, IndexesReady, RaiseLevel, RedefineTable, AdvanceAlteration,
                 SealTable, EndSeal, DropCopies, CreateDatabase, AlterDatabase, DropDatabase, ChangeDiskObjects,
                 StorageSettled, DataFileDrained, GrowTablespace, ChangeMembers, ChangeTable, RenameTables, LockTables,
                 UnlockTables, ExchangeTable, ChangeSqlServers, NoteProtection, NoteTriggers>;

struct Command {
  RequestId request;
  Version expect_version = 0;  // 0 = any
  CommandBody body;
  Provenance provenance{};  // from kLevelWithJournal on
  TableLockId lock = 0;     // refused unless this lock holds; it may then change the tables that its owner has locked
  Holder holder{};          // of the job or the table that it makes (Hold). It does nothing that would need neither
  Weights room{};           // for the tables that it creates, if the usual weights leave them no room
};

void encode(Writer& w, const Command& c);
bool decode(Reader& r, Command* c);
const char* name_of(const CommandBody& b);  // "create table", for logs

// Fails while servers that do not know this feature level may run in the cluster.
Failure level_needed(const Catalog& c, std::uint8_t level);

// Applies one entry. Pure: the result depends on the arguments only. Postcondition: c->version == index.
CommandResult apply(Catalog* c, Version index, const Command& command);
// The same check without a change: what `--dry-run` shows.
CommandResult dry_run(const Catalog& c, const Command& command);

}  // namespace ndb::meta
