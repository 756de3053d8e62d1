// Appends to files past the page cache (O_DIRECT): for logs and checkpoints, which are written once and read only at
// the next start. The kernel's copy into fresh pages costs 1 us and more a page of 4 KiB; this costs a copy into a
// reused buffer.
//
// The device gets whole blocks of 4 KiB: the last one is kept, and written again with the bytes that follow; behind the
// end it holds zeros. A file system without O_DIRECT gets ordinary writes. One thread.
#pragma once
#include <cstdint>
#include <memory>

#include "base/bytes.h"
#include "os/file_key.h"

namespace ndb::os {

class DirectAppender {
 public:
  static constexpr std::size_t kBlock = 4096;
  static constexpr std::size_t kBufferBytes = std::size_t{1} << 20;

  DirectAppender();
  // From now on `fd` is written by DirectAppenders only, and may become as large as a multiple of kBlock.
  static void use(int fd);
  // At `offset`: the end of the last write, or any other place; then the bytes before it in its block are read first.
  // 0, or errno; after an error the content of the range of `bytes` is undefined.
  int append(int fd, std::uint64_t offset, Bytes bytes, const FileKey* key = nullptr, const std::string& path = {});

 private:
  struct Free {
    void operator()(char* p) const;
  };
  int begin(int fd, std::uint64_t offset);

  std::unique_ptr<char, Free> buffer_, sealed_;
  int fd_ = -1;
  std::uint64_t base_ = 0;  // of the buffer in the file, a multiple of kBlock
  std::size_t used_ = 0;
};

// Turns O_DIRECT off. False: it was not in use, so it cannot be the reason for an error.
bool leave_direct(int fd);
// 0, or errno. `n` and `offset` are multiples of a block.
int write_blocks(int fd, const char* p, std::size_t n, std::uint64_t offset);

// Reads at most `max` bytes into the buffer. `key`: null, unless the file is encrypted.
Result<Bytes> read_piece(const FileKey* key, int fd, const std::string& path, std::uint64_t offset, std::size_t max,
                         std::string* buffer);

// Bytes from here on that were reserved and never written, which read as zeros; 0 = some were written, or it is
// unknown.
std::size_t hole_at(int fd, std::uint64_t offset, std::size_t max);

}  // namespace ndb::os
