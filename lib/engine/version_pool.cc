#include "engine/version_pool.h"

#include <utility>

#include "base/probe.h"
#include "base/work.h"

namespace ndb::store {

void VersionPool::make(const RowShape& shape, KeptVersions** holder) {
  KeptVersions& kept = all_.emplace_back(*this, shape, snapshots_, used_bytes_);
  kept.self = std::prev(all_.end());
  kept.holder = holder;
  *holder = &kept;
}

void VersionPool::review(KeptVersions& kept) {
  if (snapshots_.empty()) kept.versions.forget_snapshots();
  kept.versions.unpin();
  if (kept.holder != nullptr && kept.versions.oldest() == nullptr && !kept.versions.serves_snapshots())
    *std::exchange(kept.holder, nullptr) = nullptr;
  if (kept.listed) return;
  if (!kept.versions.empty()) {
    kept.listed = true;
    garbage_.push_back(&kept);
  } else if (kept.holder == nullptr) {
    all_.erase(kept.self);
  }
}

OpenSnapshots::Handle VersionPool::fix_snapshot(OpenSnapshots::Handle handle, Epoch epoch) {
  to_review_ = all_.size();
  return snapshots_.fix(handle, epoch);
}

void VersionPool::remove_snapshot(OpenSnapshots::Handle handle) {
  snapshots_.leave(handle);
  to_review_ = all_.size();
}

bool VersionPool::free_one() {
  if (garbage_.empty()) {
    to_review_ = std::min(to_review_, all_.size());
    if (to_review_ == 0) return false;
    to_review_--;
    work::add(1);
    all_.splice(all_.end(), all_, all_.begin());
    review(all_.back());
    return true;
  }
  KeptVersions& kept = *garbage_.front();
  if (kept.versions.free_one()) return true;
  work::add(1);
  garbage_.pop_front();
  kept.listed = false;
  if (kept.holder == nullptr) all_.erase(kept.self);
  return true;
}

// REQUIRES: there are versions, and none is garbage.
void VersionPool::evict_oldest() {
  work::add(all_.size() / 8);
  const OldVersions::Registration* cursor = nullptr;
  bool snapshot_holds = false;
  for (const KeptVersions& kept : all_) {
    if (kept.versions.empty()) continue;
    snapshot_holds = snapshot_holds || kept.versions.held_by_snapshot();
    const OldVersions::Registration* r = kept.versions.held_by_reader() ? kept.versions.oldest() : nullptr;
    if (r != nullptr && (cursor == nullptr || r->ticket < cursor->ticket)) cursor = r;
  }
  if (snapshot_holds && (cursor == nullptr || snapshots_.oldest().ticket < cursor->ticket)) {
    NDB_PROBE("store.snapshot_loses_versions");
    return snapshots_.oldest().holder->evict();
  }
  NDB_PROBE("store.reader_loses_versions");
  NDB_CHECK(cursor != nullptr);
  cursor->reader->lose(OldVersions::Reader::Loss::no_memory);
}

bool VersionPool::give_way() {
  if (used_bytes_ == 0) return false;
  if (!free_one()) evict_oldest();
  return true;
}

void VersionPool::keep_within_budget() {
  constexpr int kTriesMax = 256;  // most of them may only pin a version
  for (int tries = 0; used_bytes_ > budget_bytes_ && tries < kTriesMax; tries++) give_way();
}

}  // namespace ndb::store
