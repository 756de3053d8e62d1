#include "txn/redo/persistence.h"

#include <algorithm>
#include <utility>

#include "base/probe.h"
#include "base/text.h"
#include "base/work.h"
#include "meta/new_fragments.h"

namespace ndb::txn {

namespace {
constexpr std::size_t kRecoveryPiece = 256u << 10;  // read and applied in one step: about 1 ms
constexpr Time kDeviceWait = 500 * kMicrosecond;
constexpr Time kProbeEvery = kSecond;
}  // namespace

void Persistence::attach_disk(store::Disk& disk, const store::DiskIdentity& identity, std::uint64_t life) {
  disk_ = &disk;
  identity_ = identity;
  life_ = life;
}

void Persistence::on_disk(std::uint64_t tag, int status) {
  if (!has_disk()) return;
  const bool no_room = status == store::Disk::kNoRoom;
  if (status != 0 && !no_room) {
    context_.log(env::Severity::critical, disk_->failure().sentence());
    failed_ = true;
    return;
  }
  const auto flush = std::find_if(flushes_.begin(), flushes_.end(), [&](const Flush& f) { return f.tag == tag; });
  if (flush != flushes_.end()) {
    NDB_CHECK(!no_room);
    flushed_epoch_ = std::max(flushed_epoch_, flush->epoch);
    if (flush->round == Round::of_peers) flushed_for_peers_ = std::max(flushed_for_peers_, flush->epoch);
    flushed_at_ = context_.now;
    flushes_.erase(flush);
    return;
  }
  const bool checkpoint = checkpoints_ && checkpoints_->on_disk(tag, no_room);
  NDB_CHECK(checkpoint || !no_room);  // only checkpoints and spills may find no room
}

// ---- redo

void Persistence::log(const Replica& r, const Run& run) {
  if (logs()) redo_->writes(r.ref, run.first, run.epoch, run.writes);
}

void Persistence::log_copies(const Replica& r, RecordHead head, Bytes record) {
  if (!logs()) return;
  head.number = head.changes == 0 ? 0 : checkpoints_->take_copies(r, record.substr(sizeof head));
  if (head.number == 0) return log(r, r.committed, head.epoch, record);
  head.bytes = sizeof head;
  log(r, r.committed, head.epoch, Bytes(reinterpret_cast<const char*>(&head), sizeof head));
}

void Persistence::log_created(Replica& r) {
  if (!logs()) return;
  redo_->created(r.ref, context_.epoch);
  r.logged = true;
  checkpoints_->forget(r.ref);
}

void Persistence::log_dropped(const Replica& r) {
  if (!logs()) return;
  redo_->dropped(r.ref, context_.epoch);
  checkpoints_->forget(r.ref);
}

void Persistence::log_state(const Replica& r, Bytes state) {
  if (!logs()) return;
  redo_->state(r.ref, context_.epoch, state);
  checkpoints_->stop_taking_copies(r.ref);
  covers_after_ = std::max(covers_after_, context_.epoch);
}

void Persistence::end_step() {
  if (!logs() || redo_->empty()) return;
  const Bytes blocks = redo_->take(disk_->durable(), context_.epoch);
  context_.counters.redo_bytes += blocks.size();
  if (!disk_->append(blocks)) {
    context_.log(env::Severity::critical, "the redo log is full: a replica could not log a required record");
    failed_ = true;
  }
  redo_->clear();
}

std::uint64_t Persistence::redo_room() const {
  NDB_CHECK(logs());
  const std::uint64_t room = disk_->room();
  return room > redo_->bytes() ? room - redo_->bytes() : 0;
}

// Epochs become durable without this node until it is in sync.
void Persistence::catalog_changed() {
  if (in_sync_) exact_from_ = 0;  // it may join another group
  if (!std::exchange(in_sync_, context_.in_sync(context_.node)))
    covers_after_ = std::max(covers_after_, context_.catalog->durable_epoch);
}

void Persistence::flush_epoch(Epoch e, std::uint64_t time_ms, Round round) {
  if (!has_disk()) {
    flushed_epoch_ = flushed_for_peers_ = std::max(flushed_epoch_, e);
    return;
  }
  if (!recovered()) return;
  // The node stops while a restart, once there is room on the disk, can still log what it needs to free the ring.
  if (checkpoints_->disk_full() && ring_room() < marks_.reserve / 8) failed_ = true;
  if (exact_from_ == 0) exact_from_ = std::max(e, filled_);
  if (filled_ != 0) redo_->filled(std::exchange(filled_, 0));
  const meta::Catalog& c = *context_.catalog;
  const store::EpochMark mark{c.version, covers_after_, time_ms};
  const Epoch durable = c.durable_epoch;
  round == Round::of_peers ? redo_->complete_among_peers(e, mark, durable) : redo_->complete(e, mark, durable);
  end_step();
  flush(e, round);
}

// `completed`: the epoch whose end it covers; 0 = none.
void Persistence::flush(Epoch completed, Round round) {
  const std::uint64_t tag = tags_.take();
  flushes_.push_back({tag, completed, round});
  round == Round::of_peers ? disk_->flush_and_note(tag) : disk_->flush(tag);
}

void Persistence::probe_disk(bool even_if_idle) {
  if (!flushes_.empty() || context_.now - flushed_at_ < kProbeEvery) return;
  if (disk_->durable() < disk_->position()) return flush(0);
  if (!even_if_idle) return;
  flushes_.push_back({tags_.take(), 0, Round::of_leader});
  disk_->probe(flushes_.back().tag);
}

void Persistence::rows_arrive() {
  if (!has_disk()) return;
  restored_ = exact_from_ = 0;
  if (fill_ == Fill::none) fill_ = Fill::under_way;
  filled_ = std::max(filled_, context_.epoch);
}

void Persistence::checkpoint_step(bool allowed) {
  work::Doing doing("writing a checkpoint");
  if (!logs() || unlogged_) return;
  checkpoints_->trim();
  const bool skips = fetching() && !checkpoints_->disk_full();
  if (checkpoints_->due(allowed, skips)) {
    end_step();
    skips ? checkpoints_->skip() : checkpoints_->begin(flushed_epoch_);
  }
  checkpoints_->spill(skips);
  checkpoints_->step();
}

// ---- recovery

const char* Persistence::recovering(int* percent) const {
  *percent = recovery_ ? recovery_->percent() : 0;
  return recovery_ ? recovery_->doing() : "";
}

bool Persistence::recover_some(store::RecoverySink& sink) {
  work::Doing doing("recovering rows");
  if (recovered()) return true;
  if (unlogged_) return log_new_replicas();
  if (damaged_ || failed_ || context_.out_of_memory) return false;
  if (!recovery_) begin_recovery(sink);
  if (!has_target()) return false;
  if (!recovery_->ready() || !value_log_keeps_up()) {
    recover_at_ = context_.now + kDeviceWait;
    return false;
  }
  const auto state = recovery_->step(kRecoveryPiece);  // heartbeats continue in between
  if (state == store::Recovery::State::working) return false;
  for (const std::string& n : recovery_->report().notes) context_.log(env::Severity::warning, n);
  if (state == store::Recovery::State::failed) {
    context_.log(env::Severity::error, recovery_->failure().sentence());
    NDB_PROBE("txn.recovery_failed");
    const Error error = recovery_->failure().error;
    if (error == Error::memory_full) {
      context_.out_of_memory = true;
    } else if (error == Error::version_moved) {
      failed_ = true;  // the node stops, and keeps its files: a peer that serves would have older rows
    } else {
      damaged_ = true;  // the log names file and offset; a peer's rows, --initial or repair help
    }
    return false;
  }
  end_recovery();
  return log_new_replicas();
}

void Persistence::begin_recovery(store::RecoverySink& sink) {
  store::RecoveryOptions o;
  o.upto = target_.begin();
  o.asks_for_epoch = true;
  o.exactly = false;
  o.keeps_durable = !context_.accepts_older_epoch;
  o.last_copy = meta::may_hold_last_log(*context_.catalog, context_.node);
  o.rollbacks = context_.catalog->history.rollbacks;
  recovery_ = std::make_unique<store::Recovery>(*disk_, sink, o);
}

// False: only a new catalog or the leader's choice can end the wait.
bool Persistence::has_target() {
  if (!recovery_->awaits_epoch()) return true;
  const std::optional<Epoch> epoch = target_.choose(recovery_->reach());
  if (epoch) recovery_->recover_to(*epoch);
  recover_at_ = epoch ? 0 : kNever;
  return epoch.has_value();
}

// The redo log may hold more Disk Data rows than memory can, so the replay writes them as it goes. No other checkpoint
// may be left by then, since their places would not be spared (I17).
bool Persistence::value_log_keeps_up() {
  store::ValueLog& log = replicas_.value_log();
  if (!removing_checkpoints_ && (!log.busy() || !recovery_->replaying())) return true;
  if (log.started()) return !log.congested() || !(log.writing() || log.places().creating());
  NDB_PROBE("disk.replay_writes");
  removing_checkpoints_ = true;
  if (const Result<bool> removed = disk_->keep_only_checkpoint(recovery_->report().checkpoint); !removed) {
    context_.log(env::Severity::error, removed.failure().sentence());
    damaged_ = true;
  } else if (*removed) {
    removing_checkpoints_ = false;
    log.start();
  }
  return false;
}

store::RedoFile Persistence::file_with(std::uint64_t position) const {
  NDB_CHECK(logs());
  if (position < oldest_redo()) return store::RedoFile::none;
  return position < oldest_in_ring() ? store::RedoFile::spill : store::RedoFile::ring;
}

// The redo log continues where the recovered one ends.
void Persistence::end_recovery() {
  const std::unique_ptr<store::Recovery> recovery = std::move(recovery_);
  const store::Recovery::Report& r = recovery->report();
  restored_ = target_.restored_by(r);
  recovered_checkpoint_ = r.checkpoint;
  context_.log(env::Severity::info,
               fmt::format("recovered epoch {}: {} rows of checkpoint {}, {} records of the redo log", r.epoch, r.rows,
                           r.checkpoint, r.applied));
  redo_begin_ = disk_->list().ring_begin;
  marks_ = RedoMarks(disk_->layout());
  redo_ = std::make_unique<store::RedoWriter>(r.end, life_);
  checkpoints_ = std::make_unique<Checkpoints>(context_, replicas_, *disk_, identity_, *redo_, tags_, r);
  for (const std::uint64_t id : r.checkpoints) {
    if (id != r.checkpoint) disk_->remove_checkpoint(id);
  }
  flushed_epoch_ = r.epoch;
  if (!r.empty) redo_->restarted(r.epoch);
  unlogged_.emplace();
}

// Before its job's commit point, a cluster that restarts copies the rows again. Afterwards, only a peer has them.
void Persistence::note_lacking_copies(Replica& r) {
  checkpoints_->owe_copies(r.ref);
  const meta::Distribution& d = r.table.table->distribution;
  if (meta::is_new_fragment(d, r.ref.fragment) && !meta::past_commit_point(d.phase)) return;
  NDB_PROBE("txn.files_lack_copies");
  if (std::exchange(restored_, 0) == 0) return;
  context_.log(env::Severity::info, "no checkpoint here has the rows that were moved to table '" + r.table.table->name +
                                        "', so this node needs those of another member of its group");
}

// True: all are logged.
bool Persistence::log_new_replicas() {
  for (std::uint32_t n = 0; unlogged_ && n < context_.tables_at_once; n++) {
    Replica* r = replicas_.next(&*unlogged_);
    if (r == nullptr) unlogged_.reset();
    if (r != nullptr && !r->logged) log_created(*r);
    if (r != nullptr && std::exchange(r->copies_in, 0) > recovered_checkpoint_) note_lacking_copies(*r);
  }
  end_step();
  if (!unlogged_) flush(0);  // entries that the restart voided must stay void
  return !unlogged_;
}

}  // namespace ndb::txn
