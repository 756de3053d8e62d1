// How fast a data node's disk is, and what the leader makes of that (control/slow_disks.h).
#pragma once
#include <cstdint>

#include "wire/records.h"

namespace ndb::wire {

inline constexpr std::uint8_t kLevelWithSlowDisks = 13;

inline constexpr Time kDiskSpeedBeat = kSecond;
inline constexpr Time kSlowSync = 20 * kMillisecond;  // a faster disk is never slow, whatever its peers do

// From a data node to the management servers and the leader.
struct DiskSpeed {
  static constexpr Type kType{210};
  std::uint32_t incarnation = 0;
  std::uint32_t sync_us = 0;  // the mean of its slowest worker's latest syncs; 0 = unknown
  bool is_sound = false;      // it is not stopping, and its disk is neither full nor late
  bool has_left = false;      // for its slow disk
  NDB_FIELDS(incarnation, sync_us, is_sound, has_left)
};

// The leader's answer.
struct DiskVerdict {
  static constexpr Type kType{211};
  bool is_slow = false;
  bool must_be_out = false;  // its group has a better copy
  NodeId peer = 0;           // with which it was compared
  std::uint32_t peer_sync_us = 0;
  bool must_probe = false;  // some disk seems slow, so idle ones need fresh figures for the comparison
  NDB_FIELDS(is_slow, must_be_out, peer, peer_sync_us, must_probe)
};

}  // namespace ndb::wire
