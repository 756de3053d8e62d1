#include "triggers.h"

#include "client/links/calls.h"
#include "connections.h"
#include "local_tables.h"
#include "meta/features.h"
#include "meta/names.h"

namespace ndb::mariadb {
namespace {

TriggerParts parts_in(Bytes state) {
  Reader r(state);
  return take_row(r);
}

std::string state_of_trigger(const TriggerParts& parts) {
  Writer w;
  put_row(parts, w);
  return std::string(w.view());
}

// ALTER TABLE has moved it to another engine of this server, where its triggers go on as local ones.
bool has_left_cluster(const TableName& table, const meta::Catalog& catalog) {
  return find_table(catalog, table) == nullptr && is_local_table(table);
}

// Empty: there are no more, or this server may not read them.
std::vector<meta::SchemaEvent> events_from(std::uint64_t number, const meta::Catalog& catalog) {
  Writer request;
  request.u64(number);
  request.u32(0);
  request.u8(meta::kNewestLevel);
  if (!connections().in_contact()) return {};
  const auto cluster = connections().get();
  for (const auto& [id, node] : catalog.nodes) {
    if (!cluster || node.state != meta::NodeState::in_sync || node.group == kNoGroup) continue;
    const auto answer = (*cluster)->call({id, 0, wire::Type::journal_read, std::string(request.view())});
    Reader r(answer ? Bytes(*answer) : Bytes());
    if (r.get<meta::JournalPage>().version < catalog.version || r.bad()) continue;
    std::vector<meta::SchemaEvent> events;
    while (r.left() > 0 && !r.bad()) decode(r, &events.emplace_back());
    if (!r.bad()) return events;
  }
  return {};
}

}  // namespace

std::string Triggers::version(Bytes state) const { return parts_in(state)["created"]; }
std::string Triggers::body(Bytes state) const { return parts_in(state)["tail"]; }

bool Triggers::has_place(const ObjectName& name, Bytes state, const meta::Catalog& catalog) const {
  const TableName table{name.database, table_in_trigger(state)};
  if (lower_case_table_names == 1 && table.in_cluster() != lowered(table.in_cluster())) return false;
  return find_table(catalog, table) != nullptr;
}

void Triggers::note_subject(const ObjectName& trigger, Bytes state, const meta::Catalog& catalog) {
  if (const meta::Table* t = find_table(catalog, {trigger.database, table_in_trigger(state)}))
    subjects_[trigger] = {t->id, version(state)};
}

// One whose table has gone or has another name still counts, until it has followed.
Result<Objects> Triggers::read(const meta::Catalog& catalog) {
  Objects all;
  for (const std::string& database : shared_databases(catalog)) {
    for (const std::string& table : names_in(database, TRG_EXT)) {
      const auto triggers = read_triggers(thd_, {database, table});
      if (!triggers && find_table(catalog, {database, table}) == nullptr) continue;  // a local table's damaged file
      if (!triggers) return triggers.failure();
      for (const auto& [name, parts] : *triggers) {
        const ObjectName trigger{"TRIGGER", database, name};
        const std::string state = state_of_trigger(parts);
        const auto known = subjects_.find(trigger);
        if (known != subjects_.end() && known->second.version != version(state)) subjects_.erase(known);
        if (!subjects_.contains(trigger)) note_subject(trigger, state, catalog);
        if (subjects_.contains(trigger)) all[trigger] = state;
      }
    }
  }
  std::erase_if(subjects_, [&](const auto& subject) { return !all.contains(subject.first); });
  return all;
}

Failure Triggers::write(const ObjectChanges& changes, const meta::Catalog& catalog) {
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
    if (has_left_cluster({table.first, table.second}, catalog)) continue;
    const auto before = read_triggers(thd_, {table.first, table.second});
    if (!before) return before.failure();
    TableTriggers now = *before;
    TableTriggers dropped;  // one that moves keeps the file of its name, which DROP TRIGGER reads without a lock
    for (const auto& [trigger, state] : own) {
      auto old = now.extract(trigger.name);
      if (state) now[trigger.name] = parts_in(*state);
      if (!changes.at(trigger)) dropped.insert(std::move(old));
    }
    if (Failure f = now != *before ? write_triggers(thd_, {table.first, table.second}, dropped, now) : Failure{})
      return f;
  }
  for (const auto& [trigger, state] : changes)
    state ? note_subject(trigger, *state, catalog) : void(subjects_.erase(trigger));
  return {};
}

void Triggers::read_journal(const meta::Catalog& catalog) {
  for (std::vector<meta::SchemaEvent> events; !(events = events_from(next_event_, catalog)).empty();) {
    for (const meta::SchemaEvent& e : events) {
      const bool drops = e.before && !e.after && !is_copy(*e.before.table);
      const bool is_guess = e.origin.cluster != 0 && e.origin.event == 0;
      if (drops) is_guess ? void(remade_.insert(e.before->id)) : void(dropped_[e.before->id] = e.before->name);
      if (e.replaces()) replaced_by_[e.before->id] = e.after->id;
      if (e.before && e.after && is_copy(*e.before.table)) {
        const auto is_original = [&](const auto& d) { return d.second == meta::without_copy_suffix(e.before->name); };
        const auto last = std::find_if(dropped_.rbegin(), dropped_.rend(), is_original);
        if (last == dropped_.rend() || is_copy(*e.after.table)) continue;
        replaced_by_[last->first] = e.after->id;
        dropped_.erase(last->first);
      }
    }
    next_event_ = events.back().number + 1;
  }
}

// TRUNCATE, a rebuild and a copy replace the table with one of another id, which may have another name by now.
const meta::Table* Triggers::successor_of(TableId table, const TableName& name, const meta::Catalog& catalog) {
  read_journal(catalog);
  for (std::size_t steps = replaced_by_.size(); steps > 0 && replaced_by_.contains(table); steps--)
    table = replaced_by_.at(table);
  const meta::Table* copy = catalog.table(table);
  if (copy != nullptr && copy->owner == 0) return copy;
  return dropped_.contains(table) ? nullptr : find_table(catalog, name);
}

ObjectChanges Triggers::following(const Objects& triggers, const meta::Catalog& catalog) {
  ObjectChanges changes;
  for (const auto& [trigger, state] : triggers) {
    const auto subject = subjects_.find(trigger);
    if (subject == subjects_.end()) continue;
    const TableName was{trigger.database, table_in_trigger(state)};
    const meta::Table* t = catalog.table(subject->second.table);
    if (t == nullptr || t->owner != 0) {
      if (catalog.table(was.in_cluster() + std::string(meta::kCopySuffix)) != nullptr)
        continue;  // it may take the name
      t = successor_of(subject->second.table, was, catalog);
      if (t == nullptr && remade_.contains(subject->second.table)) continue;
      if (t != nullptr) subject->second.table = t->id;
    }
    if (t == nullptr || TableName::of(*t).database != trigger.database) {
      changes[trigger].reset();
    } else if (!TableName::of(*t).is(was)) {
      TriggerParts parts = parts_in(state);
      move_trigger(&parts, TableName::of(*t).table);
      changes[trigger] = state_of_trigger(parts);
    }
  }
  return changes;
}

}  // namespace ndb::mariadb
