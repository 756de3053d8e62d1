// How much memory this process can get before the system kills it.
#pragma once
#include <cstdint>
#include <string>

namespace ndb::os {

// In bytes: the least of the host's memory and the limits of this process's cgroup and its parents, version 1 or 2.
// 0: unknown. `may_swap`: swap space counts, as far as the cgroups allow it. `root`: where /proc and /sys are.
std::uint64_t memory_limit(bool may_swap, const std::string& root = {});

}  // namespace ndb::os
