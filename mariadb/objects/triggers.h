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
    std::uint64_t stamp = 0;  // of the trigger's row, when that table was found
  };
  std::uint64_t stored_identity(const ObjectName& trigger, Bytes state) const;
  Result<const meta::Table*> confirmed(const meta::Table* t, std::uint64_t identity, const meta::Catalog& catalog);
  TableId table_of(const ObjectName& trigger, Bytes state, const meta::Catalog& catalog);
  Result<const meta::Table*> successor_of(TableId table, const TableName& name, const meta::Catalog& catalog);

  THD* thd_;
  const objects::ObjectStore& store_;
  TableIdentities identities_;
  JournalLineage lineage_;
  std::map<ObjectName, Subject> subjects_;
};

}  // namespace ndb::mariadb
