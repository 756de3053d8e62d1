#include "txn/redo/checkpoints.h"

#include <algorithm>
#include <utility>

#include "base/probe.h"
#include "base/text.h"
#include "txn/redo/replica_state.h"

namespace ndb::txn {

namespace {
constexpr std::uint64_t kShrinkingShare = 16;          // of DataMemory: when so much was freed, a checkpoint is due
constexpr std::size_t kCheckpointPiece = 64u << 10;    // of rows, in one step: up to 1 ms if they are small and cold
constexpr Time kCheckpointPause = 250 * kMicrosecond;  // between pieces, for other work
constexpr Time kWaitingPause = kMillisecond;           // for the disk, or for copies
constexpr std::size_t kPiecesAlone = 4;                // in one step without clients
constexpr Time kFreeingPause = 500 * kMillisecond;     // after which a wave of removals counts as ended
constexpr std::size_t kCheckpointBacklog = 4u << 20;
constexpr Time kCheckpointRetry = 2 * kSecond;  // after a checkpoint that found no disk space
constexpr Time kTellFull = 60 * kSecond;
constexpr std::uint64_t kRowsPerRedo = 3;  // in bytes, when a checkpoint ends the spilling
// Bytes of redo since the start of the last checkpoint that trigger the next one. They grow with the rows as far as the
// ring allows; with a fixed number, loading a table would take quadratic time.
std::uint64_t checkpoint_after(const store::RedoLayout& l, std::uint64_t memory_used) {
  constexpr std::uint64_t kLeast = std::uint64_t{64} << 20;
  const std::uint64_t usual = std::min(std::max(kLeast, memory_used / 2), l.capacity() / 4);
  // A checkpoint that is small beside the ring ends soon, so it can begin later. Writers then pay less for it.
  const bool small = memory_used >= kLeast / 2 && memory_used <= l.capacity() / 3;
  return small ? std::max(usual, std::min({2 * memory_used, 2 * kLeast, l.capacity() / 2})) : usual;
}
}  // namespace

Checkpoints::Checkpoints(Context& context, Replicas& replicas, store::Disk& disk, const store::DiskIdentity& identity,
                         const store::RedoWriter& redo, DiskTags& tags, const store::Recovery::Report& recovered)
    : context_(context),
      replicas_(replicas),
      disk_(disk),
      identity_(identity),
      redo_(redo),
      tags_(tags),
      marks_(disk.layout()),
      spills_(disk, tags, recovered.keep.position, recovered.end, recovered.spills),
      id_(recovered.checkpoint_next - 1),
      redo_at_last_(recovered.keep.position),
      kept_(recovered.keep.position) {
  if (recovered.checkpoint != 0) {
    finished_.push_back({recovered.checkpoint, recovered.keep.position, recovered.epoch, true, serial_});
  }
}

void Checkpoints::trim() {
  remove_superseded();
  if (replicas_.value_log().in_use()) release_places();
}

// A checkpoint whose removal is not durable could come back, and point into places that were used again (I17).
void Checkpoints::release_places() {
  const std::uint64_t oldest = finished_.empty() ? 1 : finished_.front().serial;
  if (removals_tag_ != 0 || oldest <= released_) return;
  released_ = oldest;
  removals_tag_ = tags_.take();
  disk_.sync_removals(removals_tag_);
}

// Of the rows, to space checkpoints. Those on disk cost a checkpoint little, but their redo is long; they count up to
// `most` times the memory, because a restart has to replay that redo.
std::uint64_t Checkpoints::weight(std::uint64_t most) const {
  return replicas_.memory_used() + std::min(replicas_.value_log().live_bytes(), most * replicas_.memory_used());
}

void Checkpoints::remove_superseded() {
  memory_peak_ = std::max(memory_peak_, replicas_.memory_used());
  if (const std::uint64_t fall = memory_peak_ - replicas_.memory_used(); fall > memory_freed_) {
    memory_freed_ = fall;
    freeing_until_ = context_.now + kFreeingPause;
  }
  std::size_t i = finished_.size();
  while (i > 0 && !(finished_[i - 1].on_disk && finished_[i - 1].newest <= context_.catalog->durable_epoch)) i--;
  if (has_copies() && i != 0) copies_.note_usable(finished_[i - 1].id);
  if (i == 0 || (i == 1 && kept_ == finished_[0].from)) return;  // none is usable, or this is done
  NDB_PROBE("txn.trim_behind_checkpoint");
  const Finished& usable = finished_[i - 1];
  for (std::size_t k = 0; k < i - 1; k++) {
    if (finished_[k].id != kSkipped) disk_.remove_checkpoint(finished_[k].id);
  }
  spills_.trim(usable.from);
  kept_ = usable.from;
  finished_.erase(finished_.begin(), finished_.begin() + static_cast<std::ptrdiff_t>(i - 1));
}

bool Checkpoints::due(bool allowed, bool fetching) const {
  if (writer_ || finish_tag_ != 0 || finished_.size() > 1 || (full_ && context_.now < next_try_)) return false;
  if (owed() && !fetching) return true;
  if (has_copies() && !fetching && copies_.want_checkpoint(finished_.empty() ? 0 : finished_.back().id)) return true;
  // Recovery loads rows in another order than they came in, so replaying their deletion would not free those pages.
  const bool has_shrunk = memory_freed_ > replicas_.claim().share() / kShrinkingShare;
  if (allowed && has_shrunk && context_.now >= freeing_until_) return true;
  const store::ValueLog& log = replicas_.value_log();
  if (log.in_use() && removals_tag_ == 0 && (allowed || log.busy()) && log.wants_checkpoint()) {
    NDB_PROBE("disk.checkpoint_frees_places");
    return true;
  }
  const std::uint64_t since = redo_.position() - redo_at_last_;
  if (spilling(fetching)) return allowed && since >= weight(2) / kRowsPerRedo;
  const bool tight = redo_room() < marks_.roomy;
  return (tight && since >= marks_.early) || (allowed && since >= checkpoint_after(disk_.layout(), weight(4)));
}

void Checkpoints::begin(Epoch flushed) {
  NDB_CHECK(redo_.empty());
  NDB_CHECK(!writer_);
  NDB_CHECK(finish_tag_ == 0);
  store::CheckpointHead h;
  h.identity = identity_;
  h.id = ++id_;
  serial_ = replicas_.value_log().begin_checkpoint();
  h.from = redo_.place();
  h.complete = flushed;
  copies_.note_begin();
  memory_peak_ = 0;
  freed_before_ = std::exchange(memory_freed_, 0);
  redo_at_last_ = redo_.position();
  disk_.begin_checkpoint(h.id);
  cursor_ = {};
  writer_.emplace(h, static_cast<Source&>(*this));
  if (spills_.full() && !std::exchange(advised_, true)) {
    context_.log(env::Severity::warning,
                 "the disk has too little room for the redo log to spill, so heavy writing waits for checkpoints");
  }
}

void Checkpoints::skip() {
  NDB_CHECK(redo_.empty());
  NDB_CHECK(!full_);
  NDB_CHECK(finish_tag_ == 0);
  NDB_PROBE("txn.checkpoint_skipped");
  redo_at_last_ = redo_.position();
  finish_tag_ = tags_.take();
  disk_.flush(finish_tag_);
  serial_ = replicas_.value_log().begin_checkpoint();
  finished_.push_back({kSkipped, redo_at_last_, context_.epoch, false, serial_});
}

bool Checkpoints::owed() const { return std::ranges::count(finished_, kSkipped, &Finished::id) != 0; }

// The redo before a skipped checkpoint is of no use.
bool Checkpoints::spilling(bool fetching) const {
  return !full_ && !(fetching && owed()) && spills_.suffice(replicas_.memory_used());
}

// Each worker may need room for two checkpoints, which can be larger than the last one.
void Checkpoints::spill(bool fetching) {
  if (spilling(fetching)) spills_.step(2 * replicas_.memory_used() * identity_.workers);
}

store::Fragment* Checkpoints::next(store::CheckpointFragment* f, Writer& state) {
  Replica* r = replicas_.next(&cursor_);
  if (r == nullptr) return nullptr;
  *f = {r->ref, r->committed, redo_.position()};
  copies_.note_fragment(*r);
  state_ = encode_state(*r, context_, state);
  return &r->rows;
}

bool Checkpoints::more_state(Writer& records) {
  if (!state_.empty()) state_.write_some(replicas_, context_.state_bytes(), records);
  return !state_.empty();
}

void Checkpoints::step() {
  if (!writer_ || context_.now < next_piece_) return;
  next_piece_ = context_.now + kCheckpointPause;
  if (disk_.out_of_room()) return finish();  // the disk will answer that it is not complete
  if (!writer_->scanned() && disk_.checkpoint_backlog() >= kCheckpointBacklog) {
    context_.counters.checkpoint_waits++;
    next_piece_ = context_.now + kWaitingPause;
  } else if (!writer_->scanned()) {
    write(writer_->step(kCheckpointPiece * (clients_.are_active() ? 1 : kPiecesAlone)));
  }
  if (!writer_->scanned()) return;
  if (stays_open()) {
    next_piece_ = context_.now + kWaitingPause;
    return;
  }
  disk_.write_checkpoint(id_, writer_->end(context_.epoch));
  finish();
}

// For further copies, unless something waits for what it frees.
bool Checkpoints::stays_open() const {
  if (!copies_.expect_more() || owed() || redo_room() < marks_.roomy) return false;
  return !replicas_.value_log().in_use() || !replicas_.value_log().wants_checkpoint();
}

void Checkpoints::write(Bytes piece) {
  if (!piece.empty()) disk_.write_checkpoint(id_, piece);
  context_.counters.checkpoint_bytes += piece.size();
}

// The scan comes first, or the copies would leave it no room in the disk's backlog.
std::uint64_t Checkpoints::take_copies(const Replica& r, Bytes changes) {
  const bool starves_scan = writer_ && !writer_->scanned() && disk_.checkpoint_backlog() >= kCheckpointBacklog / 2;
  if (full_ || starves_scan || !copies_.take(r, changes.size(), id_)) return 0;
  write(writer_->copies(r.ref, r.committed, changes));
  return id_;
}

void Checkpoints::forget(const FragmentRef& ref) {
  if (writer_) writer_->forget(ref);
  copies_.forget(ref);
}

void Checkpoints::finish() {
  NDB_CHECK(finish_tag_ == 0);
  finish_tag_ = tags_.take();
  disk_.finish_checkpoint(id_, finish_tag_);
  finished_.push_back({id_, writer_->head().from.position, context_.epoch, false, serial_});
  writer_.reset();
  copies_.note_end();
  state_ = {};
}

bool Checkpoints::on_disk(std::uint64_t tag, bool no_room) {
  if (tag == removals_tag_) {
    removals_tag_ = 0;
    replicas_.value_log().forget_before(released_);
    replicas_.value_log().start();
    return true;
  }
  if (tag != finish_tag_) return spills_.on_disk(tag, no_room);
  finish_tag_ = 0;
  if (no_room) {
    give_up();
    return true;
  }
  if (!finished_.empty()) finished_.back().on_disk = true;
  if (std::exchange(full_, false)) {
    told_full_ = 0;
    context_.log(env::Severity::info, "there is room on the disk again: a checkpoint has finished");
  }
  return true;
}

// The device is full. The previous checkpoint and the redo log after it stay as they are. Whatever called for this
// checkpoint calls for the next one.
void Checkpoints::give_up() {
  NDB_CHECK(!finished_.empty());
  NDB_PROBE("txn.checkpoint_without_room");
  finished_.pop_back();
  redo_at_last_ = finished_.empty() ? kept_ : finished_.back().from;
  memory_freed_ = std::max(memory_freed_, freed_before_);
  full_ = true;
  next_try_ = context_.now + kCheckpointRetry;
  if (told_full_ != 0 && context_.now - told_full_ < kTellFull) return;
  told_full_ = context_.now;
  context_.log(env::Severity::warning, disk_.failure().sentence() +
                                           "; this checkpoint is given up, the previous one stays, and the next one "
                                           "waits for room");
}

}  // namespace ndb::txn
