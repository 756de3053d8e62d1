#include "sql/shared_objects.h"

#include "base/text.h"
#include "client/reads/snapshot.h"
#include "meta/names.h"
#include "objects/store.h"

namespace ndb::sql {
namespace {

using objects::ObjectStore;

// Whether it has a view with the table's name, or a trigger of the table.
Result<bool> find_object(client::Cluster& cluster, std::string_view kind, const meta::Table& t) {
  if (!ObjectStore::exists(ObjectStore::Of::objects, *cluster.catalog())) return false;
  const auto table = cluster.known_table("mysql.ndb_objects");
  if (!table || !ObjectStore::is_in(ObjectStore::Of::objects, table->definition())) return false;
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

}  // namespace

Failure check_is_no_view(client::Cluster& cluster, const meta::Table& new_table) {
  if (cluster.catalog()->table(full_name(new_table)) != nullptr || !has_object(cluster, "VIEW", new_table)) return {};
  return {Error::table_exists, fmt::format("'{}' is a view in MariaDB", full_name(new_table))};
}

Failure check_new_name(client::Cluster& cluster, const meta::Table& t, const meta::AlterTable& rename) {
  meta::Table renamed;
  renamed.name = rename.new_name;
  renamed.database = rename.database;
  if (Failure failure = check_is_no_view(cluster, renamed)) return failure;
  if (same_name(t.database, renamed.database) || !has_object(cluster, "TRIGGER", t)) return {};
  return {Error::illegal_change,
          fmt::format("table '{}' has triggers in MariaDB, so it cannot leave its database", t.name)};
}

}  // namespace ndb::sql
