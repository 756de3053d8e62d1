// Reorganisations for operators: a plan, a start that is checked against the nodes' memory, a cancel.
#include <algorithm>

#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "meta/members.h"
#include "mgmt/commands.h"
#include "mgmt/report.h"
#include "text/table.h"

namespace ndb::mgmt {

namespace {

// Rows are counted for this many tables, or for as many as have this many fragments; for more they are estimated.
constexpr std::size_t kCountedTables = 16, kCountedFragments = 1024;

bool can_be_counted(const meta::Catalog& c, const std::vector<TableId>& tables) {
  std::size_t fragments = 0;
  return tables.size() <= kCountedTables || std::ranges::all_of(tables, [&](TableId id) {
           return (fragments += c.table(id)->distribution.groups.size()) <= kCountedFragments;
         });
}

Failure check_pace(const Request& r) {
  for (const char* name : {"rate", "max_p99_us"}) {
    if (const std::int64_t n = r.number(name); n < 0 || n > UINT32_MAX)
      return {Error::bad_message, "'" + std::string(name) + "' is not between 0 and 4294967295"};
  }
  return {};
}

Failure parse(const Request& r, meta::StartReorg* x) {
  if (Failure f = read_groups(r.text("drain"), &x->drain)) return f;
  x->resume_on_failure = r.number("resume_on_failure") != 0;
  if (Failure f = check_pace(r)) return f;
  x->pace.rows_per_s = static_cast<std::uint64_t>(r.number("rate"));
  x->pace.max_p99_us = static_cast<std::uint32_t>(r.number("max_p99_us"));
  if (r.has("table")) x->tables = {std::string(r.text("table"))};
  if (!r.bulk.empty()) {
    auto names = text::parse_names(r.bulk);
    if (!names) return names.failure();
    x->tables = std::move(*names);
  }
  if (r.bad_bulk || x->tables.empty() == (r.number("all") == 0))
    return {Error::bad_message, "it takes one of 'table', a list of tables, and 'all: 1'"};
  return {};
}

// The tables to plan for: those that move already have their plan.
Result<std::vector<TableId>> tables_to_plan(const meta::Catalog& c, const meta::StartReorg& x) {
  auto tables = meta::tables_to_move(c, x.tables, x.drain, x.spread);
  if (tables) std::erase_if(*tables, [&](TableId id) { return c.tables.outlines().find(id)->moving; });
  return tables;
}

// A node that serves according to the catalog may have failed undetected. Fragments without a serving member would be
// lost at once, and all nodes would have to restart from their disks.
Failure check_taken(const meta::Catalog& c, const std::vector<GroupId>& drain, const std::set<NodeId>& heard) {
  for (const auto& [id, g] : c.groups) {
    if (std::find(drain.begin(), drain.end(), id) != drain.end()) continue;
    const bool taken = std::any_of(g.members.begin(), g.members.end(), [&](NodeId n) {
      return heard.count(n) != 0 && c.node(n)->state == meta::NodeState::in_sync;
    });
    if (taken) continue;
    std::string nodes;
    for (NodeId n : g.members) nodes += fmt::format("{}{}", nodes.empty() ? "" : ", ", n);
    return {
        Error::all_nodes_dead,
        fmt::format("none of the nodes {} of node group {} serves and answers; wait until one does ('ndb-mgm wait')",
                    nodes, id)};
  }
  return {};
}

// The planned table. If it cannot be planned, its present distribution: the log gives the reason.
meta::Table planned(const meta::Catalog& c, const meta::Table& t, const meta::StartReorg& x) {
  meta::Table after = t;
  if (t.distribution.phase != meta::Phase::none) return after;
  if (auto d = meta::planned_distribution(c, t, x.drain, x.spread)) after.distribution = std::move(*d);
  return after;
}

// The sum over all tables: as if each had its share of what the nodes hold, and moved as the first one does.
Plan estimate(const meta::Catalog& c, const meta::Table& first, const meta::Table& after, std::size_t moving,
              const std::map<NodeId, const wire::Heartbeat*>& reports) {
  std::uint64_t rows = 0, bytes = 0;
  std::map<meta::TablespaceId, std::uint64_t> on_disk;
  for (const auto& [id, h] : reports) {
    for (const wire::DiskReport::Space& space : h->disk.spaces) on_disk[space.id] += space.live_bytes / c.replicas;
    rows += h->rows;
    bytes += h->memory_used;
  }
  const std::uint64_t tables = std::max<std::size_t>(c.tables.size(), 1);
  Plan plan = plan_of(first, after, {});
  for (Plan::Move& m : plan.moves) {
    m.rows = rows * moving / tables * m.buckets / limits::kBuckets;
    m.bytes = bytes / wanted_replicas(c) * moving / tables * m.buckets / limits::kBuckets;
    plan.rows_moved += m.rows;
    plan.bytes_moved += m.bytes;
  }
  for (const Plan::Move& m : std::vector(plan.moves)) {
    for (const auto& [space, live] : on_disk) {
      const std::uint64_t share = live / limits::kBuckets * m.buckets * moving / tables;
      plan.moves.push_back(
          {.from_group = m.from_group, .to_group = m.to_group, .disk_bytes = share, .tablespace = space});
    }
  }
  return plan;
}

// Tables that lie alike move alike, so they are planned as one.
Plan count(const meta::Catalog& c, const std::vector<TableId>& moving, const meta::StartReorg& x, Gather& g) {
  std::vector<std::pair<const meta::Table*, Replicas>> kinds;
  for (const TableId id : moving) {
    const meta::Table& t = *c.table(id);
    auto kind = std::ranges::find_if(kinds, [&](const auto& k) {
      const meta::Distribution& d = k.first->distribution;
      return k.first->balance == t.balance && k.first->disk.tablespace == t.disk.tablespace &&
             d.groups == t.distribution.groups && d.map == t.distribution.map &&
             stays_with_other_rows(c, *k.first) == stays_with_other_rows(c, t);
    });
    if (kind == kinds.end()) kind = kinds.insert(kind, {&t, {}});
    for (const auto& [place, replica] : g.tables[id]) {
      Replica& sum = kind->second[place];
      sum = {
          replica.role, sum.rows + replica.rows, sum.bytes + replica.bytes, 0, 0, sum.disk_bytes + replica.disk_bytes};
    }
  }
  Plan all;
  for (const auto& [t, replicas] : kinds) {
    const Plan one = plan_of(*t, planned(c, *t, x), replicas);
    all.rows_moved += one.rows_moved;
    all.moves.insert(all.moves.end(), one.moves.begin(), one.moves.end());
  }
  return all;
}

// The groups on which this table gets a copy.
std::vector<GroupId> new_copies(const meta::Catalog& c, const meta::Table& t, const meta::StartReorg& x) {
  if (meta::rules::postpones_copies(c, x)) return {};
  std::vector<GroupId> groups = lacking_copies(c, t, x.drain);
  if (meta::rules::saves_memory(c, x)) std::erase(groups, meta::rules::uncopied_home(c, t));
  for (const TableId copy : t.copies) {
    if (x.spread == meta::Spread::only_groups) std::erase(groups, c.home({copy, 0}));
  }
  return groups;
}

// The first of the requested tables that get copies.
std::vector<TableId> tables_to_copy(const meta::Catalog& c, const meta::StartReorg& x) {
  std::vector<TableId> tables;
  for (const auto& [id, outline] : c.tables.outlines()) {
    if (!outline.fully_replicated || tables.size() == kCountedTables) continue;
    if (meta::rules::is_requested(*c.table(id), x) && !new_copies(c, *c.table(id), x).empty()) tables.push_back(id);
  }
  return tables;
}

Plan with_copies(Plan plan, const meta::Catalog& c, const meta::StartReorg& x, Gather& g) {
  for (const TableId id : tables_to_copy(c, x)) {
    Plan::Move copy{.from_group = kNoGroup};
    copy.tablespace = c.table(id)->disk.tablespace;
    for (const auto& [place, replica] : g.tables[id]) {
      if (replica.role != "primary") continue;
      copy.bytes += replica.bytes;
      copy.disk_bytes += replica.disk_bytes;
    }
    for (const GroupId group : new_copies(c, *c.table(id), x)) plan.moves.emplace_back(copy).to_group = group;
  }
  return plan;
}

// Sets x->rows_to_move, and for a dry run *json. Fails if the nodes cannot take the rows.
Failure check_plan(const Context& context, Gather& gathered, bool dry_run, meta::StartReorg* x, std::string* json) {
  const meta::Catalog& c = *context.seen;
  const auto moving = tables_to_plan(c, *x);
  if (!moving) return moving.failure();
  const auto reports = last_reports(context);
  const auto was_asked_for = [&](TableId id) { return gathered.tables.contains(id); };
  const bool counted = dry_run || (can_be_counted(c, *moving) &&
                                   (x->spread == meta::Spread::workers || std::ranges::all_of(*moving, was_asked_for)));
  Plan plan;
  if (dry_run) {
    const meta::Table& t = *c.table(x->tables[0]);
    const meta::Table after = planned(c, t, *x);
    plan = plan_of(t, after, gathered.tables[t.id]);
    *json = plan_json(t, after, plan, !after.distribution.next.empty() || !new_copies(c, t, *x).empty(),
                      memory_needed(with_copies(plan, c, *x, gathered)));
  } else if (counted) {
    plan = count(c, *moving, *x, gathered);
  } else {
    const meta::Table& first = *c.table(moving->front());
    plan = estimate(c, first, planned(c, first, *x), moving->size(), reports);
  }
  x->rows_to_move = plan.rows_moved;
  if (Failure f = plan.moves.empty() ? Failure{} : check_taken(c, x->drain, gathered.heard)) return f;
  // The estimate holds for all tables together, not for a choice of them.
  return counted || x->tables.empty() ? check_memory(with_copies(plan, c, *x, gathered), c, reports) : Failure{};
}

// Moving rows to further groups frees the memory that moving others to further workers needs.
bool groups_can_come_first(const meta::Catalog& c, meta::StartReorg x) {
  if (c.feature_level < meta::kLevelWithWorkerSpread || !x.drain.empty()) return false;
  x.spread = meta::Spread::only_groups;
  return !tables_to_plan(c, x)->empty();
}

// Small copies will fit once the nodes have compacted what the moves have freed.
bool has_large_copies_at_home(const Context& context, const meta::StartReorg& x, Gather& g) {
  constexpr std::uint64_t kLargeShare = 8;
  std::uint64_t bytes = 0;
  for (const TableId id : tables_to_copy(*context.seen, x)) {
    if (!x.drain.empty() || meta::rules::uncopied_home(*context.seen, *context.seen->table(id)) == kNoGroup) continue;
    for (const auto& [place, replica] : g.tables[id]) bytes += replica.role == "primary" ? replica.bytes : 0;
  }
  return std::ranges::any_of(last_reports(context),
                             [&](const auto& r) { return bytes > r.second->memory_total / kLargeShare; });
}

// An older log cannot queue the copies of a table behind an alteration, and would take them for done.
Failure check_copies_can_follow(const meta::Catalog& c, const meta::StartReorg& x) {
  if (c.feature_level >= meta::kLevelWithQueuedCopies || meta::dry_run(c, {{}, 0, x}).changed) return {};
  for (const auto& [id, outline] : c.tables.outlines()) {
    if (!outline.fully_replicated || !meta::rules::is_requested(*c.table(id), x)) continue;
    if (meta::rules::has_copies_as_asked(c, *c.table(id), x)) continue;
    if (Failure f = meta::rules::alteration_lock(c, *c.table(id))) return f;
  }
  return {};
}

}  // namespace

std::map<NodeId, const wire::Heartbeat*> last_reports(const Context& context) {
  std::map<NodeId, const wire::Heartbeat*> reports;
  for (const auto& [id, node] : context.seen->nodes) {
    if (const control::Leader::Report* report = context.leader.report(id)) reports[id] = &report->last;
  }
  return reports;
}

Failure read_groups(std::string_view words, std::vector<GroupId>* groups) {
  for (std::string_view word : split_words(words)) {
    std::int64_t group = 0;
    if (!parse_number(word, &group) || group < 0 || group >= limits::kGroupsMax) {
      return {Error::bad_group_id, "'" + std::string(word) + "' is not a node group"};
    }
    groups->push_back(static_cast<GroupId>(group));
  }
  return {};
}

// Continues when the nodes have reported what they hold.
void ndb_start_reorg(Context& context, Session& s, const Request& r) {
  meta::StartReorg x;
  Failure f = parse(r, &x);
  std::vector<TableId> moving;
  if (!f) {
    auto tables = tables_to_plan(*context.seen, x);
    if (tables) moving = std::move(*tables);
    f = tables.failure();
  }
  if (!f && r.number("dry_run") != 0 && x.tables.size() != 1)
    f = {Error::bad_message, "a plan is made for one table at a time"};
  if (f) {
    context.complain(s, r, f);
    return;
  }
  if (r.number("dry_run") != 0) moving = {context.seen->table(x.tables[0])->id};
  if (!can_be_counted(*context.seen, moving)) moving.clear();
  for (const TableId id : tables_to_copy(*context.seen, x)) {
    if (std::ranges::count(moving, id) == 0) moving.push_back(id);
  }
  gather(context, s, r, std::move(moving));
  context.sessions.waiting().back()->gather->reorg = std::move(x);
}

void finish_start_reorg(Context& context, Session& s, Waiting& w) {
  const Request r = w.request;
  meta::StartReorg x = std::move(w.gather->reorg);
  x.now_s = context.now_s();
  const bool dry_run = r.number("dry_run") != 0;
  std::string bulk;
  Failure f = check_plan(context, *w.gather, dry_run, &x, &bulk);
  if (f.error == Error::not_enough_memory &&
      (groups_can_come_first(*context.seen, x) || has_large_copies_at_home(context, x, *w.gather))) {
    x.spread = meta::Spread::only_groups;
    f = check_plan(context, *w.gather, dry_run, &x, &bulk);
  }
  if (!f && !dry_run) f = check_copies_can_follow(*context.seen, x);
  if (f) return context.complain(s, r, f);
  s.busy = false;
  change(context, s, r, std::move(x), std::move(bulk));
}

void ndb_cancel_reorg(Context& context, Session& s, const Request& r) {
  auto job = static_cast<std::uint64_t>(r.number("job"));
  if (job == 0) {
    const meta::Job* next = context.seen->current_job();
    if (next == nullptr) {
      context.complain(s, r, {Error::no_such_job, "no job is running"});
      return;
    }
    job = next->id;
  }
  change(context, s, r, meta::AbortReorg{job, Error::cancelled, "cancelled by the operator"});
}

void ndb_set_reorg(Context& context, Session& s, const Request& r) {
  const meta::Job* next = context.seen->current_job();
  Failure f = check_pace(r);
  if (!f && r.number("job") == 0 && next == nullptr) f = {Error::no_such_job, "no job is running"};
  if (f) {
    context.complain(s, r, f);
    return;
  }
  meta::ChangePace x;
  x.job = r.number("job") == 0 ? next->id : static_cast<std::uint64_t>(r.number("job"));
  if (r.has("rate")) x.rows_per_s = static_cast<std::uint64_t>(r.number("rate"));
  if (r.has("max_p99_us")) x.max_p99_us = static_cast<std::uint32_t>(r.number("max_p99_us"));
  if (r.has("paused")) x.paused = r.number("paused") != 0;
  change(context, s, r, x);
}

void add_job(const Context& context, std::uint64_t id, Reply* reply) {
  reply->key("job", id);
  const auto job = context.seen->jobs.find(id);
  if (job == context.seen->jobs.end()) return;
  reply->key("table", job->second.table_name).key("tables", job->second.total);
  reply->key("waits", job->second.state == meta::JobState::waiting ? 1 : 0);
  const meta::Job& j = job->second;
  if (j.alters() && !j.copies && !j.queue.empty()) reply->key("behind", 1);
  if (j.spread == meta::Spread::only_groups && j.drain.empty()) reply->key("only_groups", 1);
}

}  // namespace ndb::mgmt
