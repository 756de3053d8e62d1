// Rows that move between fragments: what a reorganisation (lib/reorg) needs of the worker that owns them. The usual
// rules apply: a row is accessed under its lock, and changes travel in the stream.
#pragma once
#include <functional>
#include <span>
#include <vector>

#include "txn/context.h"
#include "txn/commit/participant.h"
#include "txn/redo/redo_space.h"
#include "txn/replicas.h"
#include "txn/replication/replication.h"

namespace ndb::txn {

class RowMoves {
 public:
  RowMoves(Context& context, Replicas& replicas, RedoSpace& space, Replication& replication, Participant& participant);

  // ---- the old fragment
  struct Taken {               // a batch of share-locked rows
    std::uint32_t branch = 0;  // holds the locks; 0 = nothing was taken
    std::uint64_t next = 0;    // cursor for the next batch, store::kScanEnd = done
    std::uint32_t rows = 0;
    std::uint32_t waiting = 0;  // rows locked by transactions: each is delivered through row_locked
    bool again = false;         // nothing was taken, try this cursor again later
  };
  // Share-locks and copies those committed rows of the next range whose bucket moves to one of `to` (ascending).
  // Appends them to `w` as changes.
  Taken take(FragmentRef from, std::span<const FragmentId> to, std::uint64_t cursor, std::size_t rows_max, Writer& w);
  void release(std::uint32_t branch) { participant_.release_rows(branch); }
  bool lock(FragmentRef ref, Bytes key, std::uint64_t hash);
  // The row is share-locked by `branch` (release), or gone (empty image); !ok: time-out or lost, try again.
  std::function<void(FragmentRef, std::uint32_t branch, bool ok, Bytes image, Bytes key, std::uint64_t hash)>
      row_locked;
  // Appends the removal of those rows of the next range that now belong to another fragment. Returns the next cursor.
  std::uint64_t drop(FragmentRef from, std::uint64_t cursor, std::size_t rows_max, std::uint32_t* dropped, bool* busy);
  static void drop_buckets(Replica& r, Bytes record_body);  // at each replica, when the record is committed
  // The outcomes that it remembers (txn/outcomes.h), a part at a time, for the fragment that receives its rows.
  std::uint64_t outcomes(FragmentRef from, std::uint64_t session, Writer& w) const;
  void end_of_outcomes(FragmentRef from, FragmentId to, Writer& w) const;

  // ---- the new fragment: appends to its stream; row_moved(tag, ok) is called when the record is committed
  Error put(FragmentRef to, Bytes changes, std::uint64_t tag);
  Error check_headroom(FragmentRef to, std::size_t bytes);  // reorg::RowAccess
  Error put_outcomes(FragmentRef to, Bytes outcomes, std::uint64_t tag);
  std::function<void(FragmentRef, std::uint64_t tag, bool ok)> row_moved;
  void record_ended(FragmentRef ref, std::uint64_t tag, bool committed) const {
    if (row_moved) row_moved(ref, tag, committed);
  }

  // ---- comparing both
  // Delays writes to buckets [from, to) by transactions that hold no rows here yet, until the next call (from = to:
  // delays none). True when no commit is under way in these buckets.
  bool freeze(FragmentRef ref, std::uint16_t from, std::uint16_t to);
  bool quiet(FragmentRef ref, std::uint16_t from, std::uint16_t to) const;    // no commit is under way in these buckets
  bool is_primary(FragmentRef ref) const { return primary(ref) != nullptr; }  // and serves
  Sequence appended(FragmentRef ref) const;  // the last record of its stream; 0 = not its primary
  bool visible(FragmentRef ref, Sequence upto) const;
  bool caught_up(FragmentRef ref) const { return visible(ref, appended(ref)); }

 private:
  Replica* primary(FragmentRef ref) const {
    Replica* r = replicas_.find(ref);
    return r != nullptr && r->role == Role::primary ? r : nullptr;
  }
  Error lack_of_memory() const { return replicas_.is_freeing() ? Error::not_ready : Error::memory_full; }
  std::uint64_t find_rows(Replica& r, std::uint64_t cursor, std::size_t rows_max);
  void name_buckets(const Replica& r, const store::HashRange& hashes);
  void name_keys(const Replica& r);

  Context& context_;
  Replicas& replicas_;
  RedoSpace& space_;
  Replication& replication_;
  Participant& participant_;
  std::vector<store::RowRef> found_;         // scratch
  Writer removals_;                          // scratch
  store::BucketSet foreign_;                 // the buckets of other fragments,
  std::pair<FragmentRef, View> foreign_to_;  // for this one in this view
};

}  // namespace ndb::txn
