// What clients have done in one replica. txn/monitoring/traffic_meter.h counts.
#pragma once
#include <array>
#include <string>

#include "txn/monitoring/index_uses.h"
#include "wire/activity.h"
#include "wire/inspection.h"

namespace ndb::txn {

struct FragmentCounters {
  // By wire::Op. An operation only counts down: `totals` already includes those up to the next sample.
  std::array<std::int16_t, wire::kOperationKinds> until_sample{};
  bool is_active = false;  // in the present period
  wire::ReplicaCounters totals;
  wire::Traffic reported;
  Time written_at = 0;  // the end of the last period with writes
  IndexUses index_uses;

  // The majority vote of Boyer and Moore among the sampled keys of the period.
  struct Vote {
    std::uint64_t hash = 0;
    std::uint32_t samples = 0, lead = 0, hits = 0;
    std::string key;
  } vote;

  wire::ReplicaCounters exact() const {
    wire::ReplicaCounters counters = totals;
    for (std::size_t kind = 0; kind < until_sample.size(); kind++)
      counters.operations[kind] -= static_cast<std::uint64_t>(until_sample[kind]);
    return counters;
  }
};

}  // namespace ndb::txn
