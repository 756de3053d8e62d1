// How much memory a data node lets its rows take: DataMemory, unless the host cannot give that much.
//
// Memory is taken only when rows need it, so a DataMemory above the host's does no harm until the node fills up. Then
// the system would kill it, and its peers with it, which hold the same rows. So such a node starts, says so, and
// refuses new rows shortly before the host's limit. It loads and fetches its rows without that bound: they fitted once.
#pragma once
#include <algorithm>
#include <cstdint>
#include <string>

#include "base/text.h"

namespace ndb::node {

class MemoryBudget {
 public:
  enum class Stage : std::uint8_t { waiting, loading, serving };

  // The budget, in bytes. Once the node is admitted, a lower DataMemory does not reduce it. `host_bytes` 0: unknown.
  std::uint64_t update(std::uint64_t data_memory, std::uint64_t host_bytes, Stage stage) {
    if (stage == Stage::waiting) granted_ = 0;
    warning_.clear();
    if (host_bytes == 0 || data_memory <= host_bytes) return granted_ = std::max(granted_, data_memory);
    const std::uint64_t reserve = std::min(host_bytes / 2, kProcessBytes + host_bytes / kBuffersShare);
    const std::uint64_t usable = std::max(granted_, host_bytes - reserve);
    warning_ = fmt::format(
        "DataMemory is {} MiB, but its host or cgroup has only {} MiB of memory, so it refuses rows beyond {} MiB; "
        "lower DataMemory",
        data_memory >> 20, host_bytes >> 20, usable >> 20);
    if (stage != Stage::serving) return data_memory;
    return granted_ = usable;
  }
  const std::string& warning() const { return warning_; }  // empty: DataMemory fits

 private:
  // What the process needs besides rows: a fixed part, and a part that grows with them.
  static constexpr std::uint64_t kProcessBytes = std::uint64_t{64} << 20, kBuffersShare = 16;

  std::uint64_t granted_ = 0;
  std::string warning_;
};

}  // namespace ndb::node
