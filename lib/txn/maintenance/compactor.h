// Gives back the memory that deleted rows have left scattered over pages, in the background and in bounded steps.
//
// A page holds slots of one size, and does not know who owns them. So a *pass* has three phases:
//
//   clearing   replicas that have dropped buckets sweep their trees, and free those rows (engine/ordered_indexes.h)
//   choosing   the emptiest pages of each size are drained, as many as the free slots of the others can take in; so are
//              the highest pages, if lower ones are free, so that whole chunks of memory go back to the system
//   sweeping   every replica moves its rows, hash segments and tree nodes out of such pages, and shrinks sparse indexes
//
// A page is free when its last slot has moved. Nothing that outlasts a step refers to a slot, except locks: cursors of
// scans, checkpoints, fills and moves are hashes or sort keys. So locked rows stay, for a later pass, and nobody else
// notices. Each replica compacts on its own; nothing is logged.
//
// A pass begins when a sixteenth of the used memory could be freed, or much less when memory is nearly full, or when
// an index is sparse, or on request. While memory is plentiful, it waits up to 10 s for a wave of deletions to end. A
// step takes about 0.1 ms beside clients.
#pragma once
#include <optional>
#include <utility>

#include "engine/compaction.h"
#include "txn/client_activity.h"
#include "txn/context.h"
#include "txn/replicas.h"

namespace ndb::txn {

class Compactor {
 public:
  Compactor(Context& context, Replicas& replicas) : context_(context), replicas_(replicas), slab_(replicas.slab()) {}

  void watch();  // now and then: begins a pass if one is worthwhile
  void step();   // does nothing before wake()
  Time wake() const { return next_step_; }
  // A replay of the redo log is faster than any background. True: it has to wait, and this step was used instead.
  bool make_room();
  // OPTIMIZE TABLE: a whole pass, however little it gains, as soon as the present one has ended. Returns its ticket.
  std::uint64_t request_pass();
  void catalog_changed();  // the end of a reorganisation that has taken many rows away requests passes
  // Also true for the ticket of an earlier process.
  bool has_passed(std::uint64_t ticket) const { return ended_ >= std::min(ticket, requested_); }

 private:
  enum class Phase : std::uint8_t { idle, clearing, choosing, sweeping };

  bool awaits_deletions();
  std::uint64_t unused_bytes() const { return slab_.reclaimable_bytes() + slab_.stale_bytes(); }
  bool is_scattered();
  bool gains(std::uint64_t bytes);
  bool memory_is_short() const;
  void begin(bool drains);
  void advance();
  void begin_choosing();
  void choose(const store::Compaction& compaction);
  void sweep(const store::Compaction& compaction);

  Context& context_;
  Replicas& replicas_;
  store::Slab& slab_;
  ClientActivity clients_{context_};
  Phase phase_ = Phase::idle;
  std::uint64_t ended_ = 0, requested_ = 0;  // numbers of passes
  Time next_step_ = kNever;
  Time next_survey_ = 0;
  std::optional<std::uint64_t> frees_before_job_;           // while a reorganisation runs
  std::tuple<std::uint64_t, std::uint64_t, bool> watched_;  // frees, used bytes and shortage, at the last watch()
  std::uint64_t surveyed_frees_ = 0;                        // Slab::frees() that the last pass has seen, or made itself
  std::uint64_t reclaimable_ = 0;                           // bytes, at the last watch()
  Time deleting_since_ = kNever, deleted_at_ = 0;
  std::uint64_t left_bytes_ = 0;  // that it could not free
  std::uint64_t scattered_ = 0;   // bytes of free pages that it could not give back
  bool evacuates_ = false;        // it empties the highest chunks
  bool drains_ = false;           // else the pass is for sparse indexes only
  unsigned quarters_ = 0;         // choosing: pages that are filled up to so many
  std::uint32_t page_ = 0;
  FragmentRef next_replica_;  // sweeping
  std::optional<FragmentRef> replica_;
  store::CompactionPlace place_;
};

}  // namespace ndb::txn
