// A file without a name in the server's tmpdir, for the changes that exceed the memory of a feed.
#pragma once
#include "server.h"

#include "feed/spool.h"
#include "os/files.h"

namespace ndb::mariadb {

class SpillFile final : public feed::SpillSpace {
 public:
  SpillFile() : SpillSpace(kMemoryBytes) {}

 private:
  static constexpr std::size_t kMemoryBytes = 8 << 20;

  Failure write(std::uint64_t offset, Bytes bytes) override;
  Failure read(std::uint64_t offset, char* to, std::size_t bytes) override;
  void discard(std::uint64_t offset, std::size_t bytes) override;

  os::Fd file_;
  std::string path_;
};

}  // namespace ndb::mariadb
