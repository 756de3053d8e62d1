#include "meta/triggers.h"

#include "base/text.h"
#include "meta/codec/codec.h"

namespace ndb::meta {
namespace {

// The ids ascend, so that there is one form only.
template <class Map>
TableId take_next_table(Reader& r, const Map& earlier) {
  const TableId table = r.u32();
  if (earlier.lower_bound(table) != earlier.end()) r.fail();
  return table;
}

const char* first_event_in(TriggerEvents events) {
  if ((events & kOnInsert) != 0) return "INSERT";
  return (events & kOnUpdate) != 0 ? "UPDATE" : "DELETE";
}

}  // namespace

TriggeredTables::TriggeredTables(Notes notes) {
  std::erase_if(notes, [](const auto& entry) { return entry.second.events == 0; });
  if (!notes.empty()) notes_ = std::make_shared<const Notes>(std::move(notes));
}

const TriggeredTables::Notes& TriggeredTables::all() const {
  static const Notes none;
  return notes_ != nullptr ? *notes_ : none;
}

TriggeredTables::Note TriggeredTables::of(TableId table) const {
  const auto found = all().find(table);
  return found != all().end() ? found->second : Note{};
}

void TriggeredTables::hand_over(TableId from, TableId to) {
  if (!all().contains(from)) return;
  Notes notes = all();
  if (to != 0) notes[to] = of(from);
  notes.erase(from);
  *this = TriggeredTables(std::move(notes));
}

Failure trigger_failure(const TriggeredTables& triggered, const Table& t, TriggerEvents writes) {
  const auto fired = static_cast<TriggerEvents>(triggered.of(t.id).events & writes);
  if (fired == 0) return {};
  return {Error::server_rule,
          fmt::format("table \"{}\" has a trigger on {}, which only MariaDB can run; make this change there", t.name,
                      first_event_in(fired))};
}

void encode(Writer& w, const TriggeredTables& tables) {
  codec::count(w, tables.all().size());
  for (const auto& [table, note] : tables.all()) {
    w.u32(table);
    w.u8(note.events);
    w.u64(note.since);
  }
}

void decode(Reader& r, TriggeredTables* tables) {
  constexpr std::size_t kNoteBytes = sizeof(TableId) + sizeof(TriggerEvents) + sizeof(Version);
  TriggeredTables::Notes notes;
  for (std::uint32_t n = codec::count(r, limits::kTablesMax, kNoteBytes); n > 0 && !r.bad(); n--) {
    const TableId table = take_next_table(r, notes);
    const TriggerEvents events = codec::number(r, kOnAnyWrite, kOnInsert);
    notes[table] = {events, r.u64()};
  }
  *tables = TriggeredTables(std::move(notes));
}

void encode(Writer& w, const NoteTriggers& note) {
  w.u64(note.seen);
  codec::count(w, note.tables.size());
  for (const auto& [table, events] : note.tables) {
    w.u32(table);
    w.u8(events);
  }
}

void decode(Reader& r, NoteTriggers* note) {
  constexpr std::size_t kTableBytes = sizeof(TableId) + sizeof(TriggerEvents);
  *note = {{}, r.u64()};
  for (std::uint32_t n = codec::count(r, NoteTriggers::kTablesMax, kTableBytes); n > 0 && !r.bad(); n--) {
    const TableId table = take_next_table(r, note->tables);
    note->tables[table] = codec::number(r, kOnAnyWrite);
  }
}

}  // namespace ndb::meta
