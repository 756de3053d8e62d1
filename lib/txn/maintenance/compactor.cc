#include "txn/maintenance/compactor.h"

#include <algorithm>

#include "base/probe.h"

namespace ndb::txn {

namespace {
constexpr std::uint64_t kCompactionUnits = 1024;  // of work, in one step
constexpr std::uint64_t kCompactionUnitsSmall = 64;
constexpr Time kCompactionPause = 400 * kMicrosecond;  // between steps, unless memory is short
constexpr Time kSurveyEvery = 2 * kSecond;             // for sparse indexes, and for rows that were locked
constexpr Time kDeletionsAwaited = 10 * kSecond;
constexpr Time kDeletionsPause = 200 * kMillisecond;  // after which they count as ended
constexpr std::uint64_t kGainBytesMin = 4 * limits::kPageBytes;
constexpr std::uint64_t kScatteredBytesMin = 16u << 20;
constexpr std::uint64_t kStepsAlone = 4;  // in one, without clients
constexpr std::uint32_t kPagesTogether = 64;
}  // namespace

bool Compactor::memory_is_short() const { return replicas_.claim().is_short(replicas_.memory_used()); }

// Whether a pass would free so much more than the last one had to leave.
bool Compactor::gains(std::uint64_t bytes) {
  const std::uint64_t reclaimable = unused_bytes();
  left_bytes_ = std::min(left_bytes_, reclaimable);
  return reclaimable - left_bytes_ >= std::max(bytes, kGainBytesMin);
}

bool Compactor::is_scattered() {
  const store::Memory& memory = slab_.memory();
  scattered_ = std::min(scattered_, memory.scattered_bytes());
  return memory.scattered_bytes() - scattered_ >= std::max(memory.used_bytes() / 8, kScatteredBytesMin);
}

// While a table is being emptied, a pass would move rows that are about to go.
bool Compactor::awaits_deletions() {
  const std::uint64_t reclaimable = unused_bytes();
  const std::uint64_t fast = std::max(slab_.memory().used_bytes() / 1024, limits::kPageBytes);
  const bool paused = context_.now - deleted_at_ > kDeletionsPause;
  if (reclaimable >= std::exchange(reclaimable_, reclaimable) + fast) {
    deleted_at_ = context_.now;
    deleting_since_ = std::min(deleting_since_, context_.now);
  } else if (paused) {
    deleting_since_ = kNever;
  }
  return deleting_since_ != kNever && context_.now - deleting_since_ < kDeletionsAwaited && !memory_is_short();
}

void Compactor::watch() {
  if (phase_ != Phase::idle || awaits_deletions()) return;
  const bool survey = context_.now >= next_survey_;
  const std::tuple seen{slab_.frees() + slab_.stale_bytes(), slab_.memory().used_bytes(), memory_is_short()};
  const bool unfinished = left_bytes_ != 0 || slab_.frees() != surveyed_frees_ || slab_.stale_bytes() != 0;
  if (std::exchange(watched_, seen) == seen && !(survey && unfinished)) return;
  const std::uint64_t worthwhile = slab_.memory().used_bytes() / (memory_is_short() ? 256 : 16);
  if (survey) left_bytes_ = 0;
  if (gains(worthwhile) || (survey && is_scattered())) return begin(true);
  if (survey && (slab_.frees() != surveyed_frees_ || slab_.stale_bytes() != 0)) begin(false);
}

bool Compactor::make_room() {
  if (slab_.memory().used_bytes() <= replicas_.claim().left()) return false;
  if (phase_ == Phase::idle && !gains(replicas_.claim().share() / 16)) return false;
  if (phase_ == Phase::idle) begin(true);
  NDB_PROBE("txn.recovery_waits_for_compaction");
  advance();
  context_.continue_soon();
  return true;
}

std::uint64_t Compactor::request_pass() {
  requested_ = std::max(requested_, ended_ + (phase_ == Phase::idle ? 1 : 2));
  if (phase_ == Phase::idle) begin(true);
  return requested_;
}

// Otherwise the old groups would keep half-empty pages and indexes, and stay fuller than the new ones.
void Compactor::catalog_changed() {
  if (context_.catalog->running_job() != nullptr) {
    frees_before_job_ = frees_before_job_.value_or(slab_.frees());
    return;
  }
  if (!frees_before_job_) return;
  const std::uint64_t freed = slab_.frees() - *std::exchange(frees_before_job_, {});
  if (freed <= slab_.memory().used_bytes() / limits::kPageBytes && slab_.stale_bytes() == 0) return;
  requested_ = request_pass() + 1;  // the second one frees the pages in which the first has joined segments
}

void Compactor::begin(bool drains) {
  NDB_CHECK(phase_ == Phase::idle);
  drains_ = drains;
  phase_ = drains ? Phase::clearing : Phase::sweeping;
  surveyed_frees_ = slab_.frees();
  next_replica_ = {};
  next_step_ = context_.now;
}

void Compactor::step() {
  if (context_.now >= next_step_) advance();
}

void Compactor::advance() {
  work::Doing doing("compacting memory");
  const bool small = context_.slice_rows < limits::kSliceRowsMin;  // in tests, few rows play many
  const std::uint64_t units = kCompactionUnits * (clients_.are_active() ? 1 : kStepsAlone);
  const store::Compaction compaction{slab_, work::meter.units + (small ? kCompactionUnitsSmall : units),
                                     replicas_.room_for_indexes(), small, ended_ < requested_};
  const std::uint64_t frees = slab_.frees();
  while (phase_ != Phase::idle && !compaction.over())
    phase_ == Phase::choosing ? choose(compaction) : sweep(compaction);
  surveyed_frees_ += slab_.frees() - frees;
  next_step_ = context_.now + (memory_is_short() ? Context::kPause : kCompactionPause);
  if (phase_ != Phase::idle) return;
  next_step_ = kNever;
  next_survey_ = context_.now + kSurveyEvery;
  left_bytes_ = slab_.draining_bytes();
  if (drains_ && evacuates_) scattered_ = slab_.memory().scattered_bytes();
  if (++ended_ < requested_) begin(true);
}

// A pass that frees much takes the highest pages, however full: it moves a few more rows, and empties whole chunks.
void Compactor::begin_choosing() {
  const store::Memory& memory = slab_.memory();
  const bool frees_chunks = slab_.reclaimable_bytes() >= std::max(memory.used_bytes() / 8, kScatteredBytesMin);
  phase_ = Phase::choosing;
  quarters_ = frees_chunks ? 4 : 1;
  evacuates_ = is_scattered();
  page_ = slab_.pages();
  next_replica_ = {};
}

// From the highest page down. As many pages are free below those that are evacuated as are in use among them.
void Compactor::choose(const store::Compaction& compaction) {
  const std::uint64_t needed = slab_.memory().used_bytes() / limits::kPageBytes + store::Memory::kChunkPages;
  while (page_ > 0 && !compaction.over()) {
    work::add(kPagesTogether / 8);
    for (std::uint32_t n = 0; n < kPagesTogether && page_ > 0; n++) {
      --page_;
      evacuates_&& page_ >= needed ? slab_.evacuate(page_) : slab_.drain(page_, quarters_);
    }
  }
  if (page_ > 0) return;
  page_ = slab_.pages();
  if (++quarters_ > 4) phase_ = Phase::sweeping;
}

void Compactor::sweep(const store::Compaction& compaction) {
  work::add(1);
  if (replica_) {
    Replica* r = replicas_.find(*replica_);
    if (r == nullptr || !r->rows.compact_some(compaction, &place_)) replica_.reset();
    return;
  }
  const bool clears = phase_ == Phase::clearing;
  const Replica* r = clears && slab_.stale_bytes() == 0 ? nullptr : replicas_.next(&next_replica_);
  if (r == nullptr && clears) {
    if (!replicas_.sweep_departed(compaction)) begin_choosing();
    return;
  }
  if (r == nullptr) {
    phase_ = Phase::idle;
    return;
  }
  const bool is_sparse = compaction.may_allocate && r->rows.has_sparse_index();
  const bool moves_rows = !clears && (drains_ || compaction.everything || is_sparse);
  if (!moves_rows && !r->rows.ordered().has_stale()) return;
  replica_ = r->ref;
  place_ = {.hash = moves_rows ? 0 : store::CompactionPlace::kBehindRows};
}

}  // namespace ndb::txn
