#include "schema_client.h"

#include "admin/management_schema.h"
#include "connections.h"
#include "database_folders.h"
#include "database_statements.h"
#include "definition.h"
#include "meta/names.h"
#include "os/files.h"
#include "parent_names.h"
#include "settings.h"
#include "statement_hooks.h"

namespace ndb::mariadb {
namespace {

Failure check_database_name(const meta::Catalog& catalog, const std::string& name) {
  if (same_name(name, meta::kDefaultDatabase) || same_name(name, meta::kInfoDatabase) ||
      name.starts_with(MYSQL50_TABLE_NAME_PREFIX))
    return unsupported(fmt::format("defining database '{}': the name is reserved", name));
  const meta::Database* other = catalog.databases.find(name);
  if (other == find_database(catalog, name)) return {};
  return unsupported(
      fmt::format("database '{}' beside '{}': the cluster ignores the case of names", name, other->name));
}

}  // namespace

SchemaClient::SchemaClient(THD* thd) : thd_(thd), schema_(admin::management_schema(*this)) {
  connectstring = settings::connectstring();
}

// KILL cancels the job. One that has passed its commit point refuses, and the statement then succeeds.
SchemaClient::JobWatcher SchemaClient::job_watcher() const {
  if (thd_ == nullptr) return {};
  return [thd = thd_](const view::Job& job) {
    thd_progress_report(thd, job.percent, 100);
    if (thd->killed == NOT_KILLED) return;
    admin::Client other;
    other.connectstring = settings::connectstring();
    (void)other.change("ndb cancel reorg", {{"job", std::to_string(job.id)}}, {});
  };
}

// Another job may hold the table, as another statement may hold its metadata lock.
Failure SchemaClient::in_turn(const std::function<Result<Version>()>& change) {
  if (!connections().in_contact()) return {Error::unreachable, connections().trouble()};
  const Time began = os::monotonic_now();
  Result<Version> done = change();
  for (; done.error() == Error::schema_busy && thd_ != nullptr; done = change()) {
    if (thd_->killed != NOT_KILLED) return {Error::cancelled, {}};
    if (os::monotonic_now() - began >= static_cast<Time>(thd_->variables.lock_wait_timeout) * kSecond)
      return {Error::row_locked, done.failure().sentence()};
    my_sleep(50'000);
  }
  if (!done) return done.failure();
  Failure unknown = dictionary().await(*done);
  if (thd_ != nullptr) outlast_leases(thd_);  // until now, a data node may have given another server the old catalog
  return unknown;
}

Failure SchemaClient::reach() {
  if (!connections().in_contact()) return {Error::unreachable, connections().trouble()};
  if (Failure f = ask("check connection").failure()) return f;
  return dictionary().refresh(os::monotonic_now()) ? Failure{}
                                                   : Failure{Error::unreachable, "the cluster does not answer"};
}

// A table is about to get this name. The cluster must put it into exactly this database.
Failure SchemaClient::prepare_name(const TableName& name) {
  const auto catalog = dictionary().catalog();
  if (!catalog) return catalog.failure();
  if (Failure f = check_waiting_children(**catalog, name)) return f;
  if (name.cluster_database().empty() || find_database(**catalog, name.database) != nullptr) return {};
  const meta::Database database = thd_ != nullptr ? local_database(thd_, name.database) : meta::Database{name.database};
  return publish_database(at_level(database, (*catalog)->feature_level));
}

Failure SchemaClient::create(const meta::Table& t) {
  if (Failure f = prepare_name(TableName::of(t))) return f;
  return in_turn([&] { return schema_->create_table(t, false); });
}

Failure SchemaClient::drop(const meta::Table& t, bool unchecked) {
  return in_turn([&] { return unchecked ? schema_->drop_parent(t.name) : schema_->drop_table(t.name, false); });
}

Failure SchemaClient::rename(const meta::Table& t, const TableName& name) {
  if (Failure f = prepare_name(name)) return f;
  meta::AlterTable change;
  change.change = meta::AlterTable::Change::rename_table;
  change.table = t.name;
  change.new_name = name.in_cluster();
  change.database = name.cluster_database();
  return alter(change, t);
}

Failure SchemaClient::alter(const meta::AlterTable& change, const meta::Table& t) {
  return in_turn([&] { return schema_->alter_table(change, t); });
}

Failure SchemaClient::redefine(const meta::Table& definition, const meta::Table& t) {
  const Failure failure = in_turn([&]() -> Result<Version> {
    const auto done = schema_->redefine_table(definition, t, client::Schema::Until::ended);
    return done ? Result<Version>(done->version) : done.failure();
  });
  if (failure) dictionary().refresh_if_in_contact(os::monotonic_now());  // even a job that is undone changes the table
  if (Failure f = failure ? failure : await_indexes(t.name)) return f;
  return moves_columns(t, definition) ? await_columns(t.name) : Failure{};
}

Failure SchemaClient::reorganise(const meta::Table& t) {
  return in_turn([&] { return schema_->reorganise_table(t.name, [&] { return thd_->killed >= KILL_SERVER; }); });
}

Failure SchemaClient::await_indexes(const std::string& table) {
  for (;; my_sleep(2'000)) {
    const auto catalog = dictionary().catalog();
    if (!catalog) return catalog.failure();
    const meta::Table* t = (*catalog)->table(table);
    if (t == nullptr || std::ranges::all_of(t->ordered, &meta::OrderedIndex::ready)) return {};
    if (thd_->killed != NOT_KILLED)
      return {Error::cancelled, "the index is still being built, and is used when it is complete"};
    dictionary().refresh(os::monotonic_now());
  }
}

// The table has its new definition, so KILL only ends the wait.
Failure SchemaClient::await_columns(const std::string& table) {
  for (; thd_->killed == NOT_KILLED; my_sleep(20'000)) {
    const auto catalog = dictionary().catalog();
    if (!catalog) return catalog.failure();
    const meta::Table* t = (*catalog)->table(table);
    if (t == nullptr || last_storage_pass(**catalog, *t) == 0) break;
    dictionary().refresh(os::monotonic_now());
  }
  return {};
}

Failure SchemaClient::change_disk_objects(const meta::ChangeDiskObjects& change, bool waits) {
  return in_turn(
      [&] { return schema_->change_disk_objects(change, waits, [&] { return thd_->killed != NOT_KILLED; }); });
}

Failure SchemaClient::publish_database(const meta::Database& database) {
  auto catalog = dictionary().catalog();
  if (Failure f = catalog ? check_database_name(**catalog, database.name) : catalog.failure()) return f;
  const meta::Database* known = find_database(**catalog, database.name);
  const meta::Database stored = at_level(database, (*catalog)->feature_level);
  const auto change = [&] {
    return known != nullptr ? schema_->alter_database({stored}) : schema_->create_database({stored, true});
  };
  if (Failure f = known != nullptr && same_options(*known, stored) ? Failure{} : in_turn(change)) return f;
  if (stored != database) return {Error::illegal_change, "its collation or comment needs 'ndb-mgm upgrade'"};
  catalog = dictionary().catalog();  // another spelling may have come first
  return catalog ? check_database_name(**catalog, database.name) : catalog.failure();
}

Failure SchemaClient::drop_database(const std::string& name) {
  const auto catalog = dictionary().catalog();
  if (!catalog || find_database(**catalog, name) == nullptr) return {};
  const SparedFolder spared(name);
  return in_turn([&] { return schema_->drop_database({name, true}); });
}

}  // namespace ndb::mariadb
