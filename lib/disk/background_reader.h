// Reads one piece of a file at a time on a thread of its own, so that neither a machine nor a writer waits for it. It
// bypasses the page cache, like the writers of these files (direct_file.h).
#pragma once
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "base/bytes.h"
#include "base/errors.h"
#include "os/file_key.h"

namespace ndb::os {

class BackgroundReader {
 public:
  // `done` is called on the thread. REQUIRES: the previous read has called its own.
  void read(std::string path, std::uint64_t offset, std::size_t bytes, std::function<void()> done);
  // After `done`, until the next read. There are fewer bytes at the end of the file.
  const Result<Bytes>& result() const { return result_; }
  std::uint64_t file_bytes() const { return file_bytes_; }
  std::shared_ptr<const FileKey> key;  // of the files, if they are encrypted

 private:
  Result<Bytes> read_now(const std::string& path, std::uint64_t offset, std::size_t bytes);

  std::vector<char> buffer_;
  Result<Bytes> result_{Bytes()};
  std::uint64_t file_bytes_ = 0;
  std::jthread thread_;
};

}  // namespace ndb::os
