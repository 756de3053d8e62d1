// Random histories of the metadata log. I2: whoever applies the same entries has the same bytes,
// even when it went through a snapshot in between; a refusal leaves everything but version and
// request list alone; and what the rest of the system relies on holds after every entry.
#include <map>

#include "base/prng.h"
#include "meta/names.h"
#include "meta/old_levels.h"
#include "meta/protection.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;
using namespace ndb::meta::test;

namespace {

// Draws commands that are often allowed and often not.
class Chaos {
 public:
  // `statements`: many commands are whole statements, or about locks.
  Chaos(std::uint64_t seed, bool statements)
      : random_(seed), replicas_(static_cast<std::uint32_t>(random_.between(1, 3))), statements_(statements) {}

  Command next(const Catalog& c) {
    Command command;
    if (random_.chance(0.7)) command.request = {5, random_.chance(0.05) ? random_.below(10) : ++requests_ + 100};
    if (random_.chance(0.1)) command.expect_version = random_.between(c.version > 6 ? c.version - 6 : 0, c.version + 1);
    const bool is_statement = statements_ && c.tables.size() != 0 && random_.chance(0.5);
    command.body = is_statement ? statement(c, &command.lock) : body(c);
    return command;
  }

 private:
  NodeId node() { return static_cast<NodeId>(random_.chance(0.05) ? random_.below(256) : random_.between(1, 8)); }
  std::vector<NodeId> nodes(std::uint64_t n) {
    std::vector<NodeId> v;
    for (std::uint64_t i = 0; i < n; i++) v.push_back(node());
    return v;
  }
  std::string table() { return "t" + std::to_string(random_.below(5)); }
  std::uint32_t incarnation(const Catalog& c, NodeId id) {
    const Node* n = c.node(id);
    return n == nullptr ? 1 : n->incarnation - (random_.chance(0.1) ? 1 : 0);
  }
  View group_view(const Catalog& c, NodeId id) {
    const Node* n = c.node(id);
    const Group* g = n == nullptr ? nullptr : c.group(n->group);
    return (g == nullptr ? 0 : g->content_view()) + (random_.chance(0.1) ? 1 : 0);
  }

