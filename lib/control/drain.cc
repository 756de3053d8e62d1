#include "control/drain.h"

#include "base/probe.h"

namespace ndb::control {
namespace {

constexpr Time kLongestClosure = 20 * kSecond;
static_assert(kLongestClosure < limits::kClientDeadline, "a request at the gate must not expire");
constexpr int kPatienceGrowth = 5;
constexpr Time kTimeToAbort = 2 * kSecond;

}  // namespace

Drain::Drain(std::uint64_t id, meta::Disruption disruption, Time now)
    : order_{.id = id, .gate = Gate::sealed, .scope = std::move(disruption.scope), .work = std::move(disruption.work)},
      began_(now),
      closed_at_(now),
      is_patient_(disruption.is_patient) {}

void Drain::begin_round(Time now, Gate gate) {
  NDB_CHECK(!is_granted_ || gate == Gate::open);
  if (order_.gate == Gate::open) closed_at_ = now;
  order_.gate = gate;
  order_.round++;
}

void Drain::limit_age(Time now, Time limit) {
  if (limit >= order_.age_limit) return;
  order_.age_limit = limit;
  begin_round(now, order_.gate);
}

void Drain::finish(View view) {
  order_.done_in = view;
  order_.round++;
}

void Drain::step(Time now, Time timeout, const std::optional<wire::DrainReport>& all) {
  const Time closed_for = order_.gate == Gate::open ? 0 : now - closed_at_;
  if (is_granted_) {
    if (order_.gate != Gate::open && closed_for > kLongestClosure + 2 * kTimeToAbort) begin_round(now, Gate::open);
    return;
  }
  const bool is_overdue = !is_patient_ && now - began_ >= timeout;
  if (is_overdue && timeout < order_.age_limit) return limit_age(now, timeout);
  if (closed_for >= patience_) {
    if (!is_overdue || patience_ < kLongestClosure) {
      NDB_PROBE("control.drain_opens_again");
      if (!is_patient_) patience_ = std::min(kPatienceGrowth * patience_, kLongestClosure);
      return begin_round(now, Gate::open);
    }
    if (kLongestClosure < order_.age_limit) return limit_age(now, kLongestClosure);
    is_granted_ = closed_for >= patience_ + kTimeToAbort;  // what is left hangs in its commit
  }
  if (!all || is_granted_) return;
  const bool must_wait = all->has_slow_users || all->has_snapshots;
  if (order_.gate == Gate::open) {
    if (!must_wait) begin_round(now, Gate::closed);
  } else if (order_.round == 0 && must_wait) {
    begin_round(now, Gate::open);
  } else if (const Gate wanted = all->has_users ? Gate::closed : Gate::sealed; wanted != order_.gate) {
    begin_round(now, wanted);
  } else {
    is_granted_ = wanted == Gate::sealed && !all->has_retried_users;
  }
}

}  // namespace ndb::control
