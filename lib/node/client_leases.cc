#include "node/client_leases.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/probe.h"

namespace ndb::node {

namespace {
constexpr Time kLeaseClockStepMax = 2 * limits::kBeat;  // the rest of a longer gap was a stall
constexpr std::size_t kExpiredAtOnce = 64;
static_assert(kLeaseClockStepMax <= wire::kClientIntervalMin, "a stall costs a lease at most one interval");
}  // namespace

void ClientLeases::set_interval(Time interval) {
  NDB_CHECK(interval >= wire::kClientIntervalMin);
  interval_ = interval;
}

// A shorter interval counts only when the client has confirmed it: an idle program reads no answer.
void ClientLeases::on_heartbeat(env::LinkId link, Bytes body, env::Outbox& out) {
  const std::optional<Time> promised = wire::read_client_heartbeat(body);
  if (!promised) return;
  if (link >= leases_.size()) leases_.resize(link + std::size_t{1});
  Lease& lease = leases_[link];
  if (lease.length == 0) lease.asked = *promised;
  lease.length = wire::kIntervalsInLease * std::max(*promised, interval_);
  lease.renewed = clock_;
  if (std::exchange(lease.asked, interval_) != interval_) wire::write_client_heartbeat(out.link(link), 0, interval_);
}

void ClientLeases::forget(env::LinkId link) {
  if (link < leases_.size()) leases_[link] = {};
}

std::vector<env::LinkId> ClientLeases::take_expired(Time now) {
  std::vector<env::LinkId> expired;
  const Time passed = now - std::exchange(looked_, now);
  if (std::exchange(input_held_, false)) return expired;
  for (env::LinkId link = 0; link < leases_.size() && expired.size() < kExpiredAtOnce; link++) {
    const Lease& lease = leases_[link];
    if (lease.length == 0 || clock_ - lease.renewed <= lease.length) continue;
    NDB_PROBE("node.client_lease_expires");
    expired.push_back(link);
    forget(link);
  }
  clock_ += std::min(passed, kLeaseClockStepMax);  // only now, so that the input of this period is read first
  return expired;
}

}  // namespace ndb::node
