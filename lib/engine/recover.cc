#include "base/probe.h"
#include "base/text.h"
#include "engine/recover.h"

#include <algorithm>

#include "store/record.h"

namespace ndb::store {

Recovery::Recovery(DiskReader& disk, RecoverySink& sink, RecoveryOptions options)
    : disk_(disk), sink_(sink), options_(options) {
  if (!options_.asks_for_epoch) target_ = options_.upto;
}
Recovery::~Recovery() = default;

Recovery::State Recovery::step(std::size_t bytes_max) {
  full_at_ = work::meter.units + kStepUnits;
  if (!begun_) begin();
  switch (phase_) {
    case Phase::choose:
      return sink_.continue_reset() ? choose() : State::working;
    case Phase::scan:
      return scan(bytes_max);
    case Phase::ask:
      return target_ ? judge_scan() : State::working;
    case Phase::load:
      return load(bytes_max);
    case Phase::replay:
      return replay(bytes_max);
    case Phase::ended:
      break;
  }
  return failure_ ? State::failed : State::done;
}

bool Recovery::ready() {
  if (!begun_) begin();
  if (phase_ == Phase::scan || phase_ == Phase::replay) return disk_.redo_ready(redo_->reading_at());
  if (phase_ == Phase::ended || phase_ == Phase::ask || candidates_.empty()) return true;
  const std::uint64_t id = candidates_.back();
  if (phase_ == Phase::load) return disk_.checkpoint_ready(id, checkpoint_->offset());
  const auto size = disk_.checkpoint_bytes(id);  // a checkpoint is opened at both ends
  return !size || (disk_.checkpoint_ready(id, *size - std::min(*size, DiskReader::kReadyBytes)) &&
                   disk_.checkpoint_ready(id, 0));
}

Recovery::State Recovery::fail(Failure f) {
  failure_ = std::move(f);
  phase_ = Phase::ended;
  return State::failed;
}

void Recovery::begin() {
  begun_ = true;
  inventory_ = disk_.list();
  report_.notes = inventory_.notes;
  report_.checkpoints = inventory_.checkpoints;
  report_.spills = inventory_.spills;
  candidates_ = inventory_.checkpoints;
  if (!candidates_.empty()) report_.checkpoint_next = candidates_.back() + 1;
}

void Recovery::give_up_checkpoint(std::string why) {
  NDB_PROBE("store.checkpoint_of_no_use");
  reasons_.push_back(fmt::format("checkpoint {}: {}", candidates_.back(), why));
  report_.notes.push_back("not used, " + reasons_.back());
  candidates_.pop_back();
  checkpoint_.reset();
  in_rows_ = false;
  phase_ = Phase::choose;
}

// Chooses the newest checkpoint that may be usable; its redo is read before it is loaded.
Recovery::State Recovery::choose() {
  restarts_.clear();
  gaps_.clear();
  contained_.clear();
  of_peers_ = 0;
  if (candidates_.empty()) {
    if (reasons_.empty() && inventory_.redo_end == 0 && !inventory_.next_lost) {
      report_.empty = true;
      phase_ = Phase::ended;
      return State::done;
    }
    if (inventory_.redo_begin != 0 || inventory_.redo_end == 0) {
      std::string text = "there is no usable checkpoint and the redo log does not reach back to its beginning";
      for (const std::string& r : reasons_) text += "; " + r;
      for (const std::string& n : inventory_.notes) text += "; " + n;
      return fail({Error::os_failed, std::move(text)});
    }
    from_ = {};
    complete_ = 0;
  } else {
    checkpoint_ = std::make_unique<CheckpointReader>(disk_, candidates_.back());
    if (Failure f = checkpoint_->open()) {
      give_up_checkpoint(f.sentence());
      return State::working;
    }
    from_ = checkpoint_->head().from;
    complete_ = checkpoint_->head().complete;
    if (from_.position < inventory_.redo_begin || from_.position > inventory_.redo_end) {
      give_up_checkpoint(fmt::format("the redo log that it needs, from position {}, is gone", from_.position));
      return State::working;
    }
    if (checkpoint_->end().newest > options_.upto) {
      give_up_checkpoint(fmt::format("it holds epoch {}, which is later than the last durable one, {}",
                                     checkpoint_->end().newest, options_.upto));
      return State::working;
    }
  }
  redo_ = std::make_unique<RedoReader>(disk_, inventory_, from_);
  work_done_ = 0;
  work_all_ = (checkpoint_ ? checkpoint_->size() : 0) + 2 * (inventory_.redo_end - from_.position);
  phase_ = Phase::scan;
  return State::working;
}

// Notes complete epochs, and entries that void earlier ones. A restart at an earlier epoch replaces those before it.
void Recovery::note_entry(const RedoEntry& e, std::uint64_t position) {
  if (e.kind == RedoKind::complete) {
    complete_ = std::max(complete_, e.epoch);
    noted_durable_ = std::max(noted_durable_, e.sequence);
    if (e.record.size() < sizeof(EpochMark)) return;  // written by version 0.1
    if (e.record.size() > sizeof(EpochMark)) of_peers_ = std::max(of_peers_, e.epoch);
    const Version completed = ndb::load<EpochMark>(e.record.data()).version;
    for (const meta::Rollback& r : options_.rollbacks) {
      if (r.version > completed) complete_ = std::min(complete_, r.epoch);
    }
  } else if (e.kind == RedoKind::restart) {
    complete_ = std::min(complete_, e.epoch);
    while (!gaps_.empty() && gaps_.back().from >= e.epoch) gaps_.pop_back();
    while (!restarts_.empty() && restarts_.back().epoch >= e.epoch) restarts_.pop_back();
    restarts_.push_back({position, e.epoch});
  } else if (e.kind == RedoKind::filled) {
    gaps_.push_back({complete_, e.epoch});
  }
  of_peers_ = std::min(of_peers_, complete_);
}

Recovery::State Recovery::scan(std::size_t bytes_max) {
  const std::uint64_t stop = redo_->position() + bytes_max;
  while (redo_->position() < stop) {
    RedoBlock b;
    switch (redo_->next_some(&b)) {
      case RedoReader::State::working:
        return State::working;
      case RedoReader::State::end:
        return judge_scan();
      case RedoReader::State::damaged:
        return fail(redo_->failure());
      case RedoReader::State::block:
        break;
    }
    RedoEntry e;
    Bytes rest = b.entries;
    while (!rest.empty()) {
      const std::uint64_t at = b.position + b.bytes - rest.size();
      NDB_CHECK(next_redo_entry(rest, &e));
      if (e.kind != RedoKind::record && e.kind != RedoKind::writes) note_entry(e, at);
    }
    work_done_ += b.bytes;
  }
  return State::working;
}

Epoch Recovery::complete_upto(Epoch e) const {
  e = std::min(e, complete_);
  for (auto g = gaps_.rbegin(); g != gaps_.rend(); ++g) {
    if (g->from < e && e < g->to) e = g->from;
  }
  return e;
}

Recovery::Reach Recovery::reach() const {
  NDB_CHECK(awaits_epoch());
  return {complete_upto(std::max(options_.upto, of_peers_)), redo_->position() < inventory_.noted_end};
}

void Recovery::recover_to(Epoch epoch) {
  NDB_CHECK(awaits_epoch());
  target_ = epoch;
}

Recovery::State Recovery::judge_scan() {
  if (options_.keeps_durable && noted_durable_ > options_.upto) {
    return fail({Error::version_moved,
                 fmt::format("the redo log proves that epoch {} was durable, but the metadata log ends with epoch {}",
                             noted_durable_, options_.upto)});
  }
  if (!target_) {
    phase_ = Phase::ask;
    return State::working;
  }
  const Epoch needed = std::min(*target_, options_.upto);
  report_.end = redo_->position();
  report_.cut_bytes = redo_->cut_bytes();
  report_.keep = from_;
  report_.epoch = complete_upto(*target_);
  // The log may have gone on in that file. Continuing it here would ruin it for the day when the file is found.
  if (report_.epoch < needed && inventory_.next_lost) {
    std::string text = fmt::format("the redo log ends with epoch {}, but may have gone on", report_.epoch);
    for (const std::string& n : inventory_.notes) text += "; " + n;
    return fail({Error::os_failed, std::move(text)});
  }
  if (report_.end < inventory_.noted_end && report_.epoch<*target_&& * target_> options_.upto) {
    report_.tail_doubted = true;
    return fail({Error::os_failed, disk_.redo_place(report_.end) +
                                       ": the redo log ends here, but it was durable beyond that; "
                                       "--force-older-epoch gives up the commits that are missing"});
  }
  if ((options_.exactly || (options_.last_copy && report_.cut_bytes != 0)) && report_.epoch < needed) {
    report_.tail_doubted = !options_.exactly;
    return fail(
        {Error::os_failed,
         fmt::format("{}: the redo log ends here ({}); it is complete up to epoch {} only, but epoch {} was durable",
                     disk_.redo_place(report_.end), redo_->reason().empty() ? "end of the file" : redo_->reason(),
                     report_.epoch, needed)});
  }
  if (checkpoint_ && checkpoint_->end().newest > report_.epoch) {
    give_up_checkpoint(fmt::format("it holds epoch {}, but the redo log is complete up to epoch {} only",
                                   checkpoint_->end().newest, report_.epoch));
    return State::working;
  }
  if (checkpoint_ && !restarts_.empty() && checkpoint_->end().newest > restarts_.front().epoch) {
    give_up_checkpoint(fmt::format("it holds epoch {}, but the node restarted at epoch {} after it",
                                   checkpoint_->end().newest, restarts_.front().epoch));
    return State::working;
  }
  if (report_.cut_bytes != 0) {
    NDB_PROBE("store.torn_tail");
    report_.notes.push_back(
        fmt::format("{}: cut {} bytes that were never made durable ({}); if the disk has damaged "
                    "them instead, only other members have their commits",
                    disk_.redo_place(report_.end), report_.cut_bytes, redo_->reason()));
  }
  work_all_ = (checkpoint_ ? checkpoint_->size() : 0) + 2 * (report_.end - from_.position);
  redo_ = std::make_unique<RedoReader>(disk_, inventory_, from_);
  phase_ = checkpoint_ ? Phase::load : Phase::replay;
  return State::working;
}

Recovery::State Recovery::load(std::size_t bytes_max) {
  const std::uint64_t before = checkpoint_->offset();
  const FragmentRef& ref = checkpoint_->fragment().ref;
  while (in_rows_ || checkpoint_->offset() - before < bytes_max) {
    if (step_full()) break;
    Failure f;
    if (in_rows_) {
      Sequence sequence;
      Bytes image;
      while (!f && !step_full() && (in_rows_ = checkpoint_->row(&sequence, &image))) {
        const bool cold = checkpoint_->cold();
        report_.rows += !cold || ColdRows::is_row(image);
        f = cold ? sink_.cold_entry(ref, sequence, image) : sink_.row(checkpoint_->rows_of(), sequence, image);
      }
      if (f) return fail(std::move(f));
      continue;
    }
    switch (checkpoint_->next()) {
      case CheckpointReader::Item::fragment:
        contained_[ref] = checkpoint_->fragment().redo_position;
        report_.fragments++;
        f = sink_.fragment(checkpoint_->fragment(), checkpoint_->state());
        break;
      case CheckpointReader::Item::records:
        each_record(checkpoint_->state(), [&](const RecordHead&, Bytes, Bytes record) {
          if (!f) f = sink_.apply(ref, checkpoint_->fragment().sequence, 0, record);
        });
        break;
      case CheckpointReader::Item::rows:
        in_rows_ = true;
        break;
      case CheckpointReader::Item::fragment_end:
        f = sink_.fragment_end(ref);
        break;
      case CheckpointReader::Item::end:
        report_.checkpoint = checkpoint_->head().id;
        work_done_ += checkpoint_->offset() - before;
        phase_ = Phase::replay;
        return State::working;
      case CheckpointReader::Item::failed:
        give_up_checkpoint(checkpoint_->failure().sentence());
        report_.rows = report_.fragments = 0;
        sink_.reset();
        return State::working;
    }
    if (f) return fail(std::move(f));
  }
  work_done_ += checkpoint_->offset() - before;
  return State::working;
}

bool Recovery::is_void(const RedoEntry& e, std::uint64_t position) const {
  auto restart = std::upper_bound(restarts_.begin(), restarts_.end(), position,
                                  [](std::uint64_t p, const Restart& r) { return p < r.position; });
  return restart != restarts_.end() && e.epoch > restart->epoch;
}

Failure Recovery::replay_entry(const RedoEntry& e, std::uint64_t position) {
  const bool record = e.kind == RedoKind::record;
  if (!record && e.kind != RedoKind::created && e.kind != RedoKind::dropped && e.kind != RedoKind::state) return {};
  auto contained = contained_.find(e.ref);
  if (contained != contained_.end() && position < contained->second) {
    report_.contained += record;
    return {};
  }
  if (is_void(e, position)) {
    report_.voided += record;
    return {};
  }
  if (e.epoch > report_.epoch) {
    report_.later += record;
    return {};
  }
  if (e.kind == RedoKind::created) return sink_.created(e.ref);
  if (e.kind == RedoKind::dropped) return sink_.dropped(e.ref);
  if (e.kind == RedoKind::state) return sink_.state(e.ref, e.record);
  Failure f = sink_.apply(e.ref, e.sequence, e.epoch, e.record);
  report_.applied += !sink_.unfinished();
  return f;
}

// A single write is never left unfinished.
Failure Recovery::replay_writes(const RedoEntry& e, std::uint64_t position) {
  Failure failure;
  const bool whole = each_redo_record(e, unpacked_, [&](const RedoEntry& one) {
    if (!failure) failure = replay_entry(one, position);
    NDB_CHECK(failure || !sink_.unfinished());
  });
  return whole ? failure : Failure{Error::bad_message, disk_.redo_place(position) + ": a record is damaged"};
}

Recovery::State Recovery::replay(std::size_t bytes_max) {
  const std::uint64_t stop = redo_->position() + bytes_max;
  while (!step_full() && (!block_rest_.empty() || (redo_->position() < report_.end && redo_->position() < stop))) {
    if (block_rest_.empty()) {
      if (redo_->next(&block_) != RedoReader::State::block) {  // it was there when the log was read the first time
        return fail(redo_->failure() ? redo_->failure()
                                     : Failure{Error::os_failed, disk_.redo_place(redo_->position()) +
                                                                     ": the redo log reads differently than before"});
      }
      block_rest_ = block_.entries;
      work_done_ += block_.bytes;
      continue;
    }
    RedoEntry e;
    const std::uint64_t at = block_.position + block_.bytes - block_rest_.size();
    Bytes rest = block_rest_;
    NDB_CHECK(next_redo_entry(rest, &e));
    if (Failure f = e.kind == RedoKind::writes ? replay_writes(e, at) : replay_entry(e, at)) return fail(std::move(f));
    if (sink_.unfinished()) break;
    block_rest_ = rest;
  }
  if (!block_rest_.empty() || redo_->position() < report_.end) return State::working;
  for (; !contained_.empty(); contained_.erase(contained_.begin())) {  // thousands are too many for a destructor
    if (step_full()) return State::working;
    work::add(2);
  }
  phase_ = Phase::ended;
  return State::done;
}

const char* Recovery::doing() const {
  switch (phase_) {
    case Phase::choose:
      return "looking for a checkpoint";
    case Phase::scan:
    case Phase::ask:
      return "checking the redo log";
    case Phase::load:
      return "reading checkpoint";
    case Phase::replay:
      return "applying redo";
    case Phase::ended:
      break;
  }
  return "";
}

int Recovery::percent() const {
  if (phase_ == Phase::ended) return 100;
  if (work_all_ == 0) return 0;
  return static_cast<int>(std::min<std::uint64_t>(99, work_done_ * 100 / work_all_));
}

}  // namespace ndb::store
