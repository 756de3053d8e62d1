#include "mgmt/reorg_plan.h"

#include <algorithm>

#include "base/text.h"
#include "config/image.h"
#include "config/memory.h"
#include "meta/apply/apply_rules.h"
#include "meta/destinations.h"
#include "meta/weights.h"
#include "view/json_records.h"
#include "view/room.h"

namespace ndb::mgmt {

namespace {

// Up to so many, all tables are measured even if only some are to move, so that each one's turn leads to the same end.
constexpr std::size_t kTablesAlwaysMeasured = 256;
constexpr double kDoubtOfSamples = 1.0 / 32;

// The groups on which this table gets a copy.
std::vector<GroupId> new_copies(const meta::Catalog& c, const meta::Table& t, const meta::StartReorg& x) {
  if (!t.fully_replicated || meta::rules::postpones_copies(c, x)) return {};
  std::vector<GroupId> groups = lacking_copies(c, t, x.drain);
  if (meta::rules::saves_memory(c, x)) std::erase(groups, meta::rules::uncopied_home(c, t));
  for (const TableId copy : t.copies) {
    if (x.spread == meta::Spread::only_groups) std::erase(groups, c.home({copy, 0}));
  }
  return groups;
}

std::set<GroupId> groups_with_buckets(const std::vector<GroupId>& groups, const std::vector<std::uint32_t>& buckets) {
  std::set<GroupId> found;
  for (std::size_t f = 0; f < buckets.size(); f++) {
    if (buckets[f] != 0) found.insert(groups[f]);
  }
  return found;
}

// A node that is due to restart with less memory must get only the rows that will fit then.
std::uint64_t lasting_memory(const meta::Catalog& c, NodeId id, std::uint64_t reported) {
  const std::uint64_t configured = memory_in_generation(c, c.generation, id);
  if (configured == 0 || configured >= reported) return reported;
  for (std::uint64_t number = c.node(id)->generation; number < c.generation; number++) {
    if (memory_in_generation(c, number, id) >= reported) return configured;
  }
  return reported;
}

// A node that the host sizes gets the share of those that have come to its host since it started.
std::uint64_t lasting_share(const meta::Catalog& c, NodeId id, const LastReports& reports) {
  std::uint64_t least = reports.at(id)->memory_total;
  if (memory_in_generation(c, c.generation, id) != 0 || c.config() == nullptr) return least;
  const config::Config config = config::from_image(*c.config()).config;
  for (const auto& [other, report] : reports) {
    const config::Node *own = config.find(id), *neighbour = config.find(other);
    if (own == nullptr || neighbour == nullptr || report->memory_total == 0) continue;
    if (config::has_same_share(config, *own, *neighbour)) least = std::min(least, +report->memory_total);
  }
  return least;
}

// Of its smallest member, also if that is down. What a node runs with may differ from the configuration. 0: no member
// has reported.
std::uint64_t memory_of_group(const meta::Catalog& c, const meta::Group& group, const LastReports& reports) {
  std::uint64_t least = UINT64_MAX;
  bool has_reported = false;
  for (const NodeId id : group.members) {
    if (group.passage(id) == meta::Passage::leaving) continue;
    const auto report = reports.find(id);
    if (report == reports.end() || report->second->memory_total == 0) {
      least = std::min(least, memory_of_absent(c, id));
      continue;
    }
    has_reported = true;
    least = std::min(least, lasting_memory(c, id, lasting_share(c, id, reports)));
  }
  return has_reported ? least : 0;
}

// A node stops a job before its rows leave clients no room. It cannot foresee the first pages of many small fragments.
Failure check_room_for_clients(const Room& room) {
  for (const view::NodeForecast& n : room.nodes) {
    if (n.memory_after <= n.memory_before) continue;
    const std::uint64_t headroom = std::min(n.memory_after - n.memory_before, limits::headroom_bytes(n.memory_total));
    const view::RoomNeed need{n.node, n.memory_total, n.memory_before, n.memory_after - n.memory_before + headroom};
    if (Failure refusal = view::judge_room(need, "the new fragments and their writers").refusal) return refusal;
  }
  return {};
}

}  // namespace

std::vector<TableId> ReorgPlan::requested_tables(const meta::Catalog& c, const meta::StartReorg& x) {
  if (x.tables.empty()) return all_table_ids(c);
  std::vector<TableId> tables;
  std::set<TableId> known;
  for (const std::string& name : x.tables) {
    const meta::Table& t = *c.table(name);
    for (const std::vector<TableId>& ids : {std::vector{t.id}, t.hidden(), t.alteration.tables})
      std::ranges::copy_if(ids, std::back_inserter(tables), [&](TableId id) { return known.insert(id).second; });
  }
  return tables;
}

std::vector<TableId> ReorgPlan::measured_tables(const meta::Catalog& c, const meta::StartReorg& x) {
  if (x.drain.empty() && c.tables.size() <= kTablesAlwaysMeasured) return all_table_ids(c);
  std::vector<TableId> tables = requested_tables(c, x);
  std::ranges::sort(tables);
  return tables;
}

ReorgPlan ReorgPlan::make(const meta::Catalog& c, const meta::StartReorg& x, const Sizes& sizes,
                          const LastReports& reports) {
  ReorgPlan best(c, x, sizes, reports, Ambition::workers);
  if (!best.refusal()) return best;
  meta::StartReorg frugal = x;
  if (best.refusal().error == Error::not_enough_memory && best.can_save_memory(reports))
    frugal.spread = meta::Spread::only_groups;
  ReorgPlan between_groups(c, frugal, sizes, reports, Ambition::groups);
  if (!between_groups.refusal()) return between_groups;
  ReorgPlan by_buckets(c, frugal, sizes, reports, Ambition::buckets);
  if (by_buckets.refusal()) return between_groups;
  by_buckets.room_.warnings.push_back("the node groups stay uneven: " + between_groups.refusal().text);
  return by_buckets;
}

ReorgPlan::ReorgPlan(const meta::Catalog& c, meta::StartReorg x, const Sizes& sizes, const LastReports& reports,
                     Ambition ambition)
    : catalog_(&c), sizes_(&sizes), command_(std::move(x)) {
  command_.drain = meta::rules::groups_to_drain(c, command_.drain);
  const std::vector<TableId> requested = requested_tables(c, command_);
  std::ranges::copy_if(requested, std::back_inserter(replicated_),
                       [&](TableId id) { return c.table(id)->fully_replicated; });
  families_ = families_of(c, command_, measured_tables(c, command_), {requested.begin(), requested.end()}, sizes);
  if (std::optional<PlacementGoal> wanted = goal(reports); wanted && ambition != Ambition::buckets) {
    wanted->evens_workers = ambition == Ambition::workers;
    large_ = place_families(c, *wanted, &families_);
    set_destinations();
  }
  for (const Family& family : families_) {
    for (const TableId id : family.tables) family_numbers_[id] = routes_.size();
    Route& route = routes_.emplace_back();
    route.before = meta::buckets_of_fragments(family.map, family.groups.size());
    route.after = meta::buckets_of_fragments(family.next, family.groups.size());
    for (std::size_t b = 0; b < family.next.size(); b++) {
      if (family.next[b] != family.map[b]) route.ways[{family.map[b], family.next[b]}]++;
    }
  }
  const bool is_sampled = std::ranges::any_of(sizes, [](const auto& size) { return size.second.has_census; });
  const Demand of_moves = demand();
  room_ = check_room(c, reports, of_moves, is_sampled ? kDoubtOfSamples : 0, "the rows to move");
  if (!room_.refusal && command_.drain.empty() && adds_fragments_) room_.refusal = check_room_for_clients(room_);
  if (!room_.refusal) plan_directories(requested, of_moves, reports);
}

// No move depends on a directory, so one that would leave a node little room is left out.
void ReorgPlan::plan_directories(const std::vector<TableId>& requested, Demand demand, const LastReports& reports) {
  constexpr std::uint64_t kFullPercent = 75;
  const meta::Catalog& c = *catalog_;
  directories_ = DirectoryPlan::make(c, requested, command_.drain, *sizes_);
  meta::Weights memory;
  double all_memory = 0;
  for (const auto& [id, group] : c.groups) {
    if (directories_.steps.empty() || std::ranges::contains(command_.drain, id)) continue;
    all_memory += static_cast<double>(memory[id] = std::max<std::uint64_t>(memory_of_group(c, group, reports), 1));
  }
  for (PlannedDirectory& step : std::exchange(directories_.steps, {})) {
    Demand with_step = demand;
    for (const auto& [group, bytes] : memory) {
      const Amount share{.bytes = static_cast<double>(step.forecast.bytes) * static_cast<double>(bytes) / all_memory};
      step.change.adds ? with_step.take(group, share, 0) : with_step.free(group, share, 0);
    }
    Room room = check_room(c, reports, with_step, 0, "the directories");
    const auto is_full = [](const view::NodeForecast& n) { return n.percent(n.memory_after) > kFullPercent; };
    if (step.change.adds && std::ranges::any_of(room.nodes, is_full)) {
      room_.warnings.push_back(
          fmt::format("index '{}' of table '{}' gets no directory, because a node would be more than {} % full",
                      step.forecast.index, step.forecast.table, kFullPercent));
      continue;
    }
    demand = std::move(with_step);
    room_.nodes = std::move(room.nodes);
    command_.directories.push_back(step.change);
    directories_.steps.push_back(std::move(step));
  }
}

const TableSize& ReorgPlan::size_of(TableId table) const {
  static const TableSize unknown{{}, {}, 0, false};
  const auto found = sizes_->find(table);
  return found == sizes_->end() ? unknown : found->second;
}

// Nothing: sizes cannot decide now. Behind another job, for example, nobody knows where the rows will be.
std::optional<PlacementGoal> ReorgPlan::goal(const LastReports& reports) const {
  const meta::Catalog& c = *catalog_;
  if (c.next_job_to_run() != nullptr) return {};
  if (!std::ranges::all_of(*sizes_, [](const auto& size) { return size.second.is_complete; })) return {};
  PlacementGoal wanted;
  std::set<GroupId> targets;
  for (const auto& [id, group] : c.groups) {
    if (std::ranges::count(command_.drain, id) != 0) continue;
    targets.insert(id);
    wanted.memory[id] = memory_of_group(c, group, reports);
    if (wanted.memory[id] == 0) return {};
  }
  if (targets.empty()) return {};
  for (const Family& family : families_) {
    if (family.kind != Family::Kind::fixed) {
      const auto buckets = meta::buckets_of_fragments(family.usual, family.groups.size());
      if (groups_with_buckets(family.groups, buckets) != targets) return {};
      continue;
    }
    for (const TableId id : family.tables) {
      const meta::Table& t = *c.table(id);
      if (!t.fully_replicated || targets.size() == 1) continue;
      const GroupId spared = meta::rules::saves_memory(c, command_) ? meta::rules::uncopied_home(c, t) : kNoGroup;
      for (const GroupId group : targets) wanted.copies[group] += group == spared ? 0 : size_of(id).total().bytes;
    }
  }
  return wanted;
}

// The families beyond the limit go by buckets, and have their turn in the next job.
void ReorgPlan::set_destinations() {
  std::vector<meta::Destination> all;
  for (Family& family : families_) {
    if (all.size() == meta::kDestinationsMax || family.requested.empty()) family.next = family.usual;
    // The usual maps of tables in memory and on disk may differ.
    const bool is_mixed = family.tablespace != 0 && !family.is_on_disk && family.changes_fragments();
    if (all.size() == meta::kDestinationsMax || (!is_mixed && std::ranges::equal(family.next, family.usual))) continue;
    const meta::Distribution& now = catalog_->table(family.tables.front())->distribution;
    all.push_back({family.requested, origin_of(now), family.groups, family.next});
  }
  command_.destinations = meta::Destinations(std::move(all));
}

std::map<ReorgPlan::Way, Amount> ReorgPlan::moves_of(TableId table) const {
  const Family& family = family_of(table);
  const Route& route = routes_[family_numbers_.at(table)];
  const std::vector<TableSize::Fragment>& fragments = size_of(table).fragments;
  std::map<Way, Amount> moves;
  for (const auto& [way, buckets] : route.ways) {
    Amount& moved = moves[way];
    if (way.first >= fragments.size() || !fragments[way.first].buckets.empty()) continue;
    moved.add(size_of(table).movable(way.first), static_cast<double>(buckets) / route.before[way.first]);
  }
  for (const TableSize::Fragment& fragment : fragments) {
    for (const auto& [b, amount] : fragment.buckets) {
      if (family.next[b] != family.map[b]) moves[{family.map[b], family.next[b]}].add(amount);
    }
  }
  return moves;
}

// For each fragment: the bytes that it takes with its first row, or, if negative, frees with its last one.
std::vector<double> ReorgPlan::base_changes(TableId table, const std::map<Way, Amount>& moves) const {
  const TableSize& size = size_of(table);
  if (size.base_bytes == 0) return {};
  std::vector<double> before(family_of(table).groups.size());  // rows
  for (std::size_t f = 0; f < std::min(before.size(), size.fragments.size()); f++)
    before[f] = size.fragments[f].amount.rows;
  std::vector<double> after = before, changes(before.size());
  for (const auto& [way, amount] : moves) {
    after[way.first] -= amount.rows;
    after[way.second] += amount.rows;
  }
  for (std::size_t f = 0; f < changes.size(); f++) {
    if (whole_number(after[f]) != 0) changes[f] += size.base_bytes;
    if (whole_number(before[f]) != 0) changes[f] -= size.base_bytes;
  }
  return changes;
}

// Copies are made beside the job. Its tables move in lots, and the rows of each are in both places until it ends.
Demand ReorgPlan::demand() {
  const meta::Catalog& c = *catalog_;
  Demand all;
  std::vector<std::tuple<GroupId, Amount, meta::TablespaceId>> left_behind;
  const auto end_lot = [&] {
    for (const auto& [group, amount, space] : std::exchange(left_behind, {})) all.free(group, amount, space);
  };
  for (const TableId id : replicated_) {
    for (const GroupId group : new_copies(c, *c.table(id), command_))
      all.take(group, size_of(id).total(), c.table(id)->disk.tablespace);
  }
  double rows = 0;
  std::size_t tables = 0;
  const auto moving = meta::rules::tables_of_job(c, command_).value_or();
  for (const TableId id : moving) {
    const meta::Table& t = *c.table(id);
    if (t.distribution.phase != meta::Phase::none || routes_[family_numbers_.at(id)].ways.empty()) continue;
    if (tables++ % limits::kLotTables == 0) end_lot();
    if (size_of(id).total().rows == 0) continue;
    const std::vector<GroupId>& groups = family_of(id).groups;
    const std::map<Way, Amount> moves = moves_of(id);
    const std::vector<double> bases = base_changes(id, moves);
    for (std::size_t f = 0; f < bases.size(); f++) {
      if (bases[f] > 0) all.take(groups[f], {.bytes = bases[f]}, 0);
      adds_fragments_ = adds_fragments_ || bases[f] > 0;
      if (bases[f] < 0) left_behind.emplace_back(groups[f], Amount{.bytes = -bases[f]}, meta::TablespaceId{0});
    }
    for (auto [way, amount] : moves) {
      if (groups[way.first] == groups[way.second]) amount.disk_bytes = 0;
      all.take(groups[way.second], amount, t.disk.tablespace);
      left_behind.emplace_back(groups[way.first], amount, t.disk.tablespace);
      rows += amount.rows;
    }
  }
  for (const TableId id : replicated_) {
    const meta::Table& t = *c.table(id);
    std::vector<GroupId> kept = groups_for_copies(c, t, command_.drain);
    for (const GroupId group : new_copies(c, t, command_)) std::erase(kept, group);
    for (const TableId copy : t.copies) {
      const GroupId home = c.home({copy, 0});
      if (std::ranges::count(kept, home) == 0) left_behind.emplace_back(home, size_of(copy).total(), t.disk.tablespace);
    }
  }
  end_lot();
  command_.rows_to_move = whole_number(rows);
  moves_tables_ = tables != 0;
  return all;
}

// Moving rows to further groups frees the memory that moving others to further workers needs. Small copies will fit
// once the nodes have compacted that.
bool ReorgPlan::can_save_memory(const LastReports& reports) const {
  constexpr std::uint64_t kLargeShare = 8;
  const meta::Catalog& c = *catalog_;
  if (!command_.drain.empty()) return false;
  const auto moving = meta::tables_to_move(c, command_.tables, {}, meta::Spread::only_groups).value_or();
  if (std::ranges::any_of(moving, [&](TableId id) { return c.table(id)->distribution.next.empty(); })) return true;
  std::uint64_t at_home = 0;
  for (const TableId id : replicated_) {
    if (meta::rules::uncopied_home(c, *c.table(id)) != kNoGroup) at_home += whole_number(size_of(id).total().bytes);
  }
  return std::ranges::any_of(reports, [&](const auto& r) { return at_home > r.second->memory_total / kLargeShare; });
}

view::Forecast ReorgPlan::forecast(const MayRead& may_read) const {
  constexpr double kNamedShare = 1.0 / 16;  // of the bucket
  const meta::Catalog& c = *catalog_;
  view::Forecast all{room_.nodes, {}, room_.warnings};
  for (const PlannedDirectory& step : directories_.steps) all.directories.push_back(step.forecast);
  all.lacks_lookups = directories_.lacks_lookups;
  for (const auto& [id, group] : c.groups) {
    if (group.leaving && std::ranges::count(command_.drain, id) == 0)
      all.warnings.push_back(fmt::format("node group {} was drained, and gets rows again", id));
  }
  for (const LargeBucket& large : large_) {
    const Family& family = families_[large.family];
    const FragmentId home = family.map[large.bucket];
    const auto bytes = large.is_on_disk ? &Amount::disk_bytes : &Amount::bytes;
    for (const TableId id : family.tables) {
      const TableSize& size = size_of(id);
      if (home >= size.fragments.size()) continue;
      const auto& buckets = size.fragments[home].buckets;
      const auto own = std::ranges::find(buckets, large.bucket, [](const auto& b) { return b.first; });
      if (own == buckets.end() || own->second.*bytes < family.buckets[large.bucket].*bytes * kNamedShare) continue;
      const meta::Table& t = *c.table(id);
      view::LargeKey key{users_table_name(c, id), {}, family.groups[home], whole_number(own->second.*bytes), {}};
      if (size.keys.contains(large.bucket)) key.key = key_if_readable(c, id, size.keys.at(large.bucket), may_read);
      if (t.owner == 0) key.cure = alter_statement(t, "PARTITION BY KEY", t.primary_key);
      all.large_keys.push_back(std::move(key));
    }
  }
  std::ranges::stable_sort(all.large_keys, std::greater(), &view::LargeKey::bytes);
  return all;
}

void ReorgPlan::write_table(text::Json& j, TableId table, bool with_moves) const {
  const meta::Table& t = *catalog_->table(table);
  const std::vector<GroupId>& groups = family_of(table).groups;
  const Route& route = routes_[family_numbers_.at(table)];
  const TableSize& size = size_of(table);
  const auto figure = [&](const char* name, double value) {
    j.name(name);
    size.is_complete ? j.value(whole_number(value)) : j.null();
  };
  const std::map<Way, Amount> moves = moves_of(table);
  Amount moved;
  std::uint32_t buckets = 0;
  std::map<GroupId, double> needed;
  for (const GroupId group : new_copies(*catalog_, t, command_)) needed[group] = size.total().bytes;
  for (const auto& [way, amount] : moves) {
    moved.add(amount);
    buckets += route.ways.at(way);
    needed[groups[way.second]] += amount.bytes;
  }
  const std::vector<double> bases = base_changes(table, moves);
  for (std::size_t f = 0; f < bases.size(); f++) {
    if (bases[f] > 0) needed[groups[f]] += bases[f];
  }
  double most = 0;
  for (const auto& [group, bytes] : needed) most = std::max(most, bytes);
  const bool changes_directory = std::ranges::contains(command_.directories, table, &meta::DirectoryChange::table);
  j.member("format_version", 1)
      .member("changed", false)
      .member("would_change", !needed.empty() || changes_directory)
      .member("table", t.name);
  view::write_json(j.name("groups_before"), groups_with_buckets(groups, route.before));
  view::write_json(j.name("groups_after"), groups_with_buckets(groups, route.after));
  j.member("fragments_before", std::ssize(groups) - std::ranges::count(route.before, 0u));
  j.member("fragments_after", std::ssize(groups) - std::ranges::count(route.after, 0u));
  j.member("buckets", limits::kBuckets).member("buckets_moved", buckets);
  figure("rows", size.total().rows);
  figure("rows_moved", moved.rows);
  if (t.disk.any()) figure("disk_bytes_moved", moved.disk_bytes);
  figure("memory_needed", most);
  figure("bytes_moved", moved.bytes);
  if (!with_moves) return;
  j.name("moves").array();
  for (const auto& [way, amount] : moves) {
    j.object().member("from", way.first).member("to", way.second).member("from_group", groups[way.first]);
    j.member("to_group", groups[way.second]).member("buckets", route.ways.at(way));
    figure("rows", amount.rows);
    figure("bytes", amount.bytes);
    j.end_object();
  }
  j.end_array();
}

}  // namespace ndb::mgmt
