// Bytes that move to a temporary file when they outgrow a budget of memory.
#pragma once
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/errors.h"

namespace ndb::feed {

// The budget and the file that several spools share. After a failure, their readers end early.
class SpillSpace {
 public:
  explicit SpillSpace(std::size_t memory_bytes) : memory_bytes_(memory_bytes) {}
  virtual ~SpillSpace() = default;
  std::size_t memory_bytes() const { return memory_bytes_; }
  const Failure& failure() const { return failure_; }

 private:
  friend class Spool;
  friend class SpoolReader;
  virtual Failure write(std::uint64_t offset, Bytes bytes) = 0;
  virtual Failure read(std::uint64_t offset, char* to, std::size_t bytes) = 0;
  virtual void discard(std::uint64_t offset, std::size_t bytes) = 0;

  const std::size_t memory_bytes_;
  std::size_t resident_bytes_ = 0, extents_ = 0;
  std::uint64_t end_ = 0;
  Failure failure_;
};

class Spool {
 public:
  explicit Spool(SpillSpace* space = nullptr) : space_(space) {}  // null: it stays in memory
  Spool(Spool&& other) noexcept { *this = std::move(other); }
  Spool& operator=(Spool&& other) noexcept;
  ~Spool() { clear(); }

  void append(Bytes bytes);
  void append_record(Bytes bytes);  // with its length
  void settle();                    // nothing follows soon, so even a few bytes leave a full memory
  void clear();
  std::uint64_t size() const { return spilled_bytes_ + tail_.size(); }
  bool has_spilled() const { return spilled_bytes_ != 0; }
  Bytes view() const { return tail_.view(); }  // REQUIRES: !has_spilled()

 private:
  friend class SpoolReader;
  struct Extent {
    std::uint64_t offset;
    std::size_t bytes;
  };
  SpillSpace* space_ = nullptr;
  std::vector<Extent> extents_;
  std::uint64_t spilled_bytes_ = 0;
  Writer tail_;
};

// The spool must not change meanwhile. Results are valid until the next call, and shorter only at the end.
class SpoolReader {
 public:
  explicit SpoolReader(const Spool& spool) : spool_(&spool) {}
  Bytes peek(std::size_t bytes);
  Bytes take(std::size_t bytes);
  bool take_record(Bytes* record);

 private:
  bool fetch();

  const Spool* spool_;
  std::size_t extent_ = 0, within_ = 0;  // what to fetch next; the tail follows the last extent
  std::string buffer_;
  std::size_t at_ = 0;
};

}  // namespace ndb::feed
