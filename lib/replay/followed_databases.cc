#include "replay/followed_databases.h"

#include "admin/schema.h"
#include "base/text.h"

namespace ndb::apply {

Failure follow_database(admin::Client& tool, client::Cluster& cluster, const meta::Database& source, bool alters) {
  if (cluster.catalog()->databases.find(source.name) == nullptr) cluster.refresh();
  const auto catalog = cluster.catalog();
  const meta::Database* here = catalog->databases.find(source.name);
  // One without a collation may have been made for a table that came first.
  const bool differs =
      here != nullptr && here->collation != source.collation && (alters || here->collation == meta::Collation::none);
  if (here != nullptr && !differs) return {};
  const auto version = differs ? admin::alter_database(tool, {source}) : admin::create_database(tool, {source, true});
  if (version) return cluster.wait_for(*version);
  return {version.error(), fmt::format("the target's database '{}': {}", source.name, version.failure().sentence())};
}

Failure follow_place(admin::Client& tool, client::Cluster& cluster, const meta::Table& source, bool moves) {
  if (source.database.empty()) return {};
  cluster.refresh();
  if (Failure f = follow_database(tool, cluster, {source.database}, false)) return f;
  const auto catalog = cluster.catalog();
  const meta::Table* here = catalog->table(source.name);
  if (here == nullptr || !source.local_name.empty() || same_name(here->database, source.database)) return {};
  if (!moves) {
    return {Error::table_exists,
            fmt::format("the target's table '{}' is not in database '{}'; rename it", here->name, source.database)};
  }
  meta::AlterTable move;
  move.change = meta::AlterTable::Change::rename_table;
  move.new_name = source.name;
  move.database = source.database;
  const auto version = admin::alter_table(tool, move, *here);
  return version ? cluster.wait_for(*version) : version.failure();
}

}  // namespace ndb::apply
