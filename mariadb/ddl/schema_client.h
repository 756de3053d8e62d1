// Changes of definitions, by way of a management server. Each call returns when the dictionary has its result.
#pragma once
#include "server.h"

#include "admin/client.h"
#include "client/schema.h"
#include "alteration_lock.h"
#include "dictionary.h"
#include "schema/executor.h"

namespace ndb::mariadb {

Failure raise_counter_of(const meta::Table& t, std::uint64_t next_number);  // of its AUTO_INCREMENT column, if any

class SchemaClient final : public admin::Client, private schema::Requester {
 public:
  explicit SchemaClient(
      THD* thd);  // null: outside a statement. It then only creates, renames and drops, and tries once

  Failure reach();                       // a management server answers, and the dictionary is current
  Failure create(const meta::Table& t);  // and its database, if the cluster lacks that
  Failure create_copy(const meta::Table& copy, const meta::Table& source, bool is_held);  // if its rows find room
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

  // ---- work that the cluster undoes when the statement ends, unless it is kept or committed (meta::Hold)
  bool can_hold();  // the others REQUIRE it
  Failure create_held(const meta::Table& t);
  Failure keep(const std::string& table);
  Result<std::uint64_t> start_held(const meta::Table& t, const meta::TableChange& change);  // 0: it needs no job
  Failure await_verified(std::uint64_t job);
  Failure commit_held(const meta::Table& t, std::uint64_t job, std::uint64_t next_number);
  Failure await_end_of(std::uint64_t job);

  Keys holder() const override;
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

  Result<client::Schema::Redefined> submit(const meta::Table& t, const meta::TableChange& change,
                                           std::uint64_t next_number);

  THD* thd_;
  bool holds_ = false;
  std::string copied_;                          // during create_copy()
  std::unique_ptr<AlterationLock> alteration_;  // during submit()
  std::unique_ptr<client::Schema> schema_;
};

}  // namespace ndb::mariadb
