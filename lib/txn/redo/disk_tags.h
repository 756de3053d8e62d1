// Tags of requests to a worker's disk: bit 63 set (the metadata log's have it clear), the worker in bits 48..55.
#pragma once
#include <cstdint>

#include "base/ids.h"

namespace ndb::txn {

inline constexpr std::uint64_t kDiskTag = std::uint64_t{1} << 63;
inline WorkerId worker_of_tag(std::uint64_t tag) { return static_cast<WorkerId>(tag >> 48 & 0xff); }

class DiskTags {
 public:
  explicit DiskTags(WorkerId worker) : next_(kDiskTag | std::uint64_t{worker} << 48 | 1) {}
  std::uint64_t take() { return next_++; }

 private:
  std::uint64_t next_;
};

}  // namespace ndb::txn
