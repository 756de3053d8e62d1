#include "schema_client.h"

#include "admin/management_schema.h"
#include "connections.h"
#include "database_folders.h"
#include "definition.h"
#include "meta/names.h"
#include "os/files.h"
#include "settings.h"
#include "statement_hooks.h"

namespace ndb::mariadb {
namespace {

// A server that starts after a crash completes or undoes its last statement, by the names of its tables. Other servers
// may have gone on with these names since, so it may touch only the interim tables of its ALTER TABLE.
bool is_spared_by_recovery(const THD* thd, const meta::Table& t) {
  return mysqld_server_started == 0 && !thd->bootstrap && !own_name(t).starts_with(tmp_file_prefix);
}

}  // namespace

SchemaClient::SchemaClient(THD* thd) : thd_(thd), schema_(admin::management_schema(*this)) {
  connectstring = settings::connectstring();
}

// KILL cancels the job. One that has passed its commit point refuses, and the statement then succeeds.
SchemaClient::JobWatcher SchemaClient::job_watcher() const {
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
  const Time end = os::monotonic_now() + static_cast<Time>(thd_->variables.lock_wait_timeout) * kSecond;
  Result<Version> done = change();
  for (; done.error() == Error::schema_busy; done = change()) {
    if (thd_->killed != NOT_KILLED) return {Error::cancelled, {}};
    if (os::monotonic_now() >= end) return {Error::row_locked, done.failure().sentence()};
    my_sleep(50'000);
  }
  if (!done) return done.failure();
  Failure unknown = dictionary().await(*done);
  outlast_leases(thd_);  // until now, a data node may have given another server the old catalog
  return unknown;
}

Failure SchemaClient::create(const meta::Table& t) {
  const auto catalog = dictionary().catalog();
  if (!catalog) return catalog.failure();
  const bool lacks = !t.database.empty() && (*catalog)->databases.find(t.database) == nullptr;
  if (Failure f = lacks ? publish_database(t.database) : Failure{}) return f;
  return in_turn([&] { return schema_->create_table(t, false); });
}

Failure SchemaClient::drop(const meta::Table& t, bool unchecked) {
  if (is_spared_by_recovery(thd_, t)) return {Error::no_such_table, {}};
  return in_turn([&] { return unchecked ? schema_->drop_parent(t.name) : schema_->drop_table(t.name, false); });
}

Failure SchemaClient::alter(const meta::AlterTable& change, const meta::Table& t) {
  if (is_spared_by_recovery(thd_, t)) return {};
  const auto catalog = dictionary().catalog();
  if (!catalog) return catalog.failure();
  const bool lacks = !change.database.empty() && (*catalog)->databases.find(change.database) == nullptr;
  if (Failure f = lacks ? publish_database(change.database) : Failure{}) return f;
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

Failure SchemaClient::publish_database(const std::string& name) {
  if (name == meta::kDefaultDatabase || name == meta::kInfoDatabase) return {};
  Schema_specification_st options;
  options.init();
  load_db_opt_by_name(thd_, name.c_str(), &options);
  meta::Database database{name};
  if (options.default_table_charset != nullptr)
    database.collation = collation_of(options.default_table_charset).value_or(meta::Collation::none);
  dictionary().refresh_if_in_contact(os::monotonic_now());
  const auto catalog = dictionary().catalog();
  const meta::Database* known = catalog ? (*catalog)->databases.find(name) : nullptr;
  if (known != nullptr && known->name != name && lower_case_table_names == 0)
    return unsupported(
        fmt::format("database '{}' beside '{}': the cluster ignores the case of names", name, known->name));
  if (known != nullptr && known->collation == database.collation) return {};
  return in_turn([&] {
    return known != nullptr ? schema_->alter_database({database}) : schema_->create_database({database, true});
  });
}

Failure SchemaClient::drop_database(const std::string& name) {
  const auto catalog = dictionary().catalog();
  const meta::Database* known = catalog ? (*catalog)->databases.find(name) : nullptr;
  if (known == nullptr || (known->name != name && lower_case_table_names == 0)) return {};
  const SparedFolder spared(name);
  return in_turn([&] { return schema_->drop_database({name, true}); });
}

}  // namespace ndb::mariadb
