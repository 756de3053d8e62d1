// The committed changes of a worker's fragments, in the order in which they were committed there. A backup reads them
// here, at its own pace.
//
// The log is bounded: when it is full it drops its oldest entries, and a reader that has not read them finds them gone.
// So no reader delays a writer. Without readers it records nothing.
//
// Costs: a copy of each change while there is a reader.
#pragma once
#include <cstddef>
#include <cstdint>
#include <deque>

#include "feed/changes.h"

namespace ndb::feed {

class ChangeLog {
 public:
  explicit ChangeLog(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // A reader begins with the next entry. Positions count bytes and only grow.
  std::uint64_t open() {
    readers_++;
    return end();
  }
  void close();
  bool read_by_any() const { return readers_ != 0; }

  // Sets the head's number of bytes.
  void add(EntryHead head, Bytes changes);

  std::uint64_t begin() const { return chunks_.empty() ? end_ : chunks_.front().begin; }
  std::uint64_t end() const { return end_; }
  // Whole entries from `position` on: about bytes_max of them, at least one; empty at the end. Valid until the next
  // call of add(). REQUIRES: begin() <= position <= end(), between two entries.
  Bytes read(std::uint64_t position, std::size_t bytes_max) const;

 private:
  struct Chunk {
    std::uint64_t begin = 0;
    Writer bytes;
  };
  static constexpr std::size_t kChunkBytes = std::size_t{256} << 10;  // a chunk of this size is closed

  const std::size_t bytes_max_;
  std::deque<Chunk> chunks_;
  std::uint64_t end_ = 0;
  unsigned readers_ = 0;
};

}  // namespace ndb::feed
