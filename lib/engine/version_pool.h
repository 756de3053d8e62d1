// The old versions of all fragments of a worker (old_versions.h), within one budget of memory beside DataMemory.
//
// A writer neither waits nor fails for a reader: when the budget is used up, the oldest reader that holds versions
// loses them. Versions that nobody needs any more are freed a few at a time. One thread.
#pragma once
#include <cstdint>
#include <deque>
#include <list>

#include "engine/old_versions.h"

namespace ndb::store {

class VersionPool;

// What a fragment holds while it has readers.
struct KeptVersions {
  KeptVersions(VersionPool& p, const RowShape& shape, std::uint64_t& used_bytes)
      : pool(p), versions(shape, used_bytes) {}
  VersionPool& pool;
  OldVersions versions;
  bool listed = false;  // as one that may have versions to free
  std::list<KeptVersions>::iterator self;
};

class VersionPool {
 public:
  explicit VersionPool(std::uint64_t budget_bytes = 0) : budget_bytes_(budget_bytes) {}
  VersionPool(const VersionPool&) = delete;
  VersionPool& operator=(const VersionPool&) = delete;

  void set_budget(std::uint64_t bytes) { budget_bytes_ = bytes; }
  std::uint64_t used_bytes() const { return used_bytes_; }

  // ---- for fragments
  KeptVersions& make(const RowShape& shape);
  std::uint64_t next_ticket() { return tickets_++; }
  // A reader has left. If it was the last one, `kept` must not be used again.
  void reader_left(KeptVersions& kept);
  // After a change: frees about as much as that change has exceeded the budget by.
  void keep_within_budget();

  // ---- in the background
  bool has_garbage() const { return !garbage_.empty(); }
  bool free_one();  // false: there was no garbage

 private:
  const OldVersions::Registration* oldest_holder() const;

  std::uint64_t budget_bytes_;
  std::uint64_t used_bytes_ = 0;
  std::uint64_t tickets_ = 0;
  std::list<KeptVersions> all_;
  std::deque<KeptVersions*> garbage_;
};

}  // namespace ndb::store
