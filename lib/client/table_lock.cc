#include "client/table_lock.h"

#include "client/core.h"
#include "client/lock_request.h"
#include "wire/table_lock.h"

namespace ndb::client {
namespace {

// Whether every worker in sync gives such an answer about the lock.
template <class Test>
bool all_workers(Cluster& cluster, meta::TableLockId id, Test test) {
  Writer body;
  body.u64(id);
  const auto catalog = cluster.catalog();
  for (const auto& [node_id, node] : catalog->nodes) {
    for (WorkerId worker = 0; node.state == meta::NodeState::in_sync && worker < node.workers; worker++) {
      const auto answer = cluster.call({node_id, worker, wire::Type::table_users, std::string(body.view())});
      if (!answer || !test(Reader(*answer).get<wire::TableUsers>())) return false;
    }
  }
  return true;
}

}  // namespace

Failure TableLocker::lock(meta::TableLockId id, std::vector<meta::LockedTable> tables, const Patience& patience) {
  constexpr Time kLookAtPatience = 100 * kMillisecond;
  detail::Core& core = *cluster_.core_;
  LockRequest request(id, std::move(tables));
  for (Time look = core.now() + kLookAtPatience;;) {
    const Time now = core.now();
    std::optional<Failure> outcome;
    core.with([&](ClientMachine& m) { outcome = request.step(m, now); });
    if (outcome) return *outcome;
    if (now >= look) {
      look = now + kLookAtPatience;
      if (Failure f = patience(request.obstacle())) {
        core.with([&](ClientMachine& m) { request.cancel(m); });
        return f;
      }
    }
    core.wait(std::min(look, request.wake()), [&] { return request.has_answers(core.machine()); });
  }
}

bool TableLocker::is_granted(meta::TableLockId id) {
  return all_workers(cluster_, id, [](const wire::TableUsers& users) { return users.gone != 0; });
}

bool TableLocker::all_workers_know(Version version) {
  return all_workers(cluster_, 0, [&](const wire::TableUsers& users) { return users.version >= version; });
}

}  // namespace ndb::client
