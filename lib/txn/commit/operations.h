// Executes the operations of branches on the rows of their fragments, under locks. Stored rows do not change before the
// branch commits, except that an insert puts an uncommitted row into the index, where a second insert must see it.
//
// An operation that cannot be completed now answers `pending`, and its branch is parked (LockTable): for a lock, or for
// whatever will call LockTable::wake(). It is then executed again from the beginning, so it must not have changed
// anything before it answers `pending`.
#pragma once
#include "txn/branch.h"
#include "txn/context.h"
#include "txn/locks/range_locks.h"
#include "txn/pool.h"
#include "txn/redo/redo_space.h"
#include "txn/replicas.h"
#include "txn/slice.h"

namespace ndb::txn {

enum class Progress : std::uint8_t {
  done,
  pending,
  unfinished,  // its slice is over
  failed,
  stopped,  // only in an attempt: it would wait for a lock, or fail
};

struct RequestedWrite {
  wire::Operation op;
  Bytes key, payload;
};

class Operations {
 public:
  Operations(Context& context, Replicas& replicas, const RedoSpace& space, Pool<Branch>& branches, LockTable& locks,
             RangeLocks& ranges)
      : context_(context), replicas_(replicas), space_(space), branches_(branches), locks_(locks), ranges_(ranges) {}

  // The result, or the error, is appended to the branch's results.
  Progress execute(std::uint32_t id, const wire::Operation& op, Bytes key, Bytes payload);

  Progress refuse(std::uint32_t id, const wire::Operation& op);  // one that waits for a lock, with Branch::refusal
  // Undoes the changes that Branch::steps asks for, and keeps the locks. False: the slice is over; call it again.
  bool roll_back(std::uint32_t id, Slice& slice);

  void discard_changes(std::uint32_t id);  // all at once; it keeps the locks, but no operation relies on them any more

  // ---- attempts (coordinator_order.cc)
  void begin_attempt(std::uint32_t id);
  Progress attempt(std::uint32_t id, wire::Operation op, Bytes key, Bytes payload);  // instead of execute()
  // Undoes the operations behind Attempt::kept, and releases their locks. False: the slice is over; call it again.
  bool retract(std::uint32_t id, Slice& slice);

  // ---- the end of a branch
  // Makes the branch's changes visible and releases its locks. False: the slice is over; call it again.
  bool apply(std::uint32_t id, Sequence sequence, Slice slice);
  // Releases its locks and removes its uncommitted rows. False: the same.
  bool undo(std::uint32_t id, Slice slice);
  // Stores a row that arrives from another fragment beneath the uncommitted change of a branch. False: none holds it.
  bool put_under_writer(Replica& r, const ChangeView& c, Bytes key, Sequence sequence);

  // ---- the straight path
  // Completes `w`, and finds its row (0 = it is new). False: the write needs execute().
  bool plan_straight(const Replica& r, const RequestedWrite& write, store::SingleWrite* w, store::RowRef* row);
  bool lock_straight(std::uint32_t id, const store::SingleWrite& w,
                     store::RowRef row);  // false: memory or locks are full
  void apply_straight(std::uint32_t id, Bytes image, Sequence sequence);

  // Writes to buckets [from, to) by branches that hold no rows yet are pending until the next call.
  void freeze(Replica& r, std::uint16_t from, std::uint16_t to);

  // Wakes the branches whose rows have come from a data file. Those rows stay cached until the next call.
  void wake_loaded();
  bool waits_for_disk(std::uint32_t id) const;  // or did, until its time was over in this step

 private:
  struct Loading {
    std::uint32_t branch = 0;
    std::uint64_t ticket = 0;
    store::Pins pins;
  };

  Progress read(std::uint32_t id, const wire::Operation& op, Bytes key);
  Progress unlock(std::uint32_t id, const wire::Operation& op, Bytes key);
  void undo_last_change(Branch& branch);
  Error charge(Branch& branch);
  Progress lock_range(std::uint32_t id, const wire::Operation& op, Bytes payload);
  bool find_rows_of(std::uint32_t id, const wire::LockedRange& range, std::vector<store::RowRef>* rows);
  bool write_range_result(std::uint32_t id, const wire::LockedRange& range, std::uint64_t sum, Writer& w);
  Progress blocked(std::uint32_t id, const wire::Operation& op);
  bool enters_range(std::uint32_t id, const Touched& t, Bytes key, Bytes image);
  Progress insert(std::uint32_t id, const wire::Operation& op, Bytes key, Bytes image);
  Progress change(std::uint32_t id, const wire::Operation& op, Bytes key, Bytes payload);
  void promise(Branch& branch, std::size_t here, std::size_t at_backup);  // bytes
  bool has_room(const Branch& branch, Bytes image);
  bool has_room_if_packed(const Branch& branch, Bytes image);
  static Bytes stored_form(const Branch& branch, const Touched& t, Bytes image, bool is_new);
  bool reserve(Branch& branch, const Touched& t, Bytes stored, Bytes image);
  bool crowds_others(const Replica& r);
  Error create(std::uint32_t id, std::uint64_t hash, Bytes image, std::size_t* touched);
  void apply_row(std::uint32_t id, store::Fragment& rows, Touched& t, Bytes image, Sequence sequence);
  void release_promises(Branch& branch);
  Progress put_image(Branch& branch, Touched& t, const wire::Operation& op, Bytes image);
  Progress lock(std::uint32_t id, store::RowRef row, LockMode mode, std::size_t* touched);
  template <class Release>
  bool release_rows(std::uint32_t id, Slice slice, Release release);
  Progress await_row_lease(std::uint32_t id);
  bool waits_for_comparison(std::uint32_t id, const wire::Operation& op);
  Progress read_stored(std::uint32_t id, store::RowRef row, std::uint64_t hash);
  Progress read_held(std::uint32_t id, const Touched& t, std::uint64_t hash);
  Progress load_for_change(std::uint32_t id, const Touched& t, const wire::Operation& op);
  Bytes stored_image(const Branch& branch, const Touched& t) const;
  Bytes before_image(const Branch& branch, const Touched& t) const;
  // operations_cold.cc
  Progress load(std::uint32_t id, store::RowRef row, std::uint64_t hash, Bytes* image, Error* error);
  void read_ahead(const Branch& branch);
  Error admit_cold(const Branch& branch, store::RowRef row, Bytes image) const;

  Context& context_;
  Replicas& replicas_;
  const RedoSpace& space_;
  Pool<Branch>& branches_;
  LockTable& locks_;
  RangeLocks& ranges_;
  Writer updated_;      // the image that an update makes
  Bytes loaded_image_;  // of the remnant that the present operation changes
  store::Pins pins_;    // of that operation
  std::vector<Loading> loading_;
  std::vector<store::Pins> loaded_;
  Version inserted_in_ = 0;  // of the catalog, at the last insert into a table that is no ALTER TABLE's copy
};

}  // namespace ndb::txn
