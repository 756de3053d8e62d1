// A worker's part in drains (wire/drain.h): which of its transactions are users, and which requests have to wait.
#pragma once
#include <set>

#include "txn/commit/coordinator.h"
#include "txn/reads/snapshots.h"
#include "wire/drain.h"

namespace ndb::txn {

class DrainGate {
 public:
  DrainGate(Context& context, Clients& clients, Coordinator& coordinator, const Snapshots& snapshots)
      : context_(context), clients_(clients), coordinator_(coordinator), snapshots_(snapshots) {}

  void obey(const std::vector<wire::DrainOrder>& orders);  // all that there are
  bool is_idle() const { return drains_.empty(); }
  bool allows_replays() const {
    return std::ranges::any_of(drains_, [](const auto& entry) { return entry.second.order.scope.allows_replays; });
  }
  // REQUIRES: the request is not a whole transaction.
  bool stops(const TxnId& txn, const wire::Execute& head, Bytes operations);

  void look();  // at wake()
  Time wake() const { return next_look_; }
  const std::vector<wire::DrainReport>& reports() const { return reports_; }
  const std::vector<wire::DrainNote>& notes() const { return notes_; }

 private:
  struct Drain {
    wire::DrainOrder order;
    Time began = 0, round_began = 0, closed_at = 0;
    // Transactions that began in these tables have passed the gate with their locks. Others like them wait earlier.
    std::set<TableId> leading_tables{};
    std::vector<wire::DrainNote> aborts{};
  };
  bool stops(Drain& drain, const TxnId& txn, const wire::Execute& head, Bytes operations);
  bool is_user(const wire::DrainScope& scope, const Coordination& c) const;
  bool will_be_replayed(const wire::DrainScope& scope, const Coordination& c) const;
  bool has_too_much_to_replay(const wire::DrainScope& scope) const;
  bool is_about_to_end(const Drain& drain, const Coordination& c) const;
  bool would_end_snapshots(const wire::DrainScope& scope) const;
  wire::DrainReport survey(Drain& drain);
  void abort(Drain& drain, std::uint32_t coordination);
  std::string name_of(const Coordination& c) const;

  Context& context_;
  Clients& clients_;
  Coordinator& coordinator_;
  const Snapshots& snapshots_;
  std::map<std::uint64_t, Drain> drains_;
  std::vector<wire::DrainReport> reports_;
  std::vector<wire::DrainNote> notes_;
  Time next_look_ = kNever;
};

}  // namespace ndb::txn
