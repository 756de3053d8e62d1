// Statements that take several steps in one entry: ChangeTable and RenameTables.
#include "meta/apply/apply_rules.h"
#include "meta/old_levels.h"
#include "meta/widening.h"

namespace ndb::meta::rules {
namespace {

CommandResult rename_like(Change& change, const Table& t, const Table& named) {
  AlterTable rename;
  rename.new_name = full_name(named);
  rename.database = named.database;
  return rename_table(change, t, rename);
}

Failure failure_of(const CommandResult& result) { return {result.error, result.text}; }

// Returns the id of the job, if the change needs one.
CommandResult begin_change(Change& change, const Table& old, const ChangeTable& x) {
  const Table first = under_old_names(old, x.change);
  if (only_appends(widened(old, first, change.c.feature_level), first)) {
    for (std::size_t i = old.columns.size(); i < first.columns.size(); i++) {
      AlterTable addition;
      addition.change = AlterTable::Change::add_column;
      addition.table = old.name;
      addition.column = first.columns[i];
      addition.column.old_rows = x.change.table.columns[i].old_rows;
      if (CommandResult added = run(change, addition); added.error != Error::ok) return added;
    }
  }
  return run(change, RedefineTable{first, 0, x.now_s, x.rows});
}

// The table has the new definition under its old names. A job's entry gives them all to it at once.
Failure give_final_definition(Change& change, const Table& old, const TableChange& x) {
  const Catalog& c = change.c;
  Table t = *c.table(old.name);
  const Table link = bridge(old, x);
  const bool has_other_columns = !std::ranges::equal(old.columns, x.table.columns, {}, &Column::name, &Column::name);
  for (std::size_t i = 0; i < t.columns.size(); i++) {
    std::optional<std::string> old_rows = std::move(t.columns[i].old_rows);
    t.columns[i] = x.table.columns[i];
    t.columns[i].old_rows = std::move(old_rows);
  }
  t.former = t.id == old.id ? link.former : as_former(link, limits::kFormerVersionsKept);
  if (t.id == old.id && has_other_columns) t.revision = std::max(x.table.revision, next_revision(old));
  if (Failure f = failure_of(store_with_hidden(change, t))) return f;

  const Table without_keys = t = *c.table(old.name);
  t.foreign = x.table.foreign;
  if (Failure f = t.foreign != without_keys.foreign ? alteration_lock_of_parents(c, t) : Failure{}) return f;
  if (Failure f = resolve_foreign_keys(c, &t)) return f;
  for (std::size_t i = without_keys.ordered.size(); i < t.ordered.size(); i++)
    t.ordered[i].id = new_index_id(change, t, i);
  if (t != without_keys) {
    t.rules_view = change.index;
    change.definition(t);
    link_parents(change, without_keys);
  }
  return same_place(t, x.table) ? Failure{} : failure_of(rename_like(change, *c.table(old.name), x.table));
}

// What can be known before the job.
Failure check_final_definition(const Catalog& c, const Table& old, const TableChange& x) {
  if (Failure f = check_at_level(c, bridge(old, x)))
    return {Error::illegal_change, "the old and the new columns together are too many or too wide: " + f.sentence()};
  Table t = as_defined(x.table);
  if (Failure f = settle_database(c, &t)) return f;
  if (c.feature_level >= kLevelWithHolds) t.id = old.id;  // the new name may differ only in case
  return same_place(t, old) ? Failure{} : check_name_is_free(c, t);
}

}  // namespace

CommandResult run(Change& change, const ChangeTable& x) {
  if (Failure f = level_needed(change.c, kLevelWithChanges)) return refuse(std::move(f));
  const auto found = user_table(change.c, x.table);
  if (!found) return refuse(found.failure());
  const Table old = **found;
  if (Failure f = alteration_lock(change.c, old)) return refuse(std::move(f));
  if (x.based_on != 0 && x.based_on != fingerprint(old))
    return refuse(Error::version_moved, fmt::format("table \"{}\" was altered meanwhile", old.name));
  if (Failure f = check_change(old, x.change)) return refuse(std::move(f));
  return all_or_nothing(change, [&](Change& trial) {
    CommandResult begun = begin_change(trial, old, x);
    if (begun.error != Error::ok) return begun;
    if (begun.ids.empty()) {
      const Failure f = give_final_definition(trial, old, x.change);
      return f ? refuse(f) : done();
    }
    if (trial.c.table(old.name)->columns.size() != old.columns.size())
      return refuse(Error::schema_busy, fmt::format("table \"{}\" lacks a copy; run 'ndb-reorg start'", old.name));
    if (Failure f = check_final_definition(change.c, old, x.change)) return refuse(std::move(f));
    trial.c.changes[begun.ids.front()] = std::make_shared<const TableChange>(x.change);
    return begun;
  });
}

Failure complete_change(Change& change, const Table& old, Job* job) {
  const auto requested = change.c.changes.extract(job->id);
  if (!requested) return {};
  Table before = old;
  before.alteration = {};
  if (Failure f = give_final_definition(change, before, *requested.mapped())) return f;
  job->table_name = change.c.table(job->table)->name;
  return {};
}

// Each rename is an event of its own, so a second cluster can repeat them in their order.
CommandResult run(Change& change, const RenameTables& x) {
  if (Failure f = level_needed(change.c, kLevelWithChanges)) return refuse(std::move(f));
  change.has_recorded = true;
  return all_or_nothing(change, [&](Change& trial) {
    CommandResult result = nothing_to_do("the tables have these names already");
    for (const RenameTables::Pair& pair : x.pairs) {
      const Tables::Map before = trial.c.tables.map();
      CommandResult renamed = run(trial, pair.command());
      if (renamed.error != Error::ok) return renamed;
      if (renamed.changed) result = done();
      record_events(trial, {}, before, trial.c.databases);
    }
    return result;
  });
}

}  // namespace ndb::meta::rules
