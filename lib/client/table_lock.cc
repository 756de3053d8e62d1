#include "client/table_lock.h"

#include "client/core.h"
#include "client/lock_request.h"
#include "wire/table_lock.h"

namespace ndb::client {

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
  Writer body;
  body.u64(id);
  const auto catalog = cluster_.catalog();
  for (const auto& [node_id, node] : catalog->nodes) {
    for (WorkerId worker = 0; node.state == meta::NodeState::in_sync && worker < node.workers; worker++) {
      const auto answer = cluster_.call({node_id, worker, wire::Type::table_users, std::string(body.view())});
      if (!answer || Reader(*answer).get<wire::TableUsers>().gone == 0) return false;
    }
  }
  return true;
}

}  // namespace ndb::client
