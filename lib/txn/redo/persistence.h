// The disk of a worker: a redo log of every record that took effect, checkpoints in the background, and recovery at
// startup. Events are reported here; nothing waits for the device. Without a disk the rows live in memory only.
//
//   record takes effect -> RedoWriter -> Disk::append at the end of the step
//   epoch to be flushed -> "complete" entry, Disk::flush -> stored
//   periodically        -> Checkpoints
#pragma once
#include <memory>
#include <vector>

#include "base/check.h"
#include "store/disk.h"
#include "engine/recover.h"
#include "store/redo.h"
#include "txn/redo/checkpoints.h"
#include "txn/context.h"
#include "txn/redo/recovery_target.h"
#include "txn/redo/redo_marks.h"
#include "txn/replicas.h"

namespace ndb::txn {

class Persistence {
 public:
  Persistence(Context& context, Replicas& replicas) : context_(context), replicas_(replicas), tags_(context.worker) {}

  void attach_disk(store::Disk& disk, const store::DiskIdentity& identity, std::uint64_t life);
  bool has_disk() const { return disk_ != nullptr; }
  void on_disk(std::uint64_t tag, int status);  // a request has ended
  bool disk_failed() const { return failed_; }
  bool disk_full() const { return checkpoints_ && checkpoints_->disk_full(); }
  bool redo_runs_out() const { return disk_full() && ring_room() < marks_.roomy; }
  std::uint64_t flush_awaited() const { return flushes_.empty() ? 0 : flushes_.front().tag; }  // the oldest; 0 = none
  // A node that is being filled flushes no epochs. This flushes its redo now and then, so that a hung disk is noticed.
  // With `even_if_idle` the device is used in any case, and so is timed (node/disk_speed.h).
  void probe_disk(bool even_if_idle = false);
  store::SyncTimes sync_times() const { return logs() ? disk_->sync_times() : store::SyncTimes{}; }
  // Commits do not become durable, so no new writes are admitted (node/disk_watch.h).
  void set_stalled(bool stalled) { stalled_ = stalled; }
  bool stalled() const { return stalled_; }

  // ---- the redo log, which runs once recovery has finished
  bool logs() const { return redo_ != nullptr; }
  void log(const Replica& r, Sequence sequence, Epoch epoch, Bytes record) {
    if (redo_) redo_->record(r.ref, sequence, epoch, record);
  }
  void log(const Replica& r, const Run& run);
  void log_copies(const Replica& r, RecordHead head, Bytes record);  // or only its head (unlogged_copies.h)
  void log_created(Replica& r);
  void log_dropped(const Replica& r);
  // Peers begin to fill a replica: its state is in their first batch.
  void log_state(const Replica& r, Bytes state);
  void end_step();  // hands the step's redo to the disk
  const RedoMarks& marks() const { return marks_; }
  // REQUIRES: logs(). What can be appended now, and what could if the disk had written all that it has been given.
  std::uint64_t redo_room() const;
  std::uint64_t ring_room() const {
    NDB_CHECK(logs());
    return checkpoints_->redo_room();
  }
  // Whether a reorganisation may add rows: clients do not wait for its checkpoints.
  bool room_to_move() const { return !logs() || ring_room() >= marks_.moving; }

  // ---- reading it back. REQUIRES: logs()
  store::Disk& disk() const {
    NDB_CHECK(logs());
    return *disk_;
  }
  std::uint64_t oldest_redo() const {
    NDB_CHECK(logs());
    return std::min(oldest_in_ring(), checkpoints_->oldest_spilled());
  }
  store::RedoFile file_with(std::uint64_t position) const;

  // ---- epochs
  enum class Round : std::uint8_t { of_leader, of_peers };
  void flush_epoch(Epoch e, std::uint64_t time_ms = 0, Round round = Round::of_leader);
  Epoch flushed_for_peers() const { return flushed_for_peers_; }
  void catalog_changed();
  Epoch flushed_epoch() const { return flushed_epoch_; }
  // Whether recovery would reach exactly that epoch, as far as the flushes of this process show.
  bool restores(Epoch e) const { return exact_from_ != 0 && exact_from_ <= e && e <= flushed_epoch_; }
  // Peers have filled this worker: no earlier epoch can be flushed exactly; 0 = already logged.
  Epoch filled_epoch() const { return filled_; }
  // This log lacks changes up to this epoch. The node is not in sync before they are durable in its peers' logs, so
  // that a feed finds every epoch in some log.
  Epoch covers_after() const { return covers_after_; }
  void rows_arrive();  // from a peer that fills this worker
  bool fetching() const { return fill_ == Fill::under_way; }
  // From now on the node may be declared in sync at any moment, so it skips no checkpoint.
  void all_rows_arrived() {
    NDB_CHECK(fetching());
    fill_ = Fill::over;
  }

