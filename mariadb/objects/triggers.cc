#include "triggers.h"

#include "local_tables.h"
#include "meta/names.h"
#include "objects/table_triggers.h"

namespace ndb::mariadb {

std::string Triggers::version(Bytes state) const { return row_in_state(state)["created"]; }

// MariaDB has several ways to spell the table after a rename.
std::string Triggers::essence(Bytes state) const {
  TriggerParts parts = row_in_state(state);
  parts.erase("written");
  return state_of_row(parts);
}

std::string Triggers::definition(Bytes state) const {
  TriggerParts parts = row_in_state(essence(state));
  parts.erase("created");
  return state_of_row(parts);
}

bool Triggers::has_place(const ObjectName& name, Bytes state, const meta::Catalog& catalog) const {
  const TableName table{name.database, table_in_trigger(state)};
  if (lower_case_table_names == 1 && table.in_cluster() != lowered(table.in_cluster())) return false;
  return find_table(catalog, table) != nullptr && !is_local_table(table);
}

Result<ObjectNames> Triggers::list(const std::vector<std::string>& databases, const meta::Catalog& catalog) {
  ObjectNames names;
  for (const std::string& database : databases) {
    for (const std::string& name : names_in(database, TRN_EXT)) {
      const auto table = table_of_trigger(database, name);
      if (!table || is_local_table({database, *table})) continue;
      // The cluster's table may have another name by now, or a statement may be renaming a local one.
      if (find_table(catalog, {database, *table}) == nullptr) {
        if (keep_definition_still(thd_, database, *table) || is_local_table({database, *table})) continue;
      }
      if (table_of_trigger(database, name) == table) names.insert({"TRIGGER", database, name});
    }
  }
  return names;
}

Result<Objects> Triggers::read(const ObjectNames& names) {
  Objects found;
  for (const ObjectName& trigger : names) {
    const auto table = found.contains(trigger) ? std::nullopt : table_of_trigger(trigger.database, trigger.name);
    if (!table) continue;
    const auto siblings = read_triggers(thd_, {trigger.database, *table});
    if (!siblings) return siblings.failure();
    for (const auto& [name, parts] : *siblings) {
      const ObjectName sibling{"TRIGGER", trigger.database, name};
      if (names.contains(sibling)) found[sibling] = state_of_row(parts);
    }
  }
  return found;
}

Failure Triggers::write(const ObjectChanges& changes, const meta::Catalog&) {
  std::map<std::pair<std::string, std::string>, ObjectChanges> by_table;
  for (const auto& [trigger, state] : changes) {
    if (const auto old = table_of_trigger(trigger.database, trigger.name))
      by_table[{trigger.database, *old}][trigger].reset();
    if (state) by_table[{trigger.database, table_in_trigger(*state)}][trigger] = state;
  }
  for (const auto& [table, own] : by_table) {
    if (Failure f = keep_definition_still(thd_, table.first, table.second)) return f;
  }
  for (const auto& [table, own] : by_table) {
    if (is_local_table({table.first, table.second})) continue;  // it has left the cluster, with its triggers
    auto before = read_triggers(thd_, {table.first, table.second});
    if (!before) return before.failure();
    TableTriggers now = std::move(*before);
    TableTriggers dropped;  // one that moves keeps the file of its name, which DROP TRIGGER reads without a lock
    for (const auto& [trigger, state] : own) {
      now.erase(trigger.name);
      if (state) now[trigger.name] = row_in_state(*state);
      if (!changes.at(trigger)) dropped.try_emplace(trigger.name);
    }
    if (Failure f = write_triggers(thd_, {table.first, table.second}, dropped, now)) return f;
  }
  return {};
}

std::uint64_t Triggers::table_identity(const ObjectName& name, Bytes state, const meta::Catalog& catalog) {
  const meta::Table* t = find_table(catalog, {name.database, table_in_trigger(state)});
  return t != nullptr ? identities_.of(*t, catalog).value_or(0) : 0;
}

std::uint64_t Triggers::stored_identity(const ObjectName& trigger, Bytes state) const {
  return store_.state_of(trigger) == state ? store_.entries().at(trigger).written_s : 0;
}

// Where the journal has a gap, `t` may only have the name of the trigger's table. Null: that table is dropped.
Result<const meta::Table*> Triggers::confirmed(const meta::Table* t, std::uint64_t identity,
                                               const meta::Catalog& catalog) {
  if (t == nullptr || !objects::lacks_claim_to(identity, *t, catalog)) return t;
  Result<const meta::Table*> identified = identities_.find(identity, catalog);
  if (!identified || *identified != nullptr) return identified;
  const auto lineage = lineage_.at(catalog);
  if (!lineage) return lineage.failure();
  return lineage_.is_cut() && !(*lineage)->knows(identity) ? nullptr : t;
}

// The table may have lost its name while no server could correct the row. 0: the cluster does not tell.
TableId Triggers::table_of(const ObjectName& trigger, Bytes state, const meta::Catalog& catalog) {
  const TableName name{trigger.database, table_in_trigger(state)};
  const meta::Table* namesake = find_table(catalog, name);
  const std::uint64_t identity = stored_identity(trigger, state);
  if (namesake != nullptr && (identity == 0 || identity == table_identity(trigger, state, catalog)))
    return namesake->id;
  const Result<const meta::Table*> identified = identities_.find(identity, catalog);
  if (identified && *identified != nullptr) return (*identified)->id;
  const auto lineage = lineage_.at(catalog);
  if (!lineage || is_temporary(identified.error())) return 0;
  return (*lineage)->trace(identity, name.in_cluster(), namesake != nullptr ? namesake->id : 0);
}

// Of a table that has left the catalog. Null: it is dropped. A failure: that is not known yet.
Result<const meta::Table*> Triggers::successor_of(TableId table, const TableName& name, const meta::Catalog& catalog) {
  using Drop = meta::Lineage::Drop;
  const auto lineage = lineage_.at(catalog);
  if (!lineage) return lineage.failure();
  const TableId latest = (*lineage)->latest(table);
  if (const meta::Table* t = catalog.table(latest); t != nullptr && t->owner == 0) return t;
  const Drop drop = (*lineage)->drop_of(latest);
  const meta::Table* namesake = drop == Drop::for_good ? nullptr : find_table(catalog, name);
  if (namesake == nullptr && drop == Drop::may_return) return Error::not_ready;  // the source's row will tell
  return namesake;
}

ObjectChanges Triggers::following(const Objects& triggers, const meta::Catalog& catalog) {
  ObjectChanges changes;
  std::erase_if(subjects_, [&](const auto& subject) { return !triggers.contains(subject.first); });
  for (const auto& [trigger, state] : triggers) {
    const TableName was{trigger.database, table_in_trigger(state)};
    Subject& subject = subjects_[trigger];
    const std::uint64_t stamp = store_.entries().contains(trigger) ? store_.entries().at(trigger).stamp : 0;
    if (subject.table == 0 || subject.stamp != stamp) subject = {table_of(trigger, state, catalog), stamp};
    if (subject.table == 0) continue;
    const meta::Table* t = catalog.table(subject.table);
    if (t == nullptr || t->owner != 0) {
      if (catalog.table(was.in_cluster() + std::string(meta::kCopySuffix)) != nullptr)
        continue;  // it may take the name
      const Result<const meta::Table*> successor = successor_of(subject.table, was, catalog);
      if (!successor) continue;
      t = *successor;
    }
    const Result<const meta::Table*> own = confirmed(t, stored_identity(trigger, state), catalog);
    if (!own) continue;
    t = *own;
    if (t != nullptr) subject.table = t->id;
    if (t == nullptr || TableName::of(*t).database != trigger.database) {
      changes[trigger].reset();
    } else if (!TableName::of(*t).is(was)) {
      TriggerParts parts = row_in_state(state);
      move_trigger(&parts, TableName::of(*t).table);
      changes[trigger] = state_of_row(parts);
    }
  }
  return changes;
}

}  // namespace ndb::mariadb