  CommandBody config(const Catalog& c) {
    std::vector<NodeId> ids;
    for (NodeId id = 1; id <= 8; id++) {
      if (c.generation == 0 || random_.chance(0.95)) ids.push_back(id);
    }
    StoredConfig image = image_of(random_.chance(0.95) ? replicas_ : 4, ids);
    for (ConfigNode& n : image.nodes) {
      n.disabled = random_.chance(0.02);
      n.has_group_wish = random_.chance(0.2);
      if (random_.chance(0.5)) n.wished_group = static_cast<GroupId>(random_.below(3));
    }
    image.text = std::to_string(random_.below(3));
    ChangeConfig x;
    x.expect_generation = c.generation + (random_.chance(0.1) ? 1 : 0);
    x.cluster_id = 9;
    x.generation.image = std::make_shared<const StoredConfig>(image);
    return x;
  }
  CommandBody joins() {
    NodeJoins x;
    x.node = node();
    x.raft_id = random_.below(100);
    x.address = "10.0.0." + std::to_string(random_.below(200));
    x.workers = static_cast<std::uint8_t>(random_.between(random_.chance(0.02) ? 0 : 1, 3));
    x.initial = random_.chance(0.5);
    return x;
  }
  CommandBody in_sync(const Catalog& c) {
    const NodeId id = node();
    return NodeInSync{id, incarnation(c, id), group_view(c, id)};
  }
  CommandBody start_cluster(const Catalog& c) {
    StartCluster x;
    for (const auto& [id, n] : c.nodes) {
      if (n.state == NodeState::joining && random_.chance(0.9)) x.nodes.push_back(id);
    }
    return x;
  }
  CommandBody create_groups(const Catalog& c) {
    CreateGroups x;
    std::vector<NodeId> free;
    for (const auto& [id, n] : c.nodes) {
      if (n.type == NodeType::data && n.group == kNoGroup && random_.chance(0.9)) free.push_back(id);
    }
    while (free.size() >= c.replicas && random_.chance(0.8)) {
      x.groups.emplace_back(free.end() - static_cast<std::ptrdiff_t>(c.replicas), free.end());
      free.resize(free.size() - c.replicas);
    }
    if (random_.chance(0.1)) x.groups.push_back(nodes(random_.below(3)));
    return x;
  }
  CommandBody create_table() {
    CreateTable x{table_named(table()), random_.chance(0.2)};
    if (random_.chance(0.05)) x.table.primary_key = {1};
    if (random_.chance(0.3)) x.table.unique = {{"u", {1}, 0}};
    return x;
  }
  CommandBody drop_table(const Catalog& c) {
    if (random_.chance(0.4)) return DropTable{table(), random_.chance(0.2)};
    if (c.seals.empty() || random_.chance(0.3)) return SealTable{table(), random_.chance(0.2), random_.chance(0.5)};
    return EndSeal{c.seals.begin()->first, c.seals.begin()->second.view + random_.chance(0.3)};
  }
  CommandBody databases(const Catalog& c) {
    const std::string name = random_.chance(0.7) ? "d" : "e";
    if (!c.seals.empty() && random_.chance(0.5)) return EndSeal{c.seals.begin()->first, c.seals.begin()->second.view};
    if (random_.chance(0.25)) return CreateDatabase{{name}, random_.chance(0.2)};
    if (random_.chance(0.15)) return AlterDatabase{{name, static_cast<Collation>(random_.below(3))}};
    if (random_.chance(0.25)) return DropDatabase{name, random_.chance(0.2), random_.chance(0.2)};
    if (random_.chance(0.3)) {
      AlterTable x;
      x.change = AlterTable::Change::rename_table;
      x.table = table();
      x.new_name = full_name(x.database = name, table());
      return x;
    }
    CreateTable x{table_named(table())};
    place(&x.table, name, table());
    if (random_.chance(0.5)) x.table.foreign = {{"f", {0}, full_name(random_.chance(0.5) ? "d" : "", table()), {}}};
    return x;
  }
  CommandBody members(const Catalog& c) {
    const Node* n = c.node(node());
    const Group* g = n == nullptr ? nullptr : c.group(n->group);
    if (g == nullptr) return ChangeMembers{ChangeMembers::Step::add, static_cast<GroupId>(random_.below(3)), node()};
    return ChangeMembers{static_cast<ChangeMembers::Step>(random_.between(1, 4)), g->id, n->id, g->view};
  }
  CommandBody disk_data(const Catalog& c) {
    if (const auto& passes = c.tables.with_storage_passes(); !passes.empty() && random_.chance(0.4))
      return StorageSettled{*passes.begin(), c.table(*passes.begin())->disk.pass + random_.chance(0.2)};
    for (const Tablespace& s : c.disk.spaces()) {
      if (random_.chance(0.05)) return GrowTablespace{s.id, s.open_bytes(), random_.below(1 << 30)};
      for (const DataFile& f : s.files) {
        if (random_.chance(f.closed != 0 ? 0.5 : 0.01)) return DataFileDrained{f.id};
      }
    }
    if (const Table* old = c.table(table()); old != nullptr && random_.chance(0.6)) {
      Table t = *old;
      t.on_disk = random_.chance(0.7);
      t.tablespace = random_.chance(0.5) ? "" : "s";
      if (random_.chance(0.3)) t.ordered.clear();
      if (random_.chance(0.3)) t.ordered = {{"by_v", {{1}}}};
      return RedefineTable{t};
    }
    const auto change = static_cast<ChangeDiskObjects::Change>(random_.between(1, random_.chance(0.6) ? 3 : 8));
    return ChangeDiskObjects{change, random_.chance(0.8) ? "s" : "ndb_default", "f" + std::to_string(random_.below(4))};
  }
  CommandBody redefine(const Catalog& c) {
    for (const auto& [id, j] : c.jobs) {
      if (j.alters() && random_.chance(0.05)) return AbortReorg{id, Error::cancelled, ""};
      if (j.alters() && random_.chance(0.9)) return AdvanceAlteration{id, j.view, 0};
    }
    const Table* old = c.table(table());
    if (old == nullptr) return AdvanceAlteration{};
    Table t = *old;
    if (random_.chance(0.3)) t.columns.back().nullable = !t.columns.back().nullable;
    if (random_.chance(0.3)) t.unique = {{"q", {1}, 0}};
    t.foreign.clear();
    if (random_.chance(0.3)) t.foreign = {{"f", t.primary_key, table(), {}}};
    t.fully_replicated = random_.chance(0.3);
    return RedefineTable{t};
  }
  CommandBody statement(const Catalog& c, TableLockId* under) {
    if (c.feature_level < kLevelWithTableLocks) return RaiseLevel{kLevelWithTableLocks};
    if (c.version % 23 == 0) return sql_servers(c);
    if (c.version % 23 == 1) return protection(c);
    if (c.version % 23 == 2) return triggers(c);
    if (!c.seals.empty() && random_.chance(0.5)) return EndSeal{c.seals.begin()->first, c.seals.begin()->second.view};
    if (!c.locks.empty() && random_.chance(0.8)) return under_lock(c, under);
    const Table* old = c.table(table());
    if (old == nullptr) return random_.chance(0.8) ? create_table() : UnlockTables{1, 1};
    if (random_.chance(0.25)) return RenameTables{{{old->name, "aside", ""}, {"aside", table(), ""}}};
    if (random_.chance(0.5)) {
      const TableLockMode mode = random_.chance(0.8) ? TableLockMode::alter : TableLockMode::write;
      return LockTables{random_.between(1, 1000), random_.between(1, 2), {{old->name, mode}}};
    }
    ChangeTable x{old->name, {table_named(random_.chance(0.8) ? old->name : table()), {0, 1}, {{}, {}}}};
    x.change.table.columns[1].name = random_.chance(0.5) ? "v" : "w";
    if (random_.chance(0.3)) x.change.origins[1] = kNewColumn;
    return x;
  }
  CommandBody protection(const Catalog& c) {
    if (c.feature_level < kLevelWithProtection && random_.chance(0.3)) return RaiseLevel{kLevelWithProtection};
    ProtectionNote note{static_cast<ProtectionNote::Kind>(random_.below(4))};
    note.expectation.max_age_s = random_.below(3);
    note.archiver.written = {random_.below(9), random_.below(9), 1};
    note.inspection.holes = {{random_.below(9), random_.below(9), 1}};
    return NoteProtection{std::make_shared<ProtectionNote>(std::move(note))};
  }
  CommandBody triggers(const Catalog& c) {
    if (c.feature_level < kLevelWithTriggerNotes && c.version > 200) return RaiseLevel{kLevelWithTriggerNotes};
    const Table* t = c.table(table());
    const auto events = static_cast<TriggerEvents>(random_.below(kOnAnyWrite + 1));
    return NoteTriggers{{{t != nullptr ? t->id : 0, events}}, random_.below(2 * c.version)};
  }
  CommandBody sql_servers(const Catalog& c) {
    if (c.feature_level < kLevelWithSqlServers) return RaiseLevel{kLevelWithSqlServers};
    ChangeSqlServers x{static_cast<ChangeSqlServers::Step>(random_.between(1, 3)), c.sql_servers.term};
    if (!c.sql_servers.members.empty()) x.id = c.sql_servers.members.begin()->first;
    x.server.token = random_.below(9);
    return x;
  }
  CommandBody under_lock(const Catalog& c, TableLockId* under) {
    const auto& [id, lock] = *c.locks.begin();
    if (lock.altered() == nullptr || random_.chance(0.2)) return UnlockTables{id, lock.owner};
    *under = id;
    const std::string name = lock.altered()->name, copy = name + std::string(kCopySuffix);
    if (c.table(copy) == nullptr && random_.chance(0.8)) return CreateTable{table_named(copy)};
    return ExchangeTable{name, table_named(random_.chance(0.8) ? name : table())};
  }
  CommandBody alter_table(const Catalog& c) {
    const std::set<TableId>& unfinished = c.tables.with_new_indexes();
    if (random_.chance(0.3))
      return IndexesReady{unfinished.empty() ? static_cast<TableId>(random_.below(20)) : *unfinished.begin(),
                          c.version};
    AlterTable x;
    x.change = static_cast<AlterTable::Change>(random_.between(1, 7));
    if (random_.chance(0.3)) x.revision = static_cast<std::uint32_t>(random_.below(9));
    x.table = table();
    x.name = random_.chance(0.5) ? "i" : "v";
    x.new_name = x.change == AlterTable::Change::rename_table ? table() : random_.chance(0.5) ? "v" : "w";
    x.index.name = random_.chance(0.5) ? "i" : "u";
    x.index.parts = {{static_cast<std::uint16_t>(random_.below(3)), random_.chance(0.5)}};
    x.column = {"c" + std::to_string(random_.below(4)), Type::integer, 0, 0, 0, random_.chance(0.8), {}};
    if (random_.chance(0.3)) x.column.old_rows = std::string(4, 1);
    x.if_needed = random_.chance(0.2);
    return x;
  }
  CommandBody backup(const Catalog& c) {
    const Backup* b = c.running_backup();
    const std::uint64_t id = b == nullptr || random_.chance(0.1) ? random_.below(c.next_backup + 1) : b->id;
    if (random_.chance(0.2)) return RemoveBackup{b == nullptr ? c.next_backup - 1 : id};
    if (b == nullptr || random_.chance(0.1)) {
      StartBackup x;
      if (random_.chance(0.3)) x.tables = {table()};
      if (random_.chance(0.2)) x.backup = random_.below(30);
      return x;
    }
    const bool recording = b->state == BackupState::recording;
    const auto next = recording != random_.chance(0.1) ? BackupState::copying : BackupState::closing;
    if (random_.chance(0.6)) return AdvanceBackup{id, b->attempt, next, c.durable_epoch + random_.below(3)};
    return EndBackup{id, b->attempt, random_.chance(0.3) ? Error::os_failed : Error::ok, "because", 0, 1, 2, 3};
  }
  CommandBody start_reorg() {
    StartReorg x;
    if (!random_.chance(0.2)) x.tables = {table()};
    x.resume_on_failure = random_.chance(0.3);
    for (GroupId g = 0; g < 5; g++) {
      if (random_.chance(0.1)) x.drain.push_back(g);
    }
    return x;
  }
  CommandBody advance(const Catalog& c) {
    const Job* j = c.running_job();
    if (j == nullptr || random_.chance(0.05))
      return AdvanceReorg{random_.below(4), static_cast<Phase>(random_.below(7)), 0};
    if (j->tables.empty()) return ContinueReorg{j->id};
    const auto next = j->phase == Phase::cleaning ? 0 : static_cast<int>(j->phase) + 1;
    return AdvanceReorg{j->id, static_cast<Phase>(next), random_.below(100)};
  }
  CommandBody abort(const Catalog& c) {
    const Job* j = c.running_job();
    return AbortReorg{j == nullptr ? random_.below(5) : j->id, Error::cancelled, "because"};
  }

