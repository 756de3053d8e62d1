// The read lease of a data node (docs/internals/PROTOCOL.md, "Read leases"), and the messages by which the other
// members of its node group renew it while the leader does not.
#pragma once
#include <algorithm>

#include "wire/records.h"

namespace ndb::wire {

inline constexpr std::uint8_t kLevelWithReadLeases = 13;

inline constexpr Time kReadLease = 250 * kMillisecond;

// The read lease that comes with a leader's lease of this length.
constexpr Time read_lease_of(Time lease) { return std::min(lease, kReadLease); }
// For how long the grantor of a lease has to respect it. Clocks run up to a tenth apart.
constexpr Time with_drift(Time lease) { return lease + (lease / 10); }

template <Type type>
struct ReadLeaseMessage {
  static constexpr Type kType = type;
  Time sent = 0;                  // of the request, by its sender's clock; the lease runs from here
  std::uint32_t incarnation = 0;  // of this message's sender
  NDB_FIELDS(sent, incarnation)
};
using ReadLeaseRequest = ReadLeaseMessage<Type{195}>;
using ReadLeaseGrant = ReadLeaseMessage<Type{196}>;

}  // namespace ndb::wire
