// Checkpoints of a worker (store/checkpoint.h). Each is a job: a walk over all replicas with a cursor of its own, whose
// bytes go to a target of its own. Several can run at once. The jobs that are started here bound the redo log: when
// such a checkpoint is on the disk and its epochs are durable, older ones and the redo before it are freed.
//
// A joining node flushes no epoch, so nothing could be restored from a checkpoint that it writes while it fetches rows.
// It *skips* those: the redo is freed all the same, and it owes one checkpoint when it has all rows. So a fill takes
// linear time, however small the ring is.
#pragma once
#include <memory>
#include <vector>

#include "store/checkpoint.h"
#include "store/disk.h"
#include "store/recover.h"
#include "store/redo.h"
#include "txn/context.h"
#include "txn/redo_marks.h"
#include "txn/replicas.h"
#include "txn/spills.h"

namespace ndb::txn {

// Where a checkpoint goes.
class CheckpointTarget {
 public:
  virtual ~CheckpointTarget() = default;
  virtual bool ready() = 0;   // it can take more now
  virtual bool failed() = 0;  // it will take no more: the job ends
  virtual void write(Bytes piece) = 0;
  // Nothing follows. newest: at least the epoch of everything in it.
  virtual void end(const store::CheckpointHead& head, Epoch newest) = 0;
};

class CheckpointJob : private store::CheckpointWriter::Source {
 public:
  CheckpointJob(const store::CheckpointHead& head, const Replicas& replicas, const store::RedoWriter& redo,
                CheckpointTarget& target)
      : replicas_(replicas), redo_(redo), target_(target), writer_(head, *this) {}

  // Writes a piece when it is time for one. False: the job has ended.
  bool step(const Context& context);
  // The replica is new, emptied or gone: it is not read any more.
  void forget(const FragmentRef& ref) { writer_.forget(ref); }
  Time next_piece() const { return next_piece_; }

 private:
  store::Fragment* next(store::CheckpointFragment* f, Writer& state) override;

  const Replicas& replicas_;
  const store::RedoWriter& redo_;
  CheckpointTarget& target_;
  FragmentRef cursor_;
  store::CheckpointWriter writer_;
  Time next_piece_ = 0;
};

class Checkpoints : private CheckpointTarget {
 public:
  // After a recovery, which says what the disk holds. Starts the disk.
  Checkpoints(Context& context, const Replicas& replicas, store::Disk& disk, const store::DiskIdentity& identity,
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
  void step();  // of all jobs

  // Another job, next to those that run, for instance a backup. `target` has to outlive it.
  void start(const store::CheckpointHead& head, CheckpointTarget& target);
  void forget(const FragmentRef& ref);
  // The disk has ended the request with this tag. False: it was not for a checkpoint or a spill.
  bool on_disk(std::uint64_t tag, bool no_room);

  bool disk_full() const { return full_; }  // checkpoints wait for disk space
  // The epoch that must be durable before redo can be freed; 0 = none.
  Epoch wanted_epoch() const { return !finished_.empty() && finished_.back().on_disk ? finished_.back().newest : 0; }
  Time wake() const;
  // Free space in the ring, as far as checkpoints are concerned.
  std::uint64_t redo_room() const { return spills_.ring_room(redo_.position()); }
  std::uint64_t oldest_spilled() const { return spills_.oldest(); }

 private:
  bool ready() override;
  bool failed() override { return disk_.out_of_room(); }
  void write(Bytes piece) override;
  void end(const store::CheckpointHead& head, Epoch newest) override;
  void give_up();

  bool spilling(bool fetching) const;

  static constexpr std::uint64_t kSkipped = 0;  // as an id
  struct Finished {
    std::uint64_t id;
    std::uint64_t from;  // redo position
    Epoch newest;
    bool on_disk;
  };

  Context& context_;
  const Replicas& replicas_;
  store::Disk& disk_;
  const store::DiskIdentity identity_;
  const store::RedoWriter& redo_;
  DiskTags& tags_;
  const RedoMarks marks_;
  Spills spills_;
  std::vector<std::unique_ptr<CheckpointJob>> jobs_;
  bool writing_ = false;  // one of them goes to the disk
  std::uint64_t id_ = 1;  // of the latest that went there
  std::uint64_t finish_tag_ = 0;
  std::vector<Finished> finished_;  // ascending
  std::uint64_t memory_peak_ = 0;   // since the last checkpoint began
  std::uint64_t memory_freed_ = 0;  // the deepest fall below it
  std::uint64_t redo_at_last_ = 0;  // position when the last checkpoint began
  std::uint64_t kept_ = 0;          // redo from here on is still needed
  bool full_ = false;               // the last checkpoint found no space on the device
  Time next_try_ = 0;               // earliest time of the next attempt after that
  Time told_full_ = 0;
  bool advised_ = false;
};

}  // namespace ndb::txn
