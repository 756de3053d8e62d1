// The ObjectCache's care for the catalog's notes about triggers (meta/triggers.h).
//
// A server notes a trigger before it stores it, so that its death leaves no trigger without a note. Any server removes
// a note for which it finds no trigger, so the first one repeats its note afterwards.
#include "objects/cache.h"

namespace ndb::objects {

Failure ObjectCache::note_new_triggers(const ObjectChanges& changes) {
  if (catalog_->feature_level < meta::kLevelWithTriggerNotes) return {};
  TableEvents tables;
  for (const auto& [name, state] : changes) {
    if (state) add_trigger(name, *state, *catalog_, &tables);
  }
  std::erase_if(tables, [&](const auto& t) { return (t.second & ~catalog_->triggered.of(t.first).events) == 0; });
  if (tables.empty()) return {};
  owes_notes_ = true;  // in case the triggers are not stored
  const auto cluster = member_.connection();
  return cluster ? note_triggers(**cluster, tables, 0) : cluster.failure();
}

void ObjectCache::settle_notes(const ObjectNames& written) {
  const auto notes_to_send = [&] {
    TableEvents wanted, repeated;
    for (const auto& [name, state] : shared_objects(kTriggers)) {
      add_trigger(name, state, *catalog_, &wanted);
      if (written.contains(name)) add_trigger(name, state, *catalog_, &repeated);
    }
    TableEvents notes = differences(wanted, catalog_->triggered);
    for (const auto& [table, events] : repeated) notes[table] = wanted[table];
    return notes;
  };
  const auto knows_all = [this] { return followed_ == generation_ && !objects_.is_owed && !objects_.denial; };
  if (catalog_->feature_level < meta::kLevelWithTriggerNotes || !knows_all()) return;
  owes_notes_ = !notes_to_send().empty();
  if (!owes_notes_) return;
  objects_.is_owed = true;  // the triggers must be newer than the catalog
  pull(Pull::tables);
  const auto cluster = member_.connection();
  if (!cluster || !knows_all()) return;
  const Failure failure = note_triggers(**cluster, notes_to_send(), catalog_->version);
  owes_notes_ = failure && !is_lack_of_right(failure.error);
}

}  // namespace ndb::objects
