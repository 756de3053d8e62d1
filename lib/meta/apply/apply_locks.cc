// Table locks, and the exchange of a table for the copy that was filled under one (meta/table_locks.h).
//
//   LockTables      writers wait; the owner creates the copy and fills it      the end of the lock drops the copy
//   ExchangeTable   the table is sealed until the copy is durable              ... and also the seal
//   ================================================== EndSeal: the copy takes the table's place
//   UnlockTables
#include <set>
#include <span>

#include "base/probe.h"
#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "meta/loads.h"
#include "meta/old_levels.h"
#include "meta/online_copies.h"

namespace ndb::meta::rules {
namespace {

Failure locked_by_another(const std::string& table) {
  return {Error::schema_busy, fmt::format("another client has locked table \"{}\"; wait for it", table)};
}

Failure lock_is_lost() { return {Error::lease_expired, "the lock on the table has ended, so others may have written"}; }

// A data node may still propose a lock that its owner has taken through another node, and that has ended since. The
// list of requests remembers the end.
RequestId end_of_lock(TableLockId id, std::uint64_t owner) { return {id, ~owner}; }

void forbid_lock(Catalog* c, TableLockId id, std::uint64_t owner) {
  if (c->outcome_of(end_of_lock(id, owner)) == nullptr) remember(c, end_of_lock(id, owner), {});
}

Failure check_conflicts(const Catalog& c, const TableLock& wanted) {
  std::map<std::string, TableLockMode> modes;
  for (const LockedTable& t : wanted.tables) modes[lowered(t.name)] = std::max(modes[lowered(t.name)], t.mode);
  std::size_t locks = 0, tables = wanted.tables.size();
  for (const auto& [id, lock] : c.locks) {
    if (lock.is_named()) continue;
    locks++;
    tables += lock.tables.size();
    for (const LockedTable& t : lock.tables) {
      const auto mode = modes.find(lowered(t.name));
      if (mode == modes.end()) continue;
      const bool same_copy = t.mode == TableLockMode::alter && mode->second == TableLockMode::alter;
      const bool shared = t.mode == TableLockMode::read && mode->second == TableLockMode::read;
      if (same_copy || (!shared && !lock.ended && lock.owner != wanted.owner)) return locked_by_another(t.name);
    }
  }
  if (locks < kTableLocksMax && tables <= kLockedTablesMax) return {};
  return {Error::schema_busy,
          fmt::format("the cluster holds at most {} table locks, on {} tables", kTableLocksMax, kLockedTablesMax)};
}

Failure check_name_is_free(const Catalog& c, const TableLock& wanted) {
  if (wanted.tables.size() != 1 || wanted.tables.front().name.size() > kLockNameBytesMax)
    return {Error::bad_message, fmt::format("a named lock has one name of at most {} bytes", kLockNameBytesMax)};
  std::size_t locks = 0;
  for (const auto& [id, lock] : c.locks) {
    if (lock.tables == wanted.tables && lock.owner != wanted.owner)
      return {Error::row_locked, "another client has a lock of this name"};
    locks += lock.is_named() ? 1U : 0U;
  }
  if (locks < kNamedLocksMax) return {};
  return {Error::illegal_change, fmt::format("the cluster holds at most {} named locks", kNamedLocksMax)};
}

std::string copy_name_for(const Catalog& c, const std::string& name) {
  return c.table(name) != nullptr ? copy_name(*c.table(name)) : name + std::string(kCopySuffix);
}

bool has_held_copy(const Catalog& c, const std::string& name) {
  const Table* copy = c.table(copy_name_for(c, name));
  return c.feature_level >= kLevelWithOnlineCopies && copy != nullptr && c.sql_servers.holds_table(copy->id);
}

// A lock that rewrites the table would take a copy for the mark of its load.
Failure check_can_be_copied(const Catalog& c, const TableLock& lock, const std::string& name) {
  if (Failure f = c.table(name) != nullptr ? alteration_lock(c, *c.table(name)) : Failure{}) return f;
  if (c.table(copy_name_for(c, name)) == nullptr) return {};
  if (has_held_copy(c, name)) return lock.rewritten() == nullptr ? Failure{} : locked_by_another(name);
  return {Error::illegal_change,
          fmt::format("table \"{}\" has a copy from a backup or another cluster; wait for that change, or drop \"{}\"",
                      name, copy_name_for(c, name))};
}

bool may_be_missing(const Catalog& c, const TableLock& lock, const LockedTable& t) {
  if (t.mode == TableLockMode::alter && &t != lock.altered()) return true;  // a companion
  const LockedTable* rewritten = lock.rewritten();
  return c.feature_level >= kLevelWithEarlyLocks && rewritten != nullptr && rewritten->name == t.name;
}

bool changes_too_much(const TableLock& lock) {
  const std::vector<LockedTable> changed = lock.changed();
  return !changed.empty() && (changed.size() > 2 || changed[0].mode != TableLockMode::alter ||
                              (changed.size() == 2 && same_name(changed[0].name, changed[1].name)));
}

struct NamesInCommand {
  const Catalog& c;
  using Names = std::vector<std::string>;
  Names operator()(const CreateTable& x) const { return {full_name(x.table)}; }
  Names operator()(const DropTable& x) const { return {x.name}; }
  Names operator()(const SealTable& x) const { return {x.name}; }
  Names operator()(const RedefineTable& x) const { return {x.table.name}; }
  Names operator()(const ChangeTable& x) const { return {x.table, x.change.table.name}; }
  Names operator()(const ExchangeTable& x) const { return {x.table, x.result.name}; }
  Names operator()(const AlterTable& x) const {
    return {x.table, x.change == AlterTable::Change::rename_table ? x.new_name : x.table};
  }
  Names operator()(const RenameTables& x) const {
    Names names;
    for (const RenameTables::Pair& pair : x.pairs) names.insert(names.end(), {pair.table, pair.new_name});
    return names;
  }
  Names operator()(const DropDatabase& x) const {
    Names names;
    for (const Table* t : tables_in(c, x.name)) names.push_back(t->name);
    return names;
  }
  template <class Other>
  Names operator()(const Other&) const {
    return {};
  }
};

// The tables to which the command makes new foreign keys refer, in lower case.
std::set<std::string> new_parents_in(const Catalog& c, const CommandBody& command) {
  const Table *next = nullptr, *old = nullptr;
  if (const auto* x = std::get_if<CreateTable>(&command)) std::tie(next, old) = std::pair(&x->table, nullptr);
  if (const auto* x = std::get_if<RedefineTable>(&command))
    std::tie(next, old) = std::pair(&x->table, c.table(x->table.name));
  if (const auto* x = std::get_if<ChangeTable>(&command))
    std::tie(next, old) = std::pair(&x->change.table, c.table(x->table));
  std::set<std::string> parents;
  if (next == nullptr || c.feature_level < kLevelWithOnlineCopies) return parents;
  for (const ForeignKey& key : next->foreign) {
    const Table* parent = c.table(key.parent);
    const auto is_same = [&](const ForeignKey& had) {
      return same_name(had.parent, key.parent) && had.parent_columns == key.parent_columns;
    };
    if (parent != nullptr && (old == nullptr || std::ranges::none_of(old->foreign, is_same)))
      parents.insert(lowered(parent->name));
  }
  return parents;
}

// The keys of `result`. The lock covers only the parents of new keys, which the copy has already. The other parents may
// have been renamed meanwhile, and the old table's keys have followed them.
std::vector<ForeignKey> final_keys(const Table& old, const Table& copy, const Table& result) {
  std::vector<ForeignKey> keys = result.foreign;
  for (ForeignKey& key : keys) {
    key.unchecked = true;  // the copy's rows were tested against the new ones
    const auto has_its_name = [&](const ForeignKey& other) { return same_name(other.name, key.name); };
    const auto kept = std::ranges::find_if(old.foreign, has_its_name);
    if (kept == old.foreign.end() || same_name(key.parent, old.name) || std::ranges::any_of(copy.foreign, has_its_name))
      continue;
    key.parent = kept->parent;
    key.parent_columns = kept->parent_columns;
  }
  return keys;
}

CommandResult give_name_to_copy(Change& change, const Table& old) {
  const Catalog& c = change.c;
  const auto copy = user_table(c, copy_name(old));
  if (!copy) return refuse(copy.failure());
  const TableId id = (*copy)->id;
  if (CommandResult step = run(change, DropTable{old.name, false, true}); step.error != Error::ok) return step;
  Table t = *c.table(id);
  if (Failure f = alteration_lock(c, t)) return refuse(std::move(f));
  take_name(&t, old);
  change.c.triggered.hand_over(old.id, id);
  const CommandResult step = store_with_hidden(change, t);
  return step.error != Error::ok ? step : done({id});
}

// The copy takes the name first, so that the table's children refer to it, and then follow it to a new name.
CommandResult replace_by_copy(Change& change, const std::string& name, const Table& result) {
  const Catalog& c = change.c;
  const auto found = user_table(c, name);
  if (!found) return refuse(found.failure());
  const Table old = **found;
  Tables::Map before = c.tables.map();
  CommandResult step = give_name_to_copy(change, old);
  if (step.error != Error::ok) return step;
  Table t = *c.table(old.name);
  const TableId id = t.id;
  t.foreign = final_keys(old, t, result);
  if (step = run(change, RedefineTable{t}); step.error != Error::ok) return step;
  restart_backup(change, old.id, *c.table(id));
  record_events(change, {}, std::exchange(before, c.tables.map()), c.databases);
  if (same_place(result, old)) return done({id});
  step = run(change, RenameTables::Pair{old.name, full_name(result), result.database}.command());
  if (step.error != Error::ok) return step;
  record_events(change, {}, before, c.databases);
  return done({id});
}

CommandResult change_companion(Change& change, const LockedTable& companion) {
  const Catalog& c = change.c;
  const Table* old = c.table(companion.name);
  const bool drops = companion.mode == TableLockMode::drop;
  if (!drops && old != nullptr) return replace_by_copy(change, companion.name, as_defined(*old));
  const auto t = user_table(c, drops ? companion.name : copy_name_for(c, companion.name));
  if (!t) return refuse(t.failure());
  const Tables::Map before = c.tables.map();
  CommandResult step = drops ? run(change, DropTable{(*t)->name})
                             : run(change, RenameTables::Pair{(*t)->name, companion.name, (*t)->database}.command());
  if (step.error == Error::ok) record_events(change, {}, before, c.databases);
  return step;
}

// `tables`: TableLock::changed().
CommandResult exchange_tables(Change& change, const std::vector<LockedTable>& tables, const Table& result) {
  if (tables.size() > 1) {
    if (CommandResult step = change_companion(change, tables[1]); step.error != Error::ok) return step;
  }
  return replace_by_copy(change, tables[0].name, result);
}

// Returns the tables that were sealed, which all have the same seal.
std::map<TableId, Seal> unseal(Catalog& c, const TableLock& lock) {
  std::map<TableId, Seal> seals;
  for (const LockedTable& changed : lock.changed()) {
    if (const Table* t = c.table(changed.name)) seals.insert(c.seals.extract(t->id));
  }
  return seals;
}

// False: a job moves or alters one.
bool drop_copies(Change& change, const TableLock& lock) {
  bool are_gone = true;
  for (const LockedTable& t : lock.tables) {
    if (t.mode != TableLockMode::alter) continue;
    are_gone = run(change, DropTable{copy_name_for(change.c, t.name), true, true}).error == Error::ok && are_gone;
  }
  return are_gone;
}

// Its statement has not released the table, and never will. False: a job prevents the drop.
bool drop_unfinished_table(Change& change, const TableLock& lock) {
  const Table* t = lock.rewritten() != nullptr ? change.c.table(lock.rewritten()->name) : nullptr;
  if (t == nullptr || t->created < lock.since || !change.c.sql_servers.holds_table(t->id)) return true;
  return change.c.sealed(t->id) || run(change, DropTable{t->name, true, true}).error == Error::ok;
}

// A sealed copy is as good as dropped (meta/loads.h). False: a job prevents the truncation.
bool undo_unfinished_load(Change& change, const TableLock& lock) {
  const Catalog& c = change.c;
  if (c.feature_level < kLevelWithUndoneLoads || lock.ended || lock.result || lock.rewritten() == nullptr) return true;
  const Table* loaded = c.table(lock.rewritten()->name);
  const Table* copy = loaded != nullptr ? c.table(copy_name(*loaded)) : nullptr;
  if (copy == nullptr || c.seals.contains(copy->id) || c.seals.contains(loaded->id)) return true;
  const std::uint64_t first_number = copy->first_number;
  AlterTable truncate;
  truncate.change = AlterTable::Change::truncate;
  truncate.table = loaded->name;
  truncate.unchecked = true;
  if (run(change, truncate).error != Error::ok) return false;
  Table emptied = *c.table(truncate.table);
  emptied.first_number = first_number;
  change.definition(std::move(emptied));
  return true;
}

bool end_lock(Change& change, TableLockId id) {
  Catalog& c = change.c;
  TableLock lock = c.locks.at(id);
  // Nobody must use rows that are bound to go. Data nodes try again to end a lock that has no owner.
  if (!drop_unfinished_table(change, lock) || !undo_unfinished_load(change, lock))
    return std::exchange(c.locks.at(id).owner, 0) != 0;
  c.locks.erase(id);
  forbid_lock(&c, id, lock.owner);
  if (std::exchange(lock.result, {})) {
    NDB_PROBE("meta.lock_ends_before_exchange");
    if (const auto seals = unseal(c, lock); !seals.empty())
      remember(&c, seals.begin()->second.request, refuse(lock_is_lost()));
    change.view();
  }
  if (drop_copies(change, lock)) return true;
  const bool was_ended = std::exchange(lock.ended, true);
  c.locks[id] = std::move(lock);
  return !was_ended;
}

}  // namespace

std::vector<std::string> tables_changed_by(const Catalog& c, const CommandBody& command) {
  return std::visit(NamesInCommand{c}, command);
}

Failure check_table_locks(const Catalog& c, const Command& command) {
  const auto own = c.locks.find(command.lock);
  if (command.lock != 0 && (own == c.locks.end() || own->second.ended)) return lock_is_lost();
  if (c.locks.empty()) return {};
  std::set<std::string> names;
  for (const std::string& name : tables_changed_by(c, command.body)) {
    const Table* t = c.table(without_copy_suffix(name));
    names.insert(lowered(t != nullptr ? t->name : std::string(without_copy_suffix(name))));
  }
  const std::set<std::string> parents = new_parents_in(c, command.body);
  for (const auto& [id, lock] : c.locks) {
    const bool is_own = command.lock != 0 && lock.owner == own->second.owner;
    if (lock.is_named()) continue;
    for (std::size_t i = lock.spares_servers() ? 1 : 0; !names.empty() && !is_own && i < lock.tables.size(); i++) {
      const LockedTable& t = lock.tables[i];
      if ((!lock.ended || t.mode == TableLockMode::alter) && names.contains(lowered(t.name)))
        return locked_by_another(t.name);
      // The owner has judged its change by the children that it knew.
      if (!lock.ended && t.mode == TableLockMode::alter && parents.contains(lowered(t.name)))
        return locked_by_another(t.name);
    }
  }
  return {};
}

CommandResult run(Change& change, const LockTables& x) {
  Catalog& c = change.c;
  if (Failure f = level_needed(c, kLevelWithTableLocks)) return refuse(std::move(f));
  if (const auto same = c.locks.find(x.id); same != c.locks.end())
    return same->second.owner == x.owner && !same->second.ended ? nothing_to_do("it is locked")
                                                                : refuse(lock_is_lost());
  if (c.outcome_of(end_of_lock(x.id, x.owner)) != nullptr) return refuse(lock_is_lost());
  TableLock lock{x.owner, x.tables, change.index};
  if (x.id == 0) return refuse(Error::bad_message, "a lock needs an id");
  if (std::ranges::count(x.tables, TableLockMode::named, &LockedTable::mode) != 0) {
    if (Failure f = check_name_is_free(c, lock)) return refuse(std::move(f));
    c.locks[x.id] = std::move(lock);
    return done();
  }
  if (Failure f = lock.spares_servers() ? level_needed(c, kLevelWithGlobalLocks) : Failure{})
    return refuse(std::move(f));
  for (LockedTable& locked : std::span(lock.tables).subspan(lock.spares_servers() ? 1 : 0)) {
    const auto t = user_table(c, locked.name);
    if (t.error() == Error::no_such_table && may_be_missing(c, lock, locked)) continue;
    if (!t) return refuse(t.failure());
    locked.name = (*t)->name;
    if (c.seals.contains((*t)->id)) return refuse(alteration_lock(c, **t));
  }
  if (changes_too_much(lock)) return refuse(Error::bad_message, "a lock can alter one table and one companion");
  if (Failure f = check_conflicts(c, lock)) return refuse(std::move(f));
  for (const LockedTable& t : lock.changed()) {
    if (Failure f = check_can_be_copied(c, lock, t.name)) return refuse(std::move(f));
  }
  c.locks[x.id] = std::move(lock);
  return done();
}

CommandResult run(Change& change, const UnlockTables& x) {
  forbid_lock(&change.c, x.id, x.owner);
  const auto lock = change.c.locks.find(x.id);
  if (lock == change.c.locks.end() || lock->second.owner != x.owner) return nothing_to_do("there is no such lock");
  return end_lock(change, x.id) ? done() : nothing_to_do("a job still has the copy");
}

void end_table_locks(Change& change) {
  for (const auto& [id, lock] : TableLocks(change.c.locks)) end_lock(change, id);
}

CommandResult run(Change& change, const ExchangeTable& x) {
  Catalog& c = change.c;
  const auto lock = c.locks.find(change.lock);
  const Table* t = c.table(x.table);
  const LockedTable* altered = lock == c.locks.end() ? nullptr : lock->second.altered();
  if (t == nullptr || altered == nullptr || altered->name != t->name) return refuse(lock_is_lost());
  for (const LockedTable& changed : lock->second.changed()) {  // the end of the hold would drop the table
    if (has_held_copy(c, changed.name))
      return refuse(Error::illegal_change, fmt::format("a statement holds the copy of table \"{}\"", changed.name));
  }
  Catalog copy = c;
  Change trial{copy, change.index};
  if (CommandResult result = exchange_tables(trial, lock->second.changed(), x.result); !result.changed) return result;
  lock->second.result = Definition(as_defined(x.result));
  for (const LockedTable& changed : lock->second.changed()) {
    if (const Table* sealed = c.table(changed.name)) c.seals[sealed->id] = {change.index, change.request};
  }
  change.view();
  return done({t->id});
}

CommandResult put_copy_in_place(Change& change, const std::string& name) {
  const auto found = user_table(change.c, name);
  if (!found) return refuse(found.failure());
  const Table old = **found;
  return all_or_nothing(change, [&](Change& trial) {
    CommandResult outcome = give_name_to_copy(trial, old);
    if (outcome.error == Error::ok) restart_backup(trial, old.id, *trial.c.table(old.name));
    return outcome;
  });
}

std::optional<CommandResult> exchange_sealed(Change& change, const std::string& name) {
  const auto lock = std::ranges::find_if(change.c.locks, [&](const auto& l) {
    return l.second.result && std::ranges::count(l.second.changed(), name, &LockedTable::name) != 0;
  });
  if (lock == change.c.locks.end()) return std::nullopt;
  const Definition result = std::exchange(lock->second.result, {});
  const std::vector<LockedTable> tables = lock->second.changed();
  const auto others = unseal(change.c, lock->second);
  // The seal of a cluster that has stopped ends without waiting for the disks.
  if (has_lost_group(change.c)) return refuse(Error::node_failure, "a node group was lost before the copy was durable");
  NDB_PROBE("meta.copy_replaces_table");
  change.has_recorded = true;
  return all_or_nothing(change, [&](Change& trial) {
    CommandResult outcome = exchange_tables(trial, tables, *result);
    for (const auto& [id, seal] : others) keep_copy_in_backup(trial, id);
    return outcome;
  });
}

}  // namespace ndb::meta::rules
