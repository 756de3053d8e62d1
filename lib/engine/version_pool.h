// The old versions of all fragments of a worker (old_versions.h), within one budget of memory.
//
// A writer neither waits nor fails for a reader: when the budget is used up, the oldest cursor or snapshot that holds
// versions loses them. Versions that nobody needs any more are freed a few at a time. One thread.
#pragma once
#include <cstdint>
#include <deque>
#include <list>

#include "engine/old_versions.h"

namespace ndb::store {

class VersionPool;

// What a fragment holds while it has readers, and from its first change under a snapshot until none is open.
struct KeptVersions {
  KeptVersions(VersionPool& p, const RowShape& shape, const OpenSnapshots& snapshots, std::uint64_t& used_bytes)
      : pool(p), versions(shape, snapshots, used_bytes) {}
  VersionPool& pool;
  OldVersions versions;
  KeptVersions** holder = nullptr;  // the fragment's pointer to this; null: it is only left to be freed
  bool listed = false;              // as one that may have versions to free
  std::list<KeptVersions>::iterator self;
};

class VersionPool {
 public:
  explicit VersionPool(std::uint64_t budget_bytes = 0) : budget_bytes_(budget_bytes) {}
  VersionPool(const VersionPool&) = delete;
  VersionPool& operator=(const VersionPool&) = delete;

  void set_budget(std::uint64_t bytes) { budget_bytes_ = bytes; }
  std::uint64_t budget_bytes() const { return budget_bytes_; }
  std::uint64_t used_bytes() const { return used_bytes_; }

  // ---- for fragments
  // Sets *holder. The pool resets it when nobody needs these versions any more.
  void make(const RowShape& shape, KeptVersions** holder);
  std::uint64_t next_ticket() { return tickets_++; }
  // A reader or a snapshot has left. If it was the last one, `kept` must not be used again.
  void review(KeptVersions& kept);
  // After a change: frees about as much as that change has exceeded the budget by.
  void keep_within_budget();

  // ---- for snapshots. None of these costs more with more fragments.
  const OpenSnapshots& snapshots() const { return snapshots_; }
  OpenSnapshots::Handle add_snapshot(OpenSnapshots::Holder& holder, Epoch least) {
    return snapshots_.join(holder, next_ticket(), least);
  }
  OpenSnapshots::Handle fix_snapshot(OpenSnapshots::Handle handle, Epoch epoch);
  void remove_snapshot(OpenSnapshots::Handle handle);

  // ---- in the background
  bool has_garbage() const { return !garbage_.empty() || to_review_ != 0; }
  bool free_one();  // false: there was no garbage
  // The same; without garbage, the oldest reader loses its versions. False: there are none.
  bool give_way();

 private:
  void evict_oldest();

  std::uint64_t budget_bytes_;
  std::uint64_t used_bytes_ = 0;
  std::uint64_t tickets_ = 0;
  OpenSnapshots snapshots_;
  std::list<KeptVersions> all_;
  std::size_t to_review_ = 0;  // the first of all_, since a snapshot has left
  std::deque<KeptVersions*> garbage_;
};

}  // namespace ndb::store
