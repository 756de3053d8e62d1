// Reads through io_uring (docs/decisions/0036-liburing.md). One thread submits and collects them, without waiting.
// A thread of the ring's own only calls `wake` when a read has ended that the first one has not collected.
#pragma once
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <thread>

#include "os/files.h"

struct io_uring;

namespace ndb::os {

class ReadRing {
 public:
  static constexpr unsigned kReadsMax = 256;  // under way

  static std::unique_ptr<ReadRing> open(std::function<void()> wake);  // null: the system has none, or forbids it
  ~ReadRing();                                                        // waits for the reads under way
  ReadRing(const ReadRing&) = delete;
  ReadRing& operator=(const ReadRing&) = delete;

  bool read(int fd, char* to, std::size_t bytes, std::uint64_t offset, void* request);  // false: it is full
  void submit();
  void* take(int* result);  // null: none has ended. The result is that of pread(), or -errno.

 private:
  ReadRing();

  std::unique_ptr<io_uring> ring_;
  Fd ended_;  // an eventfd
  std::function<void()> wake_;
  unsigned under_way_ = 0;
  std::atomic<bool> ending_{false};
  std::thread thread_;
};

}  // namespace ndb::os
