// Values of Heartbeat::doing that tools recognise.
#pragma once

namespace ndb::wire {

inline constexpr const char* kDiskHangs =
    "its disk does not answer: no commit of the cluster becomes durable until it does, or the node is stopped";

}  // namespace ndb::wire
