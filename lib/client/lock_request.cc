#include "client/lock_request.h"

#include "base/check.h"
#include "wire/table_lock.h"

namespace ndb::client {
namespace {

constexpr Time kFirstLockPause = 200 * kMicrosecond, kLongestLockPause = 20 * kMillisecond;
constexpr std::size_t kRoundsBeforeReads = 4;  // most drains are over by then, and need no further round

std::vector<const meta::Node*> nodes_in_sync(const meta::Catalog& c) {
  std::vector<const meta::Node*> nodes;
  for (const auto& [id, node] : c.nodes) {
    if (node.type == meta::NodeType::data && node.state == meta::NodeState::in_sync) nodes.push_back(&node);
  }
  return nodes;
}

}  // namespace

void LockRequest::ask(ClientMachine& machine) {
  const auto catalog = machine.catalog();
  const std::vector<const meta::Node*> nodes = nodes_in_sync(*catalog);
  Writer body;
  body.u64(id_);
  if (!proposed_ && !nodes.empty()) {
    encode(body, tables_);
    const NodeId node = nodes[attempts_ % nodes.size()]->id;
    return calls_.push_back(machine.calls().start({node, 0, wire::Type::table_lock, std::string(body.view())}));
  }
  view_ = catalog->view;
  body.u64(admits_reads_ ? view_ : 0);
  for (const meta::Node* node : nodes) {
    for (WorkerId worker = 0; worker < node->workers; worker++)
      calls_.push_back(machine.calls().start({node->id, worker, wire::Type::table_users, std::string(body.view())}));
  }
}

bool LockRequest::has_answers(ClientMachine& machine) const {
  return !calls_.empty() && std::ranges::all_of(calls_, [&](CallId id) { return machine.calls().answered(id); });
}

std::optional<Failure> LockRequest::take_proposal(ClientMachine& machine) {
  const Result<std::string> answer = machine.calls().take(calls_.front());
  obstacle_ = answer.failure();
  if (answer) has_lock_ = Reader(*answer).u64();
  const auto exists = [&](const meta::LockedTable& t) { return machine.catalog()->table(t.name) != nullptr; };
  // Either the node or this client is behind.
  const bool disagrees = obstacle_.error == Error::no_such_table && std::ranges::all_of(tables_, exists);
  if (disagrees) machine.refresh();
  const bool may_pass = disagrees || obstacle_.error == Error::timed_out ||
                        (is_temporary(obstacle_.error) && obstacle_.error != Error::single_user &&
                         obstacle_.error != Error::lease_expired);
  const bool has_no_users = tables_.empty() || tables_.front().mode == meta::TableLockMode::named;
  if (obstacle_ ? !may_pass : has_no_users) return obstacle_;
  proposed_ = !obstacle_;
  if (proposed_) attempts_ = 0;
  return std::nullopt;
}

std::optional<Failure> LockRequest::take_users(ClientMachine& machine) {
  bool gone = true, complete = true;
  Version newest = 0;
  for (const CallId id : calls_) {
    const Result<std::string> answer = machine.calls().take(id);
    const bool is_whole = answer && answer->size() == sizeof(wire::TableUsers);
    const auto users = is_whole ? load<wire::TableUsers>(answer->data()) : wire::TableUsers{};
    complete = complete && users.view == view_;
    gone = gone && users.gone != 0;
    newest = std::max<Version>(newest, users.version);
  }
  if (gone && complete) {
    if (!std::exchange(admits_reads_, false)) return Failure{};
    attempts_ = 0;
    return std::nullopt;
  }
  const bool excludes_reads = std::ranges::count(tables_, meta::TableLockMode::write, &meta::LockedTable::mode) != 0;
  admits_reads_ = excludes_reads && attempts_ >= kRoundsBeforeReads;
  obstacle_ = {Error::lock_timeout, "an open transaction uses the table"};
  const auto catalog = machine.catalog();
  const auto lock = catalog->locks.find(id_);
  if (catalog->version >= has_lock_ && (lock == catalog->locks.end() || lock->second.ended))
    return Failure{Error::lease_expired, "the lock on the table has ended"};
  if (!complete || newest > catalog->version) machine.refresh();
  return std::nullopt;
}

std::optional<Failure> LockRequest::step(ClientMachine& machine, Time now) {
  NDB_CHECK(machine.catalog() != nullptr);
  if (has_answers(machine)) {
    const bool was_proposed = proposed_;
    std::optional<Failure> outcome = proposed_ ? take_users(machine) : take_proposal(machine);
    calls_.clear();
    if (outcome) return outcome;
    const Time pause = kFirstLockPause << std::min<std::size_t>(attempts_++, 10);
    next_try_ = proposed_ && !was_proposed ? now : now + std::min(pause, kLongestLockPause);
  }
  if (!calls_.empty() || now < next_try_) return std::nullopt;
  ask(machine);
  if (calls_.empty()) {
    obstacle_ = {Error::unreachable, "no data node serves"};
    next_try_ = now + kLongestLockPause;
    machine.refresh();
  }
  return std::nullopt;
}

void LockRequest::cancel(ClientMachine& machine) {
  for (const CallId id : std::exchange(calls_, {})) machine.calls().cancel(id);
}

}  // namespace ndb::client
