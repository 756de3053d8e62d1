// The triggers on the cluster's tables. They follow their table, whoever renames or drops it. Those of a local table
// are never written, even if the cluster has a table of that name.
#pragma once
#include "journal_pages.h"
#include "local_objects.h"
#include "objects/store.h"
#include "trigger_files.h"

namespace ndb::mariadb {

class Triggers final : public LocalObjects {
 public:
  Triggers(THD* thd, const objects::ObjectStore& store) : thd_(thd), store_(store) {}

  Result<ObjectNames> list(const std::vector<std::string>& databases, const meta::Catalog& catalog) override;
  Result<Objects> read(const ObjectNames& names) override;
  Failure write(const ObjectChanges& changes, const meta::Catalog& catalog) override;
  bool has_place(const ObjectName& name, Bytes state, const meta::Catalog& catalog) const override;
  std::string essence(Bytes state) const override;
  std::string definition(Bytes state) const override;
  std::string version(Bytes state) const override;
  ObjectChanges following(const Objects& triggers, const meta::Catalog& catalog) override;
  std::uint64_t table_identity(const ObjectName& name, Bytes state, const meta::Catalog& catalog) override;

 private:
  struct Subject {
    TableId table = 0;
    std::string version;         // of the trigger
    std::uint64_t identity = 0;  // in its row; it changes if the table has left the cluster and returned
  };
  TableId table_of(const ObjectName& trigger, Bytes state, const meta::Catalog& catalog);
  void read_journal(const meta::Catalog& catalog);
  const meta::Table* successor_of(TableId table, const TableName& name, const meta::Catalog& catalog);

  THD* thd_;
  const objects::ObjectStore& store_;
  TableIdentities identities_;
  std::map<ObjectName, Subject> subjects_;
  std::uint64_t next_event_ = 1;            // of the journal of definitions
  std::map<TableId, std::string> dropped_;  // with their names
  std::map<std::string, TableId> last_named_;
  std::map<std::uint64_t, TableId> last_identified_;
  std::map<TableId, TableId> replaced_by_;
  // Without --definitions, ndb-apply drops a table to make its successor. The source says whether the triggers go.
  std::set<TableId> remade_;
};

}  // namespace ndb::mariadb
