#include "schema_client.h"

#include "admin/job.h"
#include "admin/management_schema.h"
#include "admin/schema.h"
#include "client/side_table.h"
#include "connections.h"
#include "innodb_promises.h"
#include "database_statements.h"
#include "definition.h"
#include "local_tables.h"
#include "membership.h"
#include "meta/names.h"
#include "object_statements.h"
#include "object_store.h"
#include "os/files.h"
#include "parent_names.h"
#include "session.h"
#include "settings.h"
#include "statement_change.h"
#include "stop_points.h"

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

// This comes just before the commit. If that fails after all, the numbers only have a gap.
Failure raise_counter_of(const meta::Table& t, std::uint64_t next_number) {
  if (next_number == 0 || std::ranges::none_of(t.columns, &meta::Column::auto_increment)) return {};
  const auto cluster = connections().get();
  const auto table = cluster ? (*cluster)->known_table(t.name) : cluster.failure();
  if (!table) return table.failure();
  client::SideTable side(**cluster, *table);
  side.give_up_numbers();
  return side.raise_counter(next_number);
}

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
    other.connectstring = connectstring_with_node_id();
    other.set_timeout(1);  // a cluster without a majority gives no answer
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
  return dictionary().catalog().ok();
}

Failure SchemaClient::lock_on_other_servers(const meta::Table& t) {
  if (thd_ == nullptr) return {};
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
  pause_point(thd_, "change.committed");
  if (!unknown || thd_ == nullptr || !has_trait(*thd_->lex, kAltersTable)) return unknown;
  warn(thd_, "the change is made, but this server has yet to learn of it: " + unknown.sentence());
  return {};
}

Failure SchemaClient::execute(const std::function<Failure(schema::Executor&)>& work) {
  if (!connections().in_contact()) return {Error::unreachable, connections().trouble()};
  const auto cluster = connections().get();
  if (!cluster) return cluster.failure();
  if (Failure f = thd_ != nullptr ? check_server_may_write() : Failure{}) return f;
  if (Failure f = thd_ != nullptr ? lock_for_change(thd_, {}) : Failure{}) return f;
  if (thd_ != nullptr && settings::explains_alter(thd_)) return unsupported("ndb_explain_alter for this statement");
  if (Failure f = stop_point(thd_, "change.before_commit")) return f;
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
  if (thd_ == nullptr || opt_bootstrap || is_system_database(name.database)) return publish_database(database);
  Failure publication{Error::not_ready, "the server could not share the database"};
  const auto publish = [&] { return publication = publish_database(database); };
  const Failure failure = share_objects_in(thd_, {name.database}, publish);
  // A server whose certificate allows no shared objects keeps all of them local.
  return objects::is_lack_of_right(failure.error) ? publication : failure;
}

Failure SchemaClient::create(const meta::Table& t) {
  if (Failure f = prepare_name(TableName::of(t))) return f;
  const meta::Table stored = within_first_numbers(t);
  if (Failure f = in_turn([&] { return schema_->create_table(stored, false); })) return f;
  if (stored.first_number == t.first_number) return {};
  Failure failure = raise_counter_of(t, t.first_number);
  if (failure) (void)drop(t, true);
  return failure;
}

