// Recovery, a worker's first task: it loads the newest usable checkpoint, then replays redo up to the end of an epoch
// (I7).
//
// A checkpoint is usable when it is complete, all its epochs are at or before the one recovered to, the redo it needs
// exists, and no restart at an earlier epoch came after it. Otherwise the one before it is tried; without any, an
// unbroken log from position 0 is enough. The log is read twice: first to find its end, its complete epochs and what
// later entries make void, then to replay.
//
// An entry is replayed when it is at or after its fragment's position in the checkpoint, its epoch is not later than
// the one recovered to, and no later restart at an earlier epoch voids it.
// A node that was filled by its peers has no complete epoch between the one at which it had restarted and the one in
// which it was filled: such a log is recovered to the former, and to none in between.
//
// Rows may reflect replayed entries already, which does no harm: entries carry whole images, and all later ones follow.
// The records of a fragment come in the order of their sequence numbers, but with gaps where later epochs were left
// out.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/work.h"
#include "meta/history.h"
#include "engine/checkpoint.h"
#include "store/redo.h"

namespace ndb::store {

// Receives what is recovered, in order. A Failure ends the recovery and becomes its result.
class RecoverySink {
 public:
  virtual ~RecoverySink() = default;
  virtual void reset() = 0;  // drop everything: a checkpoint turned out to be damaged, another one is tried
  virtual bool continue_reset() { return true; }  // a part of what reset() has left to do; true: nothing is left
  virtual Failure fragment(const CheckpointFragment& f, Bytes state) = 0;
  virtual Failure row(const FragmentRef& ref, Sequence sequence, Bytes image) = 0;
  virtual Failure cold_entry(const FragmentRef&, Sequence, Bytes) { return {}; }  // of ColdRows::save()
  virtual Failure fragment_end(const FragmentRef& ref) = 0;
  // From the log. created: the fragment exists and is empty, whatever was there before. Records of a fragment that was
  // neither in the checkpoint nor created are delivered, too: the caller may no longer know its table.
  virtual Failure created(const FragmentRef& ref) = 0;
  virtual Failure dropped(const FragmentRef& ref) = 0;
  virtual Failure state(const FragmentRef& ref, Bytes state) = 0;
  virtual Failure apply(const FragmentRef& ref, Sequence sequence, Epoch epoch, Bytes record) = 0;
  // The last apply() has done a part of its work, and wants the same record again in the next step.
  virtual bool unfinished() const { return false; }
};

struct RecoveryOptions {
  Epoch upto = 0;       // the last durable epoch, as the metadata log says; everything later is left out
  bool exactly = true;  // the log must hold all of `upto`. False: as much as is complete; see Report::epoch
  // Of the cluster. A node that was down during one has marks of epochs whose numbers were used again.
  std::vector<meta::Rollback> rollbacks{};
  // Perhaps no other node has `upto`. An unreadable end before it may be damage, so it is refused rather than cut.
  bool last_copy = false;
  // Fails with version_moved if the redo log has noted a durable epoch after `upto`: the metadata log has gone back.
  bool keeps_durable = false;
  // The owner names the epoch once the log has been read (Recovery::reach()). `upto` then only bounds the checkpoint.
  bool asks_for_epoch = false;
};

class Recovery {
 public:
  enum class State : std::uint8_t { working, done, failed };
  Recovery(DiskReader& disk, RecoverySink& sink, RecoveryOptions options);
  ~Recovery();

  // A bounded part of the work: about so many bytes are read, and about kStepUnits of work done (base/work.h).
  static constexpr std::uint64_t kStepUnits = 4096;
  State step(std::size_t bytes_max);
  bool ready();  // the next step will not wait for the device
  State run() {  // all of it
    State s;
    while ((s = step(std::size_t{16} << 20)) == State::working) {
    }
    return s;
  }
  // What the log could give, after its first reading.
  struct Reach {
    Epoch epoch = 0;        // the last complete one that is RecoveryOptions::upto or earlier, or is of a peer round
    bool is_short = false;  // the log ends before a place up to which it has been durable
  };
  bool awaits_epoch() const { return phase_ == Phase::ask; }
  Reach reach() const;                                        // REQUIRES for these two: awaits_epoch()
  void recover_to(Epoch epoch);                               // or as far as the log is complete
  bool replaying() const { return phase_ == Phase::replay; }  // report().checkpoint is final
  int percent() const;                                        // of the bytes to be read, as far as they are known
  const char* doing() const;                                  // "reading checkpoint", for messages

