#include "txn/commit/drain_gate.h"

#include "base/probe.h"
#include "base/text.h"
#include "txn/commit/operation_input.h"
#include "wire/activity.h"

namespace ndb::txn {
namespace {

using DrainGateState = wire::DrainOrder::Gate;

constexpr Time kLookAtClosedGate = kMillisecond, kLookAtOpenGate = 20 * kMillisecond;
// A closure gives replayable transactions the first time to end, and holds them back for the second at most.
constexpr Time kReplayableAwaited = 200 * kMillisecond, kReplayableHeld = 350 * kMillisecond;
static_assert(kReplayableAwaited < wire::kBriefTransaction, "the gate would open again");
static_assert(kReplayableHeld + wire::kReplayPrecedence < kSecond);
// In operations: what the cluster replays in a third of the period of precedence, and what never counts as large.
constexpr std::uint64_t kReplayedInTime = 40'000, kSmallReplay = 1000;
constexpr Time kWaitIsNoted = kSecond;
constexpr std::size_t kAbortsNotedMax = 16;  // the node's log has all

// Each step may take a round trip of its own.
std::uint64_t replay_cost(const Coordination& c) {
  constexpr std::uint64_t kOperationsPerStep = 20;
  return c.requested + kOperationsPerStep * c.last_step;
}

template <class Predicate>
bool names_any_table(Bytes operations, std::uint16_t count, const Predicate& is_wanted) {
  wire::Operation op{};
  for (Bytes key, payload; count > 0 && next_operation(operations, &op, &key, &payload); count--) {
    if (is_wanted(TableId{op.table})) return true;
  }
  return false;
}

}  // namespace

void DrainGate::obey(const std::vector<wire::DrainOrder>& orders) {
  std::map<std::uint64_t, Drain> drains;
  for (const wire::DrainOrder& order : orders) {
    drains.insert(drains_.extract(order.id));
    Drain& drain = drains.try_emplace(order.id, Drain{order, context_.now, context_.now, context_.now}).first->second;
    if (drain.order.gate != order.gate) drain.round_began = context_.now;
    if (drain.order.gate == DrainGateState::open) drain.closed_at = context_.now;
    drain.order = order;
  }
  drains_ = std::move(drains);
  next_look_ = context_.now;
}

// ---- requests

bool DrainGate::stops(const TxnId& txn, const wire::Execute& head, Bytes operations) {
  NDB_CHECK((head.flags & wire::kBegin) == 0 || (head.flags & wire::kCommit) == 0);
  if ((head.flags & wire::kBrief) != 0 || head.operations == 0) return false;
  return std::ranges::any_of(drains_, [&](auto& entry) { return stops(entry.second, txn, head, operations); });
}

// A transaction that holds locks passes a closed gate, because a user may be waiting for it.
bool DrainGate::stops(Drain& drain, const TxnId& txn, const wire::Execute& head, Bytes operations) {
  if (drain.order.gate == DrainGateState::open) return false;
  const wire::DrainScope& scope = drain.order.scope;
  const bool is_replayable = scope.allows_replays && (head.request & wire::kReplayable) != 0;
  if (is_replayable && context_.now - drain.closed_at >= kReplayableHeld) return false;
  const bool is_sealed = drain.order.gate == DrainGateState::sealed;
  const bool begins = (head.flags & wire::kBegin) != 0;
  const auto leads_into_scope = [&](TableId table) {
    return std::ranges::binary_search(scope.tables, table) || (begins && drain.leading_tables.contains(table));
  };
  const Coordination* c = begins ? nullptr : coordinator_.coordination_of(txn);
  const bool outgrows_its_log = c != nullptr && !is_replayable && will_be_replayed(scope, *c);
  if (outgrows_its_log && is_user(scope, *c)) return true;  // the drain has not counted it
  if (scope.group == kNoGroup && !names_any_table(operations, head.operations, leads_into_scope)) return false;
  if (begins) return is_sealed || (head.reserved & wire::kRetried) == 0;
  if (c == nullptr || is_user(scope, *c)) return false;
  if (c->branches_used > 0) drain.leading_tables.insert(c->branches.front().ref.table);
  return is_sealed;
}

// One that has kept an earlier view would use every table by the phases of that view.
bool DrainGate::is_user(const wire::DrainScope& scope, const Coordination& c) const {
  if (c.kind == Coordination::Kind::whole || c.link == 0) return false;
  if (scope.group == kNoGroup) {
    const auto is_in_scope = [&](TableId table) { return std::ranges::binary_search(scope.tables, table); };
    const auto follows_phases = [&](TableId table) {
      const meta::Table* t = context_.catalog->table(table);
      return t == nullptr || t->owner == 0 || t->distribution.phase != meta::Phase::none;
    };
    if (c.view < context_.catalog->view && std::ranges::any_of(scope.tables, follows_phases)) return true;
    return uses_any_table(c, is_in_scope);
  }
  const auto is_there = [&](const RemoteBranch& b) { return context_.catalog->home(b.ref) == scope.group; };
  return std::ranges::any_of(std::span(c.branches).first(c.branches_used), is_there) ||
         std::ranges::any_of(c.operations, &RequestedOperation::doubled);  // its second round may go there
}

// One that has kept an earlier view may have obeyed rules that its replay would break.
bool DrainGate::will_be_replayed(const wire::DrainScope& scope, const Coordination& c) const {
  return scope.allows_replays && c.is_replayable && c.view == context_.catalog->view;
}

// One client may have to replay the transactions of all workers, so each has its share.
bool DrainGate::has_too_much_to_replay(const wire::DrainScope& scope) const {
  std::uint64_t workers = 0, cost = 0;
  for (const auto& [id, node] : context_.catalog->nodes) {
    if (node.group != kNoGroup && context_.in_sync(id)) workers += node.workers;
  }
  for (const std::uint32_t n : coordinator_.coordinations()) {
    const Coordination& c = coordinator_.coordinations()[n];
    if (will_be_replayed(scope, c) && is_user(scope, c)) cost += replay_cost(c);
  }
  return cost * workers > kReplayedInTime;
}

bool DrainGate::is_about_to_end(const Drain& drain, const Coordination& c) const {
  if (drain.order.gate == DrainGateState::open || context_.now - drain.closed_at >= kReplayableAwaited) return false;
  return c.began + wire::kBriefTransaction >= drain.closed_at;
}

// The members that stay inherit the snapshots. A group without fragments is about to be dropped.
bool DrainGate::would_end_snapshots(const wire::DrainScope& scope) const {
  const meta::Catalog& c = *context_.catalog;
  const meta::Group* group = scope.allows_replays && scope.snapshots_since != 0 ? c.group(scope.group) : nullptr;
  const auto is_in_sync = [&](NodeId id) { return context_.in_sync(id); };
  const bool has_heir =
      group != nullptr && std::ranges::count_if(group->members, is_in_sync) > 1 && holds_fragments(c, scope.group);
  if (has_heir && c.node(context_.node)->group != scope.group) return false;
  if (has_heir && snapshots_.inheritance().is_under_way()) return true;
  if (has_heir && !snapshots_.reads_departed_replicas()) return false;
  return snapshots_.oldest_view() < scope.snapshots_since;
}

// ---- reports

void DrainGate::look() {
  reports_.clear();
  notes_.clear();
  next_look_ = kNever;
  for (auto& [id, drain] : drains_) {
    reports_.push_back(survey(drain));
    notes_.insert(notes_.end(), drain.aborts.begin(), drain.aborts.end());
    const bool is_open = drain.order.gate == DrainGateState::open;
    next_look_ = std::min(next_look_, context_.now + (is_open ? kLookAtOpenGate : kLookAtClosedGate));
  }
}

wire::DrainReport DrainGate::survey(Drain& drain) {
  const wire::DrainOrder& order = drain.order;
  wire::DrainReport report{order.id, order.round};
  const Coordination* oldest = nullptr;
  work::add(coordinator_.coordinations().in_use() / 4);
  const bool is_overdue = order.age_limit != kNever, is_crowded = has_too_much_to_replay(order.scope);
  const auto may_replay_too_late = [&](const Coordination& c) {
    return !clients_.is_awake(c.txn.session) || (is_crowded && replay_cost(c) > kSmallReplay);
  };
  for (const std::uint32_t n : coordinator_.coordinations()) {
    const Coordination& c = coordinator_.coordinations()[n];
    if (!is_user(order.scope, c)) continue;
    bool& has_its_kind = c.kind == Coordination::Kind::retried ? report.has_retried_users : report.has_users;
    if (will_be_replayed(order.scope, c) && (is_overdue || !may_replay_too_late(c))) {
      has_its_kind = has_its_kind || is_about_to_end(drain, c);
      continue;
    }
    if (context_.now - c.began >= order.age_limit && !c.decided() && !context_.step_full()) {
      abort(drain, n);
      continue;
    }
    has_its_kind = true;
    if (!c.decided() && (oldest == nullptr || c.began < oldest->began)) oldest = &c;
  }
  report.has_slow_users = oldest != nullptr && oldest->began + wire::kBriefTransaction < drain.round_began;
  // A replay can follow only one change of the primaries, so the next one waits for it.
  const bool awaits_late = context_.now < context_.replays_awaited_until && !is_overdue;
  const bool awaits_replays = awaits_late || context_.replayed_view != Context::kAllReplayed;
  report.has_slow_users = report.has_slow_users || (order.scope.allows_replays && awaits_replays);
  if (oldest != nullptr && context_.now - std::max(oldest->began, drain.began) >= kWaitIsNoted)
    notes_.push_back({false, fmt::format("{} waits for {}", order.work, name_of(*oldest))});
  if (!would_end_snapshots(order.scope)) return report;
  report.has_snapshots = order.age_limit == kNever;
  if (!report.has_snapshots) {
    notes_.push_back({true, order.work + " may end a snapshot that has outlasted DrainTimeout"});
  } else if (context_.now - drain.began >= kWaitIsNoted) {
    notes_.push_back({false, order.work + " waits for a snapshot; 'ndb-mgm transactions' lists them"});
  }
  return report;
}

void DrainGate::abort(Drain& drain, std::uint32_t coordination) {
  NDB_PROBE("txn.drain_aborts_user");
  const std::string sentence = fmt::format("{} has ended {}, which outlasted DrainTimeout", drain.order.work,
                                           name_of(coordinator_.coordinations()[coordination]));
  context_.log(env::Severity::warning, sentence);
  if (drain.aborts.size() < kAbortsNotedMax) drain.aborts.push_back({true, sentence});
  coordinator_.kill(coordination, Error::inactive_timeout);
}

std::string DrainGate::name_of(const Coordination& c) const {
  std::string name = fmt::format("transaction {}", wire::id_of_transaction(c.txn));
  const std::uint64_t connection = clients_.user_of(c.link, c.txn.number).connection;
  if (connection != 0) name += fmt::format(" of SQL connection {}", connection);
  return name;
}

}  // namespace ndb::txn
