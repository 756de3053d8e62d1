// The notes about triggers (meta/triggers.h).
#include "meta/apply/apply_rules.h"

namespace ndb::meta::rules {

CommandResult run(Change& change, const NoteTriggers& x) {
  Catalog& c = change.c;
  if (Failure f = level_needed(c, kLevelWithTriggerNotes)) return refuse(std::move(f));
  TriggeredTables::Notes notes = c.triggered.all();
  for (const auto& [id, events] : x.tables) {
    const Table* t = c.table(id);
    if (t == nullptr || t->owner != 0) continue;
    const TriggeredTables::Note old = c.triggered.of(id);
    const TriggerEvents kept = old.since > x.seen ? old.events : TriggerEvents{0};
    notes[id] = {static_cast<TriggerEvents>(events | kept), change.index};
    if ((events & ~old.events) == 0) continue;
    Table ruled = *t;
    ruled.rules_view = change.index;  // data nodes refuse the writers that do not know of the trigger
    change.definition(std::move(ruled));
  }
  TriggeredTables triggered(std::move(notes));
  if (triggered == c.triggered) return nothing_to_do("none of these tables has a trigger");
  c.triggered = std::move(triggered);
  change.changed();
  return done();
}

}  // namespace ndb::meta::rules
