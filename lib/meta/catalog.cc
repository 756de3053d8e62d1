#include "meta/catalog.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <set>

#include "base/text.h"
#include "meta/listed.h"
#include "meta/members.h"
#include "meta/old_levels.h"
#include "meta/weights.h"
#include "meta/worker_spread.h"

namespace ndb::meta {

const char* name_of(NodeType t) {
  switch (t) {
    case NodeType::data:
      return "data";
    case NodeType::api:
      return "API";
    case NodeType::mgm:
      return "management";
  }
  return "unknown";
}

const char* name_of(NodeState s) {
  switch (s) {
    case NodeState::down:
      return "down";
    case NodeState::joining:
      return "joining";
    case NodeState::in_sync:
      return "in sync";
  }
  return "unknown";
}

const char* name_of(JobState s) {
  switch (s) {
    case JobState::running:
      return "running";
    case JobState::done:
      return "done";
    case JobState::rolled_back:
      return "rolled back";
    case JobState::waiting:
      return "waiting";
  }
  return "unknown";
}

const CommandResult* Catalog::outcome_of(const RequestId& id) const {
  if (id.none()) return nullptr;
  return requests.find(id);
}

const Job* Catalog::running_job() const {
  for (auto i = jobs.rbegin(); i != jobs.rend(); ++i) {
    if (i->second.state == JobState::running && !i->second.alters()) return &i->second;
  }
  return nullptr;
}

const Job* Catalog::next_job_to_run() const {
  if (const Job* job = running_job()) return job;
  const auto first =
      std::find_if(jobs.begin(), jobs.end(), [](const auto& j) { return j.second.state == JobState::waiting; });
  return first == jobs.end() ? nullptr : &first->second;
}

const Job* Catalog::current_job() const {
  if (const Job* job = next_job_to_run()) return job;
  const auto first = std::find_if(jobs.begin(), jobs.end(), [](const auto& j) { return j.second.alters(); });
  return first == jobs.end() ? nullptr : &first->second;
}

const Job* Catalog::job_of(TableId id) const {
  const Job* job = running_job();
  if (job == nullptr || std::find(job->tables.begin(), job->tables.end(), id) == job->tables.end()) return nullptr;
  return job;
}

namespace {

// The members of a group that has changed, in the order in which they become the primary of this fragment.
//
// Tables keep their fragments, whose number need not suit the group's size. So each table begins with another member.
// So does each lap of the fragments over the workers (Catalog::worker), or some workers would have no primary.
std::size_t changed_rotation(const Catalog& c, const Group& g, FragmentRef f, std::array<NodeId, kMembersMax>* order) {
  std::size_t n = 0;
  for (const NodeId id : g.members) {
    if (g.passage(id) == Passage::none) (*order)[n++] = id;
  }
  std::size_t first = f.fragment;
  if (const Node* node = n > 1 && n != c.replicas ? c.node(order->front()) : nullptr) {
    const std::size_t lap = std::size_t{c.replicas} * std::max<std::size_t>(node->workers, 1);
    first = f.table + f.fragment % lap + f.fragment / lap * c.replicas;
  }
  if (n > 1) std::rotate(order->data(), order->data() + first % n, order->data() + n);
  for (const auto& [id, passage] : g.passages) (*order)[n++] = id;
  return n;
}

// Calls take(id) for the members in sync, the primary first, until it returns false.
template <class Take>
void rotate(const Catalog& c, GroupId group_id, FragmentRef f, Take take) {
  const Group* g = c.group(group_id);
  if (g == nullptr) return;
  std::array<NodeId, kMembersMax> changed;
  const NodeId* order = g->members.data();
  std::size_t n = g->members.size(), at = 0;
  if (n == c.replicas && g->passages.empty()) [[likely]] {
    at = f.fragment % n;
  } else {
    n = changed_rotation(c, *g, f, &changed);
    order = changed.data();
  }
  for (std::size_t left = n; left > 0; left--, at = at + 1 == n ? 0 : at + 1) {
    const Node* node = c.node(order[at]);
    if (node != nullptr && node->state == NodeState::in_sync && !take(order[at])) return;
  }
}

}  // namespace

bool Catalog::awaits_seal(const RequestId& id) const {
  return std::ranges::any_of(seals, [&](const auto& s) { return s.second.request == id; });
}

bool Catalog::sealed(TableId id) const {
  if (seals.empty()) return false;
  const Table* t = table(id);
  while (t != nullptr && t->owner != 0) t = table(t->owner);
  return t != nullptr && seals.contains(t->id);
}

NodeId Catalog::primary(GroupId group_id, FragmentRef fragment) const {
  NodeId first = 0;
  rotate(*this, group_id, fragment, [&](NodeId id) {
    first = id;
    return false;
  });
  return first;
}

NodeId Catalog::preferred_primary(const Group& g, FragmentRef fragment) const {
  std::array<NodeId, kMembersMax> order{};
  changed_rotation(*this, g, fragment, &order);
  return order.front();
}

std::vector<NodeId> Catalog::backups(GroupId group_id, FragmentRef fragment) const {
  std::vector<NodeId> all;
  rotate(*this, group_id, fragment, [&](NodeId id) {
    all.push_back(id);
    return true;
  });
  if (!all.empty()) all.erase(all.begin());
  return all;
}

// --- placement of fragments

std::uint32_t fragments_on(const Catalog& c, const Group& g, Balance balance) {
  std::uint32_t workers = limits::kWorkersMax;
  for (const NodeId id : g.members) {
    const Node* n = c.node(id);
    // A member that has been in reserve since the first start has not told its workers yet.
    const bool never_joined = n != nullptr && n->incarnation == 0 && n->state == NodeState::down;
    if (never_joined && c.started && c.feature_level >= kLevelWithInactiveNodes) continue;
    workers = std::min(workers, n == nullptr ? 1u : std::max(1u, std::uint32_t{n->workers}));
  }
  if (balance == Balance::rp_by_node || balance == Balance::ra_by_node) workers = 1;
  // Workers take Catalog::replicas fragments in a row, and the members are to have equally many primaries.
  const std::uint32_t each = std::lcm(c.replicas, wanted_replicas(c));
  return balance == Balance::rp_by_ldm || balance == Balance::rp_by_node ? each * workers : workers;
}

namespace {

// The fragments that a table gets on a further group. It may be older than NoOfReplicas, and each worker is to hold as
// many of its rows as in the groups that it has. If it misses workers there, each group is to hold as many.
std::uint32_t further_fragments(const Catalog& c, const Table& t, const Group& g) {
  const std::vector<GroupId>& has = t.distribution.groups;
  const auto first = std::ranges::find_if(has, [](GroupId id) { return id != kNoGroup; });
  if (misses_workers(c, has, t.balance)) return static_cast<std::uint32_t>(std::ranges::count(has, *first));
  const bool by_replicas = t.balance == Balance::rp_by_ldm || t.balance == Balance::rp_by_node;
  if (c.feature_level < kLevelWithMemberChanges || !by_replicas || first == has.end())
    return fragments_on(c, g, t.balance);
  const Balance one_each = t.balance == Balance::rp_by_ldm ? Balance::ra_by_ldm : Balance::ra_by_node;
  const std::uint32_t workers = fragments_on(c, *c.group(*first), one_each);
  const auto there = static_cast<std::uint32_t>(std::ranges::count(has, *first));
  return (there % (workers * c.replicas) == 0 ? there / workers : c.replicas) * fragments_on(c, g, one_each);
}

Failure check_serves(const Catalog& c, const Group& g) {
  if (c.primary(g.id, 0) != 0) return {};
  return {Error::not_ready, fmt::format("node group {} has no member in sync; start its nodes {} or drop the group",
                                        g.id, listed(g.members))};
}

// Appends the `n` fragments of one more group.
Failure add_group(const Catalog& c, const Group& g, std::uint32_t n, std::vector<GroupId>* groups) {
  if (Failure f = check_serves(c, g)) return f;
  if (groups->size() + n > limits::kFragmentsMax) {
    return {Error::too_many_fragments, fmt::format("a table takes at most {} fragments", limits::kFragmentsMax)};
  }
  groups->insert(groups->end(), n, g.id);
  return {};
}

bool contains(const std::vector<GroupId>& v, GroupId g) { return std::find(v.begin(), v.end(), g) != v.end(); }

// The groups that get fragments of this table.
std::vector<GroupId> groups_for(const Catalog& c, const Table& t, std::vector<GroupId> allowed) {
  if (!stays_with_other_rows(c, t)) return allowed;
  std::vector<GroupId> with_rows = allowed;
  std::erase_if(with_rows, [&](GroupId g) { return !holds_rows_that_count(c, g); });
  if (!with_rows.empty()) return with_rows;
  const auto serving = std::ranges::find_if(allowed, [&](GroupId g) { return c.primary(g, 0) != 0; });
  return serving == allowed.end() ? allowed : std::vector{*serving};
}

}  // namespace

bool being_drained(const Catalog& c, GroupId g) {
  if (const Group* group = c.group(g); group != nullptr && group->leaving) return true;
  return std::any_of(c.jobs.begin(), c.jobs.end(),
                     [&](const auto& j) { return j.second.active() && contains(j.second.drain, g); });
}

bool stays_with_other_rows(const Catalog& c, const Table& t) {
  if (c.feature_level < kLevelWithSpareCopies || t.purpose == Purpose::copy) return false;
  const Table* owner = t.owner == 0 ? &t : c.table(t.owner);
  return owner != nullptr && owner->fully_replicated;
}

Result<Distribution> new_distribution(const Catalog& c, Balance balance, GroupId only) {
  Table t;
  t.balance = balance;
  return new_distribution(c, t, only);
}

Result<Distribution> new_distribution(const Catalog& c, const Table& t, GroupId only) {
  Distribution d;
  if (c.groups.empty()) {
    return Failure{Error::not_ready, c.started ? "there is no node group; create one first"
                                               : "the cluster has not been started: there is no node group yet"};
  }
  std::vector<GroupId> allowed;
  for (const auto& [id, g] : c.groups) {
    if (!being_drained(c, id) && (only == kNoGroup || id == only)) allowed.push_back(id);
  }
  for (const GroupId id : groups_for(c, t, std::move(allowed))) {
    if (auto f = add_group(c, *c.group(id), fragments_on(c, *c.group(id), t.balance), &d.groups)) return f;
  }
  if (d.groups.empty()) {
    return Failure{Error::not_ready, "tables are being moved off all node groups; wait for that, or cancel it"};
  }
  d.map = initial_map(static_cast<std::uint32_t>(d.groups.size()));
  if (c.groups.size() > 1) d.map = weighted_map(d.groups, d.map, d.map, weights_for(c, t));
  return d;
}

namespace {

// Whether a table with fragments on these groups is already where a reorganisation with `drain` would put it.
bool lies_as_asked(const Catalog& c, const std::vector<GroupId>& groups, const std::vector<GroupId>& drain) {
  if (std::any_of(groups.begin(), groups.end(), [&](GroupId g) { return g != kNoGroup && contains(drain, g); }))
    return false;
  return std::all_of(c.groups.begin(), c.groups.end(),
                     [&](const auto& g) { return contains(groups, g.first) || contains(drain, g.first); });
}

}  // namespace

Result<std::vector<TableId>> tables_to_move(const Catalog& c, const std::vector<std::string>& names,
                                            const std::vector<GroupId>& drain, Spread spread) {
  for (const GroupId g : drain) {
    if (c.group(g) == nullptr) return Failure{Error::no_such_group, fmt::format("no such node group: {}", g)};
  }
  std::vector<TableId> tables;
  const Tables::Outline* previous = nullptr;  // most tables lie like it
  bool lies = false, misses = false;
  const bool strict = c.feature_level >= kLevelWithStrictJobs;
  // An earlier job may yet move any table to the groups that are to be drained.
  const bool unsettled =
      strict && !drain.empty() && std::ranges::any_of(c.jobs, [&](const auto& j) {
        return j.second.active() && !j.second.alters() && !j.second.queue.empty() && j.second.drain != drain;
      });
  auto look_at = [&](TableId id, const Tables::Outline& t) {
    if (t.purpose == Purpose::copy || t.purpose == Purpose::retired) return;
    if (previous == nullptr || previous->balance != t.balance ||
        (previous->groups != t.groups && *previous->groups != *t.groups)) {
      lies = lies_as_asked(c, *t.groups, drain);
      misses = spread == Spread::workers && drain.empty() && misses_workers(c, *t.groups, t.balance);
    }
    previous = &t;
    const auto stays = [&] {
      return (t.fully_replicated || t.purpose != Purpose::user) && stays_with_other_rows(c, *c.table(id)) &&
             std::ranges::none_of(drain, [&](GroupId g) { return contains(*t.groups, g); });
    };
    if (t.moving || unsettled || misses || (!lies && !stays())) tables.push_back(id);
  };
  auto add = [&](TableId id) { look_at(id, *c.tables.outlines().find(id)); };
  if (names.empty()) {
    tables.reserve(c.tables.size());
    for (const auto& [id, outline] : c.tables.outlines()) look_at(id, outline);
    return tables;
  }
  std::set<TableId> known;
  for (const std::string& name : names) {
    const Table* t = c.table(name);
    if (t == nullptr) return Failure{Error::no_such_table, fmt::format("no such table: \"{}\"", name)};
    if (!known.insert(t->id).second) continue;
    add(t->id);
    for (const TableId id : t->hidden()) {
      if (known.insert(id).second) add(id);
    }
    for (const TableId id : t->alteration.tables) {
      if (strict && known.insert(id).second) add(id);
    }
  }
  return tables;
}

namespace {

// Whether the fullest and the emptiest fragment differ by more than a sixteenth.
bool uneven(const std::vector<FragmentId>& map, std::size_t fragments) {
  std::vector<std::uint32_t> owned(fragments);
  for (const FragmentId f : map) owned[f]++;
  const auto [least, most] = std::minmax_element(owned.begin(), owned.end());
  return *most > *least + 1 + *least / 16;
}

// `from`: the fragments that the table has.
Result<Distribution> over_workers(const Catalog& c, const Table& t, const std::vector<FragmentId>& from) {
  Distribution d = t.distribution;
  std::vector<GroupId> homes;
  for (const auto& [id, g] : c.groups) {
    if (stays_with_other_rows(c, t) && !contains(d.groups, id)) continue;
    if (Failure f = check_serves(c, g)) return f;
    homes.push_back(id);
  }
  while (d.groups.back() == kNoGroup) d.groups.pop_back();
  const auto to = spread_over_workers(c, homes, t.balance, &d.groups);
  if (!to) return to.failure();
  d.next = balanced_map(d.map, from, *to);
  if (c.feature_level >= kLevelWithPlacement) d.next = evened_within_groups(d.groups, d.map, d.next);
  return d;
}

// With as many buckets for each fragment.
Result<Distribution> even_distribution(const Catalog& c, const Table& t, const std::vector<GroupId>& drain,
                                       Spread spread) {
  for (const GroupId g : drain) {
    if (c.group(g) == nullptr) return Failure{Error::no_such_group, fmt::format("no such node group: {}", g)};
  }
  Distribution d = t.distribution;
  if (t.purpose == Purpose::copy) return d;  // it belongs to its group
  std::vector<FragmentId> from, to;
  for (std::size_t f = 0; f < d.groups.size(); f++) {
    if (d.groups[f] == kNoGroup) continue;
    from.push_back(static_cast<FragmentId>(f));
    if (!contains(drain, d.groups[f])) to.push_back(static_cast<FragmentId>(f));
  }
  if (spread == Spread::workers && drain.empty() && misses_workers(c, d.groups, t.balance))
    return over_workers(c, t, from);
  const bool drains = to.size() < from.size();
  if (!drains && stays_with_other_rows(c, t)) return d;
  while (!d.groups.empty() && d.groups.back() == kNoGroup) d.groups.pop_back();  // numbers of fragments that are gone
  const std::size_t old_n = d.groups.size();
  std::vector<GroupId> allowed;
  for (const auto& [id, g] : c.groups) {
    if (!contains(drain, id)) allowed.push_back(id);
  }
  for (const GroupId id : groups_for(c, t, std::move(allowed))) {
    if (contains(t.distribution.groups, id)) continue;
    const Group& g = *c.group(id);
    const bool starts_anew = to.empty() && misses_workers(c, t.distribution.groups, t.balance);
    if (auto f = add_group(c, g, starts_anew ? fragments_on(c, g, t.balance) : further_fragments(c, t, g), &d.groups))
      return f;
  }
  const bool grows = d.groups.size() > old_n;
  if (!drains && !grows) return t.distribution;
  for (std::size_t f = old_n; f < d.groups.size(); f++) to.push_back(static_cast<FragmentId>(f));
  if (to.empty()) {
    return Failure{
        Error::bad_group_id,
        fmt::format(
            "no node group would remain for table \"{}\"; leave one out of the groups to drain, or create one first",
            t.name)};
  }
  if (!drains && from.size() == old_n) {  // plain growth: the number of fragments alone determines the map
    d.next = extended_map(d.map, static_cast<std::uint32_t>(old_n), static_cast<std::uint32_t>(d.groups.size()));
    if (!uneven(d.next, d.groups.size())) return d;
  }
  d.next = balanced_map(d.map, from, to);
  return d;
}

}  // namespace

Result<Distribution> planned_distribution(const Catalog& c, const Table& t, const std::vector<GroupId>& drain,
                                          Spread spread) {
  Result<Distribution> d = even_distribution(c, t, drain, spread);
  if (d && !d->next.empty()) d->next = weighted_map(d->groups, d->map, d->next, weights_for(c, t));
  return d;
}

// --- readable text

namespace {

std::string describe(const Table& t) {
  const Distribution& d = t.distribution;
  std::string s = fmt::format("table {} \"{}\" columns={} fragments=", t.id, t.name, t.columns.size());
  for (std::size_t f = 0; f < d.groups.size();) {  // "0-3:g0 4-7:g1"
    std::size_t end = f;
    while (end < d.groups.size() && d.groups[end] == d.groups[f]) end++;
    s += fmt::format("{}{}-{}:", f == 0 ? "" : ",", f, end - 1);
    s += d.groups[f] == kNoGroup ? "gone" : fmt::format("g{}", d.groups[f]);
    f = end;
  }
  s += fmt::format(" phase={} view={}", name_of(d.phase), d.view);
  if (!d.next.empty()) {
    std::uint32_t moving = 0;
    for (std::uint32_t b = 0; b < limits::kBuckets; b++) moving += d.next[b] != d.map[b] ? 1 : 0;
    s += fmt::format(" moving={}/{}", moving, limits::kBuckets);
  }
  if (t.added != 0) s += fmt::format(" added={}", t.added);
  for (const OrderedIndex& i : t.ordered) s += fmt::format(" index={}{}", i.name, i.ready ? "" : "(building)");
  return s + "\n";
}

}  // namespace

std::string describe(const Catalog& c) {
  std::string s = fmt::format(
      "version={} view={} changed={} name={} cluster={}{} replicas={} generation={} leader_number={} leader={}",
      c.version, c.view, c.changed_version, c.name, c.cluster_id, c.started ? " started" : " not started", c.replicas,
      c.generation, c.leader_number, c.leader_raft_id);
  if (c.lease_ms != 0) s += fmt::format(" lease_ms={}", c.lease_ms);
  if (c.single_user != 0) s += fmt::format(" single_user={}", c.single_user);
  s += "\n";
  for (const auto& [id, n] : c.nodes) {
    s += fmt::format("node {} {} {}", id, name_of(n.type), n.host);
    if (n.type == NodeType::data) {
      s += fmt::format(" {} incarnation={} raft={} at={}:{} workers={} generation={}", name_of(n.state), n.incarnation,
                       n.raft_id, n.address, n.port, n.workers, n.generation);
      s += n.group == kNoGroup ? std::string(" no group") : fmt::format(" group={}", n.group);
    }
    s += n.disabled ? " disabled\n" : "\n";
  }
  for (const auto& [id, g] : c.groups) s += fmt::format("group {} nodes={} view={}\n", id, listed(g.members), g.view);
  for (const Database& d : c.databases.all())
    s += fmt::format("database \"{}\" collation={}{}\n", d.name, name_of(d.collation), d.dropping ? " dropping" : "");
  for (const auto& [id, t] : c.tables) s += describe(*t);
  for (const auto& [id, j] : c.jobs) {
    s += fmt::format("job {} reorganise \"{}\" {} phase={} tables={}/{} leader_number={} rows={}/{}", id, j.table_name,
                     name_of(j.state), name_of(j.phase), j.moved, j.total, j.leader_number, j.rows_moved,
                     j.rows_to_move);
    if (j.error != Error::ok) s += fmt::format(" error={} {}", static_cast<int>(j.error), j.detail);
    s += "\n";
  }
  s += fmt::format("generations={} requests={}\n", c.generations.size(), c.requests.size());
  return s;
}

std::vector<GroupId> groups_for_copies(const Catalog& c, const Table& t, const std::vector<GroupId>& drain) {
  std::vector<GroupId> groups;
  for (const auto& [id, group] : c.groups) {
    if (c.feature_level >= kLevelWithSpareCopies && c.primary(id, 0) == 0 && !holds_fragments(c, id)) continue;  // lost
    if (t.fully_replicated && !being_drained(c, id) && std::ranges::count(drain, id) == 0) groups.push_back(id);
  }
  if (groups.size() == 1) groups.clear();  // the table itself has all rows there
  return groups;
}

std::vector<GroupId> lacking_copies(const Catalog& c, const Table& t, const std::vector<GroupId>& drain) {
  std::vector<GroupId> groups = groups_for_copies(c, t, drain);
  for (const TableId id : t.copies) {
    const Table& copy = *c.table(id);
    if (!drain.empty() || !misses_workers(c, copy.distribution.groups, copy.balance))
      std::erase(groups, c.home({id, 0}));
  }
  return groups;
}

bool has_lost_group(const Catalog& c) {
  return std::ranges::any_of(
      c.groups, [&](const auto& g) { return c.primary(g.first, 0) == 0 && holds_rows_that_count(c, g.first); });
}

bool may_hold_last_copy(const Catalog& c, NodeId node) {
  const Group* group = c.node(node) == nullptr ? nullptr : c.group(c.node(node)->group);
  return group != nullptr && holds_rows_that_count(c, group->id) &&
         std::ranges::none_of(group->members,
                              [&](NodeId id) { return id != node && c.node(id)->state == NodeState::in_sync; });
}

bool may_hold_last_log(const Catalog& c, NodeId node) {
  return may_hold_last_copy(c, node) && !is_young(c, *c.group(c.node(node)->group));
}

bool is_young(const Catalog& c, const Group& g) { return std::max(g.since, g.empty_until) == c.durable_epoch; }

}  // namespace ndb::meta