  // What was done, when State::done.
  struct Report {
    bool empty = false;                      // there was nothing: neither a checkpoint nor redo
    std::uint64_t checkpoint = 0;            // the one used; 0 = none
    Epoch epoch = 0;                         // recovered to the end of it
    RedoPlace keep;                          // for Disk::start, until the next checkpoint
    std::uint64_t end = 0;                   // of the log: for Disk::start and RedoWriter
    std::uint64_t checkpoint_next = 1;       // an id that no checkpoint has, usable or not
    std::vector<std::uint64_t> checkpoints;  // all that are there; those that are not used can be removed
    std::vector<std::uint64_t> spills;       // as in the inventory
    std::uint64_t rows = 0, fragments = 0;   // from the checkpoint
    std::uint64_t applied = 0, contained = 0, later = 0, voided = 0;  // records of the log: replayed; not, and why
    std::uint64_t cut_bytes = 0;
    bool tail_doubted = false;       // it failed only because it may not cut the tail of the last copy
    std::vector<std::string> notes;  // sentences for the log: what was skipped, cut, found wrong
  };
  const Report& report() const { return report_; }
  const Failure& failure() const { return failure_; }

 private:
  enum class Phase : std::uint8_t { choose, scan, ask, load, replay, ended };
  State fail(Failure f);
  void begin();
  State choose();
  State scan(std::size_t bytes_max);
  State load(std::size_t bytes_max);
  State judge_scan();
  State replay(std::size_t bytes_max);
  Failure replay_entry(const RedoEntry& e, std::uint64_t position);
  Failure replay_writes(const RedoEntry& e, std::uint64_t position);
  void note_entry(const RedoEntry& e, std::uint64_t position);
  void give_up_checkpoint(std::string why);
  Epoch complete_upto(Epoch e) const;  // the last epoch up to e whose end the log holds exactly
  bool is_void(const RedoEntry& e, std::uint64_t position) const;
  bool step_full() const { return work::meter.units >= full_at_; }

  struct Restart {
    std::uint64_t position;
    Epoch epoch;
  };
  struct Gap {
    Epoch from, to;  // epochs between these are not complete
  };

  DiskReader& disk_;
  RecoverySink& sink_;
  const RecoveryOptions options_;
  Phase phase_ = Phase::choose;
  bool begun_ = false;
  DiskReader::Inventory inventory_;
  std::vector<std::uint64_t> candidates_;  // the newest last
  std::vector<std::string> reasons_;       // why the earlier candidates were unusable
  std::unique_ptr<CheckpointReader> checkpoint_;
  bool in_rows_ = false;  // of a chunk of the checkpoint: some are still to be given
  std::unique_ptr<RedoReader> redo_;
  RedoBlock block_;  // being replayed, and what is left of it
  Bytes block_rest_;
  Writer unpacked_;
  std::uint64_t full_at_ = 0;  // units of work at which this step ends
  RedoPlace from_;
  Epoch complete_ = 0;
  Epoch of_peers_ = 0;           // the last complete epoch of a peer round
  std::optional<Epoch> target_;  // to recover to
  Epoch noted_durable_ = 0;
  std::vector<Restart> restarts_;                   // ascending positions; made so that epochs ascend too
  std::vector<Gap> gaps_;                           // ascending
  std::map<FragmentRef, std::uint64_t> contained_;  // by fragment: entries before this position are in the checkpoint
  std::uint64_t work_done_ = 0, work_all_ = 0;
  Report report_;
  Failure failure_;
};

}  // namespace ndb::store
