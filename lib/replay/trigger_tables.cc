#include "replay/trigger_tables.h"

#include <ranges>

#include "base/text.h"
#include "objects/store.h"
#include "replay/object_table.h"
#include "replay/restoration.h"
#include "store/change.h"

namespace ndb::restore {
namespace {

std::string table_name_in(const SqlObject& trigger) {
  return lowered(objects::ObjectName{{}, trigger.database, trigger.table()}.table_in_cluster());
}

bool has_lost_database(const SqlObject& object, const feed::BackupReader& backup) {
  if (object.kind == objects::kRenameKind || same_name(object.database, meta::kDefaultDatabase)) return false;
  return backup.databases().find(object.database) == nullptr;
}

}  // namespace

class TriggerTables::BackupTables {
 public:
  explicit BackupTables(const feed::BackupReader& backup) : backup_(backup) {
    for (const auto& [id, t] : backup.tables()) {
      if (t.owner != 0 || t.name.empty()) continue;
      by_identity_[backup.identity(id).table] = by_name_[lowered(full_name(t))] = id;
    }
    by_identity_.erase(0);
  }

  const meta::Lineage& lineage() const { return backup_.lineage(); }
  bool is_partial() const { return backup_.about().partial; }
  TableId identified(std::uint64_t identity) const {
    return by_identity_.contains(identity) ? by_identity_.at(identity) : 0;
  }
  TableId named(const std::string& name) const { return by_name_.contains(name) ? by_name_.at(name) : 0; }

  // Null: it is dropped, or the backup has only other tables.
  const meta::Table* in_place_of(TableId table) const {
    for (const TableId id : {table, lineage().latest(table)}) {
      const auto found = backup_.tables().find(id);
      if (found != backup_.tables().end() && !found->second.name.empty()) return &found->second;
    }
    return nullptr;
  }

  // Whether a namesake of its table is in doubt. The triggers of a cluster that follows another one may have the
  // identities of that one's tables.
  bool may_have_forgotten(const SqlObject& trigger) const {
    if (trigger.written_s == 0 || objects::is_time(trigger.written_s)) return false;
    if (named(table_name_in(trigger)) == 0) return false;
    return backup_.is_lineage_cut() && named(meta::kApplyStatus) == 0;
  }

 private:
  const feed::BackupReader& backup_;
  std::map<std::uint64_t, TableId> by_identity_;
  std::map<std::string, TableId> by_name_;
};

void TriggerTables::note_event(Bytes encoded) {
  Reader r(encoded);
  meta::SchemaEvent e;
  decode(r, &e);
  if (!r.done() || !e.before) return;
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

// It may have been replaced or dropped. 0: only the name in the row tells.
TableId TriggerTables::table_of(const SqlObject& trigger, const BackupTables& tables) const {
  using Drop = meta::Lineage::Drop;
  if (const TableId identified = tables.identified(trigger.written_s)) return identified;
  const meta::Lineage& lineage = tables.lineage();
  const std::string name = table_name_in(trigger);
  const ChangedTable* was = first_change_of(trigger);
  const TableId namesake = tables.named(name);
  if (was == nullptr && !lineage.knows(trigger.written_s)) {
    const bool is_arriving = trigger.written_s == 0;
    if (namesake != 0 || is_arriving || tables.is_partial()) return 0;
  }
  const TableId table = lineage.trace(trigger.written_s, name, was != nullptr ? was->id : namesake);
  if (tables.in_place_of(table) != nullptr) return table;
  const Drop drop = lineage.drop_of(lineage.latest(table));
  if (drop == Drop::may_return && namesake != 0) return 0;
  const bool is_in_other_backup = drop == Drop::unknown && namesake == 0 && tables.is_partial();
  return is_in_other_backup ? 0 : table;
}

Result<bool> TriggerTables::follow(const feed::BackupReader& backup, std::vector<SqlObject>* objects) const {
  const BackupTables tables(backup);
  bool has_changed = false;
  std::vector<SqlObject> kept;
  for (SqlObject& object : *objects) {
    if (has_lost_database(object, backup)) continue;
    const bool names_table = object.is_trigger() && !object.state.empty();
    if (const TableId table = names_table ? table_of(object, tables) : 0; table != 0) {
      const meta::Table* now = tables.in_place_of(table);
      if (now == nullptr || !same_name(sql_database(now->database), object.database)) continue;
      if (own_name(*now) != object.table()) {
        if (Failure f = object.move_trigger(object.database, std::string(own_name(*now)))) return f;
        has_changed = true;
      }
    } else if (names_table && tables.may_have_forgotten(object)) {
      object.may_have_lost_table = has_changed = true;
    }
    kept.push_back(std::move(object));
  }
  has_changed = has_changed || kept.size() != objects->size();
  *objects = std::move(kept);
  return has_changed;
}

}  // namespace ndb::restore
