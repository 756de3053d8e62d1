#include "control/alterations.h"

#include <set>

#include "control/index_watch.h"
#include "control/live.h"
#include "meta/apply/apply_rules.h"

namespace ndb::control {

namespace {
constexpr Time kBackupAwaited = 5 * kSecond;  // its disk may hang

// The cluster can only start again at its durable epoch, in which every transaction is complete. Without disks, the
// other groups stay, and dropping the tables of the lost one is the way to go on.
bool has_stopped(const meta::Catalog& c) {
  const auto is_down = [&](const auto& g) { return c.primary(g.first, 0) == 0; };
  return has_lost_group(c) && (std::ranges::all_of(c.groups, is_down) || LiveValues().settings(c).diskless);
}

// A restart repeats all that comes before the commit, from whichever state it restores. After the commit, only the
// tables that are to be dropped wait: they may hold the decisions of transactions.
bool needs_durable_work(const meta::Job& job) {
  return job.phase > meta::Phase::doubling && (job.phase != meta::Phase::cleaning || !job.retired.empty());
}
}  // namespace

void Alterations::step(Time now, Member& member, const Leader& leader, Drains& drains) {
  durable_wanted_ = 0;
  if (!member.leading() || !leader.leading()) {
    steps_.clear();
    return seals_.clear();
  }
  undo_abandoned(now, member, drains);
  const auto c = member.catalog();
  for (const auto& [id, job] : c->jobs) {
    if (!job.alters()) steps_.erase(id);
    if (!job.alters() || job.rows_pending || (job.pace.paused && !past_commit_point(job.phase))) continue;
    const auto is_kept = [&](TableId t) { return static_cast<bool>(meta::rules::schema_lock(*c, c->table(t))); };
    if (std::ranges::any_of(job.retired, is_kept)) continue;
    if (awaits_columns(*c->table(job.table))) continue;
    Step& s = steps_[id];
    const bool is_complete =
        needs_durable_work(job) ? complete(s, job.view, *c, leader) : leader.barrier_reached(*c, job.view, false);
    if (job.phase == meta::Phase::deciding && is_held(*c, job)) continue;
    if (job.phase == meta::Phase::deciding &&
        !has_ready_copies(*c, leader, c->table(job.table)->alteration.tables, job.view))
      continue;
    if (!is_complete || awaits_sql_servers(*c, job) || (!s.asked.none() && member.proposing(s.asked))) continue;
    const meta::AdvanceAlteration next{id, job.view};
    if (!job.directories.empty() && job.phase <= meta::Phase::doubling) {  // it only waits for the older writers
      leader.barrier_reached(*c, job.view) ? propose(now, member, s, next) : drains.watch_job(now, job, 0);
      continue;
    }
    if (!drains.admit(now, {{}, 0, next})) continue;
    // Later, the nodes abort the transactions that matter and that no drain has waited for.
    if (job.phase > meta::Phase::doubling || leader.barrier_reached(*c, job.view)) propose(now, member, s, next);
  }
  std::set<View> views;
  for (const auto& [table, seal] : c->seals) {
    if (!views.insert(seal.view).second) continue;
    Step& s = seals_[seal.view];
    if (has_stopped(*c) || (complete(s, seal.view, *c, leader) && !waits_for_backup(now, s, table, *c)))
      propose(now, member, s, meta::EndSeal{table, seal.view});
  }
  std::erase_if(seals_, [&](const auto& s) { return !views.contains(s.first); });
}

// A barrier that step() has skipped would count the epochs since its last look once more.
void Alterations::note_idle_clock(Epoch durable) {
  for (auto* steps : {&steps_, &seals_}) {
    for (auto& [id, s] : *steps) {
      if (s.barrier.durable_wanted() == durable + 1) s.barrier.note_idle_clock();
    }
  }
}

void Alterations::undo_abandoned(Time now, Member& member, Drains& drains) {
  const auto c = member.catalog();
  for (const auto& [id, hold] : c->sql_servers.holds) {
    if (!hold.is_abandoned() || (!undoing_.none() && member.proposing(undoing_))) continue;
    meta::Command undo{{}, 0, meta::AbortReorg{hold.job, Error::cancelled, "its ALTER TABLE has ended"}};
    if (hold.job == 0) {
      const meta::Table* t = c->table(hold.table);
      if (t == nullptr || c->sealed(t->id)) continue;
      undo = {{}, c->version, meta::SealTable{t->name, true, false, true}};  // by then, the name may be another table's
      if (!dry_run(*c, undo).changed) continue;
    }
    if (drains.admit(now, undo)) undoing_ = member.propose(now, std::move(undo));
  }
}

bool Alterations::complete(Step& s, View view, const meta::Catalog& c, const Leader& leader) {
  if (s.barrier.view() != view) s = {DurableBarrier(view)};
  s.barrier.look(c, leader);
  durable_wanted_ = std::max(durable_wanted_, s.barrier.durable_wanted());
  return s.barrier.is_reached();
}

// A backup that is about to end would have to begin again if it lost a table now.
bool Alterations::waits_for_backup(Time now, Step& s, TableId table, const meta::Catalog& c) {
  const meta::Backup* b = c.running_backup();
  if (b == nullptr || b->state != meta::BackupState::closing || !b->holds(table)) return false;
  s.held_since = std::min(s.held_since, now);
  return now - s.held_since < kBackupAwaited;
}

void Alterations::propose(Time now, Member& member, Step& s, meta::CommandBody next) {
  if (s.asked.none() || !member.proposing(s.asked)) s.asked = member.propose(now, {{}, 0, std::move(next)});
}

}  // namespace ndb::control
