#include "engine/version_pool.h"

#include "base/probe.h"
#include "base/work.h"

namespace ndb::store {

KeptVersions& VersionPool::make(const RowShape& shape) {
  KeptVersions& kept = all_.emplace_back(*this, shape, used_bytes_);
  kept.self = std::prev(all_.end());
  return kept;
}

void VersionPool::reader_left(KeptVersions& kept) {
  if (kept.listed) return;
  if (!kept.versions.empty()) {
    kept.listed = true;
    garbage_.push_back(&kept);
  } else if (kept.versions.oldest() == nullptr) {
    all_.erase(kept.self);
  }
}

bool VersionPool::free_one() {
  if (garbage_.empty()) return false;
  KeptVersions& kept = *garbage_.front();
  if (kept.versions.free_one()) return true;
  work::add(1);
  garbage_.pop_front();
  kept.listed = false;
  if (kept.versions.oldest() == nullptr) all_.erase(kept.self);
  return true;
}

const OldVersions::Registration* VersionPool::oldest_holder() const {
  work::add(all_.size() / 8);
  const OldVersions::Registration* oldest = nullptr;
  for (const KeptVersions& kept : all_) {
    const OldVersions::Registration* r = kept.versions.empty() ? nullptr : kept.versions.oldest();
    if (r != nullptr && (oldest == nullptr || r->ticket < oldest->ticket)) oldest = r;
  }
  return oldest;
}

void VersionPool::keep_within_budget() {
  while (used_bytes_ > budget_bytes_) {
    if (free_one()) continue;
    NDB_PROBE("store.reader_loses_versions");
    const OldVersions::Registration* oldest = oldest_holder();
    NDB_CHECK(oldest != nullptr);
    oldest->reader->lose(OldVersions::Reader::Loss::no_memory);
  }
}

}  // namespace ndb::store
