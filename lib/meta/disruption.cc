#include "meta/disruption.h"

#include "base/text.h"
#include "meta/old_levels.h"

namespace ndb::meta {
namespace {

enum class WritePath : std::uint8_t { single, old_then_new, new_then_old };

WritePath write_path_of(const Table& t) {
  const Phase phase = t.distribution.phase;
  if (phase == Phase::switched) return WritePath::new_then_old;
  return phase >= Phase::doubling && phase <= Phase::deciding ? WritePath::old_then_new : WritePath::single;
}

// A fragment in memory stays for the snapshots that read it.
bool gives_up_data_files(const Table& before, const Table* after) {
  if (after == nullptr || !before.disk.any()) return false;
  const auto dropped = [](const Table& t) { return std::ranges::count(t.distribution.groups, kNoGroup); };
  return dropped(*after) > dropped(before);
}

// Of its own table, or of a parent whose children get a foreign key.
bool awaits_writers(const Job& job, const Table& t, const Catalog& catalog) {
  if (!job.alters() || job.phase > Phase::doubling) return false;
  const Table& altered = *catalog.table(job.table);
  if (altered.id == t.id || !altered.alteration.target) return true;
  return altered.alteration.target->foreign != altered.foreign && std::ranges::count(t.children, altered.name) != 0;
}

template <class... Kinds>
bool is_command_of(const CommandBody& body) {
  return (std::holds_alternative<Kinds>(body) || ...);
}

Disruption of_group(const CommandBody& body, const Catalog& before, const Catalog& after) {
  Disruption d;
  if (const auto* drop = std::get_if<DropGroup>(&body)) {
    d = {{.group = drop->group, .snapshots_since = before.view}, fmt::format("the drop of node group {}", drop->group)};
    return d;
  }
  bool takes_rows_away = false;
  if (const auto* stop = std::get_if<NodeDown>(&body)) {
    d = {{.group = before.node(stop->node)->group}, fmt::format("the stop of node {}", stop->node)};
    takes_rows_away = true;
  } else if (const auto* back = std::get_if<NodeInSync>(&body)) {
    d = {{.group = before.node(back->node)->group}, fmt::format("the start of node {}", back->node)};
  } else if (const auto& change = std::get<ChangeMembers>(body); before.node(change.node)->group == change.group) {
    d = {{.group = change.group}, fmt::format("the change of node group {}", change.group)};
    takes_rows_away = change.step == ChangeMembers::Step::finish;
  }
  const Group* group = before.group(d.scope.group);
  if (group == nullptr || before.tables.empty() || has_lost_group(after)) return {};
  if (takes_rows_away) d.scope.snapshots_since = after.primary(group->id, 0) == 0 ? before.view : group->view;
  return d;
}

// New rules need no drain, since a client sends its request again. But a job waits for the writers under the old ones.
Disruption of_tables(const CommandBody& body, const Catalog& before, const Catalog& after) {
  Disruption d;
  before.tables.map().differences(after.tables.map(), [&](TableId id, const auto*, const auto*) {
    const Table* old = before.table(id);
    if (!takes_operations(old)) return;
    const bool is_spared = is_command_of<AdvanceAlteration>(body) ? is_used_alike(id, before, after)
                                                                  : keeps_branches(*old, after.table(id));
    if (gives_up_data_files(*old, after.table(id))) d.scope.snapshots_since = before.view;
    if (!is_spared) d.scope.tables.push_back(id);
    while (old->owner != 0 && before.table(old->owner) != nullptr) old = before.table(old->owner);
    if (d.work.empty()) d.work = fmt::format("the change of table '{}'", old->name);
  });
  std::ranges::sort(d.scope.tables);
  if (const auto* step = std::get_if<AdvanceReorg>(&body)) d.work = fmt::format("job {}", step->job);
  if (const auto* step = std::get_if<ContinueReorg>(&body)) d.work = fmt::format("job {}", step->job);
  if (const auto* end = std::get_if<AbortReorg>(&body)) d.work = fmt::format("the cancellation of job {}", end->job);
  return d;
}

}  // namespace

bool takes_operations(const Table* t) {
  return t != nullptr && t->purpose != Purpose::retired && t->alteration.phase != Phase::switched;
}

bool keeps_branches(const Table& before, const Table* after) {
  return takes_operations(after) && write_path_of(before) == write_path_of(*after);
}

bool is_used_alike(TableId table, const Catalog& before, const Catalog& after) {
  const Table *old = before.table(table), *now = after.table(table);
  if (old == now) return true;
  if (old == nullptr || !keeps_branches(*old, now)) return false;
  if (old->rules_view == now->rules_view) return true;
  return std::ranges::none_of(after.jobs, [&](const auto& job) { return awaits_writers(job.second, *now, after); });
}

std::optional<Disruption> disruption_by(const Command& command, const Catalog& catalog) {
  const CommandBody& body = command.body;
  const bool is_of_group = is_command_of<NodeDown, NodeInSync, ChangeMembers, DropGroup>(body);
  const bool is_of_tables = is_command_of<StartReorg, ContinueReorg, AdvanceReorg, AbortReorg, AdvanceAlteration,
                                          AlterTable, RedefineTable, ChangeTable>(body);
  if (!is_of_group && !is_of_tables) return std::nullopt;
  Catalog after = catalog;
  const CommandResult result = apply(&after, catalog.version + 1, command);
  if (result.error != Error::ok || after.view == catalog.view) return std::nullopt;
  Disruption d = is_of_group ? of_group(body, catalog, after) : of_tables(body, catalog, after);
  if (d.scope == wire::DrainScope{}) return std::nullopt;
  // A change of a definition waits for its table's transactions, as under one server's metadata lock.
  const bool moves_rows = is_of_group || is_command_of<StartReorg, AdvanceReorg, AbortReorg>(body);
  d.scope.allows_replays = moves_rows && catalog.feature_level >= kLevelWithReplays;
  d.is_patient = is_command_of<ContinueReorg>(body);  // it removes a directory
  return d;
}

}  // namespace ndb::meta
