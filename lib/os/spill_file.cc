#include "os/spill_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>

namespace ndb::os {

Failure SpillFile::write(std::uint64_t offset, Bytes bytes) {
  if (!file_) {
    path_ = directory_ + "/ndb-feed-XXXXXX";
    file_ = Fd(::mkostemp(path_.data(), O_CLOEXEC));
    if (!file_) return os_failure("create", path_, errno);
    if (Failure failure = remove_file(path_)) return failure;
  }
  if (::lseek(file_.get(), static_cast<off_t>(offset), SEEK_SET) < 0) return os_failure("write", path_, errno);
  return write_all(file_.get(), bytes, path_);
}

Failure SpillFile::read(std::uint64_t offset, char* to, std::size_t bytes) {
  const ssize_t got = ::pread(file_.get(), to, bytes, static_cast<off_t>(offset));
  if (got == static_cast<ssize_t>(bytes)) return {};
  return os_failure("read", path_, got < 0 ? errno : EIO);
}

// A file system without holes keeps the blocks, which later bytes use again.
void SpillFile::discard(std::uint64_t offset, std::size_t bytes) {
  (void)::fallocate(file_.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, static_cast<off_t>(offset),
                    static_cast<off_t>(bytes));
}

}  // namespace ndb::os
