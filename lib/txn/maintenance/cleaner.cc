#include "txn/maintenance/cleaner.h"

#include <algorithm>

#include "base/hash.h"
#include "base/probe.h"
#include "base/text.h"

namespace ndb::txn {

namespace {
using LogSegment = store::ValueLog::Segment;

constexpr std::uint64_t kCleaningUnits = 1024;   // of work, in one step
constexpr std::size_t kSegmentsCompared = 1024;  // for one victim
constexpr Time kCleanerLooksEvery = 2 * kMillisecond, kCleanerRest = 50 * kMillisecond;
constexpr Time kScrubPause = 250 * kMillisecond, kScrubRest = 30 * kSecond;
constexpr Time kLeftRowsMayGo = 100 * kMillisecond;  // those of a dropped table do

bool holds_rows(const LogSegment& s) { return s.state == LogSegment::State::stored && s.live_bytes != 0 && !s.cleaned; }
}  // namespace

void Cleaner::step() {
  const bool reads = phase_ == Phase::reading || phase_ == Phase::scrubbing;
  if (!reads && context_.now < next_step_) return;
  work::Doing doing("cleaning data files");
  if (reads) on_bytes();
  if (phase_ == Phase::moving) move_rows();
  if (phase_ == Phase::idle) choose();
}

bool Cleaner::take_sweep() {
  if (context_.now < check_left_at_) return false;
  check_left_at_ = kNever;
  return std::ranges::any_of(std::exchange(left_, {}), [&](std::uint32_t number) {
    return log_.segments()[number].cleaned && log_.segments()[number].live_bytes != 0;
  });
}

// ---- choosing

bool Cleaner::has_room_to_drain(store::SpaceId space) const {
  const auto found = log_.spaces().find(space);
  return found == log_.spaces().end() || found->second.live_bytes <= log_.limit_bytes(space) / 8 * 9;
}

void Cleaner::choose() {
  bool wanted = false;
  std::optional<std::uint32_t> victim;
  if (!log_.congested() || !log_.writing()) victim = next_victim(&wanted);
  if (!victim && !log_.busy()) victim = log_.take_damaged_segment();
  if (victim) return begin(*victim, Phase::reading);
  const bool has_seen_all = fruitless_ >= log_.segments().size();
  if (has_seen_all) fruitless_ = 0;
  next_step_ = context_.now + (!wanted ? kCleanerLooksEvery : has_seen_all ? kCleanerRest : Context::kPause);
  wake_ = wanted || log_.busy() ? next_step_ : kNever;
  if (context_.now >= next_scrub_) scrub();
}

// *wanted: there is a reason to clean.
std::optional<std::uint32_t> Cleaner::next_victim(bool* wanted) {
  std::vector<store::SpaceId> short_ones;
  for (const auto& [id, space] : log_.spaces()) {
    const store::FilePlaces::Room room = log_.places().room(id);
    if (room.all != 0 && room.free + space.dead < log_.places_wanted(id) + space.queued.size())
      short_ones.push_back(id);
  }
  const bool drains = !log_.busy() && std::ranges::any_of(log_.places().files(), [](const auto& file) {
    return !file.second.open && file.second.live_bytes != 0;
  });
  *wanted = drains || !short_ones.empty();
  const std::size_t compared = *wanted ? std::min(log_.segments().size(), kSegmentsCompared) : 0;
  work::add(compared / 8);
  std::optional<std::uint32_t> emptiest, closed;
  for (std::size_t n = 0; n < compared; n++) {
    looked_at_ = (looked_at_ + 1) % log_.segments().size();
    const LogSegment& s = log_.segments()[looked_at_];
    if (!holds_rows(s)) continue;
    if (!s.place.file->open) {
      if (drains && !closed && has_room_to_drain(s.space)) closed = static_cast<std::uint32_t>(looked_at_);
      continue;
    }
    const bool gains = s.live_bytes < s.bytes - s.bytes / 32 || s.bytes < log_.options().segment_bytes / 2;
    if (gains && (!emptiest || s.live_bytes < log_.segments()[*emptiest].live_bytes) &&
        std::ranges::count(short_ones, s.space) != 0) {
      emptiest = static_cast<std::uint32_t>(looked_at_);
    }
  }
  fruitless_ = emptiest || closed ? 0 : fruitless_ + compared;
  if (closed && !emptiest) NDB_PROBE("disk.file_drains");
  return emptiest ? emptiest : closed;
}

void Cleaner::scrub() {
  const Time scale = log_.options().eager ? 10 : 1;
  const std::size_t end = std::min(log_.segments().size(), scrubbed_ + kSegmentsCompared);
  while (scrubbed_ < end && !holds_rows(log_.segments()[scrubbed_])) scrubbed_++;
  next_scrub_ = context_.now + kScrubPause / scale;
  if (scrubbed_ < end) return begin(static_cast<std::uint32_t>(scrubbed_++), Phase::scrubbing);
  if (scrubbed_ < log_.segments().size()) return;
  scrubbed_ = 0;
  next_scrub_ = context_.now + kScrubRest / (scale * scale);
}

void Cleaner::begin(std::uint32_t segment, Phase phase) {
  NDB_CHECK(phase_ == Phase::idle);
  segment_ = segment;
  phase_ = phase;
  wake_ = kNever;  // the device wakes the worker
  log_.read_segment(segment);
}

// ---- one segment

void Cleaner::on_bytes() {
  std::optional<std::string> bytes = log_.take_segment();
  if (!bytes) return;
  bytes_ = std::move(*bytes);
  offset_ = 0;
  if (std::exchange(phase_, Phase::moving) == Phase::reading) return;
  phase_ = Phase::idle;
  counters_.scrubbed_bytes += bytes_.size();
  const LogSegment& s = log_.segments()[segment_];
  work::add_bytes(bytes_.size() / 4);
  if (block_hash(bytes_) != s.checksum) {
    NDB_PROBE("disk.scrub_finds_damage");
    context_.log(env::Severity::warning,
                 fmt::format("{} is damaged between offsets {} and {}; its rows there are being moved or repaired",
                             log_.name_of(s.place.file->id), log_.offset_of(s), log_.offset_of(s) + s.bytes));
    log_.mark_damaged(segment_);
  }
  log_.let_go(segment_);
}

void Cleaner::move_rows() {
  const LogSegment& s = log_.segments()[segment_];
  const std::uint64_t until = work::meter.units + (log_.options().eager ? kCleaningUnits / 32 : kCleaningUnits);
  store::ValueLog::Record record;
  while (s.live_bytes != 0 && store::ValueLog::next_record(bytes_, &offset_, &record)) {
    work::add(2);
    Replica* r = replicas_.find(record.name.fragment);
    const store::RowRef ref = r == nullptr ? 0 : r->rows.find_remnant(record.name.hash, segment_, record.offset);
    if (ref != 0 && block_hash(record.image) == r->rows.sum_of(*r->rows.row(ref))) {
      NDB_PROBE("disk.cleaner_moves_row");
      r->rows.rewrite(ref, record.name, record.image);
      counters_.moved_bytes += record.image.size();
    }
    if (work::meter.units < until) continue;
    wake_ = next_step_ = context_.now + Context::kPause;
    return;
  }
  counters_.segments++;
  log_.mark_cleaned(segment_);
  if (s.live_bytes != 0) {
    left_.push_back(segment_);
    check_left_at_ = std::min(check_left_at_, context_.now + kLeftRowsMayGo);
  }
  log_.let_go(segment_);
  log_.retire(segment_);  // before the next choice, which counts its place
  phase_ = Phase::idle;
}

}  // namespace ndb::txn
