#include "txn/locks/deadlocks.h"

#include "base/probe.h"

namespace ndb::txn {
namespace {

constexpr std::size_t kEdgesReportedMax = 2048;  // of one worker
constexpr Time kReportAgain = 100 * kMillisecond;
constexpr Time kReportLasts = 3 * kReportAgain;
constexpr Time kSearchPause = kMillisecond;
constexpr Time kQuestionLasts = 50 * kMillisecond;
constexpr Time kBrokenLasts = 20 * kMillisecond;
constexpr Time kLongWait = 250 * kMillisecond, kLongWaitRemembered = kSecond;
constexpr std::size_t kLongWaitsMax = 16;

TxnId waiter_of(const WaitGraph::Edge& e) { return e.wait.waiter; }
TxnId blocker_of(const WaitGraph::Edge& e) { return e.wait.blocker; }

// The wait to end, and how.
std::pair<WaitGraph::Edge, Error> weakest(const std::vector<WaitGraph::Edge>& cycle) {
  for (std::size_t i = 0; i < cycle.size(); i++) {
    const WaitGraph::Edge& next = cycle[(i + 1) % cycle.size()];
    if (next.wait.range != 0 && next.wait.range == cycle[i].wait.blocking_range) return {next, Error::range_yielded};
  }
  const auto cost = [](const WaitGraph::Edge& e) { return std::pair(+e.wait.weight, +e.wait.waited_us); };
  return {*std::ranges::min_element(cycle, {}, cost), Error::deadlock};
}

}  // namespace

// ---- the graph

// Removes those that wait for a transaction which waits for nobody, until none is left.
void WaitGraph::prune() {
  work::add(2 * edges_.size());
  std::map<TxnId, std::size_t> waits;
  std::multimap<TxnId, std::size_t> by_blocker;
  for (std::size_t i = 0; i < edges_.size(); i++) {
    waits[waiter_of(edges_[i])]++;
    by_blocker.emplace(blocker_of(edges_[i]), i);
  }
  std::set<TxnId> running;
  for (const Edge& e : edges_) {
    if (!waits.contains(blocker_of(e))) running.insert(blocker_of(e));
  }
  while (!running.empty()) {
    for (auto [at, end] = by_blocker.equal_range(running.extract(running.begin()).value()); at != end; ++at) {
      if (const TxnId waiter = waiter_of(edges_[at->second]); --waits[waiter] == 0) running.insert(waiter);
    }
  }
  std::erase_if(edges_, [&](const Edge& e) { return waits[blocker_of(e)] == 0; });
}

// It follows the first edge of each, which leads to a holder if any does.
std::vector<WaitGraph::Edge> WaitGraph::cycle() const {
  NDB_CHECK(!edges_.empty());
  std::map<TxnId, const Edge*> first;
  for (const Edge& e : edges_) first.try_emplace(waiter_of(e), &e);
  std::set<TxnId> seen;
  TxnId at = waiter_of(edges_.front());
  while (seen.insert(at).second) at = blocker_of(*first.at(at));
  std::vector<Edge> members{*first.at(at)};
  while (blocker_of(members.back()) != at) members.push_back(*first.at(blocker_of(members.back())));
  return members;
}

void WaitGraph::remove(const TxnId& waiter) {
  std::erase_if(edges_, [&](const Edge& e) { return waiter_of(e) == waiter; });
  prune();
}

void Deadlocks::on_message(const wire::Message& m, NodeId from) {
  Reader in(m.body);
  const auto type = static_cast<wire::Type>(m.type);
  if (type == wire::Type::waits) return take_report({from, m.from}, in);
  if (type == wire::Type::waits_wanted) return heard_ = in.u64(), report(true);
  if (const auto broken = in.get<BrokenWait>(); in.done()) participant_.break_wait(broken);
}

void Deadlocks::on_time() {
  if (context_.now >= context_.report_waits_at) report(false);
  if (context_.now >= search_at_) search();
}

// ---- at every worker

// A range that may not yield any more has tried often, and wins.
WaitEdge Deadlocks::edge(std::uint32_t waiter, std::uint32_t blocker, std::uint32_t blocking_range) const {
  const Branch& b = participant_.branches()[waiter];
  const wire::RangeLock* range = participant_.ranges().pending(waiter);
  const bool may_yield = range != nullptr && (range->flags & wire::RangeLock::kMayYield) != 0;
  return {b.txn,
          participant_.branches()[blocker].txn,
          b.wait_ticket,
          waiter,
          static_cast<std::uint32_t>(std::min<Time>((context_.now - b.parked) / kMicrosecond, UINT32_MAX)),
          may_yield ? range->serial : 0,
          blocking_range,
          range != nullptr && !may_yield ? std::uint8_t{UINT8_MAX} : b.weight,
          b.replica->ref.table};
}

std::vector<WaitEdge> Deadlocks::waits() const {
  const Pool<Branch>& branches = participant_.branches();
  const RangeLocks& ranges = participant_.ranges();
  std::vector<WaitEdge> all;
  std::set<std::uint32_t> locks;
  work::add(branches.in_use() / 8);
  for (const std::uint32_t id : branches) {
    const Branch& b = branches[id];
    if (!b.waits_for_lock()) continue;
    if (b.waits_for_range) {
      for (const RangeLocks::Blocker& other : ranges.blockers_of(id))
        all.push_back(edge(id, other.branch, other.serial));
    } else if (locks.insert(b.wait_lock).second) {
      participant_.locks().blockers(b.wait_lock, [&](std::uint32_t waiter, LockTable::Holder other) {
        all.push_back(edge(waiter, other.first, ranges.range_behind(other)));
      });
    }
  }
  work::add(all.size() / 4);
  return all;
}

void Deadlocks::remember_long(const std::vector<WaitEdge>& waits) {
  std::erase_if(long_waits_, [&](const auto& w) { return context_.now - w.second.first > kLongWaitRemembered; });
  for (const WaitEdge& e : waits) {
    if (e.waited_us * kMicrosecond < kLongWait) continue;
    const TxnId blocker = e.blocker;
    if (long_waits_.size() < kLongWaitsMax || long_waits_.contains(blocker)) long_waits_[blocker] = {context_.now, e};
  }
}

std::vector<WaitEdge> Deadlocks::recent_long_waits() const {
  std::vector<WaitEdge> recent;
  for (const auto& [blocker, seen] : long_waits_) {
    if (context_.now - seen.first <= kLongWaitRemembered) recent.push_back(seen.second);
  }
  return recent;
}

// Of too many waits, those that have lasted longest are reported: a deadlock is among them sooner or later.
void Deadlocks::report(bool is_asked) {
  constexpr auto kYoung = static_cast<std::uint32_t>(limits::kWaitReportedAfter / kMicrosecond);
  std::vector<WaitEdge> all = waits();
  remember_long(all);
  const bool has_young = std::erase_if(all, [](const WaitEdge& e) { return e.waited_us < kYoung; }) != 0;
  context_.report_waits_at = has_young     ? context_.now + limits::kWaitReportedAfter
                             : all.empty() ? kNever
                                           : context_.now + kReportAgain;
  if (!std::exchange(has_reported_, !all.empty()) && all.empty() && !is_asked) return;
  if (all.size() > kEdgesReportedMax) {
    std::ranges::stable_sort(all, std::greater(), [](const WaitEdge& e) { return +e.waited_us; });
    all.resize(kEdgesReportedMax);
  }
  if (const auto members = context_.members(); !members.empty())
    context_.send(members.front(), wire::Type::waits, heard_, all);
}

// ---- at the detector

void Deadlocks::take_report(Context::Member from, Reader in) {
  const std::uint64_t question = in.u64();
  if (in.bad() || in.left() > kEdgesReportedMax * sizeof(WaitEdge)) return;
  Report& report = reports_[from] = {context_.now, std::vector<WaitEdge>(in.left() / sizeof(WaitEdge))};
  for (WaitEdge& wait : report.waits) wait = in.get<WaitEdge>();
  if (question == question_ && asked_.erase(from) != 0 && asked_.empty()) break_cycles();
  if (asked_.empty()) search_at_ = std::min(search_at_, std::max(context_.now, searched_ + kSearchPause));
}

void Deadlocks::search() {
  std::erase_if(reports_, [&](const auto& r) { return context_.now - r.second.received > kReportLasts; });
  std::erase_if(broken_, [&](const auto& broken) { return context_.now - broken.second >= kBrokenLasts; });
  std::vector<WaitGraph::Edge> edges;
  for (const auto& [member, report] : reports_) {
    for (const WaitEdge& wait : report.waits) {
      if (!broken_.contains(TxnId{wait.waiter})) edges.push_back({member, wait});
    }
  }
  searched_ = context_.now + static_cast<Time>(edges.size()) * 4 * kMicrosecond;
  suspects_ = WaitGraph(std::move(edges)).edges();
  asked_.clear();
  for (const WaitGraph::Edge& e : suspects_) asked_.insert(e.at);
  question_ = std::uint64_t{context_.node} << 56 | static_cast<std::uint64_t>(context_.now) % (std::uint64_t{1} << 56);
  for (const Context::Member& m : asked_) context_.send(m.node, m.worker, wire::Type::waits_wanted, question_);
  search_at_ = !asked_.empty() ? context_.now + kQuestionLasts : broken_.empty() ? kNever : context_.now + kBrokenLasts;
}

void Deadlocks::break_cycles() {
  using Name = std::tuple<Context::Member, std::uint64_t, TxnId>;
  std::set<Name> before;
  for (const WaitGraph::Edge& e : std::exchange(suspects_, {})) before.emplace(e.at, +e.wait.ticket, blocker_of(e));
  std::vector<WaitGraph::Edge> lasting;
  for (const auto& [member, report] : reports_) {
    for (const WaitEdge& wait : report.waits) {
      if (before.contains({member, +wait.ticket, TxnId{wait.blocker}})) lasting.push_back({member, wait});
    }
  }
  for (WaitGraph graph(std::move(lasting)); !graph.edges().empty();) {
    NDB_PROBE("txn.deadlock_found");
    const std::vector<WaitGraph::Edge> cycle = graph.cycle();
    const auto [victim, error] = weakest(cycle);
    if (error == Error::deadlock) remember(cycle, waiter_of(victim));
    context_.send(victim.at.node, victim.at.worker, wire::Type::wait_broken,
                  BrokenWait{victim.wait.ticket, victim.wait.branch, error});
    broken_[waiter_of(victim)] = context_.now;
    if (context_.step_full()) break;
    graph.remove(waiter_of(victim));
  }
}

void Deadlocks::remember(std::vector<WaitGraph::Edge> cycle, const TxnId& victim) {
  std::rotate(cycle.begin(), std::ranges::find(cycle, victim, waiter_of), cycle.end());
  cycle.resize(std::min(cycle.size(), wire::Deadlock::kMembersMax));
  if (last_.size() == wire::Deadlock::kKept) last_.pop_front();
  wire::Deadlock& deadlock = last_.emplace_back();
  deadlock.when_s = context_.out->unix_ms(context_.now) / 1000;
  for (const WaitGraph::Edge& e : cycle) {
    const TxnId t = waiter_of(e);
    deadlock.members.push_back({wire::id_of_transaction(t), wire::id_of_client(t.session), e.wait.table});
  }
}

}  // namespace ndb::txn
