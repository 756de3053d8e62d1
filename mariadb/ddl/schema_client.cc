#include "schema_client.h"

#include "admin/management_schema.h"
#include "admin/schema.h"
#include "client/side_table.h"
#include "connections.h"
#include "database_statements.h"
#include "definition.h"
#include "meta/names.h"
#include "object_store.h"
#include "os/files.h"
#include "parent_names.h"
#include "session.h"
#include "settings.h"
#include "statement_change.h"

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
  connectstring = connectstring_with_node_id();
}

// KILL cancels the job. One that has passed its commit point refuses, and the statement then succeeds.
SchemaClient::JobWatcher SchemaClient::job_watcher() const {
  if (thd_ == nullptr) return {};
  return [thd = thd_, lock = alteration_.get()](const view::Job& job) {
    thd_progress_report(thd, job.percent, 100);
    if (lock != nullptr) lock->watch(job);
    if (thd->killed == NOT_KILLED && (lock == nullptr || !lock->timeout())) return;
    admin::Client other;
    other.connectstring = settings::connectstring();
    (void)other.change("ndb cancel reorg", {{"job", std::to_string(job.id)}}, {});
  };
}

std::uint64_t SchemaClient::table_lock() const {
  const Session* session = thd_ != nullptr ? Session::existing(thd_) : nullptr;
  return session != nullptr ? session->table_lock() : 0;
}

// Work outside a statement is on tables that no session can use.
bool SchemaClient::is_member() const {
  if (thd_ != nullptr) return membership().is_active();
  const auto catalog = dictionary().catalog();
  return catalog && (*catalog)->feature_level >= meta::kLevelWithSqlServers;
}

Failure SchemaClient::lock_on_other_servers(const meta::Table& t) {
  if (thd_ == nullptr) return {};
  if (Failure f = lock_named_tables_for_change(thd_)) return f;
  return lock_for_change(thd_, {servers::Resource::of(t, servers::Mode::exclusive)});
}

bool SchemaClient::is_interrupted() const { return thd_ != nullptr && thd_->killed != NOT_KILLED; }

// Another job may hold the table, as another statement may hold its metadata lock.
Failure SchemaClient::may_wait(const Failure& busy, Time waited) {
  if (thd_ == nullptr) return busy;
  if (is_interrupted()) return {Error::cancelled, {}};
  const bool is_over = waited >= static_cast<Time>(thd_->variables.lock_wait_timeout) * kSecond;
  if (is_over) return {Error::row_locked, busy.sentence()};
  return alteration_ != nullptr ? alteration_->yield() : Failure{};
}

Failure SchemaClient::await(Version version) {
  Failure unknown = dictionary().await(version);
  if (thd_ != nullptr) note_change(thd_, Changed::tables);
  if (alteration_ != nullptr) alteration_->has_begun();
  return unknown;
}

Failure SchemaClient::execute(const std::function<Failure(schema::Executor&)>& work) {
  if (!connections().in_contact()) return {Error::unreachable, connections().trouble()};
  const auto cluster = connections().get();
  if (!cluster) return cluster.failure();
  if (Failure f = thd_ != nullptr ? lock_for_change(thd_, {}) : Failure{}) return f;
  schema::Executor executor(*schema_, **cluster, *this);
  return work(executor);
}

Failure SchemaClient::in_turn(const std::function<Result<Version>()>& change) {
  return execute([&](schema::Executor& executor) { return executor.in_turn(change); });
}

Failure SchemaClient::reach() {
  if (!connections().in_contact()) return {Error::unreachable, connections().trouble()};
  if (Failure f = ask("check connection").failure()) return f;
  return dictionary().refresh(os::monotonic_now()) ? Failure{}
                                                   : Failure{Error::unreachable, "the cluster does not answer"};
}

// A table is about to get this name. The cluster must put it into exactly this database.
Failure SchemaClient::prepare_name(const TableName& name) {
  if (Failure f = check_name_is_not_reserved(name)) return f;
  const auto catalog = dictionary().catalog();
  if (!catalog) return catalog.failure();
  if (Failure f = check_waiting_children(**catalog, name)) return f;
  if (name.cluster_database().empty() || find_database(**catalog, name.database) != nullptr) return {};
  if (thd_ != nullptr && check_db_dir_existence(name.database.c_str())) {  // other engines notice it at their files
    my_error(ER_BAD_DB_ERROR, MYF(0), name.database.c_str());
    return {Error::no_such_database, {}};
  }
  const meta::Database database = thd_ != nullptr ? local_database(thd_, name.database) : meta::Database{name.database};
  return publish_database(at_level(database, (*catalog)->feature_level));
}

