// Restores the triggers of the chosen tables, and the views, routines and events of the chosen databases, one by one.
// All other objects in the cluster stay as they are.
#pragma once
#include "replay/object_table.h"
#include "replay/restoration.h"
#include "replay/trigger_tables.h"

namespace ndb::restore {

class ObjectRestorer {
 public:
  ObjectRestorer(admin::Client& tool, client::Cluster& cluster, const Options& options, feed::BackupReader& backup,
                 const TriggerTables& triggers)
      : tool_(tool), cluster_(cluster), options_(options), backup_(backup), triggers_(triggers) {}

  Result<std::vector<RestoredObject>> run(const Selection& selection);
  const std::vector<std::string>& warnings() const { return warnings_; }  // of those that are restored

 private:
  Failure choose(const Selection& selection);
  Failure adapt(SqlObject* object, const Renaming& renaming, const Destination* table);
  Failure restore_chosen();
  Result<client::Table> open_or_create(const std::string& name);
  Result<std::uint64_t> table_identity(const SqlObject& trigger);
  Result<RestoredObject> restore(const client::Table& table, SqlObject object);
  std::string obstacle(const SqlObject& object, const SqlObject& live) const;
  Failure open_marks();
  void warn_of_definers();

  admin::Client& tool_;
  client::Cluster& cluster_;
  const Options& options_;
  feed::BackupReader& backup_;
  const TriggerTables& triggers_;
  std::vector<SqlObject> chosen_;  // in their new places
  std::optional<client::Table> marks_;
  std::vector<RestoredObject> outcomes_;
  std::vector<std::string> warnings_;
};

}  // namespace ndb::restore
