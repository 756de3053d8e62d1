// The log entries of a reorganisation. A job takes its tables through the phases in lots, with one entry a phase for
// all tables of the lot. `switched` is the commit point of a lot: before it one entry rolls the lot back, after it the
// lot can only go forward. When rows were copied into fragments that stay (the tables leave a group), a rollback takes
// the tables through `settling` and `cleaning` with the old distribution as the new one, which removes the copies.
//
//   waiting --ContinueReorg--> a lot moves --AdvanceReorg, seven times--> between two lots --ContinueReorg--> ..
//                                                no table is left: its directories (apply_directories.h), and done
#include "base/probe.h"
#include "base/text.h"
#include "meta/apply/apply_directories.h"
#include "meta/apply/apply_lots.h"
#include "meta/apply/apply_rules.h"
#include "meta/automatic_directories.h"
#include "meta/destinations.h"
#include "meta/old_levels.h"
#include "meta/weights.h"

namespace ndb::meta::rules {
namespace {

// The phase that follows; none after the last.
Phase successor(Phase p) {
  return p == Phase::cleaning ? Phase::none : static_cast<Phase>(static_cast<std::uint8_t>(p) + 1);
}

// The active job with this id, or why there is none.
Result<Job*> active(Catalog& c, std::uint64_t id) {
  auto i = c.jobs.find(id);
  if (i == c.jobs.end()) return Failure{Error::no_such_job, fmt::format("no such job: {}", id)};
  Job& j = i->second;
  if (!j.active()) {
    return Failure{Error::no_such_job,
                   fmt::format("job {} (table \"{}\") does not run any more: it is {}{}{}", id, j.table_name,
                               name_of(j.state), j.detail.empty() ? "" : ", ", j.detail)};
  }
  return &j;
}

// Whether rows may have been written, as copies, to fragments that stay when the table is rolled back: only when a
// fragment that owns buckets already was to receive more. New fragments are dropped as a whole.
bool leaves_copies(const Distribution& d) {
  if (d.phase <= Phase::prepare) return false;
  std::vector<bool> owns(d.groups.size());
  for (const FragmentId f : d.map) owns[f] = true;
  for (std::uint32_t b = 0; b < d.map.size(); b++) {
    if (d.next[b] != d.map[b] && owns[d.next[b]]) return true;
  }
  return false;
}

// The new distribution becomes the only one. A fragment without a bucket is gone.
void finish(Distribution* d) {
  NDB_CHECK(d->phase == Phase::cleaning);
  d->map = std::move(d->next);
  d->next.clear();
  d->phase = Phase::none;
  d->steps.clear();
  std::vector<bool> owns(d->groups.size());
  for (const FragmentId f : d->map) owns[f] = true;
  for (std::size_t f = 0; f < d->groups.size(); f++) {
    if (!owns[f]) d->groups[f] = kNoGroup;
  }
}

void end(Catalog& c, Job* j) {
  NDB_CHECK(j->active());
  for (const GroupId group : j->drain) {
    if (j->error != Error::ok && holds_fragments(c, group)) c.groups.at(group).leaving = false;
  }
  j->destinations = {};
  j->directories.clear();
  j->tables.clear();
  j->queue = {};
  j->phase = Phase::none;
  j->undoing = false;
  j->pace = {};
  j->state = j->error == Error::ok ? JobState::done : JobState::rolled_back;
}

bool has_directories_left(const Job& j) { return !j.directories.empty() && j.error == Error::ok; }

// In all that planned_distribution() looks at. Most tables do, and a plan takes several passes over the buckets.
bool lie_alike(const Catalog& c, const Table& a, const Table& b) {
  const Distribution &x = a.distribution, &y = b.distribution;
  return a.purpose == b.purpose && a.balance == b.balance && x.groups == y.groups && x.map == y.map &&
         x.next == y.next && a.disk.tablespace == b.disk.tablespace &&
         stays_with_other_rows(c, a) == stays_with_other_rows(c, b);
}

Result<Distribution> same_plan(const Table& t, const Table& planned) {
  Distribution d = t.distribution;
  d.groups = planned.distribution.groups;
  d.next = planned.distribution.next;
  return d;
}

// Nothing: the job has no destination for it that still holds.
std::optional<Distribution> destined_plan(const Catalog& c, const Table& t, const Job& j) {
  const Destination* to = find_destination(j.destinations, t.id);
  if (to == nullptr || !is_reachable(c, t, *to, j.drain)) return {};
  Distribution d = t.distribution;
  d.groups = to->groups;
  d.next = to->next;
  return d;
}

// `previous`: the table before it in the lot, or null.
Result<Distribution> plan_in_lot(const Catalog& c, const Table& t, const Job& j, const Table* previous,
                                 const std::vector<Table>& lot) {
  const bool is_alike = previous != nullptr && lie_alike(c, *previous, t);
  if (is_alike && find_destination(j.destinations, previous->id) == find_destination(j.destinations, t.id))
    return same_plan(t, lot.back());
  if (auto destined = destined_plan(c, t, j)) return std::move(*destined);
  return planned_distribution(c, t, j.drain, j.spread);
}

// Takes the next lot from the job's queue and plans it; tables that need no move any more are skipped.
Result<std::vector<Table>> next_lot(const Catalog& c, View now, Job* j) {
  std::erase_if(j->drain, [&](GroupId g) { return c.group(g) == nullptr; });  // dropped while the job waited
  std::vector<Table> lot;
  const Table* previous = nullptr;  // of the lot, before its move
  std::size_t fragments = 0;
  while (!j->queue.empty() && lot.size() < limits::kLotTables) {
    const Table* t = c.table(j->queue[0]);
    if (fragments > limits::kFragmentsTogether - limits::kFragmentsMax) break;
    j->queue.pop();
    if (t == nullptr) {  // dropped meanwhile
      j->total--;
      continue;
    }
    auto planned = plan_in_lot(c, *t, *j, previous, lot);
    if (!planned) return planned.failure();
    if (planned->next.empty()) {
      j->moved++;
      continue;
    }
    Table moving = *t;
    moving.distribution = std::move(*planned);
    moving.distribution.phase = Phase::prepare;
    moving.distribution.steps = {{now, Phase::prepare}};
    fragments += moving.distribution.groups.size();
    lot.push_back(std::move(moving));
    previous = t;
  }
  return lot;
}

void begin(Change& change, Job* j, std::vector<Table> lot) {
  NDB_CHECK(j->active());
  NDB_CHECK(j->phase == Phase::none);
  j->state = JobState::running;
  j->leader_number = change.c.leader_number;
  j->tables.clear();
  for (Table& t : lot) {
    j->tables.push_back(t.id);
    change.table(std::move(t));
  }
  j->phase = lot.empty() ? Phase::none : Phase::prepare;
  if (lot.empty() && !has_directories_left(*j)) end(change.c, j);
}

// An active job that already moves all of these tables as requested; nullptr: none.
const Job* job_that_does(const Catalog& c, std::vector<TableId> ids, const std::vector<GroupId>& drain) {
  if (!std::ranges::is_sorted(ids)) std::ranges::sort(ids);
  for (const auto& [id, j] : c.jobs) {
    if (!j.active() || j.alters() || j.error != Error::ok || j.drain != drain) continue;
    if (ids.empty() && j.directories.empty()) continue;
    std::vector<TableId> its = j.tables;
    for (std::size_t i = 0; i < j.queue.size(); i++) its.push_back(j.queue[i]);
    if (!std::ranges::is_sorted(its)) std::ranges::sort(its);
    if (std::ranges::includes(its, ids)) return &j;
  }
  return nullptr;
}

CommandResult start_moves(Change& change, const StartReorg& x) {
  Catalog& c = change.c;
  auto tables = tables_of_job(c, x);
  if (!tables) return refuse(tables.failure());
  std::vector<TableId> ids = std::move(*tables);
  if (ids.empty() && x.directories.empty()) {
    return nothing_to_do(x.tables.size() == 1 ? fmt::format("table \"{}\" uses all node groups as asked already",
                                                            c.table(x.tables[0])->name)
                                              : std::string("all tables use all node groups as asked already"));
  }
  if (const Job* j = job_that_does(c, ids, x.drain))
    return nothing_to_do(fmt::format("job {} does that", j->id), {j->id});
  const auto waiting =
      std::count_if(c.jobs.begin(), c.jobs.end(), [](const auto& j) { return j.second.state == JobState::waiting; });
  if (waiting >= limits::kJobsWaitingMax)
    return refuse(Error::schema_busy,
                  fmt::format("{} reorganisations wait already; wait for one, or cancel it", waiting));
  Job j;
  j.id = c.next_job;
  j.total = static_cast<std::uint32_t>(ids.size());
  j.table_name = c.table(ids.empty() ? x.directories.front().table : ids.front())->name;
  j.queue = TableQueue(std::move(ids));
  j.drain = x.drain;
  if (c.feature_level >= kLevelWithWorkerSpread) j.spread = x.drain.empty() ? x.spread : Spread::only_groups;
  j.resume_on_failure = x.resume_on_failure;
  j.started_s = x.now_s;
  j.rows_to_move = x.rows_to_move;
  j.pace = x.pace;
  j.destinations = x.destinations;
  j.directories = x.directories;
  if (c.next_job_to_run() == nullptr) {
    auto lot = next_lot(c, change.index, &j);
    if (!lot) return refuse(lot.failure());
    begin(change, &j, std::move(*lot));
  }
  c.next_job++;
  const std::uint64_t id = j.id;
  c.jobs[id] = std::move(j);
  forget_old_jobs(c);
  change.changed();
  return done({id});
}

CommandResult start_moves_and_copies(Change& change, const StartReorg& x) {
  const CommandResult moves = start_moves(change, x);
  if (moves.error != Error::ok || postpones_copies(change.c, x)) return moves;
  const CommandResult copies = follow_groups(change, x);
  if (moves.changed) return moves;
  if (copies.changed) return copies;
  const bool is_open = copies.error != Error::ok || !copies.ids.empty();
  return moves.ids.empty() && is_open && change.c.feature_level >= kLevelWithQueuedCopies ? copies : moves;
}

// A drain of all tables marks its groups. A group over which a request spreads loses its mark.
CommandResult mark_and_start(Change& change, StartReorg x) {
  Catalog& c = change.c;
  const std::map<GroupId, Group> before = c.groups;
  std::erase_if(x.directories, [&](const DirectoryChange& step) { return c.table(step.table) == nullptr; });
  x.drain = groups_to_drain(c, x.drain);
  for (auto& [id, group] : c.groups) {
    const bool is_drained = std::ranges::count(x.drain, id) != 0;
    if (!is_drained || x.tables.empty()) group.leaving = is_drained;
  }
  (void)use_leaving_groups(c);
  const bool has_marked = c.groups != before;
  CommandResult result = start_moves_and_copies(change, x);
  if (result.error != Error::ok || !has_marked) return result;
  change.changed();
  result.changed = true;
  return result;
}

}  // namespace

std::vector<GroupId> groups_to_drain(const Catalog& c, const std::vector<GroupId>& requested) {
  if (requested.empty()) return {};
  std::vector<GroupId> all = requested;
  bool leaves_one = false;
  for (const auto& [id, group] : c.groups) {
    if (std::ranges::count(requested, id) != 0) continue;
    if (group.leaving) all.push_back(id);
    if (!group.leaving) leaves_one = true;
  }
  return leaves_one ? all : requested;
}

Result<std::vector<TableId>> tables_of_job(const Catalog& c, const StartReorg& x) {
  auto tables = tables_to_move(c, x.tables, x.drain, x.spread);
  if (!tables) return tables;
  std::set<TableId> further;
  if (x.destinations) {
    for (const Destination& to : *x.destinations) further.insert(to.tables.begin(), to.tables.end());
  }
  // Nothing but the queue shows that such a table is yet to move.
  for (const auto& [id, job] : c.jobs) {
    if (!job.destinations || job.drain != x.drain) continue;
    for (std::size_t i = 0; i < job.queue.size(); i++) {
      const Table* t = c.table(job.queue[i]);
      if (t != nullptr && is_requested(*t, x)) further.insert(t->id);
    }
  }
  for (const TableId id : *tables) further.erase(id);
  std::ranges::copy_if(further, std::back_inserter(*tables), [&](TableId id) { return c.table(id) != nullptr; });
  return tables;
}

std::string use_leaving_groups(Catalog& c) {
  if (c.groups.empty() || !std::ranges::all_of(c.groups, [](const auto& g) { return g.second.leaving; })) return {};
  for (auto& [id, group] : c.groups) group.leaving = false;
  return "only drained node groups are left, so new tables use them again";
}

void spread_after(Change& change, std::uint64_t job) {
  Catalog& c = change.c;
  if (!c.jobs.contains(job)) return;
  Job& ended = c.jobs.at(job);
  const Table* t = c.table(ended.table);
  if (!std::exchange(ended.spreads, false) || ended.state != JobState::done || t == nullptr) return;
  StartReorg x;
  x.tables = {t->name};
  x.now_s = ended.started_s;
  x.spread = Spread::only_groups;
  for (const auto& [id, group] : c.groups) {
    if (being_drained(c, id)) x.drain.push_back(id);
  }
  std::vector<Destination> destinations;
  std::vector<TableId> tables = t->hidden();
  tables.insert(tables.begin(), t->id);
  for (const TableId id : tables) {
    const Table& part = *c.table(id);
    const auto d = planned_distribution(c, part, x.drain, x.spread);
    if (!d || !d->next.empty() || is_partitioned(part)) continue;
    const BucketMap next = weighted_map(d->groups, d->map, d->map, weights_for(c, part));
    if (next != d->map && destinations.size() < kDestinationsMax)
      destinations.push_back({{id}, origin_of(*d), d->groups, next});
  }
  x.destinations = Destinations(std::move(destinations));
  (void)start_moves(change, x);  // if it is refused, the table works where it is
}

void erase_from_catalog(Change& change, TableId id) {
  Catalog& c = change.c;
  c.tables.erase(id);
  const Job* moving = c.job_of(id);
  if (moving == nullptr) return;
  NDB_CHECK(c.feature_level >= kLevelWithDropsFromLots);
  NDB_PROBE("meta.table_leaves_lot");
  Job& j = c.jobs.at(moving->id);
  std::erase(j.tables, id);
  j.total--;
  if (j.total == 1 && !j.tables.empty()) j.table_name = c.table(j.tables.front())->name;  // messages name the only one
  // ContinueReorg follows even if no table is left, so that a truncated table still avoids the job's drained groups.
  if (j.tables.empty()) j.phase = Phase::none;
}

void forget_old_jobs(Catalog& c) {
  for (auto i = c.jobs.begin(); c.jobs.size() > limits::kJobsKept && i != c.jobs.end();) {
    i = i->second.active() ? std::next(i) : c.jobs.erase(i);
  }
}

void roll_back(Change& change, std::uint64_t job, Error error, std::string detail) {
  Job& j = change.c.jobs.at(job);
  NDB_CHECK(j.active() && !past_commit_point(j.phase));
  j.error = error == Error::ok ? Error::cancelled : error;
  j.detail = std::move(detail);
  std::vector<TableId> copied;
  for (const TableId id : j.tables) {
    const Table* now = change.c.table(id);
    NDB_CHECK(now != nullptr);
    Table t = *now;
    Distribution& d = t.distribution;
    const bool copies = leaves_copies(d);
    d.groups.resize(old_fragments(d));
    if (copies) {
      copied.push_back(id);
      d.next = d.map;
      d.phase = Phase::settling;
      d.steps.push_back({change.index, Phase::settling});
    } else {
      d.next.clear();
      d.phase = Phase::none;
      d.steps.clear();
    }
    change.table(std::move(t));
  }
  change.changed();
  if (copied.empty()) return end(change.c, &j);
  j.tables = std::move(copied);
  j.queue = {};
  j.phase = Phase::settling;
  j.undoing = true;
  j.pace.paused = false;
}

void give_up_lost_copies(Change& change, bool resumed_too) {
  const Group* lost = lost_target(change.c);
  if (lost == nullptr) return;
  const Job& job = *change.c.running_job();
  if (job.resume_on_failure && !resumed_too) return;
  NDB_PROBE("meta.target_group_lost");
  roll_back(change, job.id, Error::node_failure, lost_target_text(*lost));
}

// No transaction of an earlier phase is left: all nodes have restarted.
void copy_again(Change& change, std::uint64_t job) {
  Job& j = change.c.jobs.at(job);
  NDB_CHECK(j.state == JobState::running && !past_commit_point(j.phase));
  j.leader_number = change.c.leader_number;
  if (j.phase < Phase::copying) return;
  j.phase = Phase::copying;
  for (const TableId id : j.tables) {
    const Table* now = change.c.table(id);
    NDB_CHECK(now != nullptr);
    Table t = *now;
    t.distribution.phase = Phase::copying;
    t.distribution.steps = {t.distribution.steps.front(),
                            {change.index, Phase::copying}};  // the new fragments keep their first view
    change.table(std::move(t));
  }
}

CommandResult run(Change& change, const StartReorg& x) {
  if (Failure f = level_needed(change.c, x.directories.empty() ? 0 : kLevelWithAutomaticDirectories))
    return refuse(std::move(f));
  if (Failure f = level_needed(change.c, kLevelWithPlacement))
    return x.destinations ? refuse(std::move(f)) : start_moves_and_copies(change, x);
  return all_or_nothing(change, [&](Change& trial) { return mark_and_start(trial, x); });
}

CommandResult run(Change& change, const ContinueReorg& x) {
  Catalog& c = change.c;
  auto job = active(c, x.job);
  if (!job) return refuse(job.failure());
  Job& j = **job;
  if (&j != c.next_job_to_run() || j.phase != Phase::none) {
    return refuse(Error::version_moved, fmt::format("it is not the turn of job {}", x.job));
  }
  if (j.queue.empty() && has_directories_left(j)) {
    if (const Job* other = directory_job(c))
      return refuse(Error::not_ready, fmt::format("job {} waits for job {}", x.job, other->id));
    begin(change, &j, {});
    continue_directories(change, x.job);
    change.changed();
    if (Job& now = c.jobs.at(x.job); now.directories.empty()) end(c, &now);
    return done({x.job});
  }
  auto lot = next_lot(c, change.index, &j);
  change.changed();
  if (!lot) {
    j.error = lot.error();
    j.detail = lot.failure().sentence();
    end(change.c, &j);
    return done({x.job});
  }
  begin(change, &j, std::move(*lot));
  return done({x.job});
}

CommandResult run(Change& change, const AdvanceReorg& x) {
  Catalog& c = change.c;
  auto job = active(c, x.job);
  if (!job) return refuse(job.failure());
  Job& j = **job;
  if (j.tables.empty() || x.phase != successor(j.phase)) {
    return refuse(Error::version_moved, fmt::format("job {} is in phase {}, which {} does not follow", x.job,
                                                    name_of(j.phase), name_of(x.phase)));
  }
  if (const Group* lost = lost_target(c); x.phase == Phase::switched && lost != nullptr) {
    return refuse(Error::not_ready, lost_target_text(*lost));
  }
  for (const TableId id : j.tables) {
    const Table* now = c.table(id);
    NDB_CHECK(now != nullptr && now->distribution.phase == j.phase);
    Table t = *now;
    if (x.phase == Phase::none) {
      finish(&t.distribution);
    } else {
      t.distribution.phase = x.phase;
      t.distribution.steps.push_back({change.index, x.phase});
    }
    change.table(std::move(t));
  }
  j.phase = x.phase;
  if (x.phase != Phase::none) return done({x.job});
  if (!j.undoing) {
    j.moved += static_cast<std::uint32_t>(j.tables.size());
    j.rows_moved += x.rows_moved;
  }
  j.tables.clear();
  if (j.queue.empty() && !has_directories_left(j)) end(change.c, &j);
  return done({x.job});
}

CommandResult run(Change& change, const ChangePace& x) {
  auto job = active(change.c, x.job);
  if (!job) return refuse(job.failure());
  Pace& pace = (*job)->pace;
  const Pace wanted{x.rows_per_s.value_or(pace.rows_per_s), x.max_p99_us.value_or(pace.max_p99_us),
                    x.paused.value_or(pace.paused)};
  if (wanted == pace) return nothing_to_do(fmt::format("job {} has this pace already", x.job), {x.job});
  pace = wanted;
  if (const Job* filling = directory_job(change.c); filling != nullptr && *job == change.c.running_job()) {
    if ((*job)->tables.empty() && !filling->undoing) change.c.jobs.at(filling->id).pace = wanted;
  }
  change.changed();
  return done({x.job});
}

CommandResult run(Change& change, const AbortReorg& x) {
  Catalog& c = change.c;
  auto job = active(c, x.job);
  if (!job) return refuse(job.failure());
  Job& j = **job;
  if (j.undoing) return nothing_to_do(fmt::format("job {} is being rolled back already", x.job));
  if (j.alters() && !past_commit_point(j.phase)) return abort_alteration(change, j, x);
  if (!past_commit_point(j.phase)) {
    const Job* filling = !j.directories.empty() && j.directories.front().is_begun ? directory_job(c) : nullptr;
    if (filling != nullptr && !past_commit_point(filling->phase)) abort_alteration(change, c.jobs.at(filling->id), x);
    roll_back(change, x.job, x.error, x.detail);
    return done({x.job});
  }
  if (j.alters() || j.queue.empty()) {
    return refuse(
        Error::past_commit_point,
        fmt::format("job {} (table \"{}\") is in phase {}, past its commit point: it can only go forward; {} it", x.job,
                    j.table_name, name_of(j.phase), j.pace.paused ? "resume" : "wait for"));
  }
  j.queue = {};
  j.pace.paused = false;
  j.error = x.error == Error::ok ? Error::cancelled : x.error;
  j.detail = x.detail;
  change.changed();
  CommandResult o = done({x.job});
  o.text = fmt::format("the {} tables that are past their commit point complete their move", j.tables.size());
  return o;
}

}  // namespace ndb::meta::rules
