#include "replay/postponed_indexes.h"

#include <utility>

#include "admin/connect.h"
#include "client/inspection.h"
#include "os/waiting.h"

namespace ndb::restore {

void PostponedIndexes::postpone(const meta::Table& table) {
  if (table.ordered.empty()) return;
  const auto cluster = admin::connect_cluster(tool_.connectstring);
  if (cluster && !client::postpone_indexes(**cluster, table.id)) tables_[table.id] = table.name;
}

Failure PostponedIndexes::build(client::Cluster& cluster) {
  for (const auto& [id, name] : std::exchange(tables_, {})) {
    const os::Waiting waiting("for the indexes of table '" + name + "'");
    const Failure failure = client::build_postponed_indexes(cluster, id);
    if (failure && failure.error != Error::no_such_table) return failure;  // a rebuild makes its own
  }
  return {};
}

}  // namespace ndb::restore
