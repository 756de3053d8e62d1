#include "replay/apply_status.h"

#include "admin/schema.h"
#include "client/feed_reader.h"
#include "meta/catalog.h"
#include "wire/messages.h"

namespace ndb::replay {

using follow::Status;

Failure create_status(admin::Client& tool, client::Cluster& cluster) {
  if (cluster.catalog()->table(meta::kApplyStatus) != nullptr) return {};
  const auto version = admin::create_table(tool, Status::definition(), true);
  return version ? cluster.wait_for(*version) : version.failure();
}

Result<Status> read_status(client::Cluster& cluster) {
  Status status;
  const auto table = cluster.known_table(meta::kApplyStatus);
  if (table.error() == Error::no_such_table) return status;
  if (Failure f = table ? Status::check(table->definition()) : table.failure()) return f;
  auto scan = cluster.scan(*table);
  if (!scan) return scan.failure();
  for (Bytes image;; status.load(image)) {
    const auto more = scan->next(&image);
    if (!more) return more.failure();
    if (!*more) return status;
  }
}

Failure save_status(client::Cluster& cluster, const Status& status) {
  constexpr std::size_t kRequestRows = 1024;
  const auto table = cluster.known_table(meta::kApplyStatus);
  if (!table) return table.failure();
  return cluster.run([&](client::Transaction& x) {
    for (const Status::Write& w : status.writes()) {
      Failure f = w.image.empty() ? x.add(wire::Op::remove, *table, w.key, {}, wire::kIfExists)
                                  : x.add(wire::Op::write, *table, w.key, w.image);
      if (!f && x.collected() >= kRequestRows) f = x.execute();
      if (f) return f;
    }
    return x.commit(true);
  });
}

Failure note_restore(client::Cluster& cluster, const std::string& source, const std::vector<std::string>& tables) {
  auto status = read_status(cluster);
  if (Failure f = status ? cluster.wait_for_disks() : status.failure()) return f;
  client::Feed now = cluster.feed({});
  if (const Failure& f = now.reader().failure()) return f.error == Error::no_feed ? Failure{} : f;
  const Epoch epoch = now.reader().position();
  for (follow::StatusRow position : status->positions()) {
    position.local_epoch = epoch;
    if (source.empty() || position.source == source) status->put(position);
  }
  const auto catalog = cluster.catalog();
  for (const std::string& name : tables) {
    const meta::Table* t = catalog->table(name);
    if (t != nullptr) status->note_restore(catalog->cluster_id, t->id, epoch);
    if (t != nullptr && t->side != 0) status->note_restore(catalog->cluster_id, t->side, epoch);
  }
  return save_status(cluster, *status);
}

}  // namespace ndb::replay
