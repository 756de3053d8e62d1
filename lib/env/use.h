// What an environment measures for its machine to report. In the simulator, all of it stays 0.
#pragma once
#include <cstdint>

#include "base/fields.h"

namespace ndb::env {

// Since the start of the thread.
struct ThreadUse {
  std::uint64_t id = 0;  // the system's
  std::uint64_t user_us = 0, system_us = 0, minor_faults = 0, major_faults = 0, sleeps = 0, preemptions = 0;
  std::uint64_t rounds = 0, steps = 0;
  NDB_FIELDS(id, user_us, system_us, minor_faults, major_faults, sleeps, preemptions, rounds, steps)
};

struct LinkUse {
  std::uint64_t sent_bytes = 0, received_bytes = 0;
  std::uint64_t slowdowns = 0;  // times that its socket was full
  std::uint64_t overloads = 0;  // times that its backlog has passed limits::kFrameBytesFull
  NDB_FIELDS(sent_bytes, received_bytes, slowdowns, overloads)

  void add(const LinkUse& other) {
    sent_bytes += other.sent_bytes;
    received_bytes += other.received_bytes;
    slowdowns += other.slowdowns;
    overloads += other.overloads;
  }
};

}  // namespace ndb::env
