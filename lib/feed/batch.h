// What a change feed delivers at a time: all changes of some whole epochs, as if no row had ever moved.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "feed/changes.h"
#include "meta/databases.h"
#include "meta/journal.h"
#include "meta/tables.h"
#include "store/row.h"

namespace ndb::feed {

struct Table {
  meta::Tables::Pointer definition;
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

// Turns the entries of all redo logs into batches, and follows the definitions of tables.
class BatchBuilder {
 public:
  // `names`: the tables to deliver; none = all. `known`: definitions that an earlier reader has delivered.
  // `resumes`: there was such a reader, even if it knew no tables.
  BatchBuilder(std::vector<std::string> names, const std::vector<meta::Table>& known, bool resumes = false);

  // The tables as they were in this epoch, at the latest.
  void follow(const meta::Tables& tables, Epoch seen);
  void follow(const meta::Databases& databases, Epoch seen);
  // From now on, follow() gets only the tables to deliver.
  void deliver_all() { names_.clear(); }
  void deliver_runs() { delivers_runs_ = true; }  // see Change::run
  void omit_accounts() { omits_accounts_ = true; }
  // No batch can begin before this epoch has ended: the catalog has forgotten how tables looked until then.
  Epoch forgotten_until() const;
  // Fills in the batch's changes; they point into `entries`.
  Failure build(Bytes entries, Batch* batch);

 private:
  enum class Repetition : std::uint8_t { none, due, done };
  struct Followed {
    std::shared_ptr<const Table> table;
    std::string known_as;           // by its last announcement
    meta::Tables::Pointer rebuilt;  // as it was first seen after its rebuild, until that is announced
    bool announced = false;
    bool replaced = false;
    Repetition repetition = Repetition::none;  // of a former version
  };
  struct SchemaChange {
    Epoch seen;  // 0: in the first catalog of a new reader
    TableId table;
    bool dropped;
  };
  bool remember(const meta::Tables::Pointer& t);
  bool survives(TableId id) const;
  void announce(Followed& f, Epoch epoch, Batch* batch);
  void schema_changes(Epoch upto, Batch* batch);
  void deliver_databases(Batch* batch);
  void repeat_recalled(Followed& f, Epoch epoch, Batch* batch);
  Failure recall_former(Batch* batch);
  bool choose_entries(Bytes entries, Batch* batch);
  Failure add_changes(Bytes entries, Batch* batch);
  const Table* open(const EntryHead& entry, Batch* batch);
  Failure add_run(const EntryHead& entry, Bytes run, Batch* batch);
  Failure add_change(const EntryHead& entry, const store::ChangeView& change, Batch* batch);
  Bytes blanked(const store::RowShape& shape, Bytes image);
  void rebuilds_before(Epoch epoch, Batch* batch);

  std::vector<std::string> names_;
  meta::Tables::Map last_;
  bool first_ = false, delivers_runs_ = false, omits_accounts_ = false;
  std::optional<meta::Databases> databases_;  // the last ones seen; nothing: an earlier reader may have seen others
  std::deque<std::pair<Epoch, meta::Databases>> database_changes_;
  Failure gap_;
  Epoch seen_ = 0;          // of last_
  Epoch unseen_until_ = 0;  // the logs had changes of a table that came and went before this epoch
  std::set<TableId> unseen_;
  TableId apply_status_ = 0;
  std::map<TableId, Followed> tables_;
  std::deque<SchemaChange> schema_changes_;
  std::set<std::pair<Epoch, TableId>> rebuilds_;       // not announced yet
  std::vector<std::shared_ptr<const Table>> retired_;  // the last batch may still point to them
  const Followed* open_ = nullptr;                     // the table of the last change, if that was in open_epoch_
  Epoch open_epoch_ = 0;
  // Of the batch that is being built:
  std::vector<std::pair<Epoch, const char*>> chosen_;  // the entries of followed tables, ascending by epoch
  std::set<TxnId> applied_;                            // the transactions of ndb-apply
  std::deque<std::string> blanked_;                    // images without the values of dropped columns
};

}  // namespace ndb::feed