Failure SchemaClient::create(const meta::Table& t) {
  if (Failure f = prepare_name(TableName::of(t))) return f;
  return in_turn([&] { return schema_->create_table(t, false); });
}

Failure SchemaClient::drop(const meta::Table& t, bool unchecked) {
  if (Failure f = lock_on_other_servers(t)) return f;
  return in_turn([&] { return unchecked ? schema_->drop_parent(t.name) : schema_->drop_table(t.name, false); });
}

Failure SchemaClient::rename(const std::vector<std::pair<TableName, TableName>>& pairs) {
  meta::RenameTables renames;
  for (auto pair = pairs.begin(); pair != pairs.end(); ++pair) {
    const auto& [from, to] = *pair;
    std::string table = from.in_cluster();
    if (std::none_of(pairs.begin(), pair, [&, &name = from](const auto& earlier) { return name.is(earlier.second); })) {
      const auto known = dictionary().find(from);
      if (!known) return known.failure();
      table = (*known)->table.definition().name;
      if (Failure f = lock_on_other_servers((*known)->table.definition())) return f;
    }
    if (Failure f = prepare_name(to)) return f;
    renames.pairs.push_back({table, to.in_cluster(), to.cluster_database()});
  }
  return execute([&](schema::Executor& executor) { return executor.rename(renames); });
}

Failure SchemaClient::alter(const meta::AlterTable& change, const meta::Table& t) {
  if (Failure f = lock_on_other_servers(t)) return f;
  return in_turn([&] { return schema_->alter_table(change, t); });
}

// A raised counter does no harm if the change then fails.
Failure SchemaClient::redefine(const meta::Table& t, const meta::TableChange& change, std::uint64_t next_number) {
  alteration_ = std::make_unique<AlterationLock>(thd_, t);
  SCOPE_EXIT([this] { alteration_.reset(); });
  if (Failure f = alteration_->take()) return f;
  if (Failure f = same_place(t, change.table) ? Failure{} : prepare_name(TableName::of(change.table))) return f;
  if (next_number != 0 && std::ranges::any_of(t.columns, &meta::Column::auto_increment)) {
    const auto cluster = connections().get();
    const auto table = cluster ? (*cluster)->known_table(t.name) : cluster.failure();
    if (!table) return table.failure();
    client::SideTable side(**cluster, *table);
    side.give_up_numbers();
    if (Failure f = side.raise_counter(next_number)) return f;
  }
  Failure failure = execute(
      [&](schema::Executor& executor) { return executor.commit(t, change, client::Schema::Until::ended).failure(); });
  if (failure) dictionary().refresh_if_in_contact(os::monotonic_now());  // even a job that is undone changes the table
  return failure && alteration_->timeout() ? alteration_->timeout() : failure;
}

Failure SchemaClient::await_indexes_and_columns(const std::string& table, Version before_change) {
  const auto cluster = connections().get();
  if (!cluster) return cluster.failure();
  schema::Executor executor(*schema_, **cluster, *this);
  if (Failure f = executor.await_indexes(table)) return f;
  return executor.await_columns(table, before_change);
}

Failure SchemaClient::exchange(const meta::ExchangeTable& exchange) {
  const auto catalog = dictionary().catalog();
  if (catalog && (*catalog)->locks.contains(table_lock())) {
    for (const meta::LockedTable& changed : (*catalog)->locks.at(table_lock()).changed()) {
      const meta::Table* t = (*catalog)->table(changed.name);
      if (Failure f = t != nullptr ? lock_on_other_servers(*t) : Failure{}) return f;
    }
  }
  if (Failure f = exchange.result.name == exchange.table ? Failure{} : prepare_name(TableName::of(exchange.result)))
    return f;
  return in_turn([&] { return admin::exchange_table(*this, exchange); });
}

Failure SchemaClient::reorganise(const meta::Table& t) {
  return in_turn([&] { return schema_->reorganise_table(t.name, [&] { return thd_->killed >= KILL_SERVER; }); });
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
  return in_turn([&] { return schema_->drop_database({name, true}); });
}

}  // namespace ndb::mariadb
