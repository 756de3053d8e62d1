// Finds the tables of triggers. The row of a trigger names its table, and an SQL server updates that row some epochs
// after the catalog has renamed or dropped the table, or when a server next runs. The table's identity in the row
// bridges the gap. If no table has that identity, as after a copy or a drop, the backup's lineage does. Pure.
#pragma once
#include "feed/backup_reader.h"
#include "replay/sql_object.h"

namespace ndb::restore {

class TriggerTables {
 public:
  // Each entry in the order of the archive, also those that precede the backup.
  void note(const feed::EntryHead& head, Bytes body, const feed::BackupReader& backup);

  // Gives triggers the present names of their tables, and removes the objects of dropped tables and databases.
  // False: all stay as they are.
  Result<bool> follow(const feed::BackupReader& backup, std::vector<SqlObject>* objects) const;

 private:
  struct ChangedTable {  // as it was before an event
    std::string database, name;
    TableId id = 0;
  };
  class BackupTables;
  void note_event(Bytes encoded);
  const ChangedTable* first_change_of(const SqlObject& trigger) const;
  TableId table_of(const SqlObject& trigger, const BackupTables& tables) const;

  std::vector<ChangedTable> changes_;
  // By database and name: how many changes preceded the last write of the trigger's row.
  std::map<std::pair<std::string, std::string>, std::size_t> written_;
};

}  // namespace ndb::restore