Failure SchemaClient::create_copy(const meta::Table& copy, const meta::Table& source, bool is_held) {
  SCOPE_VALUE(holds_, is_held);
  copied_ = source.name;
  SCOPE_EXIT([this] { copied_.clear(); });
  return create(copy);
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

Result<client::Schema::Redefined> SchemaClient::submit(const meta::Table& t, const meta::TableChange& change,
                                                       std::uint64_t next_number) {
  using Until = client::Schema::Until;
  alteration_ = std::make_unique<AlterationLock>(thd_, t);
  SCOPE_EXIT([this] { alteration_.reset(); });
  if (Failure f = alteration_->take()) return f;
  if (Failure f = same_place(t, change.table) ? Failure{} : prepare_name(TableName::of(change.table))) return f;
  Result<client::Schema::Redefined> done = client::Schema::Redefined{};
  const Failure failure = execute([&](schema::Executor& executor) -> Failure {
    if (Failure f = raise_counter_of(t, next_number)) return f;
    done = executor.commit(t, change, holds_ ? Until::started : Until::ended);
    return done.failure();
  });
  if (!failure) return done;
  dictionary().refresh_if_in_contact(os::monotonic_now());  // even a job that is undone changes the table
  return alteration_->timeout() ? alteration_->timeout() : failure;
}

Failure SchemaClient::redefine(const meta::Table& t, const meta::TableChange& change, std::uint64_t next_number) {
  return submit(t, change, next_number).failure();
}

// ---- holds

// A hold lasts for as long as the statement's claims, which a certificate may not allow.
bool SchemaClient::can_hold() {
  if (!dictionary().catalog()) return false;
  if (lock_for_change(thd_, {})) return true;  // the work meets this failure again
  return !Statement::of(thd_).change().locks.empty();
}

SchemaClient::Keys SchemaClient::holder() const {
  Keys keys;
  if (!copied_.empty()) keys.emplace_back("copy_of", copied_);
  if (!holds_) return keys;
  const meta::LeaseId lease = std::max<meta::LeaseId>(membership().lease(), 1);  // 0 would mean no hold at all
  keys.emplace_back("lease", std::to_string(lease));
  keys.emplace_back("connection", std::to_string(thd_->thread_id));
  return keys;
}

Failure SchemaClient::create_held(const meta::Table& t) {
  SCOPE_VALUE(holds_, true);
  return create(t);
}

Failure SchemaClient::keep(const std::string& table) {
  SCOPE_VALUE(holds_, true);
  return admin::release_table(*this, table).failure();
}

Result<std::uint64_t> SchemaClient::start_held(const meta::Table& t, const meta::TableChange& change) {
  SCOPE_VALUE(holds_, true);
  const auto started = submit(t, change, 0);
  if (!started) return started.failure();
  NDB_CHECK(started->report.front().first == "job");
  return std::uint64_t{std::strtoull(started->report.front().second.c_str(), nullptr, 10)};
}

Failure SchemaClient::await_verified(std::uint64_t job) {
  constexpr Time kCancelPatience = 3 * kSecond;  // without the data nodes, the job cannot end
  Time gives_up_at = kNever;
  const auto version = admin::await_alteration(*this, job, &view::Job::verified, [&] {
    if (membership().ends_waits_of(*thd_)) gives_up_at = 0;
    if (is_interrupted()) gives_up_at = std::min(gives_up_at, os::monotonic_now() + kCancelPatience);
    return os::monotonic_now() >= gives_up_at;
  });
  if (version) return {};
  dictionary().refresh_if_in_contact(os::monotonic_now());
  const bool has_ended = gives_up_at != kNever || version.failure().text.ends_with("its ALTER TABLE has ended");
  const bool was_abandoned = has_ended && !is_interrupted();
  return was_abandoned ? Failure{Error::fenced, "this server has lost its lease, so the table is as before"}
                       : version.failure();
}

Failure SchemaClient::commit_held(const meta::Table& t, std::uint64_t job, std::uint64_t next_number) {
  AlterationLock lock(thd_, t);
  if (Failure f = lock.take()) return f;
  if (Failure f = raise_counter_of(t, next_number)) return f;
  if (Failure refusal = keep(t.name)) {
    if (refusal.error != Error::lease_expired) return refusal;
    const auto undone = admin::await_alteration(*this, job, [](const view::Job&) { return true; });
    return undone ? refusal : undone.failure();  // the job knows the cause
  }
  pause_point(thd_, "alter.committed");
  const auto has_committed = [](const view::Job& now) { return now.phase == name_of(meta::Phase::cleaning); };
  const auto version = admin::await_alteration(*this, job, has_committed);
  Failure failure = version ? await(*version) : version.failure();
  lock.has_begun();
  return failure;
}

// The cluster undoes a job after the open writers of its table, and one of these may be why the statement has failed.
Failure SchemaClient::await_end_of(std::uint64_t job) {
  constexpr Time kUndoPatience = 3 * kSecond;
  if (membership().ends_waits_of(*thd_)) return {};
  const Time deadline = os::monotonic_now() + kUndoPatience;
  const auto ended = admin::follow_job(*this, job, [&](const view::Job& now) {
    const bool is_bound_to_end = now.phase == name_of(meta::Phase::cleaning) && !is_interrupted();
    return !is_bound_to_end && os::monotonic_now() >= deadline;
  });
  return ended ? await(wait_for_change(0, kMillisecond)) : ended.failure();
}

// ---- other changes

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
  const auto change = [&] {
    return known != nullptr ? schema_->alter_database({database}) : schema_->create_database({database, true});
  };
  if (Failure f = known != nullptr && same_options(*known, database) ? Failure{} : in_turn(change)) return f;
  catalog = dictionary().catalog();  // another spelling may have come first
  return catalog ? check_database_name(**catalog, database.name) : catalog.failure();
}

Failure SchemaClient::drop_database(const std::string& name) {
  const bool unchecked = (thd_->variables.option_bits & OPTION_NO_FOREIGN_KEY_CHECKS) != 0;
  return in_turn([&] { return schema_->drop_database({name, true, unchecked}); });
}

}  // namespace ndb::mariadb
