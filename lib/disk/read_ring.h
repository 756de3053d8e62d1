// Reads through io_uring (docs/decisions/0036-liburing.md). One thread submits and collects them, without waiting.
#pragma once
#include <cstdint>
#include <memory>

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
  bool read(int fd, char* to, std::size_t bytes, std::uint64_t offset, void* request);  // false: it is full
  void submit();
  void* take(int* result);  // null: none has ended. The result is that of pread(), or -errno.

 private:
  ReadRing();

  std::unique_ptr<io_uring> ring_;
  unsigned under_way_ = 0;
};

}  // namespace ndb::os
