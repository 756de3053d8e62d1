// Changes of definitions, by way of a management server. Each call returns when the dictionary has its result.
#pragma once
#include "server.h"

#include "admin/client.h"
#include "client/schema.h"
#include "dictionary.h"

namespace ndb::mariadb {

class SchemaClient final : public admin::Client {
 public:
  explicit SchemaClient(
      THD* thd);  // null: outside a statement. It then only creates, renames and drops, and tries once

  Failure reach();                       // a management server answers, and the dictionary is current
  Failure create(const meta::Table& t);  // and its database, if the cluster lacks that
  Failure drop(const meta::Table& t, bool unchecked);
  Failure rename(const meta::Table& t, const TableName& name);
  Failure alter(const meta::AlterTable& change, const meta::Table& t);
  Failure redefine(const meta::Table& definition, const meta::Table& t);  // with its job, indexes and moves
  Failure reorganise(const meta::Table& t);
  Failure publish_database(const meta::Database& database);  // creates or alters it
  Failure drop_database(const std::string& name);
  Failure change_disk_objects(const meta::ChangeDiskObjects& change, bool waits);

  JobWatcher job_watcher() const override;  // shows progress in SHOW PROCESSLIST

 private:
  Failure prepare_name(const TableName& name);
  Failure in_turn(const std::function<Result<Version>()>& change);
  Failure await_indexes(const std::string& table);
  Failure await_columns(const std::string& table);

  THD* thd_;
  std::unique_ptr<client::Schema> schema_;
};

}  // namespace ndb::mariadb
