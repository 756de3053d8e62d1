// Another definition for a table: at once if no row is concerned, else as a job. docs/internals/TABLES.md explains its
// phases.
#include "base/probe.h"
#include "meta/apply/apply_directories.h"
#include "meta/apply/apply_lots.h"
#include "meta/apply/apply_rules.h"
#include "meta/ascii.h"
#include "meta/automatic_directories.h"
#include "meta/declared.h"
#include "meta/directory_table.h"
#include "meta/keys.h"
#include "meta/old_levels.h"
#include "meta/rebuild.h"
#include "meta/widening.h"
#include "meta/word_table.h"

namespace ndb::meta::rules {
namespace {

void retire(Change& change, TableId id, TableId owner, Job* job) {
  const Table& old = *change.c.table(id);
  // A copy anchors no transaction. As a retired table, it would count as rows of its group.
  if (old.purpose == Purpose::copy && change.c.feature_level >= kLevelWithSpareCopies) return change.c.tables.erase(id);
  Table t;
  t.id = id;
  t.name = hidden_name(job->table_name, id);
  t.columns = old.columns;
  t.added = old.added;
  t.primary_key = old.primary_key;
  t.distribution_key = old.distribution_key;
  t.distribution = old.distribution;
  t.created = old.created;
  t.owner = owner;
  t.purpose = Purpose::retired;
  change.definition(std::move(t));
  job->retired.push_back(id);
}

bool has_same_types(const Table& a, const Table& b) { return std::ranges::equal(a.columns, b.columns, same_type); }

// The target of an alteration as a table: in the place of the old one, or of the next version that was filled.
Table completed(const Change& change, const Table& old) {
  Table t = *old.alteration.target;
  const Table& place = *change.c.table(t.id);
  t.distribution = place.distribution;
  t.created = place.created;
  t.ties = place.ties;
  t.children = old.children;
  t.rules_view = change.index;
  t.former = t.id == old.id ? old.former : as_former(old, limits::kFormerVersionsKept);
  const bool keeps_types = t.id == old.id && has_same_types(old, t);
  t.revision = keeps_types ? old.revision : std::max(t.revision, next_revision(old));
  t.since = t.id == old.id ? old.since : change.c.durable_epoch;
  for (std::size_t i = 0; i < t.ordered.size(); i++) {
    OrderedIndex& index = t.ordered[i];
    index.id = new_index_id(change, t, i);
    for (const OrderedIndex& built : place.ordered) {
      if (built.name != index.name || built.parts != index.parts) continue;
      index.id = built.id;
      index.ready = built.ready;
    }
  }
  return t;
}

// Hidden tables repeat columns of their owner.
void widen_hidden(const Table& t, Table* hidden) {
  if (hidden->purpose == Purpose::copy) hidden->columns = t.columns;
  for (const UniqueIndex& u : t.unique) {
    if (u.table == hidden->id) hidden->columns = hidden_table(t, u).columns;
  }
  for (const OrderedIndex& i : t.ordered) {
    if (i.directory == hidden->id) hidden->columns = directory_table(t, i).columns;
  }
  for (const FullTextIndex& i : t.fulltext) {
    if (i.table == hidden->id) hidden->columns = word_table(t, i, word_layout(*hidden)).columns;
  }
}

void commit(Change& change, const Table& old, Job* job) {
  const Table t = completed(change, old);
  const std::vector<TableId> kept = t.hidden();
  for (const auto& ids : {std::vector{old.id}, old.hidden(), old.alteration.tables}) {
    for (const TableId id : ids) {
      if (id != t.id && std::ranges::count(kept, id) == 0) retire(change, id, t.id, job);
    }
  }
  for (const TableId id : kept) {
    Table hidden = *change.c.table(id);
    hidden.owner = t.id;
    if (t.id == old.id && !has_same_types(old, t)) widen_hidden(t, &hidden);
    for (const UniqueIndex& u : t.unique) {
      const std::string name = hidden_table(t, u).name;
      if (u.table == id && change.c.table(name) == nullptr) hidden.name = name;
    }
    const auto i = std::ranges::find(t.ordered, id, &OrderedIndex::directory);
    if (i != t.ordered.end() && i->global) {
      if (std::string name = directory_table(t, *i).name; change.c.table(name) == nullptr)
        hidden.name = std::move(name);
    }
    change.definition(std::move(hidden));
  }
  change.definition(t);
  link_parents(change, old);
  restart_backup(change, old.id, t);
  job->table = t.id;
  if (t.id != old.id) replace_in_queues(change.c, old.id, t.id);
}

Failure drop_retired(Change& change, Job* job) {
  for (const TableId id : job->retired) {
    if (auto f = schema_lock(change.c, change.c.table(id))) return f;
  }
  for (const TableId id : std::exchange(job->retired, {})) erase_from_catalog(change, id);
  return {};
}

// The hidden tables of a rebuild. Where two rows could get the same key, the guard says whose the new row is.
std::vector<Table> tables_of_rebuild(const Table& old, const Table& target, std::uint8_t level) {
  std::vector<Table> tables;
  const auto same = [&](std::uint16_t a, std::uint16_t b) {
    const Column &x = old.columns[a], &y = target.columns[b];
    return x.name == y.name && (same_type(x, y) || (is_integer(x.type) && is_integer(y.type)));
  };
  if (!std::ranges::equal(old.primary_key, target.primary_key, same)) {
    Table& guard = tables.emplace_back(hidden_table(target, {"", target.primary_key}));
    const std::uint32_t escapes = level >= kLevelWithAsciiEscapes ? key_bytes_for_escapes(old) : 0;
    const std::uint32_t bytes = std::max(limits::kShortKeyBytesMax, key_bytes_max(old) + escapes);
    guard.columns.push_back({.name = "$old key", .type = Type::varbinary, .length = bytes});
    guard.purpose = Purpose::key_guard;
  }
  Table& next = tables.emplace_back(as_defined(target));
  next.unique.clear();
  for (OrderedIndex& i : next.ordered) i.global = false;
  next.foreign.clear();
  next.checks.clear();
  next.fully_replicated = false;
  next.purpose = Purpose::next_version;
  return tables;
}

// Creates the hidden tables that the target needs and the table lacks, and fills in t->alteration.
Failure prepare_target(Change& change, Table* t, Table target, bool rebuild, const StartReorg* reorg) {
  Failure failure;
  const auto add = [&](Table hidden) {
    hidden.name.clear();
    hidden.owner = t->id;
    const auto id = add_table(change, std::move(hidden));
    if (!id) failure = id.failure();
    return t->alteration.tables.emplace_back(id.value_or());
  };
  TableId place = target.id = t->id;
  inherit_automatic_directories(*t, &target);
  target.side = t->side;
  if (rebuild) {
    for (Table& hidden : tables_of_rebuild(*t, target, change.c.feature_level)) place = add(std::move(hidden));
  } else {
    target.added = t->added;
    target.copies = t->copies;
    for (std::size_t i = 0; i < t->columns.size(); i++) target.columns[i].old_rows = t->columns[i].old_rows;
  }
  for (UniqueIndex& u : target.unique) {
    const auto same = std::ranges::find_if(t->unique, [&](const UniqueIndex& x) {
      return x.name == u.name && x.columns == u.columns && x.prefixes == u.prefixes;
    });
    u.table = !rebuild && same != t->unique.end() ? same->table : add(hidden_table(target, u));
  }
  for (OrderedIndex& i : target.ordered) {
    i.directory = rebuild ? 0 : kept_directory(*t, i);
    if (i.has_directory() && i.directory == 0) i.directory = add(directory_table(target, i));
  }
  for (FullTextIndex& i : target.fulltext) i.table = kept_index(*t, i)->table;
  std::vector<TableId>* added = &t->alteration.tables;
  const bool is_frugal = reorg != nullptr ? saves_memory(change.c, *reorg) : !rebuild && !t->copies.empty();
  const GroupId spared = is_frugal ? uncopied_home(change.c, *t) : kNoGroup;
  if (!failure)
    failure = reorg != nullptr ? add_copies(change, &target, added, reorg->drain, reorg->spread, spared)
                               : add_copies(change, &target, added, {}, Spread::only_groups, spared);
  if (!failure) failure = add_side(change, &target);
  t->side = target.side;
  target.id = place;
  t->alteration.target = Definition(std::move(target));
  return failure;
}

// New foreign keys are enforced on the old rows and keys, unless the request has asked for unchecked ones.
Failure check_new_keys(const Table& t, const Table& target, const Table& requested, bool rebuild, bool* any) {
  for (std::size_t i = 0; i < target.foreign.size(); i++) {
    const ForeignKey& key = target.foreign[i];
    const auto same = [&](const ForeignKey& k) {
      return k.parent == key.parent && k.parent_columns == key.parent_columns &&
             t.names(k.columns) == target.names(key.columns);
    };
    if (std::ranges::any_of(t.foreign, same)) continue;
    *any = *any || !requested.foreign[i].unchecked;
    if (key.to_index && !requested.foreign[i].unchecked) {
      return {Error::bad_definition,
              fmt::format("foreign key \"{}\" refers to no unique key, so only MariaDB can test the rows", key.name)};
    }
    if (rebuild || (key.parent == t.name && !key.to_index && !referenced_key(t, key)))
      return {Error::bad_definition, fmt::format("add foreign key \"{}\" in a statement of its own", key.name)};
  }
  return {};
}

// `t` has its target. `reorg`: the reorganisation that asks for new copies, if any.
CommandResult begin_alteration(Change& change, Table t, const RedefineTable& x, const StartReorg* reorg) {
  Catalog& c = change.c;
  if (std::ranges::count_if(c.jobs, [](const auto& j) { return j.second.alters(); }) >= limits::kJobsWaitingMax)
    return refuse(Error::schema_busy, fmt::format("{} tables are being altered already", limits::kJobsWaitingMax));
  if (c.single_user != 0 && c.feature_level >= kLevelWithStrictJobs && c.feature_level < kLevelWithSingleUserJobs)
    return refuse(Error::illegal_change, "the change has to read all rows; leave single user mode first");
  Job job;
  job.table_name = t.name;
  job.id = c.next_job++;
  job.kind = JobKind::alter;
  job.state = JobState::running;
  job.total = 1;
  job.table = t.id;
  job.copies = reorg != nullptr && c.feature_level >= kLevelWithQueuedCopies;
  job.resume_on_failure = true;
  job.started_s = x.now_s;
  job.rows_to_move = x.rows;
  job.phase = t.alteration.phase = Phase::prepare;
  job.view = t.rules_view = change.index;
  change.definition(t);
  link_parents(change, t);
  c.jobs[job.id] = job;
  forget_old_jobs(c);
  return done({job.id});
}

// `t` has its target, which concerns no row.
CommandResult commit_at_once(Change& change, const Table& t) {
  Job job;
  job.table_name = t.name;
  commit(change, t, &job);
  const Failure f = drop_retired(change, &job);
  return f ? refuse(f) : done();
}

CommandResult redefine(Change& change, Table t, const RedefineTable& x, const StartReorg* reorg) {
  Catalog& c = change.c;
  Table target = as_defined(x.table);
  take_name(&target, t);
  bool validates =
      std::ranges::any_of(target.checks, [&](const Check& k) { return std::ranges::count(t.checks, k) == 0; });
  const bool asked = x.table.revision == kNextRevision && c.feature_level >= kLevelWithDetails;
  const bool rebuild = asked || needs_rebuild(widened(t, target, c.feature_level), target);
  if (!asked && needs_rebuild(t, target)) target.revision = x.table.revision;
  if (rebuild && c.feature_level >= kLevelWithInstantChanges) inherit_order(t, &target);
  Failure f = alteration_lock(c, target);
  if (!f) f = check_at_level(c, target);
  if (!f) f = resolve_foreign_keys(c, &target);
  if (!f) f = check_tablespace_of(c, target);
  if (!f) f = check_fulltext_can_stay(t, target, rebuild);
  if (!f) f = check_new_keys(t, target, x.table, rebuild, &validates);
  if (!f) f = prepare_target(change, &t, target, rebuild, reorg);
  if (f) return refuse(std::move(f));
  if (!rebuild && target == as_defined(t) && t.alteration.target->copies == t.copies && t.side == c.table(t.id)->side)
    return nothing_to_do("the table is defined like that already");
  if (!validates && t.alteration.tables.empty() && !indexes_disk_column(t, target)) return commit_at_once(change, t);
  return begin_alteration(change, std::move(t), x, reorg);
}

// A restart of the cluster repeats the passes from `doubling` on.
bool alteration_may_enter(Phase from, Phase to) {
  if (to == Phase::none) return from == Phase::cleaning;
  if (to == Phase::doubling) return !past_commit_point(from);
  return to >= from;
}

void enter(Change& change, Job& job, Phase phase, bool rows_pending) {
  NDB_CHECK(job.alters());
  NDB_CHECK(alteration_may_enter(job.phase, phase));
  job.phase = phase;
  job.rows_pending = rows_pending;
  job.view = change.index;
  Table t = *change.c.table(job.table);
  if (t.alteration.target) t.alteration.phase = phase;
  if (phase == Phase::doubling) t.rules_view = change.index;
  change.definition(std::move(t));
}

// The parts of long values of a dropped column are still in the side table.
bool leaves_parts(const Table& t, const Job& job) {
  return t.former && !job.retired.empty() && job.retired.front() == t.former->id && t.side != 0 &&
         std::ranges::any_of(t.former->columns,
                             [&](const Column& c) { return is_long(c.type) && t.column(c.name) < 0; });
}

CommandResult try_to_redefine(Change& change, const RedefineTable& x, const StartReorg* reorg) {
  const auto t = user_table(change.c, x.table.name);
  if (!t) return refuse(t.failure());
  if (auto f = level_needed(change.c, has_details(x.table) ? kLevelWithDetails : kLevelWithRules))
    return refuse(std::move(f));
  if (auto f = alteration_lock(change.c, **t)) return refuse(std::move(f));
  if (x.based_on != 0 && x.based_on != fingerprint(**t))
    return refuse(Error::version_moved, fmt::format("table \"{}\" was altered meanwhile", x.table.name));
  return all_or_nothing(change, [&](Change& trial) { return redefine(trial, **t, x, reorg); });
}

}  // namespace

Definition as_former(Table t, std::uint32_t versions) {
  t.former = versions > 1 && t.former ? as_former(*t.former, versions - 1) : Definition();
  return Definition(std::move(t));
}

CommandResult change_directory(Change& change, const DirectoryChange& x, std::int64_t now_s) {
  return all_or_nothing(change, [&](Change& trial) {
    Table t = *trial.c.table(x.table);
    Table target = *Definition(t);
    OrderedIndex& index = target.ordered[static_cast<std::size_t>(t.ordered_index(x.index) - t.ordered.data())];
    index.automatic = x.adds;
    index.directory = 0;
    if (x.adds) {
      Table directory = directory_table(t, index);
      directory.name.clear();
      const Result<TableId> id = add_table(trial, std::move(directory));
      if (!id) return refuse(id.failure());
      t.alteration.tables = {index.directory = *id};
    }
    target.former = {};
    t.alteration.target = Definition(std::move(target));
    if (!x.adds) return commit_at_once(trial, t);
    CommandResult begun = begin_alteration(trial, std::move(t), {.table = {}, .now_s = now_s}, nullptr);
    if (begun.changed) trial.c.jobs.at(begun.ids.front()).directories = {x};
    return begun;
  });
}

CommandResult run(Change& change, const RedefineTable& x) { return try_to_redefine(change, x, nullptr); }

CommandResult run(Change& change, const AdvanceAlteration& x) {
  const auto found = change.c.jobs.find(x.job);
  if (found == change.c.jobs.end() || !found->second.alters() || found->second.view != x.view)
    return refuse(Error::version_moved, fmt::format("job {} is past that step", x.job));
  Job& job = found->second;
  const Table t = *change.c.table(job.table);
  if (job.phase == Phase::prepare) {
    if (awaits_columns(t)) return refuse(Error::not_ready, "a column is still on its way to memory");
    enter(change, job, Phase::doubling, false);
  } else if (job.phase == Phase::doubling) {
    enter(change, job, t.alteration.tables.empty() ? Phase::deciding : Phase::copying, true);
  } else if (job.rows_pending) {
    if (job.phase != Phase::cleaning) job.rows_moved = x.rows;
    enter(change, job, std::max(job.phase, Phase::deciding), job.phase == Phase::copying);
  } else if (is_held(change.c, job)) {
    return refuse(Error::not_ready, fmt::format("job {} waits for its statement", x.job));
  } else if (job.phase == Phase::deciding && t.alteration.target->id != t.id) {
    enter(change, job, Phase::switched, false);
  } else if (job.phase != Phase::cleaning) {
    NDB_PROBE("meta.alteration_commits");
    const Catalog before = change.c;
    commit(change, t, &job);
    if (const Failure f = complete_change(change, t, &job)) {
      change.c = before;
      return abort_alteration(change, change.c.jobs.at(x.job), {x.job, f.error, f.sentence()});
    }
    enter(change, job, Phase::cleaning, leaves_parts(*change.c.table(job.table), job));
  } else {
    if (auto f = drop_retired(change, &job)) return refuse(std::move(f));
    enter(change, job, Phase::none, false);
    job.moved = job.undoing ? 0 : 1;
    job.state = std::exchange(job.undoing, false) ? JobState::rolled_back : JobState::done;
    job.pace = {};
    follow_groups_after(change, x.job);
  }
  return done({x.job});
}

CommandResult abort_alteration(Change& change, Job& job, const AbortReorg& x) {
  const Table before = *change.c.table(job.table);
  change.c.changes.erase(job.id);
  for (const TableId id : before.alteration.tables) retire(change, id, job.table, &job);
  Table t = before;
  t.alteration = {};
  t.rules_view = change.index;
  change.definition(std::move(t));
  link_parents(change, before);
  job.error = x.error == Error::ok ? Error::cancelled : x.error;
  job.detail = x.detail;
  job.undoing = true;
  job.pace = {};
  enter(change, job, Phase::cleaning, false);
  return done({job.id});
}

// The passes over the rows become durable only before the commit.
void repeat_alterations(Change& change) {
  for (auto& [id, job] : change.c.jobs) {
    if (!job.alters()) continue;
    const Phase phase = job.phase == Phase::copying || job.phase == Phase::deciding ? Phase::doubling : job.phase;
    enter(change, job, phase, phase == Phase::cleaning && leaves_parts(*change.c.table(job.table), job));
  }
}

CommandResult renew_copies(Change& change, const Table& t, const StartReorg& x) {
  const StartReorg without_drain;
  return try_to_redefine(change, {t, 0, x.now_s, 0},
                         change.c.feature_level >= kLevelWithStrictJobs ? &x : &without_drain);
}

}  // namespace ndb::meta::rules
