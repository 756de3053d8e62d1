// The rules behind apply(), one function a command. Each first checks everything and only then changes the catalog, so
// a refusal leaves it unchanged. `Change` marks what an entry touched.
#pragma once
#include <algorithm>
#include <string>
#include <utility>

#include "meta/command.h"
#include "meta/listed.h"
#include "meta/names.h"

namespace ndb::meta::rules {

// A node can join from any state, and leaves `down` only that way. Returns the state before.
inline NodeState set_state(Node& n, NodeState next) {
  NDB_CHECK(next == NodeState::joining || n.state != NodeState::down);
  return std::exchange(n.state, next);
}

struct Change {
  Catalog& c;
  Version index;
  RequestId request{};
  TableLockId lock = 0;
  const Weights* room = nullptr;  // Command::room, unless that is empty
  bool has_recorded = false;      // the rule has appended its events to the journal, step by step

  void view() { c.view = index; }                // topology, a distribution or a node's state
  void changed() { c.changed_version = index; }  // tables, groups, jobs or the generation (I3)
  void group(GroupId id) {                       // membership or a member's state
    view();
    const auto i = c.groups.find(id);
    if (i == c.groups.end()) return;
    i->second.view = index;
    i->second.steady_since = 0;
  }
  // The state of a member that was not in sync and still is not, so that all primaries stay.
  void bystander_in(GroupId id);
  // Stores a table whose definition has changed: its rows stay where they are.
  void definition(Table t) {
    view();
    changed();
    c.tables.put(std::move(t));
  }
  // Stores a changed table. Its distribution gets this entry as its view.
  void table(Table t) {
    view();
    changed();
    t.distribution.view = index;
    const Table* before = c.table(t.id);
    for (std::size_t f = 0; f < t.distribution.groups.size(); f++) {
      const GroupId g = t.distribution.groups[f];
      if (g == kNoGroup) continue;
      const bool old =
          before != nullptr && f < before->distribution.groups.size() && before->distribution.groups[f] == g;
      if (old) continue;
      if (!meta::holds_fragments(c, g)) c.groups[g].since = c.durable_epoch;
      c.groups[g].grown = index;
    }
    c.tables.put(std::move(t));
  }
};

inline CommandResult refuse(Error e, std::string text) { return {e, std::move(text), {}, false}; }
inline CommandResult refuse(Failure f) { return {f.error, f.sentence(), {}, false}; }
inline CommandResult done(std::vector<std::uint64_t> ids = {}) { return {Error::ok, {}, std::move(ids), true}; }
inline CommandResult nothing_to_do(std::string text, std::vector<std::uint64_t> ids = {}) {
  return {Error::ok, std::move(text), std::move(ids), false};
}

// schema_busy while a job runs, or, given a table, while one moves that table. The text names the job and what can be
// done.
Failure schema_lock(const Catalog& c, const Table* table = nullptr);
// Ends a job that is before its commit point or moves no tables now. New fragments are dropped, old distributions stay.
void roll_back(Change& change, std::uint64_t job, Error error, std::string detail);
// Rolls back the running job when a node group that holds only its copies has lost its last member, before the commit
// point. No rows are lost with the group. Called by every entry that takes a member out of sync. A job that is to be
// resumed may have lost all other groups, too, and continues when they are back: the driver waits before it ends such a
// job.
void give_up_lost_copies(Change& change, bool resumed_too);
// The cluster was restored from its disks at its durable epoch, which may be older than the current phase of this job
// (before its commit point, resume_on_failure). Keeps what had been copied by then and repeats the copying phase.
void copy_again(Change& change, std::uint64_t job);
// Whether any fragment of this table is on this group; for all tables: catalog.h.
bool holds_fragments(const Table& t, GroupId g);
using meta::holds_fragments;
// Number of members of the group that are in sync, without `but`.
std::uint32_t in_sync_members(const Catalog& c, GroupId g, NodeId but = 0);

// A node that is down and in no group takes the place that the configuration reserves for it, if there is one.
void take_reserved_place(Change& change, Node& n);
// A running backup begins again if this node writes a part of it; 0 = any node.
void replace_backup_writer(Change& change, NodeId writer);

// The groups of a request, and those that are leaving already, unless no group would be left then.
std::vector<GroupId> groups_to_drain(const Catalog& c, const std::vector<GroupId>& requested);
// In the order in which they move: tables_to_move(), and those with a destination.
Result<std::vector<TableId>> tables_of_job(const Catalog& c, const StartReorg& x);
// Clears the marks if all groups are leaving. Returns a warning about it, or nothing.
std::string use_leaving_groups(Catalog& c);
void spread_after(Change& change, std::uint64_t job);  // this alteration has ended (Job::spreads)

void forget_old_jobs(Catalog& c);
void remember(Catalog* c, const RequestId& id, CommandResult outcome);  // replaces an earlier one

// Runs a rule of several steps on a copy of the catalog, so that a refusal in any of them changes nothing.
template <class Rule>
CommandResult all_or_nothing(Change& change, Rule rule) {
  Catalog copy = change.c;
  Change trial{copy, change.index, change.request, change.lock, change.room};
  CommandResult result = rule(trial);
  if (result.changed) change.c = std::move(copy);
  return result;
}

// ---- tables (apply_tables.cc)
Result<const Table*> user_table(const Catalog& c, const std::string& name);
// The job that alters this table, or one that a foreign key connects it with; nullptr: none.
const Job* alteration_near(const Catalog& c, const Table& t);
// schema_busy while there is such a job, or the table is sealed.
Failure alteration_lock(const Catalog& c, const Table& t);
Failure alteration_lock_of_parents(const Catalog& c, const Table& t);
std::string hidden_name(std::string_view owner, TableId id);  // of a table that has no purpose to be named after
inline std::uint32_t next_revision(const Table& t) {
  return t.revision + (t.revision != 0 && t.revision != UINT32_MAX);
}
std::uint64_t new_index_id(const Change& change, const Table& t, std::size_t number);  // for t.ordered[number]
// check_definition(), with the limits of names and keys that the cluster's feature level has.
Failure check_at_level(const Catalog& c, const Table& t);
void erase_table(Change& change, TableId id);  // with its hidden tables
Table as_defined(const Table& t);              // without what the cluster has assigned
// Stores a new, empty table: on all node groups, or `only` on one.
Result<TableId> add_table(Change& change, Table t, GroupId only = kNoGroup);
Failure add_side(Change& change, Table* t);  // if it needs one and has none
// Completes t->copies; the ids of new ones are appended to *added.
// With Spread::workers, it also replaces those that miss workers.
Failure add_copies(Change& change, Table* t, std::vector<TableId>* added, const std::vector<GroupId>& drain = {},
                   Spread spread = Spread::only_groups, GroupId spared = kNoGroup);

// ---- databases (apply_databases.cc)
Failure settle_database(const Catalog& c, Table* t);  // it must take new tables; spells its name as the catalog does
Failure check_name_is_free(const Catalog& c, const Table& t);
CommandResult continue_drop(Change& change, Database d, Seal seal);  // a seal of one of its tables has ended

// ---- tablespaces (apply_tablespaces.cc)
void create_initial_disk_objects(Change& change);  // those of the configuration, at the first start
TablespaceId default_tablespace(Change& change);   // creates it, or its first file, if need be

// ---- columns on disk (apply_storage.cc)
Failure check_tablespace_of(const Catalog& c, const Table& t);  // it must exist, and take rows
// Derives Table::disk for the tables that differ from `before`, and for their hidden tables. Called after every change.
void place_columns(Change& change, const Tables::Map& before);

// ---- the journal (apply_journal.cc)
// Appends the events by which the catalog differs from these tables and databases. Called after every change.
void record_events(Change& change, const Command& command, const Tables::Map& tables, const Databases& databases);
void record_release(Change& change, const Table& t);  // of a new table that was held. REQUIRES: its rows are durable

// ---- foreign keys (apply_foreign.cc)
// Completes the foreign keys of a definition and adds their indexes. Checks them, and those that refer to it.
Failure check_children(const Catalog& c, const Table& t);  // their keys still fit this definition of their parent
Failure resolve_foreign_keys(const Catalog& c, Table* t);
// Updates Table::children of the parents that the table had before, or has now.
void link_parents(Change& change, const Table& before);
// The table with this name is new, or has just got it. The foreign keys that wait for such a parent refer to it now.
Failure adopt_children(Change& change, const std::string& name);
// The table has been dropped. The foreign keys that referred to it wait for another parent.
void leave_children(Change& change, const Table& dropped);
// A table or one of its columns has another name.
void follow_rename(Change& change, const Table& before, const Table& after);

// ---- names (apply_alter.cc). After a refusal, the catalog is of no use.
// Stores a table with other columns or names, and what follows for its hidden tables and its foreign keys.
CommandResult store_with_hidden(Change& change, const Table& t);
CommandResult rename_table(Change& change, Table t, const AlterTable& x);

// ---- whole statements (apply_change.cc)
// The job has just committed the alteration of `old`; the rest of its ChangeTable follows. After a failure, the catalog
// is of no use.
Failure complete_change(Change& change, const Table& old, Job* job);

// ---- table locks (apply_locks.cc)
Failure check_table_locks(const Catalog& c, const Command& command);  // before every command
// The tables whose definitions or names the command changes.
std::vector<std::string> tables_changed_by(const Catalog& c, const CommandBody& command);
CommandResult run_held(Change& change, const Command& command);            // it names a holder
void settle_sql_servers(Change& change);                                   // after every change
void revoke_server_leases(Change& change);                                 // at a restart from disk
void end_table_locks(Change& change);                                      // the cluster was restored from its disks
CommandResult put_copy_in_place(Change& change, const std::string& name);  // without a lock
// The seal of this table has ended. Nothing: it was not sealed for an exchange.
std::optional<CommandResult> exchange_sealed(Change& change, const std::string& name);

// ---- alterations (apply_redefine.cc)
Definition as_former(Table t, std::uint32_t versions);  // with at most so many versions
CommandResult abort_alteration(Change& change, Job& job, const AbortReorg& x);
void repeat_alterations(Change& change);  // the cluster was restored from its disks
// Gives a fully replicated table copies on the node groups that this reorganisation uses. Its id is that of a new job.
CommandResult renew_copies(Change& change, const Table& t, const StartReorg& x);

// ---- copies of fully replicated tables (apply_copies.cc)
bool is_requested(const Table& t, const StartReorg& x);
bool postpones_copies(const Catalog& c, const StartReorg& x);  // the old groups have room for theirs only afterwards
// The group that has all of the table's own fragments and no copy, or kNoGroup. It gets none while memory is short.
GroupId uncopied_home(const Catalog& c, const Table& t);
bool saves_memory(const Catalog& c, const StartReorg& x);
bool has_copies_as_asked(const Catalog& c, const Table& t, const StartReorg& x);  // or an alteration is seeing to it
// renew_copies() for all tables of a reorganisation. Its id is that of the first job to wait for.
CommandResult follow_groups(Change& change, const StartReorg& x);
void replace_in_queues(Catalog& c, TableId before, TableId after);  // a rebuild has given a table another id
void follow_groups_after(Change& change, std::uint64_t job);        // this alteration has ended

// ---- backups (apply_backup.cc)
// A running backup begins again: a table has another definition, and perhaps another id.
void restart_backup(Change& change, TableId before, const Table& after);
// The seal of this table has ended with its drop. A running backup begins again if it could lack a copy of its rows.
void keep_copy_in_backup(Change& change, TableId dropped);

bool ends_with_its_leader(const Catalog& c, const Job& job);
CommandResult run(Change& change, const LeaderStarts& x);
CommandResult run(Change& change, const ChangeConfig& x);
CommandResult run(Change& change, const NodeJoins& x);
CommandResult run(Change& change, const StartCluster& x);
CommandResult run(Change& change, const NodeInSync& x);
CommandResult run(Change& change, const NodeDown& x);
CommandResult run(Change& change, const CreateGroups& x);
CommandResult run(Change& change, const DropGroup& x);
CommandResult run(Change& change, const DropCopies& x);
CommandResult run(Change& change, const ChangeMembers& x);
CommandResult run(Change& change, const CreateTable& x);
CommandResult run(Change& change, const DropTable& x);
CommandResult run(Change& change, const StartReorg& x);
CommandResult run(Change& change, const AdvanceReorg& x);
CommandResult run(Change& change, const AbortReorg& x);
CommandResult run(Change& change, const SetSingleUser& x);
CommandResult run(Change& change, const SetNodeEnabled& x);
CommandResult run(Change& change, const EpochDurable& x);
CommandResult run(Change& change, const RestartCluster& x);
CommandResult run(Change& change, const AllowLease& x);
CommandResult run(Change& change, const ContinueReorg& x);
CommandResult run(Change& change, const StartBackup& x);
CommandResult run(Change& change, const AdvanceBackup& x);
CommandResult run(Change& change, const EndBackup& x);
CommandResult run(Change& change, const RemoveBackup& x);
// A running backup that has lost a writer, or has none in some node group, begins again. Called after every change.
void keep_backup_complete(Change& change);
CommandResult run(Change& change, const NoteProtection& x);
CommandResult run(Change& change, const ChangePace& x);
CommandResult run(Change& change, const ChangeSqlServers& x);
CommandResult run(Change& change, const AlterTable& x);
CommandResult run(Change& change, const IndexesReady& x);
CommandResult run(Change& change, const RaiseLevel& x);
CommandResult run(Change& change, const RedefineTable& x);
CommandResult run(Change& change, const AdvanceAlteration& x);
CommandResult run(Change& change, const SealTable& x);
CommandResult run(Change& change, const EndSeal& x);
CommandResult run(Change& change, const CreateDatabase& x);
CommandResult run(Change& change, const AlterDatabase& x);
CommandResult run(Change& change, const DropDatabase& x);
CommandResult run(Change& change, const ChangeDiskObjects& x);
CommandResult run(Change& change, const StorageSettled& x);
CommandResult run(Change& change, const DataFileDrained& x);
CommandResult run(Change& change, const GrowTablespace& x);
CommandResult run(Change& change, const ChangeTable& x);
CommandResult run(Change& change, const RenameTables& x);
CommandResult run(Change& change, const LockTables& x);
CommandResult run(Change& change, const UnlockTables& x);
CommandResult run(Change& change, const ExchangeTable& x);
CommandResult run(Change& change, const NoteTriggers& x);

}  // namespace ndb::meta::rules