  // ---- recovery
  // Restores rows from the disk, a bounded piece per call; true when done. Called after joining, when the replicas
  // exist but are not filled yet; peers supply what could not be restored.
  bool recover_some(store::RecoverySink& sink);
  Time recover_at() const { return recover_at_; }  // the next call has nothing to do before
  void on_restart_target(Epoch epoch) { target_.on_restart_target(epoch); }
  std::optional<Epoch> recovers_to() const { return target_.chosen(); }
  std::optional<Epoch> reach() const { return damaged_ ? 0 : logs() ? restored_ : target_.reach(); }
  bool recovered() const { return !has_disk() || (logs() && !unlogged_); }
  // 1 + the epoch that was restored exactly, if nothing has been added since; 0 = none.
  Epoch restored() const { return restored_; }
  bool files_damaged() const { return damaged_; }  // recover_some() has logged why, with file and offset
  bool tail_doubted() const { return damaged_ && recovery_->report().tail_doubted; }  // that is their only fault
  // For progress messages: the current phase of recover_some() ("applying redo"), and its progress in percent.
  const char* recovering(int* percent) const;

  // ---- checkpoints
  void checkpoint_step(bool allowed);
  bool owes_checkpoint() const { return checkpoints_ && checkpoints_->owed(); }  // until then its files are useless
  // Tables whose jobs wait for a checkpoint of their copied rows.
  bool has_unsaved_tables() const { return checkpoints_ && checkpoints_->has_copies() && !unsaved_tables().empty(); }
  std::vector<TableId> unsaved_tables() const {
    NDB_CHECK(logs());
    return checkpoints_->unsaved_tables();
  }
  // The epoch that must be durable before a checkpoint frees redo; 0 = none.
  Epoch checkpoint_epoch() const { return checkpoints_ ? checkpoints_->wanted_epoch() : 0; }
  Time wake() const { return checkpoints_ ? checkpoints_->wake() : kNever; }

 private:
  void begin_recovery(store::RecoverySink& sink);
  bool value_log_keeps_up();
  void end_recovery();
  bool log_new_replicas();
  void note_lacking_copies(Replica& r);
  bool has_target();
  void flush(Epoch completed, Round round = Round::of_leader);
  std::uint64_t oldest_in_ring() const { return std::max(redo_begin_, disk_->layout().oldest(disk_->position())); }

  enum class Fill : std::uint8_t { none, under_way, over };
  struct Flush {
    std::uint64_t tag;
    Epoch epoch;
    Round round;
  };

  Context& context_;
  Replicas& replicas_;
  store::Disk* disk_ = nullptr;
  store::DiskIdentity identity_;
  std::uint64_t life_ = 0;
  DiskTags tags_;
  RedoMarks marks_;
  std::unique_ptr<store::Recovery> recovery_;  // while it runs
  std::optional<FragmentRef> unlogged_;        // after it: the log may not know the replicas from here on
  Time recover_at_ = 0;
  RecoveryTarget target_{context_};
  std::unique_ptr<store::RedoWriter> redo_;
  std::unique_ptr<Checkpoints> checkpoints_;
  std::vector<Flush> flushes_;
  Time flushed_at_ = 0;
  Epoch flushed_epoch_ = 0, flushed_for_peers_ = 0;
  Epoch restored_ = 0;
  std::uint64_t recovered_checkpoint_ = 0;
  Epoch filled_ = 0;
  Epoch exact_from_ = 0;    // the first epoch that has ended in the log since the fill
  Epoch covers_after_ = 0;  // see store::EpochMark
  Fill fill_ = Fill::none;
  bool in_sync_ = false;
  std::uint64_t redo_begin_ = 0;  // at the start
  bool stalled_ = false;
  bool failed_ = false;
  bool removing_checkpoints_ = false;  // the replay waits for that
  bool damaged_ = false;
};

}  // namespace ndb::txn
