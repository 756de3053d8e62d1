// Reorganisations for operators: a plan, a start that is checked against the nodes' memory, a cancel.
#include <algorithm>

#include "base/text.h"
#include "meta/members.h"
#include "meta/names.h"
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
  auto tables = meta::tables_to_move(c, x.tables, x.drain);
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
meta::Table planned(const meta::Catalog& c, const meta::Table& t, const std::vector<GroupId>& drain) {
  meta::Table after = t;
  if (t.distribution.phase != meta::Phase::none) return after;
  if (auto d = meta::planned_distribution(c, t, drain)) after.distribution = std::move(*d);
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
Plan count(const meta::Catalog& c, const std::vector<TableId>& moving, const std::vector<GroupId>& drain, Gather& g) {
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
    const Plan one = plan_of(*t, planned(c, *t, drain), replicas);
    all.rows_moved += one.rows_moved;
    all.moves.insert(all.moves.end(), one.moves.begin(), one.moves.end());
  }
  return all;
}

// The first of the requested tables that get copies.
std::vector<TableId> tables_to_copy(const meta::Catalog& c, const meta::StartReorg& x) {
  std::vector<TableId> tables;
  for (const auto& [id, outline] : c.tables.outlines()) {
    if (!outline.fully_replicated || tables.size() == kCountedTables) continue;
    const auto named = [&t = *c.table(id)](const std::string& name) { return is_called(t, name); };
    if (!x.tables.empty() && std::ranges::none_of(x.tables, named)) continue;
    if (!lacking_copies(c, *c.table(id), x.drain).empty()) tables.push_back(id);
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
    for (const GroupId group : lacking_copies(c, *c.table(id), x.drain)) plan.moves.emplace_back(copy).to_group = group;
  }
  return plan;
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
  const auto planning = tables_to_plan(*context.seen, x);
  if (!planning) {
    context.complain(s, r, planning.failure());
    return;
  }
  const std::vector<TableId>& moving = *planning;
  const auto reports = last_reports(context);
  const bool counted = r.number("dry_run") != 0 || can_be_counted(*context.seen, moving);
  std::string bulk;
  Plan plan;
  if (r.number("dry_run") != 0) {
    const meta::Table& t = *context.seen->table(x.tables[0]);
    const meta::Table after = planned(*context.seen, t, x.drain);
    plan = plan_of(t, after, w.gather->tables[t.id]);
    bulk = plan_json(t, after, plan,
                     !after.distribution.next.empty() || !lacking_copies(*context.seen, t, x.drain).empty());
  } else if (counted) {
    plan = count(*context.seen, moving, x.drain, *w.gather);
  } else {
    const meta::Table& first = *context.seen->table(moving[0]);
    plan = estimate(*context.seen, first, planned(*context.seen, first, x.drain), moving.size(), reports);
  }
  Failure f = plan.moves.empty() ? Failure{} : check_taken(*context.seen, x.drain, w.gather->heard);
  // The estimate holds for all tables together, not for a choice of them.
  if (!f && (counted || x.tables.empty()))
    f = check_memory(with_copies(plan, *context.seen, x, *w.gather), *context.seen, reports);
  if (f) {
    context.complain(s, r, f);
    return;
  }
  x.rows_to_move = plan.rows_moved;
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
}

}  // namespace ndb::mgmt
