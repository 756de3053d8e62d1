// Finds the tables of triggers. The row of a trigger names its table, and an SQL server updates that row some epochs
// after the catalog has renamed or dropped the table. The table's identity in the row bridges the gap. If no table has
// that identity, as after a copy or a drop, the archive's events do. Pure.
#pragma once
#include "feed/backup_reader.h"
#include "meta/lineage.h"
#include "replay/sql_object.h"

namespace ndb::restore {

class TriggerTables {
 public:
  // Each entry in the order of the archive, also those that precede the backup.
  void note(const feed::EntryHead& head, Bytes body, const feed::BackupReader& backup);

  // Gives triggers the present names of their tables, and removes those of dropped tables. False: all stay as they are.
  Result<bool> follow(const feed::BackupReader& backup, std::vector<SqlObject>* objects) const;

 private:
  struct ChangedTable {  // as it was before an event
    std::string database, name;
    TableId id = 0;
  };
  void note_event(Bytes encoded);
  const ChangedTable* first_change_of(const SqlObject& trigger) const;
  const meta::Table* table_in_place_of(TableId table, const feed::BackupReader& backup) const;

  meta::Lineage lineage_;
  std::vector<ChangedTable> changes_;
  // By database and name: how many changes preceded the last write of the trigger's row.
  std::map<std::pair<std::string, std::string>, std::size_t> written_;
};

}  // namespace ndb::restore
