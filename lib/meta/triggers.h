// The tables that have shared triggers (docs/internals/TABLES.md, "Triggers"). Only an SQL server can run a trigger, so
// the other clients refuse the writes that would fire one.
//
// The triggers themselves are rows of mysql.ndb_objects. Whoever writes those tells the catalog (NoteTriggers).
#pragma once
#include <map>
#include <memory>

#include "meta/table.h"

namespace ndb::meta {

inline constexpr std::uint8_t kLevelWithTriggerNotes = 13;

using TriggerEvents = std::uint8_t;  // a set of these
inline constexpr TriggerEvents kOnInsert = 1, kOnUpdate = 2, kOnDelete = 4, kOnAnyWrite = 7;

// Copies share their contents, since each entry of the log copies the catalog.
class TriggeredTables {
 public:
  struct Note {
    TriggerEvents events = 0;
    Version since = 0;  // of the last NoteTriggers that has named the table
    friend bool operator==(const Note&, const Note&) = default;
  };
  using Notes = std::map<TableId, Note>;

  TriggeredTables() = default;
  explicit TriggeredTables(Notes notes);  // it leaves out those without events

  const Notes& all() const;
  bool empty() const { return notes_ == nullptr; }
  Note of(TableId table) const;
  void hand_over(TableId from, TableId to);  // `to` takes the table's place; 0: the table is dropped
  friend bool operator==(const TriggeredTables& a, const TriggeredTables& b) {
    return a.notes_ == b.notes_ || a.all() == b.all();
  }

 private:
  std::shared_ptr<const Notes> notes_;
};

// Adds these events to their tables. It also removes a table's other events, unless the table has been noted after
// `seen`: the sender may not know the trigger of that note.
struct NoteTriggers {
  static constexpr std::size_t kTablesMax = 256;
  using Tables = std::map<TableId, TriggerEvents>;
  Tables tables;
  Version seen = 0;  // the sender has read the triggers after it knew this version; 0: it has not read them
};

// Why a program other than an SQL server cannot make such writes. Nothing, if it can.
Failure trigger_failure(const TriggeredTables& triggered, const Table& t, TriggerEvents writes);

// A malformed input leaves the reader bad().
void encode(Writer& w, const TriggeredTables& tables);
void decode(Reader& r, TriggeredTables* tables);
void encode(Writer& w, const NoteTriggers& note);
void decode(Reader& r, NoteTriggers* note);

}  // namespace ndb::meta
