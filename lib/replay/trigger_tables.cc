#include "replay/trigger_tables.h"

#include <ranges>

#include "base/text.h"
#include "replay/object_table.h"
#include "replay/restoration.h"
#include "store/change.h"

namespace ndb::restore {

void TriggerTables::note_event(Bytes encoded) {
  Reader r(encoded);
  meta::SchemaEvent e;
  decode(r, &e);
  if (!r.done()) return;
  lineage_.note(e);
  if (!e.before) return;
  changes_.push_back({sql_database(e.before->database), std::string(own_name(*e.before.table)), e.before->id});
}

// A server commits a trigger durably, so the events of a row's epoch have all come before it.
void TriggerTables::note(const feed::EntryHead& head, Bytes body, const feed::BackupReader& backup) {
  if (head.kind == feed::EntryKind::event) return note_event(body);
  if (head.kind != feed::EntryKind::changes) return;
  const auto table = backup.tables().find(head.table);
  if (table == backup.tables().end() || !is_object_table(table->second, kObjectsTable)) return;
  const store::RowShape shape = *store::RowShape::make(table->second);
  for (store::ChangeView change; next_change(body, &change);) {
    if (change.head.kind != store::ChangeKind::put) continue;
    const SqlObject object = name_of_object(shape, change.image);
    if (object.is_trigger()) written_[{object.database, object.name}] = changes_.size();
  }
}

// Null: nothing has happened to the trigger's table since its row was written.
const TriggerTables::ChangedTable* TriggerTables::first_change_of(const SqlObject& trigger) const {
  const std::string table = trigger.table();
  const auto written = written_.find({trigger.database, trigger.name});
  const std::size_t known = written != written_.end() ? written->second : 0;
  for (const ChangedTable& t : changes_ | std::views::drop(known)) {
    if (same_name(t.database, trigger.database) && same_name(t.name, table)) return &t;
  }
  return nullptr;
}

Result<bool> TriggerTables::follow(const feed::BackupReader& backup, std::vector<SqlObject>* objects) const {
  bool has_changed = false;
  std::map<std::uint64_t, TableId> by_identity;
  for (const auto& [id, t] : backup.tables()) {
    if (t.owner == 0 && !t.name.empty()) by_identity[backup.identity(id).table] = id;
  }
  by_identity.erase(0);
  const auto table_of = [&](const SqlObject& trigger) -> TableId {
    if (by_identity.contains(trigger.written_s)) return by_identity.at(trigger.written_s);
    const ChangedTable* was = changes_.empty() ? nullptr : first_change_of(trigger);
    return was != nullptr ? was->id : 0;
  };
  std::vector<SqlObject> kept;
  for (SqlObject& object : *objects) {
    const bool names_table = object.is_trigger() && !object.state.empty();
    if (const TableId table = names_table ? table_of(object) : 0; table != 0) {
      const meta::Table* now = table_in_place_of(table, backup);
      if (now == nullptr || !same_name(sql_database(now->database), object.database)) {
        has_changed = true;
        continue;
      }
      if (own_name(*now) != object.table()) {
        if (Failure f = object.move_trigger(object.database, std::string(own_name(*now)))) return f;
        has_changed = true;
      }
    }
    kept.push_back(std::move(object));
  }
  *objects = std::move(kept);
  return has_changed;
}

// Null: it is dropped.
const meta::Table* TriggerTables::table_in_place_of(TableId table, const feed::BackupReader& backup) const {
  const auto found = backup.tables().find(lineage_.latest(table));
  return found != backup.tables().end() && !found->second.name.empty() ? &found->second : nullptr;
}

}  // namespace ndb::restore
