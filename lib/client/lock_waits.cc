#include "client/lock_waits.h"

#include "client/core.h"
#include "wire/inspection.h"

namespace ndb::client {

LockWaits::LockWaits(Cluster& cluster) {
  Writer question;
  question.put(wire::InspectionCall{wire::Inspection::waits});
  const auto catalog = cluster.catalog();
  detail::Core& core = *cluster.core_;
  std::vector<CallId> calls;
  core.with([&](ClientMachine& m) {
    for (const auto& [id, node] : catalog->nodes) {
      if (node.type != meta::NodeType::data || node.state != meta::NodeState::in_sync) continue;
      for (WorkerId worker = 0; worker < node.workers; worker++)
        calls.push_back(m.calls().start({id, worker, wire::kInspect.type, std::string(question.view()), kSecond}));
    }
  });
  const auto is_answered = [&](CallId call) { return core.machine().calls().answered(call); };
  core.wait(kNever, [&] { return std::ranges::all_of(calls, is_answered); });
  core.with([&](ClientMachine& m) {
    for (const CallId call : calls) take(m.calls().take(call));
  });
}

void LockWaits::take(const Result<std::string>& answer) {
  if (!answer) {
    is_complete_ = false;
    return;
  }
  Reader in(*answer);
  if (in.u8() != 0) is_complete_ = false;
  while (in.left() >= sizeof(wire::ListedWait)) {
    const auto wait = in.get<wire::ListedWait>();
    waits_.emplace(+wait.waiter, Wait{wait.blocker, wait.waited_us * kMicrosecond});
  }
}

std::map<wire::PublicId, std::uint64_t> LockWaits::users_of(Cluster& cluster) {
  std::map<wire::PublicId, std::uint64_t> users;
  cluster.core_->with([&](ClientMachine& m) {
    for (const auto& [transaction, connection] : m.users()) users[wire::id_of_transaction(transaction)] = connection;
  });
  return users;
}

std::optional<Time> LockWaits::waited(wire::PublicId transaction) const {
  const auto wait = waits_.find(transaction);
  if (wait == waits_.end()) return std::nullopt;
  return wait->second.waited;
}

std::set<wire::PublicId> LockWaits::blockers_of(wire::PublicId transaction) const {
  std::set<wire::PublicId> blockers;
  for (std::vector<wire::PublicId> next{transaction}; !next.empty();) {
    auto [wait, end] = waits_.equal_range(next.back());
    next.pop_back();
    for (; wait != end; ++wait) {
      if (blockers.insert(wait->second.blocker).second) next.push_back(wait->second.blocker);
    }
  }
  return blockers;
}

}  // namespace ndb::client
