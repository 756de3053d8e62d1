// Checkpoints of a worker (engine/checkpoint.h), one at a time. They bound the redo log: when a checkpoint is on the
// disk and its epochs are durable, older ones and the redo before it are freed.
//
// A joining node flushes no epoch, so nothing could be restored from a checkpoint that it writes while it fetches rows.
// It *skips* those: the redo is freed all the same, and it owes one checkpoint when it has all rows. So a fill takes
// linear time, however small the ring is.
//
// Rows that a reorganisation copies in bulk are written once, by a checkpoint (unlogged_copies.h).
#pragma once
#include <optional>
#include <vector>

#include "engine/checkpoint.h"
#include "store/disk.h"
#include "engine/recover.h"
#include "store/redo.h"
#include "txn/context.h"
#include "txn/redo/redo_marks.h"
#include "txn/replicas.h"
#include "txn/redo/spills.h"
#include "txn/redo/unlogged_copies.h"
#include "txn/client_activity.h"

namespace ndb::txn {

class Checkpoints : private store::CheckpointWriter::Source {
 public:
  // After a recovery, which says what the disk holds. Starts the disk.
  Checkpoints(Context& context, Replicas& replicas, store::Disk& disk, const store::DiskIdentity& identity,
              const store::RedoWriter& redo, DiskTags& tags, const store::Recovery::Report& recovered);

  // Frees what the newest usable checkpoint supersedes.
  void trim();
  // Whether another checkpoint is called for. Without `allowed` only when the ring is tight or one is owed.
  bool due(bool allowed, bool fetching) const;
  void spill(bool fetching);  // frees the ring without a checkpoint, if the rows are larger than it
  // REQUIRES: the disk has all redo. flushed: the newest epoch that is complete in it.
  void begin(Epoch flushed);
  void skip();  // REQUIRES: the disk has all redo, and is not full
  bool owed() const;
  // Returns the id of the checkpoint that has taken these copied rows; 0 = none has, so they need redo.
  std::uint64_t take_copies(const Replica& r, Bytes changes);
  void stop_taking_copies(const FragmentRef& ref) { copies_.stop_taking(ref); }
  bool has_copies() const { return !copies_.is_idle(); }
  void owe_copies(const FragmentRef& ref) { copies_.owe(ref, id_ + 1); }
  std::vector<TableId> unsaved_tables() const { return copies_.awaited_tables(); }
  void step();  // writes a piece when it is time for one

  // The replica is new, emptied or gone: it is not read any more.
  void forget(const FragmentRef& ref);
  // The disk has ended the request with this tag. False: it was not for a checkpoint or a spill.
  bool on_disk(std::uint64_t tag, bool no_room);

  bool disk_full() const { return full_; }  // checkpoints wait for disk space
  // The epoch that must be durable before redo can be freed; 0 = none.
  Epoch wanted_epoch() const { return !finished_.empty() && finished_.back().on_disk ? finished_.back().newest : 0; }
  Time wake() const { return writer_ ? next_piece_ : kNever; }
  // Free space in the ring, as far as checkpoints are concerned.
  std::uint64_t redo_room() const { return spills_.ring_room(redo_.position()); }
  std::uint64_t oldest_spilled() const { return spills_.oldest(); }

 private:
  store::Fragment* next(store::CheckpointFragment* f, Writer& state) override;
  bool more_state(Writer& records) override;
  bool stays_open() const;
  void write(Bytes piece);
  void finish();
  void give_up();
  void remove_superseded();
  void release_places();
  std::uint64_t weight(std::uint64_t most) const;

  bool spilling(bool fetching) const;

  static constexpr std::uint64_t kSkipped = 0;  // as an id
  struct Finished {
    std::uint64_t id;
    std::uint64_t from;  // redo position
    Epoch newest;
    bool on_disk;
    std::uint64_t serial;  // in the value log
  };

  Context& context_;
  Replicas& replicas_;
  store::Disk& disk_;
  const store::DiskIdentity identity_;
  const store::RedoWriter& redo_;
  DiskTags& tags_;
  const RedoMarks marks_;
  Spills spills_;
  UnloggedCopies copies_{context_, replicas_};
  ClientActivity clients_{context_};
  std::optional<store::CheckpointWriter> writer_;  // of the checkpoint under way
  FragmentRef cursor_;                             // its place among the replicas
  StateRest state_;                                // of the replica that it has reached
  Time next_piece_ = 0;
  std::uint64_t id_ = 1;      // of the latest checkpoint
  std::uint64_t serial_ = 1;  // the same, in the value log
  std::uint64_t finish_tag_ = 0;
  std::uint64_t removals_tag_ = 0;
  std::uint64_t released_ = 0;      // when that has ended, no checkpoint with a lower serial number is left
  std::vector<Finished> finished_;  // ascending
  std::uint64_t memory_peak_ = 0;   // since the last checkpoint began
  std::uint64_t memory_freed_ = 0;  // the deepest fall below it
  Time freeing_until_ = 0;          // that fall may go on
  std::uint64_t freed_before_ = 0;  // the same when it began; counts again if it is given up
  std::uint64_t redo_at_last_ = 0;  // position when the last checkpoint began
  std::uint64_t kept_ = 0;          // redo from here on is still needed
  bool full_ = false;               // the last checkpoint found no space on the device
  Time next_try_ = 0;               // earliest time of the next attempt after that
  Time told_full_ = 0;
  bool advised_ = false;
};

}  // namespace ndb::txn
