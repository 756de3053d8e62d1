// The identities of tables and columns, and the journal of changes of definitions (docs/internals/FEED.md). Both exist
// from kLevelWithJournal on.
//
// apply() compares the definitions before and after each entry of the metadata log, and appends one event for each that
// differs. An event belongs at the beginning of the epoch after the durable one: no row of an earlier epoch was written
// under the new definition, and every later row fits it.
//
// Identities are kept beside the tables, so clients and old programs see tables as before. A table that has not changed
// since the feature level was raised has no stored identity; its names give it one.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "meta/databases.h"
#include "meta/shared_map.h"
#include "meta/table.h"
#include "meta/tablespaces.h"

namespace ndb::meta {

// It survives renames, rebuilds, TRUNCATE and restores.
struct TableIdentity {
  std::uint64_t table = 0;               // 0 = none
  std::vector<std::uint64_t> columns{};  // in their order; unique within the table
  friend bool operator==(const TableIdentity&, const TableIdentity&) = default;
};
TableIdentity identity_by_names(const Table& t);

// The event of another cluster that a change repeats.
struct EventOrigin {
  std::uint64_t cluster = 0;  // 0 = the change is this cluster's own
  std::uint64_t event = 0;    // 0 = unknown
  friend bool operator==(const EventOrigin&, const EventOrigin&) = default;
};

// What ndb-apply and ndb-restore add to a command.
struct Provenance {
  EventOrigin origin{};
  // Of a new table, unless another one has it. Of an existing table, only new columns take theirs from here.
  TableIdentity identity{};
  friend bool operator==(const Provenance&, const Provenance&) = default;
};

struct TableState {
  Definition table{};  // empty: there is no such table
  TableIdentity identity{};
  explicit operator bool() const { return table != nullptr; }
  const Table* operator->() const { return table.get(); }
  int column(std::uint64_t column_identity) const;  // -1: there is none
};

// It concerns a table, a database or a disk object.
struct SchemaEvent {
  std::uint64_t number = 0;  // from 1
  Version version = 0;       // of its entry
  Epoch epoch = 0;           // it precedes all rows of this epoch
  EventOrigin origin{};
  TableState before{}, after{};
  bool implied = false;  // only foreign keys have changed, because of another event of the same entry
  std::optional<Database> database_before{}, database_after{};
  std::optional<ChangeDiskObjects> storage{};
  bool held = false;  // the statement that creates the table is still filling it (meta::Hold)

  bool only_releases() const;  // that statement has ended, and all its rows are of earlier epochs
  bool replaces() const { return before && after && before->id != after->id; }
  bool rebuilds() const { return replaces() && after->since != 0; }
  bool truncates() const { return replaces() && after->since == 0; }
};

// The table after the event. The columns that a rebuild has added have what it gave to the old rows, as if they had
// been added without one. REQUIRES: e.after.
TableState with_old_rows(const SchemaEvent& e);

struct SchemaJournal {
  std::uint64_t next = 1;  // the number of the next event
  Epoch begin = 0;         // it has the events of later epochs,
  Epoch forgotten = 0;     // ... unless they belong to this one or an earlier one
  // The newest ones, encoded: at most limits::kJournalBytesMax besides those of the last entry.
  SharedMap<std::shared_ptr<const std::string>> events;
  std::size_t bytes = 0;
  SharedMap<std::shared_ptr<const std::string>> identities;  // encoded, by table
  std::map<TableId, Provenance> pending;                     // of the jobs and seals that will change these tables

  std::uint64_t first() const { return next - events.size(); }
  TableIdentity identity_of(const Table& t) const;
  void identify(TableId id, const TableIdentity& identity);
  void append(const SchemaEvent& e);
};

// The answer to wire::Type::journal_read. Events or identities follow it.
struct JournalPage {
  Version version = 0;
  std::uint64_t first = 0, next = 0;
  Epoch begin = 0, forgotten = 0;
};
// The identities of the tables from `table` on or, if that is 0, the events from `event` on: about `bytes_max` of them.
// The events leave out what a reader of this feature level cannot decode.
void write_journal_page(const Catalog& c, std::uint64_t event, TableId table, std::size_t bytes_max, Writer& w,
                        std::uint8_t reader_level = 0);

// A malformed input leaves the reader bad().
void encode(Writer& w, const TableIdentity& identity);
void decode(Reader& r, TableIdentity* identity);
void encode(Writer& w, const Provenance& p);
void decode(Reader& r, Provenance* p);
void encode(Writer& w, const SchemaEvent& e);
void decode(Reader& r, SchemaEvent* e);
void encode(Writer& w, const SchemaJournal& j);
// In steps: the head returns the number of items that follow it.
std::uint32_t decode_journal_head(Reader& r, SchemaJournal* j);
void decode_journal_item(Reader& r, SchemaJournal* j);

}  // namespace ndb::meta
