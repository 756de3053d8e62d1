// The newest bytes of a redo log in memory, so that a feed which keeps up causes no reads of the disk. It takes its
// memory at the first read, and gives it back when the log has grown for a while without one.
#pragma once
#include <cstdint>
#include <memory>
#include <string>

#include "base/bytes.h"

namespace ndb::os {

class RecentRedo {
 public:
  explicit RecentRedo(std::size_t capacity) : capacity_(capacity) {}

  void append(std::uint64_t position, Bytes bytes);  // REQUIRES: they follow the last ones
  // False: it lacks some of these bytes.
  bool read(std::uint64_t position, std::size_t bytes, std::string* out);
  bool has_memory() const { return ring_ != nullptr; }

 private:
  static constexpr std::uint64_t kLapsUnreadMax = 4;

  const std::size_t capacity_;
  std::unique_ptr<char[]> ring_;
  std::uint64_t begin_ = 0, end_ = 0;  // the positions that it has
  std::uint64_t end_at_read_ = 0;
};

}  // namespace ndb::os
