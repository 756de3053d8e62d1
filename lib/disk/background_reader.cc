#include "disk/background_reader.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "disk/direct_file.h"
#include "os/files.h"

namespace ndb::os {

void BackgroundReader::read(std::string path, std::uint64_t offset, std::size_t bytes, std::function<void()> done) {
  thread_ = std::jthread([=, this] {
    result_ = read_now(path, offset, bytes);
    done();
  });
}

Result<Bytes> BackgroundReader::read_now(const std::string& path, std::uint64_t offset, std::size_t bytes) {
  constexpr std::size_t kBlock = DirectAppender::kBlock;
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat s {};
  if (!file || ::fstat(file.get(), &s) != 0) return os_failure("open", path, errno);
  file_bytes_ = static_cast<std::uint64_t>(s.st_size);
  DirectAppender::use(file.get());
  const std::size_t skip = offset % kBlock, whole = (skip + bytes + kBlock - 1) / kBlock * kBlock;
  if (buffer_.size() < whole + kBlock) buffer_.resize(whole + kBlock);
  char* aligned = buffer_.data() + (kBlock - reinterpret_cast<std::uintptr_t>(buffer_.data()) % kBlock);
  const ssize_t n = TEMP_FAILURE_RETRY(::pread(file.get(), aligned, whole, static_cast<off_t>(offset - skip)));
  if (n < 0) return os_failure("read", path, errno);
  if (key) key->decrypt(path, offset - skip, aligned, static_cast<std::size_t>(n));
  const Bytes got(aligned, static_cast<std::size_t>(n));
  return got.substr(std::min(skip, got.size()), bytes);
}

}  // namespace ndb::os
