// A file without a name, for the changes that exceed the memory of a feed.
#pragma once
#include "feed/spool.h"
#include "os/files.h"

namespace ndb::os {

class SpillFile final : public feed::SpillSpace {
 public:
  explicit SpillFile(std::string directory) : SpillSpace(kMemoryBytes), directory_(std::move(directory)) {}

 private:
  static constexpr std::size_t kMemoryBytes = 8 << 20;

  Failure write(std::uint64_t offset, Bytes bytes) override;
  Failure read(std::uint64_t offset, char* to, std::size_t bytes) override;
  void discard(std::uint64_t offset, std::size_t bytes) override;

  const std::string directory_;
  Fd file_;
  std::string path_;
};

}  // namespace ndb::os
