// What a change feed delivers at a time: all changes of some whole epochs, as if no row had ever moved.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "meta/databases.h"
#include "meta/journal.h"
#include "store/row.h"

namespace ndb::feed {

struct Table {
  std::shared_ptr<const meta::Table> definition;
  store::RowShape shape;
  // It is gone by now, and a table that was announced before has its name. Who goes by names must ignore it.
  bool shadowed = false;
};

enum class Operation : std::uint8_t {
  insert,
  update,
  remove,
  // The table's definition precedes its first change and follows each ALTER TABLE. A table with the name of an
  // earlier one and a higher id replaces that one, and begins empty: TRUNCATE, or DROP and CREATE. But a
  // rebuilt table begins with the rows of its `former` version, converted; it follows all changes of its epoch `since`.
  define,
  drop,
};

struct Change {
  Operation operation = Operation::insert;
  bool applied = false;   // by ndb-apply: it comes from another cluster
  bool repeated = false;  // a definition that came early, again: for restores that begin after its first delivery
  const Table* table = nullptr;
  Epoch epoch = 0;
  TxnId txn{};
  Bytes removed_key{};
  Bytes after{};   // an image, unless the row is removed
  Bytes before{};  // an image, if the row existed and the data nodes have FeedBeforeImages
  // Only with FeedOptions::runs. If it is not empty, this stands for several changes of the table's rows in this epoch:
  //   for (Change row = c; row.next_of_run();) ...
  Bytes run{};

  Bytes key(store::KeyBuffer& buffer) const { return after.empty() ? removed_key : table->shape.key_of(after, buffer); }
  bool next_of_run();  // becomes the next of them; false: there is none
};

// A change of a definition, with what its reader knows of the table's later ones.
struct Event : meta::SchemaEvent {
  // Nothing changes: the table, database or disk object exists where the feed begins. `number` is that of the last
  // event before.
  bool existing = false;
  meta::TableState newest{};  // none: the table has been dropped
  std::uint64_t newest_number = 0;
  bool emptied_later = false;
  Epoch created = 0;  // of an existing table: the epoch of the event that gave it its id; 0 = the journal lacks that
};

struct Batch {
  Epoch after = 0, epoch = 0;  // it holds the epochs (after, epoch]
  std::uint64_t time_ms = 0;   // when `epoch` ended, since 1970
  // A table was dropped or truncated at an unknown time, perhaps before the end of this batch; a later one will say so.
  bool drop_pending = false;
  std::vector<TableId> vanished{};  // tables with changes that came and went unseen; they are gone by `epoch`
  // Ascending by epoch; the changes of one row in the order in which they were made. Valid until the next batch.
  std::vector<Change> changes;
  // All databases at the end of this batch, if they have changed. A table may be defined before its database is listed.
  std::optional<meta::Databases> databases{};
  // With FeedOptions::definitions, for the epochs that the journal covers: each change has the definition of its
  // epoch, and these events precede all of them.
  bool has_events = false;
  std::vector<Event> events{};
  bool omits_accounts = false;  // shared accounts have changed, and their rows are left out (FeedOptions::tables)
};

}  // namespace ndb::feed
