#include "control/driver.h"

#include <algorithm>

#include "base/probe.h"
#include "control/index_watch.h"
#include "meta/automatic_directories.h"
#include "meta/new_fragments.h"

namespace ndb::control {

using meta::Phase;

void Driver::on_report(Bytes body) {
  Reader r(body);
  reorg::JobReport j;
  if (decode(r, &j)) on_report(j);
}

void Driver::on_report(const reorg::JobReport& r) {
  reports_[r.node] = r;
  reported_view_ = 0;
}

// `all`: the current primary of every fragment of the moving tables reports that the current phase is done.
Driver::Done Driver::reported_done(const meta::Catalog& c, const meta::Job& job) const {
  Done sum;
  std::size_t missing = 0;
  for (const TableId id : job.tables) {
    const std::vector<GroupId>& groups = c.table(id)->distribution.groups;
    missing +=
        static_cast<std::size_t>(std::count_if(groups.begin(), groups.end(), [](GroupId g) { return g != kNoGroup; }));
  }
  const View view = c.table(job.tables.front())->distribution.view;
  for (const auto& [node, r] : reports_) {
    const meta::Node* n = c.node(node);
    if (n == nullptr || r.incarnation != n->incarnation || r.job != job.id || r.view != view) continue;
    for (const reorg::FragmentReport& f : r.fragments) {
      if (c.primary(f.fragment) != node) continue;
      missing -= f.done ? 1 : 0;
      sum.rows += f.rows;
      sum.epoch = std::max(sum.epoch, f.epoch);
      if (f.error != Error::ok) sum.error = f.error;
    }
  }
  sum.all = missing == 0;
  return sum;
}

const Driver::Done& Driver::reported(const meta::Catalog& c, const meta::Job& job) {
  if (reported_view_ != c.view) reported_ = reported_done(c, job);
  reported_view_ = c.view;
  return reported_;
}

void Driver::step(Time now, Member& member, const Leader& leader, Drains& drains, env::Outbox& out) {
  durable_wanted_ = 0;
  if (!member.leading() || !leader.leading()) return;
  auto catalog = member.catalog();
  const meta::Job* job = catalog->next_job_to_run();
  if (job == nullptr || (!asked_.none() && member.proposing(asked_))) return;
  if (job->tables.empty()) {
    next_tables(now, *catalog, *job, leader, member, drains, out);
    return;
  }
  if (job->leader_number != catalog->leader_number) return;
  if (const meta::Group* lost = lost_target(*catalog); lost != nullptr) {
    give_up(now, *catalog, *lost, leader, member, out);
    return;
  }
  target_lost_ = kNever;
  const Phase phase = job->phase;
  Done done;
  switch (phase) {
    case Phase::none:
      return;
    case Phase::prepare:
    case Phase::doubling:
    case Phase::switched:
    case Phase::settling:
      done.all = leader.barrier_reached(*catalog, catalog->table(job->tables.front())->distribution.view);
      break;
    case Phase::copying:
      rows_copied_ = (done = reported(*catalog, *job)).rows;
      if (!done.all) drains.watch_job(now, *job, done.rows);
      break;
    case Phase::deciding:
    case Phase::cleaning:
      done = reported(*catalog, *job);
      if (done.all && phase == Phase::deciding) rows_copied_ = done.rows;  // without those that were sent again
      if (phase == Phase::deciding && !may_switch(*catalog, *job, leader)) done.all = false;
      if (!done.all || done.epoch <= catalog->durable_epoch) break;
      durable_wanted_ = done.epoch;
      done.all = false;
      break;
  }
  meta::Command c;
  if (done.error != Error::ok && !past_commit_point(phase)) {  // past the commit point a job can only go forward
    c.body = meta::AbortReorg{job->id, done.error, std::string(error_info(done.error).sentence)};
    out.log(env::Severity::warning, "reorganisation of table '" + job->table_name +
                                        "' is rolled back: " + std::string(error_info(done.error).sentence));
  } else if (done.all) {
    const Phase next = phase == Phase::cleaning ? Phase::none : static_cast<Phase>(static_cast<int>(phase) + 1);
    c.body = meta::AdvanceReorg{job->id, next, next == Phase::none ? std::max(rows_copied_, done.rows) : 0};
    if (!drains.admit(now, c)) return;
  } else {
    return;
  }
  asked_ = member.propose(now, std::move(c));
}

// A member that has left may lack copied rows in its files. Once a later epoch is durable, no restart uses those.
bool Driver::may_switch(const meta::Catalog& c, const meta::Job& job, const Leader& leader) {
  if (c.feature_level < meta::kLevelWithBulkMoves) return true;
  View changed = 0;
  for (const auto& [id, group] : c.groups) changed = std::max(changed, group.view);
  if (members_.view() != changed) members_ = DurableBarrier(changed);
  members_.look(c, leader);
  durable_wanted_ = members_.durable_wanted();
  return members_.is_reached() &&
         has_ready_copies(c, leader, job.tables, c.table(job.tables.front())->distribution.view);
}

// Starts to move the next tables of a queue, but only when all groups really serve, not just by the catalog.
void Driver::next_tables(Time now, const meta::Catalog& catalog, const meta::Job& job, const Leader& leader,
                         Member& member, Drains& drains, env::Outbox& out) {
  rows_copied_ = 0;
  const bool changes_directories = job.queue.empty() && !job.directories.empty();
  if (job.pace.paused || (changes_directories && directory_job(catalog) != nullptr)) return;
  if (!leader.all_groups_serve(now, catalog)) return out.wake_at(now + limits::kLease);
  meta::Command c;
  c.body = meta::ContinueReorg{job.id};
  if (changes_directories && !drains.admit(now, c)) return;
  asked_ = member.propose(now, std::move(c));
}

// A job that is to be resumed continues when the whole cluster was lost. When the other groups still serve after a
// while, only the target group was lost, and the job is rolled back.
void Driver::give_up(Time now, const meta::Catalog& catalog, const meta::Group& lost, const Leader& leader,
                     Member& member, env::Outbox& out) {
  const meta::Job& job = *catalog.running_job();
  if (target_lost_ == kNever || !leader.all_rows_served(now, catalog)) target_lost_ = now;
  const Time until = target_lost_ + limits::kTargetPatience;
  if (now < until) return out.wake_at(until);
  NDB_PROBE("reorg.target_lost");
  const std::string why = lost_target_text(lost);
  out.log(env::Severity::warning, "reorganisation of table '" + job.table_name + "' is rolled back: " + why);
  meta::Command c;
  c.body = meta::AbortReorg{job.id, Error::node_failure, why};
  asked_ = member.propose(now, std::move(c));
}

Driver::Progress Driver::progress(const meta::Catalog& c) const {
  Progress p;
  const meta::Job* job = c.running_job();
  if (job == nullptr) return p;
  p.job = job->id;
  p.phase = job->phase;
  if (job->tables.empty() || p.phase != Phase::copying) return p;
  const View view = c.table(job->tables.front())->distribution.view;
  for (const auto& [node, r] : reports_) {
    if (r.job != p.job || r.view != view) continue;
    for (const reorg::FragmentReport& f : r.fragments) {
      if (c.primary(f.fragment) != node) continue;  // the new primary copies the same rows again
      p.rows_copied += f.rows;
    }
  }
  return p;
}

}  // namespace ndb::control
