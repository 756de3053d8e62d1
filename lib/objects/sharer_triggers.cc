// The ObjectSharer's care for the catalog's notes about triggers (meta/triggers.h).
//
// A server notes a trigger before it stores it, so that its death leaves no trigger without a note. Any server removes
// a note for which it finds no trigger, so the first one repeats its note afterwards.
#include "objects/sharer.h"

namespace ndb::objects {

Failure ObjectSharer::note_new_triggers(const ObjectStore::Entries& entries) {
  if (catalog_->feature_level < meta::kLevelWithTriggerNotes) return {};
  TableEvents tables;
  for (const auto& [name, entry] : entries) {
    if (entry.state) add_trigger(name, *entry.state, *catalog_, &tables);
  }
  std::erase_if(tables, [&](const auto& t) { return (t.second & ~catalog_->triggered.of(t.first).events) == 0; });
  if (tables.empty()) return {};
  owes_notes_ = true;  // in case the triggers are not stored
  const auto cluster = member_.connection();
  return cluster ? note_triggers(**cluster, tables, 0) : cluster.failure();
}

// The server's own triggers have followed their tables, while a stored one may still name a table that was renamed. But
// only the store has the triggers that the server cannot place. So those keep a note, and never add one.
TableEvents ObjectSharer::notes_to_send(const ObjectNames& written) const {
  TableEvents wanted, stored, repeated;
  for (const auto& [name, state] : family_of(kTriggers).known) {
    if (is_shared(name)) add_trigger(name, state, *catalog_, &wanted);
    if (written.contains(name.folded())) add_trigger(name, state, *catalog_, &repeated);
  }
  for (const auto& [name, entry] : objects_.store.entries()) {
    if (entry.state) add_trigger(name, *entry.state, *catalog_, &stored);
  }
  for (const auto& [table, events] : stored)
    wanted[table] |= static_cast<meta::TriggerEvents>(events & catalog_->triggered.of(table).events);
  TableEvents notes = differences(wanted, catalog_->triggered);
  for (const auto& [table, events] : repeated) notes[table] = wanted[table];
  return notes;
}

bool ObjectSharer::knows_all_triggers() const {
  return family_of(kTriggers).is_read && followed_ == generation_ && !objects_.is_owed && !objects_.denial;
}

void ObjectSharer::settle_notes(const ObjectNames& written) {
  if (catalog_->feature_level < meta::kLevelWithTriggerNotes || !knows_all_triggers()) return;
  owes_notes_ = !notes_to_send(written).empty();
  if (!owes_notes_) return;
  objects_.is_owed = true;  // the triggers must be newer than the catalog
  pull(Pull::tables);
  const auto cluster = member_.connection();
  if (!cluster || !knows_all_triggers()) return;
  const Failure failure = note_triggers(**cluster, notes_to_send(written), catalog_->version);
  owes_notes_ = failure && !is_lack_of_right(failure.error);
}

}  // namespace ndb::objects
