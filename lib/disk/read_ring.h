// Reads through io_uring (docs/decisions/0036-liburing.md). One thread submits and collects them, without waiting.
#pragma once
#include <cstdint>
#include <memory>
#include <vector>

struct io_uring;

namespace ndb::os {

class ReadRing {
 public:
  static constexpr unsigned kReadsMax = 256;  // under way

  static std::unique_ptr<ReadRing> open();  // null: the system has none, or forbids it
  ~ReadRing();                              // waits for the reads under way
  ReadRing(const ReadRing&) = delete;
  ReadRing& operator=(const ReadRing&) = delete;

  int fd() const;                                                                       // gets input when a read ends
  bool read(int fd, char* to, std::size_t bytes, std::uint64_t offset, void* request);  // false: it takes no more
  // Returns the requests that the system has refused, for the caller to read otherwise. The ring then takes no more.
  [[nodiscard]] std::vector<void*> submit();
  void* take(int* result);  // null: none has ended. The result is that of pread(), or -errno.

 private:
  ReadRing();
  void enter();

  std::unique_ptr<io_uring> ring_;
  std::vector<void*> queued_;  // requests that the kernel has not taken yet
  unsigned under_way_ = 0;
  bool refused_ = false;
};

}  // namespace ndb::os
