#include "rare_command.h"

#if __has_include("meta/databases.h")
#include "meta/names.h"
#endif
#if __has_include("meta/old_levels.h")
#include "meta/old_levels.h"
#endif
#if __has_include("meta/rebuild.h")
#include "meta/rebuild.h"
#endif

#if __has_include("meta/protection.h")
#include "meta/protection.h"
#endif

namespace ndb::simtest {
namespace {

meta::CommandBody about_restarts(Prng& prng, const meta::Catalog& c) {
  if (prng.chance(0.1)) return meta::LeaderStarts{1};
  meta::RestartCluster restart;
  restart.epoch = c.durable_epoch;
  bool runs = false;
  for (const auto& [id, n] : c.nodes) {
    if (n.state == meta::NodeState::joining) restart.nodes.push_back({id, n.incarnation});
    runs = runs || (n.state == meta::NodeState::in_sync && n.group != kNoGroup);
  }
  if (!runs) return restart;
  return meta::EpochDurable{c.durable_epoch + prng.below(3), c.view - prng.below(4) / 3};
}

// Brings a node closer to serving. Most other commands are refused while a node group has no member in sync.
meta::CommandBody help_a_node(Prng& prng, const meta::Catalog& c) {
  const auto id = static_cast<NodeId>(prng.between(1, 8));
  const meta::Node* n = c.node(id);
  if (n == nullptr || n->state == meta::NodeState::in_sync) return about_restarts(prng, c);
  if (n->disabled) return meta::SetNodeEnabled{id, true};
  if (n->state == meta::NodeState::down) return meta::NodeJoins{id, id, "n", 2000, 2, c.generation};
  const meta::Group* g = c.group(n->group);
  return meta::NodeInSync{id, n->incarnation, g != nullptr ? g->content_view() : 0};
}

#if __has_include("meta/history.h")  // since version 0.2
std::string some_table(Prng& prng) { return "t" + std::to_string(prng.below(4)); }

meta::CommandBody about_backups(Prng& prng, const meta::Catalog& c) {
  const meta::Backup* b = c.running_backup();
  if (b == nullptr && prng.chance(0.3)) return meta::RemoveBackup{c.next_backup - 1};
  if (b == nullptr) {
    meta::StartBackup x;
    if (prng.chance(0.3)) x.tables = {some_table(prng)};
    return x;
  }
  if (b->state == meta::BackupState::closing || prng.chance(0.1))
    return meta::EndBackup{b->id, b->attempt, prng.chance(0.2) ? Error::os_failed : Error::ok, "tried"};
  const bool recording = b->state == meta::BackupState::recording;
  return meta::AdvanceBackup{b->id, b->attempt, recording ? meta::BackupState::copying : meta::BackupState::closing,
                             c.durable_epoch + 1};
}

meta::CommandBody about_alterations(Prng& prng, const meta::Catalog& c) {
  for (const auto& [id, j] : c.jobs) {
    if (j.alters() && prng.chance(0.05)) return meta::AbortReorg{id, Error::cancelled, "tired"};
    if (j.alters() && prng.chance(0.9)) return meta::AdvanceAlteration{id, j.view, 5};
  }
  const meta::Table* now = c.table(some_table(prng));
  if (now == nullptr) return meta::AdvanceAlteration{};
  meta::Table t = *now;
  if (prng.chance(0.4)) t.columns.back().nullable = !t.columns.back().nullable;
  if (prng.chance(0.3)) t.unique = {{"u", {1}, 0}};
  t.foreign.clear();
  if (prng.chance(0.2)) t.foreign = {{"f", t.primary_key, some_table(prng), {}}};
  t.fully_replicated = prng.chance(0.3);
#if __has_include("meta/rebuild.h")
  if (c.feature_level >= meta::kLevelWithDetails && prng.chance(0.2)) t.revision = meta::kNextRevision;
#endif
  return meta::RedefineTable{std::move(t)};
}

meta::CommandBody about_seals(Prng& prng, const meta::Catalog& c) {
  if (c.seals.empty()) return meta::SealTable{some_table(prng), prng.chance(0.3), prng.chance(0.5)};
  return meta::EndSeal{c.seals.begin()->first, c.seals.begin()->second.view};
}
#endif

#if __has_include("control/lost_copies.h")
// Works towards a lost group that holds only copies.
meta::CommandBody about_copies(Prng& prng, const meta::Catalog& c) {
  for (const auto& [id, group] : c.groups) {
    if (has_lost_copies(c, id)) return meta::DropCopies{id};
    const meta::Node* n = c.node(c.primary(id, 0));
    if (n != nullptr && c.tables.use(id).copies != 0 && !holds_rows_that_count(c, id))
      return meta::NodeDown{n->id, n->incarnation, "tried"};
  }
  meta::CreateTable x;
  x.table.name = some_table(prng);
  x.table.columns = {{.name = "id", .nullable = false}};
  x.table.primary_key = {0};
  x.table.fully_replicated = true;
  return x;
}
#endif

#if __has_include("meta/keys.h")
// Keys that only the newest level takes.
meta::CommandBody about_keys(Prng& prng) {
  meta::CreateTable x;
  x.table.name = some_table(prng);
  x.table.columns = {{.name = "id", .type = meta::Type::varchar, .length = 2000, .nullable = false},
                     {.name = "real", .type = meta::Type::float64},
                     {.name = "text", .type = meta::Type::text}};
  if (prng.chance(0.5)) set_collation(x.table.columns.data(), static_cast<meta::Collation>(prng.below(10)), 700);
  x.table.primary_key = {0};
  if (prng.chance(0.5)) x.table.unique = {{"u", {1}}};
  if (prng.chance(0.3)) x.table.unique.push_back({"p", {2, 0}, 0, {10, 10}});
  return x;
}
#endif

#if __has_include("meta/databases.h")
// A template, because the recorder of logs also compiles this file for releases without details.
template <class Database>
Database with_some_details(Prng& prng, Database d) {
  if constexpr (requires { d.details; }) {
    if (prng.chance(0.5)) d.details = {prng.chance(0.5) ? "cp1251_bin" : "", std::string(prng.below(3), 'c')};
  }
  return d;
}

meta::CommandBody about_databases(Prng& prng, const meta::Catalog& c) {
  const std::string name = "d" + std::to_string(prng.below(2));
  if (!c.seals.empty() && prng.chance(0.5)) return about_seals(prng, c);
  if (c.databases.find(name) == nullptr || prng.chance(0.05)) return meta::CreateDatabase{{name}, prng.chance(0.3)};
  if (prng.chance(0.1))
    return meta::AlterDatabase{
        with_some_details(prng, meta::Database{name, static_cast<meta::Collation>(prng.below(4))})};
  if (prng.chance(0.2)) return meta::DropDatabase{name, prng.chance(0.3), prng.chance(0.2)};
  const auto anywhere = [&] { return meta::full_name(prng.chance(0.3) ? "" : "d0", some_table(prng)); };
  if (prng.chance(0.3)) {
    meta::AlterTable x;
    x.change = meta::AlterTable::Change::rename_table;
    x.table = anywhere();
    x.database = prng.chance(0.3) ? "" : name;
    x.new_name = meta::full_name(x.database, some_table(prng));
    return x;
  }
  meta::CreateTable x;
  place(&x.table, name, some_table(prng));
  x.table.columns = {{.name = "id", .nullable = false}};
  x.table.primary_key = {0};
  if (prng.chance(0.5)) x.table.foreign = {{"f", {0}, anywhere(), {}}};
  return x;
}
#endif

#if __has_include("store/domain.h")
// Foreign keys that wait for their parents, lose them, and form cycles.
meta::CommandBody about_unchecked_keys(Prng& prng) {
  if (prng.chance(0.2)) return meta::DropTable{some_table(prng), false, true};
  if (prng.chance(0.2)) return meta::SealTable{some_table(prng), false, prng.chance(0.5), true};
  meta::Table t;
  t.name = some_table(prng);
  t.columns = {{.name = "id", .nullable = false}, {.name = "other"}};
  t.primary_key = {0};
  if (prng.chance(0.2)) add_hidden_key(&t);
  t.foreign = {{.name = "f", .columns = {1}, .parent = some_table(prng), .parent_columns = {}, .unchecked = true}};
  return prng.chance(0.3) ? meta::CommandBody(meta::RedefineTable{t}) : meta::CreateTable{t};
}
#endif

#if __has_include("meta/tablespaces.h")
// A table whose columns move between memory, tablespaces and indexes.
meta::CommandBody about_disk_columns(Prng& prng, const meta::Catalog& c, const std::string& space) {
  meta::Table t;
  t.name = some_table(prng);
  t.columns = {{.name = "id", .nullable = false}, {.name = "other"}, {.name = "text", .type = meta::Type::text}};
  t.primary_key = {0};
  const meta::Table* now = c.table(t.name);
  if (now != nullptr) t = *now;
  t.on_disk = prng.chance(0.6);
  t.tablespace = prng.chance(0.5) ? "" : space;
  t.columns.back().storage = static_cast<meta::Storage>(prng.below(3));
  if (prng.chance(0.3)) t.ordered = {{"by_other", {{1}}}};
  if (prng.chance(0.3)) t.ordered.clear();
  return now != nullptr ? meta::CommandBody(meta::RedefineTable{t}) : meta::CreateTable{t};
}

meta::CommandBody about_disk_data(Prng& prng, const meta::Catalog& c) {
  if (const auto& passes = c.tables.with_storage_passes(); !passes.empty() && prng.chance(0.4))
    return meta::StorageSettled{*passes.begin(), c.table(*passes.begin())->disk.pass};
  for (const meta::Tablespace& s : c.disk.spaces()) {
    if (prng.chance(0.05)) return meta::GrowTablespace{s.id, s.open_bytes(), prng.below(1 << 30)};
    for (const meta::DataFile& f : s.files) {
      if (prng.chance(f.closed != 0 ? 0.3 : 0.01)) return meta::DataFileDrained{f.id};
    }
  }
  meta::ChangeDiskObjects x;
  x.name = prng.chance(0.2) ? std::string(meta::kDefaultTablespace) : "s" + std::to_string(prng.below(2));
  if (prng.chance(0.4)) return about_disk_columns(prng, c, x.name);
  x.change = static_cast<meta::ChangeDiskObjects::Change>(prng.between(1, prng.chance(0.5) ? 3 : 8));
  x.file = "f" + std::to_string(prng.below(5));
  x.bytes = prng.below(1 << 24);
  if (prng.chance(0.2)) x.logfile_group = "s0";
  if (prng.chance(0.3)) x.grow_bytes = x.max_bytes = prng.below(1 << 26);
  x.if_needed = prng.chance(0.2);
  return x;
}
#endif

#if __has_include("meta/members.h")
meta::CommandBody about_members(Prng& prng, const meta::Catalog& c) {
  using Step = meta::ChangeMembers::Step;
  const auto id = static_cast<NodeId>(prng.between(1, 8));
  const meta::Group* g = c.node(id) == nullptr ? nullptr : c.group(c.node(id)->group);
  if (g == nullptr) return meta::ChangeMembers{Step::add, static_cast<GroupId>(prng.below(3)), id};
  const Step step = g->passage(id) == meta::Passage::none ? Step::remove : static_cast<Step>(prng.between(1, 4));
  return meta::ChangeMembers{step, g->id, id, g->view - prng.below(8) / 7};
}
#endif

#if __has_include("meta/table_locks.h")
meta::CommandBody about_statements(Prng& prng, const meta::Catalog& c) {
  const std::string name = some_table(prng), other = some_table(prng);
  const meta::Table* old = c.table(name);
  if (old == nullptr || prng.chance(0.3))
    return meta::RenameTables{{{name, "aside", ""}, {other, name, ""}, {"aside", other, ""}}};
  meta::ChangeTable x{name, {*old}};
  meta::Table& t = x.change.table;
  for (std::size_t i = 0; i < t.columns.size(); i++) {
    x.change.origins.push_back(static_cast<std::uint16_t>(i));
    t.columns[i].old_rows.reset();
  }
  t.added = 0;
  if (prng.chance(0.5)) std::swap(t.columns.front().name, t.columns.back().name);
  if (prng.chance(0.3)) t.columns.back().nullable = !t.columns.back().nullable;
  if (prng.chance(0.2)) x.change.origins.back() = meta::kNewColumn;
  if (prng.chance(0.3)) {
    t.columns.push_back({.name = "c" + std::to_string(prng.below(9))});
    x.change.origins.push_back(meta::kNewColumn);
  }
  if (prng.chance(0.2)) t.name = other;
  x.change.old_rows_texts.resize(t.columns.size());
  return x;
}

// Works towards the exchange of a table for its copy.
meta::CommandBody about_locks(Prng& prng, const meta::Catalog& c) {
  if (c.locks.empty() || prng.chance(0.1)) {
    const auto mode =
        prng.chance(0.6) ? meta::TableLockMode::alter : static_cast<meta::TableLockMode>(prng.between(1, 3));
    return meta::LockTables{prng.between(1, 1000), prng.between(1, 2), {{some_table(prng), mode}}};
  }
  if (!c.seals.empty() && prng.chance(0.7)) return about_seals(prng, c);
  const auto& [id, lock] = *c.locks.begin();
  const meta::Table* t = lock.altered() == nullptr ? nullptr : c.table(lock.altered()->name);
  if (t == nullptr || prng.chance(0.25)) return meta::UnlockTables{id, lock.owner};
  meta::Table result = *t;
  if (c.table(copy_name(*t)) != nullptr) {
    if (prng.chance(0.3)) result.name = some_table(prng);
    return meta::ExchangeTable{t->name, result};
  }
  result.name = copy_name(*t);
  result.foreign.clear();
  return meta::CreateTable{result};
}
#endif

}  // namespace

void name_lock([[maybe_unused]] const meta::Catalog& c, [[maybe_unused]] meta::Command* command) {
#if __has_include("meta/table_locks.h")
  const auto* create = std::get_if<meta::CreateTable>(&command->body);
  const bool needs_lock =
      create != nullptr ? is_copy(create->table) : std::holds_alternative<meta::ExchangeTable>(command->body);
  if (needs_lock && !c.locks.empty()) command->lock = c.locks.begin()->first;
#endif
}

meta::CommandBody rare_command(Prng& prng, const meta::Catalog& c) {
#if __has_include("meta/protection.h")
  if (c.feature_level >= meta::kLevelWithProtection && c.version % 64 == 0) {
    meta::ProtectionNote note{static_cast<meta::ProtectionNote::Kind>(prng.below(4))};
    note.expectation.max_age_s = prng.below(3);
    note.archiver.written = {prng.below(9), prng.below(9), 1};
    note.inspection.holes = {{prng.below(9), prng.below(9), 1}};
    return meta::NoteProtection{std::make_shared<meta::ProtectionNote>(std::move(note))};
  }
#endif
#if __has_include("meta/triggers.h")
  if (const meta::Table* t = c.feature_level >= meta::kLevelWithTriggerNotes && c.version % 32 == 1
                                 ? c.table(some_table(prng))
                                 : nullptr) {
    const auto events = static_cast<meta::TriggerEvents>(prng.below(meta::kOnAnyWrite + 1));
    return meta::NoteTriggers{{{t->id, events}}, prng.below(2 * c.version)};
  }
#endif
#if __has_include("meta/sql_servers.h")
  if (c.feature_level >= meta::kLevelWithSqlServers && prng.chance(0.05)) {
    meta::ChangeSqlServers x{static_cast<meta::ChangeSqlServers::Step>(prng.between(1, 3)), c.sql_servers.term};
    if (!c.sql_servers.members.empty()) x.id = c.sql_servers.members.begin()->first;
    x.server.token = prng.below(9);
    return x;
  }
#endif
#if __has_include("meta/table_locks.h")
  if (c.feature_level >= meta::kLevelWithTableLocks && prng.chance(c.locks.empty() ? 0.2 : 0.5))
    return c.locks.empty() && prng.chance(0.6) ? about_statements(prng, c) : about_locks(prng, c);
#endif
#if __has_include("meta/members.h")
  if (prng.chance(c.feature_level >= meta::kLevelWithMemberChanges ? 0.1 : 0.005)) return about_members(prng, c);
#endif
#if __has_include("store/domain.h")
  if (prng.chance(c.feature_level >= meta::kLevelWithCycles ? 0.15 : 0.005)) return about_unchecked_keys(prng);
#endif
#if __has_include("meta/history.h")
  if (prng.chance(0.03)) return meta::RaiseLevel{static_cast<std::uint8_t>(prng.between(2, meta::kNewestLevel))};
  if (prng.chance(0.15)) return about_backups(prng, c);
  if (prng.chance(0.3)) return about_alterations(prng, c);
  if (prng.chance(0.1)) return about_seals(prng, c);
#endif
#if __has_include("meta/databases.h")
  if (prng.chance(c.feature_level >= meta::kLevelWithDatabases ? 0.25 : 0.005)) return about_databases(prng, c);
#endif
#if __has_include("meta/tablespaces.h")
  if (prng.chance(c.feature_level >= meta::kLevelWithDiskData ? 0.3 : 0.005)) return about_disk_data(prng, c);
#endif
#if __has_include("meta/journal.h")
  if (prng.chance(0.02)) {
    meta::AlterTable x;
    x.change = meta::AlterTable::Change::identify;
#if __has_include("meta/ties.h")
    if (c.feature_level >= meta::kLevelWithKeyOrder && c.version % 2 == 0) x.change = meta::AlterTable::Change::convert;
#endif
    x.table = some_table(prng);
    return x;
  }
#endif
#if __has_include("meta/keys.h")
  if (prng.chance(0.02)) return about_keys(prng);
#endif
#if __has_include("control/lost_copies.h")
  if (c.feature_level >= meta::kLevelWithSpareCopies && prng.chance(0.3)) return about_copies(prng, c);
#endif
  return prng.chance(0.6) ? help_a_node(prng, c) : about_restarts(prng, c);
}

}  // namespace ndb::simtest