  // All who are joining, as a rule.
  CommandBody restart(const Catalog& c) {
    RestartCluster x;
    x.epoch = c.durable_epoch + (random_.chance(0.1) ? 1 : 0);
    for (const auto& [id, n] : c.nodes) {
      if (n.state == NodeState::joining && !random_.chance(0.05)) x.nodes.push_back({id, n.incarnation});
    }
    return x;
  }

  CommandBody body(const Catalog& c) {
    if (c.generation == 0) return config(c);
    const std::uint64_t dice = random_.below(c.running_job() != nullptr ? 140 : 100);
    if (dice < 3) return LeaderStarts{random_.below(9)};
    if (random_.chance(0.03)) return EpochDurable{c.durable_epoch + random_.below(3)};
    if (random_.chance(0.05)) return restart(c);
    if (random_.chance(0.03)) {
      return AllowLease{static_cast<std::uint32_t>(random_.below(70000)), c.leader_number - random_.below(2)};
    }
    if (random_.chance(0.03)) {
      const Job* j = c.next_job_to_run();
      return ChangePace{j == nullptr ? random_.below(5) : j->id, random_.below(3), std::nullopt, random_.chance(0.5)};
    }
    if (random_.chance(c.running_backup() == nullptr ? 0.06 : 0.4)) return backup(c);
    if (random_.chance(0.02)) return RaiseLevel{static_cast<std::uint8_t>(random_.between(1, kNewestLevel + 1))};
    if (random_.chance(0.003)) return RaiseLevel{kNewestLevel};
    if (random_.chance(c.feature_level >= kLevelWithMemberChanges ? 0.08 : 0.002)) return members(c);
    if (const Job* j = c.next_job_to_run(); j != nullptr && random_.chance(j->tables.empty() ? 0.3 : 0.02))
      return ContinueReorg{j->id + (random_.chance(0.25) ? 1 : 0)};
    if (random_.chance(c.feature_level >= kLevelWithDatabases ? 0.15 : 0.01)) return databases(c);
    if (random_.chance(c.feature_level >= kLevelWithDiskData ? 0.25 : 0.005)) return disk_data(c);
    if (random_.chance(0.1)) return redefine(c);
    if (dice == 3) return DropCopies{static_cast<GroupId>(random_.below(3))};
    if (dice < 6) return config(c);
    if (dice < 24) return joins();
    if (dice < 29) return c.started && random_.chance(0.8) ? create_table() : start_cluster(c);
    if (dice < 46) return in_sync(c);
    if (dice < 58) {
      const NodeId id = node();
      return NodeDown{id, incarnation(c, id), "x", random_.chance(0.05)};
    }
    if (dice < 66) return create_groups(c);
    if (dice < 70) return DropGroup{static_cast<GroupId>(random_.below(4))};
    if (dice < 78) return random_.chance(0.5) ? alter_table(c) : create_table();
    if (dice < 82) return drop_table(c);
    if (dice < 91) return start_reorg();
    if (dice < 94) return c.running_job() != nullptr || random_.chance(0.1) ? abort(c) : start_reorg();
    if (dice < 96) return SetSingleUser{static_cast<NodeId>(random_.chance(0.8) ? 0 : random_.between(49, 53))};
    if (dice < 98) return SetNodeEnabled{node(), random_.chance(0.8)};
    return advance(c);
  }

