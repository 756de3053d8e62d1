// The message client_heartbeat, which begins and renews the lease of a client's link (docs/internals/PROTOCOL.md,
// section 5). From a client, it promises the next one within its interval. From a data node, it asks for another
// interval.
#pragma once
#include <optional>

#include "wire/messages.h"

namespace ndb::wire {

inline constexpr int kIntervalsInLease = 4;
// The lowest value of HeartbeatIntervalDbApi, and the one that both ends assume until they know the real one.
inline constexpr Time kClientIntervalMin = 100 * kMillisecond;
inline constexpr Time kClientIntervalDefault = 1500 * kMillisecond;

inline void write_client_heartbeat(Writer& w, WorkerId to, Time interval) {
  const auto interval_ms = static_cast<std::uint32_t>(interval / kMillisecond);
  save(add_message(w, Type::client_heartbeat, to, 0, sizeof interval_ms), interval_ms);
}

// Its interval, unless the message is malformed.
inline std::optional<Time> read_client_heartbeat(Bytes body) {
  Reader r(body);
  const Time interval = Time{r.u32()} * kMillisecond;
  if (r.bad() || interval < kClientIntervalMin) return std::nullopt;
  return interval;
}

}  // namespace ndb::wire
