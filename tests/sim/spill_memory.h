// A SpillSpace without a real file.
#pragma once
#include <map>

#include "feed/spool.h"

namespace ndb::simtest {

class SpillMemory final : public feed::SpillSpace {
 public:
  using SpillSpace::SpillSpace;
  bool is_in_use() const { return !file_.empty(); }
  bool is_full = false;

 private:
  Failure write(std::uint64_t offset, Bytes bytes) override {
    if (is_full) return {Error::os_failed, "the disk is full"};
    file_[offset] = bytes;
    return {};
  }
  Failure read(std::uint64_t offset, char* to, std::size_t bytes) override {
    const auto& [begin, extent] = *std::prev(file_.upper_bound(offset));
    NDB_CHECK(extent.copy(to, bytes, offset - begin) == bytes);
    return {};
  }
  void discard(std::uint64_t offset, std::size_t) override { file_.erase(offset); }

  std::map<std::uint64_t, std::string> file_;
};

}  // namespace ndb::simtest