  Prng random_;
  std::uint32_t replicas_;
  bool statements_;
  std::uint64_t requests_ = 0;
};

Catalog copied_by_bytes(const Catalog& c) {
  Writer w;
  encode(w, c);
  Reader r(w.view());
  Catalog back;
  REQUIRE(decode(r, &back));  // checks groups, members, maps and jobs against each other
  REQUIRE(r.done());
  return back;
}

void check_laws(const Catalog& c) {
  std::size_t running = 0;
  for (const auto& [id, j] : c.jobs) running += !j.alters() && j.state == JobState::running ? 1 : 0;
  REQUIRE(running <= 1);
  const Job* job = c.running_job();
  for (const auto& [id, t] : c.tables) {
    const Distribution& d = t->distribution;
    REQUIRE((d.phase != Phase::none) == (job != nullptr && c.job_of(id) == job));
    REQUIRE(d.steps.empty() == (d.phase == Phase::none));
    REQUIRE(d.view <= c.view);
    bool homeless = false;
    for (const FragmentId f : d.map) homeless = homeless || d.groups[f] == kNoGroup;
    for (const FragmentId f : d.next) homeless = homeless || d.groups[f] == kNoGroup;
    REQUIRE_FALSE(homeless);  // every row has a home, now and afterwards
  }
  for (const auto& [id, g] : c.groups) REQUIRE(g.view <= c.view);
  for (const auto& [id, note] : c.triggered.all()) REQUIRE((c.table(id) != nullptr && c.table(id)->owner == 0));
  REQUIRE(c.view <= c.version);
  REQUIRE(c.changed_version <= c.version);
}

}  // namespace

