// The copies of fully replicated tables follow a reorganisation, each table in an alteration of its own. A table that
// another alteration holds up waits in that job's queue, and has its turn in the entry that ends the job.
#include <set>

#include "meta/apply/apply_rules.h"
#include "meta/old_levels.h"

namespace ndb::meta::rules {

bool is_requested(const Table& t, const StartReorg& x) {
  return x.tables.empty() || std::ranges::any_of(x.tables, [&](const std::string& name) { return is_called(t, name); });
}

bool saves_memory(const Catalog& c, const StartReorg& x) {
  return x.spread == Spread::only_groups && x.drain.empty() && c.feature_level >= kLevelWithLateCopies;
}

bool postpones_copies(const Catalog& c, const StartReorg& x) {
  if (!saves_memory(c, x)) return false;
  const auto moving = tables_of_job(c, x);
  return c.running_job() != nullptr || !moving || !moving->empty();
}

GroupId uncopied_home(const Catalog& c, const Table& t) {
  std::set<GroupId> homes(t.distribution.groups.begin(), t.distribution.groups.end());
  homes.erase(kNoGroup);
  if (homes.size() != 1 || c.feature_level < kLevelWithLateCopies) return kNoGroup;
  const auto is_at_home = [&](TableId copy) { return homes.contains(c.home({copy, 0})); };
  return std::ranges::any_of(t.copies, is_at_home) ? kNoGroup : *homes.begin();
}

bool has_copies_as_asked(const Catalog& c, const Table& t, const StartReorg& x) {
  const Table& target = t.alteration.target ? *t.alteration.target : t;
  std::vector<GroupId> homes;
  for (const TableId copy : target.copies) homes.push_back(c.home({copy, 0}));
  std::ranges::sort(homes);
  return homes == groups_for_copies(c, t, x.drain) &&
         (x.spread == Spread::only_groups || lacking_copies(c, target, x.drain).empty());
}

namespace {

CommandResult queue_behind(Change& change, Job& job, TableId table, const StartReorg& x) {
  std::set<TableId> tables{table};
  for (std::size_t i = 0; i < job.queue.size(); i++) tables.insert(job.queue[i]);
  std::set<GroupId> drain(x.drain.begin(), x.drain.end());
  if (tables.size() > 1 && !x.tables.empty()) drain.insert(job.drain.begin(), job.drain.end());  // for the others
  const Job before = job;
  job.queue = TableQueue({tables.begin(), tables.end()});
  job.drain.assign(drain.begin(), drain.end());
  job.spread = x.spread;
  if (job == before) return nothing_to_do(fmt::format("the copies follow job {}", job.id), {job.id});
  change.changed();
  return done({job.id});
}

CommandResult follow(Change& change, const Table& t, const StartReorg& x) {
  Catalog& c = change.c;
  CommandResult result = renew_copies(change, t, x);
  if (result.error == Error::ok || c.feature_level < kLevelWithQueuedCopies) return result;
  const Job* job = alteration_near(c, t);
  if (has_copies_as_asked(c, t, x)) {
    if (job == nullptr || !t.alteration.target || t.alteration.target->copies == t.copies) return nothing_to_do({});
    return nothing_to_do(fmt::format("job {} does that", job->id), {job->id});
  }
  if (job == nullptr && result.error == Error::schema_busy && !c.seals.contains(t.id)) {  // too many alterations
    const auto oldest = std::ranges::find_if(c.jobs, [](const auto& j) { return j.second.alters(); });
    if (oldest != c.jobs.end()) job = &oldest->second;
  }
  return job == nullptr ? result : queue_behind(change, c.jobs.at(job->id), t.id, x);
}

// Which of several results the requester has to hear.
int urgency(const CommandResult& r) {
  if (r.changed) return r.ids.empty() ? 3 : 4;
  return !r.ids.empty() ? 2 : r.error != Error::ok ? 1 : 0;
}

}  // namespace

CommandResult follow_groups(Change& change, const StartReorg& x) {
  CommandResult result = nothing_to_do({});
  const Tables tables = change.c.tables;
  for (const auto& [id, outline] : tables.outlines()) {
    if (!outline.fully_replicated) continue;
    const Table& t = *tables.at(id);
    if (!is_requested(t, x)) continue;
    const std::uint8_t level = change.c.feature_level;
    CommandResult one = follow(change, t, x);
    if (level >= kLevelWithQueuedCopies) {
      if (urgency(one) > urgency(result)) result = std::move(one);
      continue;
    }
    // Tools wait for the job that is named, and for later ones.
    if (!result.ids.empty() && level >= kLevelWithSpareCopies) continue;
    if (!one.ids.empty() || (level >= kLevelWithStrictJobs && one.changed && !result.changed)) result = std::move(one);
  }
  return result;
}

void replace_in_queues(Catalog& c, TableId before, TableId after) {
  for (auto& [id, job] : c.jobs) {
    if (!job.alters() || job.queue.empty()) continue;
    std::vector<TableId> tables;
    for (std::size_t i = 0; i < job.queue.size(); i++) tables.push_back(job.queue[i] == before ? after : job.queue[i]);
    job.queue = TableQueue(std::move(tables));
  }
}

void follow_groups_after(Change& change, std::uint64_t job) {
  Job& ended = change.c.jobs.at(job);
  TableQueue queue = std::exchange(ended.queue, {});
  StartReorg x;
  x.drain = std::exchange(ended.drain, {});
  x.spread = ended.spread;
  x.now_s = ended.started_s;
  for (; !queue.empty(); queue.pop()) {
    const Table* found = change.c.table(queue[0]);
    if (found == nullptr) continue;
    const Table t = *found;
    if (t.fully_replicated) (void)follow(change, t, x);
  }
  spread_after(change, job);
}

}  // namespace ndb::meta::rules
