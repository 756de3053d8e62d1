// Turns the entries of all redo logs into batches, and follows the definitions of tables.
#pragma once
#include <deque>
#include <map>
#include <set>

#include "feed/batch.h"
#include "feed/changes.h"
#include "meta/tables.h"

namespace ndb::feed {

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
