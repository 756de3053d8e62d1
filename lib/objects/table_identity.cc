#include "objects/table_identity.h"

#include "client/links/calls.h"
#include "client/reads/snapshot.h"
#include "client/retry.h"
#include "objects/store.h"

namespace ndb::objects {
namespace {

Failure give_identity(client::Cluster& cluster, const client::Table& rows, Bytes image, std::uint64_t identity) {
  using store::Value;
  const auto column = [&](const char* name) { return static_cast<std::uint16_t>(rows.definition().column(name)); };
  const ObjectName name = ObjectStore::object_in(rows.shape(), image).first;
  const std::array key{Value::of_bytes(name.kind), Value::of_bytes(name.database), Value::of_bytes(name.name)};
  client::Transaction x = cluster.begin({client::Isolation::read_committed});
  std::string present;
  const Result<bool> found = x.read(rows, key, &present, client::Lock::exclusive);
  if (!found || !*found) return found.failure();
  if (rows.shape().get(present, column("stamp")).u != rows.shape().get(image, column("stamp")).u) return {};
  // A binary log must not take this for a statement that it has missed.
  const std::pair<std::uint16_t, Value> changes[] = {{column("written_s"), Value::of_uint(identity)},
                                                     {column("statement"), Value::of_uint(0)}};
  if (Failure failure = x.update(rows, key, changes)) return failure;
  return x.commit(true);
}

Failure identify_triggers_in(client::Cluster& cluster, const client::Table& rows) {
  auto snapshot = cluster.snapshot();
  auto scan = snapshot ? snapshot->scan(rows) : snapshot.failure();
  const auto catalog = cluster.catalog();
  for (Bytes image;;) {
    const Result<bool> more = scan ? scan->next(&image) : scan.failure();
    if (!more || !*more) return more.failure();
    const auto [name, value] = ObjectStore::object_in(rows.shape(), image);
    if (name.family() != kTriggers || value.is_null()) continue;
    if (!is_time(ObjectStore::written_in(rows.shape(), image))) continue;
    std::string state;
    if (Failure failure = snapshot->read_value(rows, value, [&](Bytes piece) { state += piece; })) return failure;
    const meta::Table* subject = catalog->table(subject_of(name, state).table_in_cluster());
    if (subject == nullptr) continue;
    const Result<KnownIdentity> identity = identity_of(cluster, *catalog, *subject);
    if (!identity) return identity.failure();
    if (Failure failure = give_identity(cluster, rows, image, identity->table)) return failure;
  }
}

}  // namespace

Result<std::string> ask_any_node(client::Cluster& cluster, WorkerId worker, wire::Type type, Bytes body) {
  Failure failure{Error::not_ready, "no data node serves"};
  const auto catalog = cluster.catalog();
  for (const auto& [id, node] : catalog->nodes) {
    if (node.type != meta::NodeType::data || node.state != meta::NodeState::in_sync) continue;
    auto answer = cluster.call({id, worker, type, std::string(body)});
    if (answer) return answer;
    failure = answer.failure();
    if (!is_temporary(failure.error) && failure.error != Error::timed_out) break;
  }
  return failure;
}

Result<KnownIdentity> identity_of(client::Cluster& cluster, const meta::Catalog& catalog, const meta::Table& t) {
  Writer request;
  request.u64(0);
  request.u32(t.id);
  request.u8(meta::kNewestLevel);
  const Result<std::string> answer = ask_any_node(cluster, 0, wire::Type::journal_read, request.view());
  if (!answer) return answer.failure();
  Reader r(*answer);
  const auto page = r.get<meta::JournalPage>();
  if (page.version < catalog.version) return Error::not_ready;
  meta::TableIdentity identity = meta::identity_by_names(t);
  if (r.left() > 0 && r.u32() == t.id) decode(r, &identity);
  return KnownIdentity{identity.table, page.first > 1};
}

void identify_old_triggers(client::Cluster& cluster) {
  constexpr Time kPatience = 5 * kSecond;
  constexpr ObjectStore::Of kObjects = ObjectStore::Of::objects;
  if (!ObjectStore::exists(kObjects, *cluster.catalog())) return;
  const auto rows = cluster.known_table(ObjectStore::definition(kObjects).name);
  if (!rows || !ObjectStore::is_in(kObjects, rows->definition())) return;
  (void)client::Retry(cluster, kPatience).all_temporary().run([&] { return identify_triggers_in(cluster, *rows); });
}

}  // namespace ndb::objects
