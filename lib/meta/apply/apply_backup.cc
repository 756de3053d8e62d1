// The log entries of backups (meta/backup.h).
#include "base/probe.h"
#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "meta/backup_order.h"
#include "meta/members.h"
#include "meta/old_levels.h"
#include "meta/protection.h"

namespace ndb::meta {

const char* name_of(BackupState s) {
  static const char* const names[] = {"recording", "copying", "closing", "done", "failed", "removed"};
  return names[static_cast<std::size_t>(s)];
}

bool Backup::holds(TableId table) const {
  return tables.empty() || std::binary_search(tables.begin(), tables.end(), table);
}

NodeId Backup::writer(const Group& group, FragmentId fragment) const {
  const std::size_t n = group.members.size();
  for (std::size_t i = 0; i < n; i++) {
    const NodeId node = group.members[(fragment % n + i) % n];
    if (writers.contains(node)) return node;
  }
  return 0;
}

const Backup* Catalog::running_backup() const {
  for (auto i = backup_jobs.rbegin(); i != backup_jobs.rend(); ++i) {
    if (i->second.running()) return &i->second;
  }
  return nullptr;
}

namespace rules {
namespace {

// All data nodes in sync, when every group that holds fragments has one of them; none otherwise. A member
// that is leaving would take its part along, so it writes only if no other member can.
std::map<NodeId, std::uint32_t> writers_now(const Catalog& c) {
  std::map<NodeId, std::uint32_t> writers;
  for (const auto& [id, g] : c.groups) {
    if (in_sync_members(c, id) == 0 && holds_fragments(c, id)) return {};
    const std::vector<NodeId> staying = staying_members(c, g);
    for (const NodeId n : staying.empty() ? g.members : staying) {
      if (c.nodes.at(n).state == NodeState::in_sync) writers[n] = c.nodes.at(n).incarnation;
    }
  }
  return writers;
}

bool complete(const Catalog& c, const Backup& b) {
  const bool lost = std::any_of(b.writers.begin(), b.writers.end(), [&](const auto& w) {
    const Node* n = c.node(w.first);
    return n == nullptr || n->state != NodeState::in_sync || n->incarnation != w.second;
  });
  return !lost && std::all_of(c.groups.begin(), c.groups.end(), [&](const auto& g) {
    return b.writer(g.second, 0) != 0 || !holds_fragments(c, g.first);
  });
}

bool may_follow(const Backup& b, BackupState next) {
  switch (next) {
    case BackupState::recording:
      return b.running();
    case BackupState::copying:
      return b.state == BackupState::recording;
    case BackupState::closing:
      return b.state == BackupState::copying;
    case BackupState::done:
      return b.state == BackupState::closing;
    case BackupState::failed:
      return b.running() || b.state == BackupState::failed;  // an attempt can fail for two reasons
    case BackupState::removed:
      return b.state == BackupState::done;
  }
  return false;
}

void set_backup_state(Backup* b, BackupState next) {
  NDB_CHECK(may_follow(*b, next));
  b->state = next;
}

void fail(const Catalog& c, Backup* b, Error error, std::string detail) {
  if (c.feature_level >= kLevelWithAnyBackupIds) b->since = c.durable_epoch + 1;  // for backups_by_age()
  set_backup_state(b, BackupState::failed);
  b->error = error;
  b->detail = std::move(detail);
}

void forget_old_backups(Catalog& c) {
  const auto forget = [&](const auto& may_go) {
    for (const Backup* b : backups_by_age(c)) {
      const std::uint64_t id = b->id;
      if (c.backup_jobs.size() > limits::kBackupsKept && may_go(*b)) c.backup_jobs.erase(id);
    }
  };
  if (c.feature_level >= kLevelWithKeptBackups) forget([](const Backup& b) { return b.state > BackupState::done; });
  std::uint64_t last_whole = 0;  // frequent backups of chosen tables must not push it out
  for (const Backup* b : backups_by_age(c)) {
    if (c.feature_level >= kLevelWithProtection && b->state == BackupState::done && b->tables.empty())
      last_whole = b->id;
  }
  forget([&](const Backup& b) { return !b.running() && b.id != last_whole; });
}

// The archive in a shared directory tells later backups by their ids.
Failure check_backup_id(const Catalog& c, std::uint64_t id, const BackupOptions& options) {
  if (id >= c.next_backup && id > limits::kBackupIdMax)
    return {Error::bad_definition, fmt::format("ids end at {}", limits::kBackupIdMax)};
  if (id >= c.next_backup) return {};
  const bool may_fall = c.feature_level >= kLevelWithAnyBackupIds;
  if (may_fall && c.backup_jobs.contains(id))
    return {Error::backup_exists, fmt::format("there was a backup {} already; choose another id", id)};
  if (may_fall && options.directory.empty() && id <= limits::kBackupIdMax) return {};
  return {Error::backup_exists, fmt::format("ids of backups only grow{}: the next one is at least {}",
                                            may_fall ? " in a shared directory" : "", c.next_backup)};
}

// The backup with this id and attempt, if it runs.
Result<Backup*> running(Catalog& c, std::uint64_t id, std::uint32_t attempt) {
  const auto i = c.backup_jobs.find(id);
  if (i == c.backup_jobs.end()) return Failure{Error::no_such_backup, fmt::format("there is no backup {}", id)};
  if (!i->second.running())
    return Failure{Error::no_such_backup,
                   fmt::format("backup {} does not run: it is {}", id, name_of(i->second.state))};
  if (attempt != 0 && i->second.attempt != attempt)
    return Failure{Error::version_moved, fmt::format("backup {} has begun again", id)};
  return &i->second;
}

void begin_again(Change& change, Backup& b) {
  NDB_PROBE("meta.backup_begins_again");
  b.attempt++;
  b.changed = change.index;
  set_backup_state(&b, BackupState::recording);
  b.since = b.epoch = 0;
  b.writers = writers_now(change.c);
  if (b.writers.empty()) fail(change.c, &b, Error::node_failure, "a node group has no running member");
  if (b.attempt > limits::kBackupAttemptsMax)
    fail(change.c, &b, Error::node_failure,
         fmt::format("a data node was lost or a table was altered in each of {} attempts", limits::kBackupAttemptsMax));
}

}  // namespace

void keep_backup_complete(Change& change) {
  const Backup* b = change.c.running_backup();
  if (b != nullptr && !complete(change.c, *b)) begin_again(change, change.c.backup_jobs.at(b->id));
}

void replace_backup_writer(Change& change, NodeId writer) {
  const Backup* b = change.c.running_backup();
  if (b != nullptr && (writer == 0 || b->writers.contains(writer))) begin_again(change, change.c.backup_jobs.at(b->id));
}

void restart_backup(Change& change, TableId before, const Table& after) {
  const Backup* running = change.c.running_backup();
  if (running == nullptr || !running->holds(before)) return;
  Backup& b = change.c.backup_jobs.at(running->id);
  for (const TableId id : {after.id, after.side}) {
    if (id != 0 && !b.holds(id)) b.tables.insert(std::ranges::lower_bound(b.tables, id), id);
  }
  begin_again(change, b);
}

// A backup has the tables that exist when it ends, with their rows of its epoch. All that was committed before the seal
// is durable by now, so a backup of the durable epoch or a later one has it. A backup that has no epoch yet gets such a
// one.
void keep_copy_in_backup(Change& change, TableId dropped) {
  Catalog& c = change.c;
  const Backup* b = c.running_backup();
  if (c.feature_level < kLevelWithWholeBackups || b == nullptr || !b->holds(dropped)) return;
  if (b->state == BackupState::closing && b->epoch < c.durable_epoch) begin_again(change, c.backup_jobs.at(b->id));
}

CommandResult run(Change& change, const StartBackup& x) {
  Catalog& c = change.c;
  if (const Backup* b = c.running_backup()) {
    return refuse(Error::backup_running, fmt::format("backup {} is running; wait for it, or abort it", b->id));
  }
  if (!x.options.recipient.empty() && x.options.recipient.size() != limits::kRecipientBytes)
    return refuse(Error::bad_definition, "the key for the encryption is malformed");
  if (!x.options.directory.empty() && x.options.directory[0] != '/')
    return refuse(Error::bad_definition, fmt::format("'{}' is not an absolute path", x.options.directory));
  Backup b;
  b.id = x.backup != 0 ? x.backup : c.next_backup;
  if (Failure f = check_backup_id(c, b.id, x.options)) return refuse(std::move(f));
  for (const std::string& name : x.tables) {
    const Table* t = c.table(name);
    if (t == nullptr || t->owner != 0) return refuse(Error::no_such_table, fmt::format("no table \"{}\"", name));
    for (const Table* part : {t, c.feature_level >= kLevelWithTableLocks ? c.table(copy_name(*t)) : nullptr}) {
      if (part == nullptr) continue;
      b.tables.push_back(part->id);
      for (const TableId id : part->hidden()) b.tables.push_back(id);
    }
  }
  std::sort(b.tables.begin(), b.tables.end());
  b.tables.erase(std::unique(b.tables.begin(), b.tables.end()), b.tables.end());
  b.options = x.options;
  b.changed = change.index;
  b.started_s = x.now_s;
  b.writers = writers_now(c);
  if (b.writers.empty()) return refuse(Error::not_ready, "a node group has no running member");
  const std::uint64_t id = b.id;
  c.next_backup = std::max(c.next_backup, id + 1);
  c.backup_jobs[id] = std::move(b);
  forget_old_backups(c);
  return done({id});
}

CommandResult run(Change& change, const AdvanceBackup& x) {
  if (x.state != BackupState::copying && x.state != BackupState::closing)
    return refuse(Error::bad_definition, "a backup does not advance to that state");
  auto b = running(change.c, x.backup, x.attempt);
  if (!b) return refuse(b.failure());
  if ((*b)->state >= x.state)
    return nothing_to_do(fmt::format("backup {} is {} already", x.backup, name_of((*b)->state)));
  if (x.state == BackupState::closing && (*b)->state == BackupState::recording)
    return refuse(Error::version_moved, fmt::format("backup {} has no rows yet", x.backup));
  set_backup_state(*b, x.state);
  (*b)->changed = change.index;
  (x.state == BackupState::copying ? (*b)->since : (*b)->epoch) = x.epoch;
  if (x.state == BackupState::closing && change.c.feature_level >= kLevelWithWholeBackups)
    (*b)->epoch = std::max(x.epoch, change.c.durable_epoch);  // keep_copy_in_backup()
  return done({x.backup});
}

CommandResult run(Change& change, const EndBackup& x) {
  auto b = running(change.c, x.backup, x.attempt);
  if (!b) return refuse(b.failure());
  if (x.error == Error::ok && (*b)->state != BackupState::closing)
    return refuse(Error::version_moved, fmt::format("backup {} is not being closed", x.backup));
  (*b)->changed = change.index;
  (*b)->ended_s = x.now_s;
  (*b)->rows = x.rows;
  (*b)->changes = x.changes;
  (*b)->bytes = x.bytes;
  if (x.error == Error::ok) set_backup_state(*b, BackupState::done);
  if (x.error != Error::ok) fail(change.c, *b, x.error, x.detail);
  return done({x.backup});
}

CommandResult run(Change& change, const RemoveBackup& x) {
  const auto i = change.c.backup_jobs.find(x.backup);
  if (i == change.c.backup_jobs.end())
    return refuse(Error::no_such_backup, fmt::format("there is no backup {}", x.backup));
  if (i->second.running())
    return refuse(Error::backup_running, fmt::format("backup {} is running; abort it instead", x.backup));
  if (i->second.state != BackupState::done)
    return nothing_to_do(fmt::format("backup {} has no files any more", x.backup));
  set_backup_state(&i->second, BackupState::removed);
  i->second.changed = change.index;
  return done({x.backup});
}

}  // namespace rules
}  // namespace ndb::meta