template <std::size_t... I>
std::vector<std::string> names_of(std::index_sequence<I...>) {
  return {name_of(CommandBody(std::in_place_index<I>))...};
}
std::vector<std::string> all_names() { return names_of(std::make_index_sequence<std::variant_size_v<CommandBody>>()); }

TEST_CASE("random histories: same entries, same bytes") {
  std::map<std::string, int> applied, refused;
  for (std::uint64_t seed = 1; seed <= 110; seed++) {
    INFO("seed " << seed);
    Chaos chaos(seed, seed > 80);
    Prng random(seed + 1000);
    Catalog a, b;
    Version index = 0;
    for (int i = 0; i < 400; i++) {
      const Command command = chaos.next(a);
      index += random.between(1, 3);  // raft's own entries lie between
      const Catalog before = a;
      const CommandResult outcome = apply(&a, index, command);
      // b gets the command as bytes, and is itself sometimes a snapshot
      Writer w;
      encode(w, command);
      Reader r(w.view());
      Command received;
      REQUIRE(decode(r, &received));
      REQUIRE(r.done());
      if (random.chance(0.2)) b = copied_by_bytes(b);
      REQUIRE(apply(&b, index, received) == outcome);
      REQUIRE(fingerprint(a) == fingerprint(b));

      INFO(name_of(command.body) << ": " << outcome.text);
      REQUIRE(a.version == index);
      const bool repeated = before.outcome_of(command.request) != nullptr;
      const bool same = fingerprint_but_for_the_log(before) == fingerprint_but_for_the_log(a);
      REQUIRE(same == (repeated || !outcome.changed));
      if (outcome.error != Error::ok) REQUIRE(same);
      if (repeated) REQUIRE(a.requests == before.requests);
      check_laws(a);
      (outcome.changed ? applied : refused)[name_of(command.body)]++;
    }
    (void)copied_by_bytes(a);
  }
  // The histories are worth something only if every command succeeds and fails in them.
  for (std::size_t i = 0; i < std::variant_size_v<CommandBody>; i++) {
    const std::string name = all_names()[i];
    INFO(name << " applied " << applied[name] << " refused " << refused[name]);
    if (name != name_of(DropCopies{})) CHECK(applied[name] >= 5);  // too rare: see meta_copies_test.cc
    const bool never_refused = i == 0 || name == name_of(EpochDurable{});
    if (!never_refused) CHECK(refused[name] >= 3);
  }
}
