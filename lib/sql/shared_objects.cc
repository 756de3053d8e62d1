#include "sql/shared_objects.h"

#include "base/text.h"
#include "client/reads/snapshot.h"
#include "client/retry.h"
#include "meta/names.h"
#include "objects/store.h"

namespace ndb::sql {
namespace {

using objects::ObjectStore;

std::optional<client::Table> table_of_objects(client::Cluster& cluster) {
  if (!ObjectStore::exists(ObjectStore::Of::objects, *cluster.catalog())) return std::nullopt;
  const auto table = cluster.known_table("mysql.ndb_objects");
  if (!table || !ObjectStore::is_in(ObjectStore::Of::objects, table->definition())) return std::nullopt;
  return *table;
}

// Whether it has a view with the table's name, or a trigger of the table.
Result<bool> find_object(client::Cluster& cluster, std::string_view kind, const meta::Table& t) {
  const auto table = table_of_objects(cluster);
  if (!table) return false;
  auto snapshot = cluster.snapshot();
  auto rows = snapshot ? snapshot->scan(*table) : snapshot.failure();
  const std::string_view database = t.database.empty() ? meta::kDefaultDatabase : t.database;
  for (Bytes image;;) {
    Result<bool> more = rows ? rows->next(&image) : rows.failure();
    if (!more || !*more) return more;
    const auto [name, value] = ObjectStore::object_in(table->shape(), image);
    if (name.kind != kind || name.database != database || value.is_null()) continue;
    std::string state;
    if (Failure f = snapshot->read_value(*table, value, [&](Bytes piece) { state += piece; })) return f;
    if ((kind == "VIEW" ? name.name : objects::table_in_trigger(state)) == own_name(t)) return true;
  }
}

// Definitions can change while the rows are out of reach.
bool has_object(client::Cluster& cluster, std::string_view kind, const meta::Table& t) {
  const Result<bool> found = find_object(cluster, kind, t);
  return found && *found;
}

// Triggers are found by their tables.
Result<objects::ObjectNames> objects_of(client::Cluster& cluster, const client::Table& table,
                                        const std::string& database) {
  objects::ObjectNames names;
  auto snapshot = cluster.snapshot();
  auto rows = snapshot ? snapshot->scan(table) : snapshot.failure();
  for (Bytes image;;) {
    const Result<bool> more = rows ? rows->next(&image) : rows.failure();
    if (!more) return more.failure();
    if (!*more) return names;
    const auto [name, state] = ObjectStore::object_in(table.shape(), image);
    if (name.family() != objects::kTriggers && same_name(name.database, database) && !state.is_null())
      names.insert(name);
  }
}

// The rows are locked first, so none of them can belong to a database that is created meanwhile.
Failure remove_unless_created(client::Cluster& cluster, const client::Table& table, const std::string& database) {
  using store::Value;
  const Result<objects::ObjectNames> names = objects_of(cluster, table, database);
  if (!names || names->empty()) return names.failure();
  client::Transaction x = cluster.begin({client::Isolation::read_committed});
  for (const objects::ObjectName& name : *names) {
    const std::array key{Value::of_bytes(name.kind), Value::of_bytes(name.database), Value::of_bytes(name.name)};
    std::string image;
    const Result<bool> found = x.read(table, key, &image, client::Lock::exclusive);
    if (!found) return found.failure();
    if (Failure failure = *found ? x.remove(table, key) : Failure{}) return failure;
  }
  cluster.refresh();
  return cluster.catalog()->databases.find(database) == nullptr ? x.commit(true) : Failure{};
}

}  // namespace

Failure remove_objects_of(client::Cluster& cluster, const std::string& database) {
  const auto table = table_of_objects(cluster);
  if (!table || same_name(database, meta::kDefaultDatabase)) return {};
  const Failure failure = client::Retry(cluster).run([&] { return remove_unless_created(cluster, *table, database); });
  if (!failure || objects::is_lack_of_right(failure.error)) return {};
  return {failure.error,
          "the database is dropped, but not its views, routines and events; repeat the statement with "
          "IF EXISTS: " +
              failure.sentence()};
}

Failure check_is_no_view(client::Cluster& cluster, const meta::Table& new_table) {
  if (cluster.catalog()->table(full_name(new_table)) != nullptr || !has_object(cluster, "VIEW", new_table)) return {};
  return {Error::table_exists, fmt::format("'{}' is a view in MariaDB", full_name(new_table))};
}

Failure check_new_name(client::Cluster& cluster, const meta::Table& t, const meta::AlterTable& rename) {
  meta::Table renamed;
  renamed.name = rename.new_name;
  renamed.database = rename.database;
  if (Failure failure = check_is_no_view(cluster, renamed)) return failure;
  if (same_name(t.database, renamed.database)) return {};
  const bool is_noted = cluster.catalog()->triggered.of(t.id).events != 0;  // the rows may still have an earlier name
  if (!is_noted && !has_object(cluster, "TRIGGER", t)) return {};
  return {Error::illegal_change,
          fmt::format("table '{}' has triggers in MariaDB, so it cannot leave its database", t.name)};
}

}  // namespace ndb::sql
