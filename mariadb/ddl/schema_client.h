// Changes of definitions, by way of a management server. Each call returns when the dictionary has its result.
#pragma once
#include "server.h"

#include "admin/client.h"
#include "client/schema.h"
#include "alteration_lock.h"
#include "dictionary.h"
#include "schema/executor.h"

namespace ndb::mariadb {

class SchemaClient final : public admin::Client, private schema::Requester {
 public:
  explicit SchemaClient(
      THD* thd);  // null: outside a statement. It then only creates, renames and drops, and tries once

  Failure reach();                       // a management server answers, and the dictionary is current
  Failure create(const meta::Table& t);  // and its database, if the cluster lacks that
  Failure drop(const meta::Table& t, bool unchecked);
  Failure rename(const std::vector<std::pair<TableName, TableName>>& pairs);  // from, to
  Failure alter(const meta::AlterTable& change, const meta::Table& t);
  // With its job. `next_number`: the least that the AUTO_INCREMENT counter is to give out.
  Failure redefine(const meta::Table& t, const meta::TableChange& change, std::uint64_t next_number);
  Failure await_indexes_and_columns(const std::string& table, Version before_change);
  Failure exchange(const meta::ExchangeTable& exchange);
  Failure reorganise(const meta::Table& t);
  Failure publish_database(const meta::Database& database);  // creates or alters it
  Failure drop_database(const std::string& name);
  Failure change_disk_objects(const meta::ChangeDiskObjects& change, bool waits);

  JobWatcher job_watcher() const override;  // shows progress in SHOW PROCESSLIST
  std::uint64_t table_lock() const override;
  bool is_member() const override;

 private:
  bool is_interrupted() const override;
  Failure may_wait(const Failure& busy, Time waited) override;
  Failure await(Version version) override;
  Failure execute(const std::function<Failure(schema::Executor&)>& work);
  Failure prepare_name(const TableName& name);
  Failure in_turn(const std::function<Result<Version>()>& change);

  Failure lock_on_other_servers(const meta::Table& t);

  THD* thd_;
  std::unique_ptr<AlterationLock> alteration_;  // during redefine()
  std::unique_ptr<client::Schema> schema_;
};

}  // namespace ndb::mariadb
