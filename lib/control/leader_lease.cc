// The length of leases: four times HeartbeatIntervalDbDb, as configured or as set in running processes.
//
// The wanted length may change at any moment, but a later leader must find the longest lease in the log. So:
//
//   longer    AllowLease(longer) is proposed; when it has been applied here, longer leases are given
//   shorter   shorter leases are given at once. When the last longer one of this leader, or of one before it, has run
//             out, AllowLease(shorter) is proposed; from then on no longer one is given until a later AllowLease is
//             known to have been applied, since this one may be applied at any time
//
// A proposal that enters the log after the start of another leader is refused because of its leader number.
#include <algorithm>

#include "base/probe.h"
#include "control/leader.h"
#include "wire/read_lease.h"

namespace ndb::control {

// As in NDB, a node is declared dead after four intervals without a heartbeat.
void Leader::configure(const config::Settings& settings) {
  const Time lease = std::clamp(4 * settings.heartbeat_interval, limits::kLease, meta::kLeaseMax);
  if (lease != lease_) wanted_ = 0;  // it counts as changed now, even when it is changed back before the next step
  lease_ = lease;
  diskless_ = settings.diskless;
  no_group_wait_ = settings.start_no_group;
  partial_wait_ = settings.start_partial;
  partitioned_wait_ = settings.start_partitioned;
}

void Leader::agree_on_lease(Time now, Member& member, env::Outbox& out) {
  const auto catalog = member.catalog();
  if (catalog->config() == nullptr) return;  // the default may be longer than the configured lease
  const Time wanted = lease_;
  if (wanted != wanted_) {
    wanted_ = wanted;
    wanted_since_ = now;
  }
  if (!lease_request_.none()) {
    const meta::CommandResult* outcome = catalog->outcome_of(lease_request_);
    if (outcome == nullptr && member.proposing(lease_request_)) return;
    if (outcome != nullptr) cap_ = kNever;  // applied: the catalog has it, and no earlier proposal can follow
    lease_request_ = {};
  }
  const Time longest = catalog->longest_lease();
  const Time over = std::max(wanted_since_, since_ + 2 * limits::kMetaElection) + longest + longest / 10;
  const bool longer = wanted > std::min(longest, cap_);
  if (!longer && wanted == longest) return;
  if (!longer && now < over) {
    out.wake_at(over);
    return;
  }
  if (longer) NDB_PROBE("meta.longer_lease");
  if (!longer) NDB_PROBE("meta.shorter_lease");
  if (!longer) cap_ = wanted;
  meta::Command c;
  c.body = meta::AllowLease{static_cast<std::uint32_t>(wanted / kMillisecond), number_};
  lease_request_ = member.propose(now, std::move(c));
}

// No leader's answer lets the node serve after that time. The node's peers see to their own grants.
Time Leader::may_read_until(const Member& member, const meta::Node& node, const Watch& w) const {
  if (member.catalog()->feature_level < wire::kLevelWithReadLeases) return 0;
  // A joining node serves nothing, unless an entry ahead of the verdict puts it in sync.
  const bool all_is_applied = member.log().last_applied() == member.log().last_index() && !member.late();
  if (node.state == meta::NodeState::joining && all_is_applied) return 0;
  return w.knows_leader ? w.read_lease_end : std::max(w.read_lease_end, earlier_reads_end_);
}

}  // namespace ndb::control
