#include "engine/value_log.h"

#include <algorithm>

#include "base/check.h"
#include "base/hash.h"
#include "base/probe.h"
#include "base/work.h"

namespace ndb::store {

namespace {
using SegmentState = ValueLog::Segment::State;

struct LogRecordHead {
  std::uint32_t table;
  std::uint16_t fragment, bytes;
  std::uint32_t hash;
};
static_assert(sizeof(LogRecordHead) == 12);

constexpr std::size_t kRemnantSavingMin = 32;  // bytes
constexpr std::uint32_t kSegmentWritesMax = 8;
constexpr std::size_t kRetiredAtOnce = 512;
constexpr Time kEagerSeal = 20 * kMillisecond;
constexpr Time kDeviceSilence = 200 * kMillisecond;

constexpr std::uint32_t log_record_bytes(std::size_t image_bytes) {
  const std::size_t bytes = sizeof(LogRecordHead) + image_bytes;
  return static_cast<std::uint32_t>((bytes + Locator::kAlignment - 1) / Locator::kAlignment * Locator::kAlignment);
}
}  // namespace

void ValueLog::attach(DataFiles& device, const ValueLogOptions& options) {
  NDB_CHECK(options.segment_bytes <= Locator::kOffsetsMax);
  device_ = &device;
  options_ = options;
  places_.attach(device, options.segment_bytes);
  cache_.set_budget(options.cache_bytes);
  in_use_ = !places_.files().empty();
}

void ValueLog::set_files(std::span<const FileSpec> specs) {
  places_.set_files(specs);
  in_use_ = in_use_ || !specs.empty();
  for (auto& [id, space] : spaces_) space.dead = 0;
  work::add(dead_.size() / 16);
  for (const std::uint32_t n : dead_) spaces_[segments_[n].space].dead += segments_[n].place.file->open;
}

// ---- steps

void ValueLog::collect(Time now) {
  if (writes_ == 0 && reads_.size() == free_slots_.size() && !reads_segment_) answered_at_ = now;
  for (DataFiles::Done done; device_->take(&done);) {
    const auto number = static_cast<std::uint32_t>(done.tag);
    answers_++;
    answered_at_ = now;
    counters_.read_bytes += done.bytes.size();
    switch (static_cast<Request>(done.tag >> 32)) {
      case Request::create:
        places_.created(number, std::move(done.failure), now);
        break;
      case Request::write:
        written(number, std::move(done.failure));
        break;
      case Request::row:
        row_read(number, done);
        break;
      case Request::segment:
        work::add_bytes(done.bytes.size() / 2);
        reads_segment_ = false;
        segment_read_.emplace(done.bytes);
        break;
    }
  }
  for (std::size_t n = 0; started_ && n < kRetiredAtOnce && !emptied_.empty(); n++) {
    const std::uint32_t segment = emptied_.back();
    emptied_.pop_back();
    retire(segment);
  }
  cache_.trim();
}

void ValueLog::submit(Time now) {
  pins_.clear();
  wake_ = started_ && !emptied_.empty() ? now + kMillisecond : kNever;
  // A file that was made anew during a recovery would hide that the checkpoint's rows in it are lost.
  if (started_) places_.step(now, tag_of(Request::create, 0));
  for (auto& [id, space] : spaces_) {
    if (options_.eager && space.open && 2 * places_.room(id).free > places_.room(id).all) {
      if (space.opened == 0) space.opened = now;
      if (now >= space.opened + kEagerSeal) seal(space);
      if (space.open) wake_ = std::min(wake_, space.opened + kEagerSeal);
    }
    if (started_) borrow_places(id, now);
    if (started_ && !failure_) write_queued(id, space);
  }
  begin_reads();
  device_->submit();
}

std::uint64_t ValueLog::stall(Time now) const {
  const bool asked = writes_ != 0 || reads_.size() != free_slots_.size() || reads_segment_;
  return asked && now - answered_at_ > kDeviceSilence ? answers_ + 1 : 0;
}

// ---- rows

bool ValueLog::takes(std::size_t image_bytes, std::size_t remnant_bytes) const {
  const bool worth =
      options_.eager ? remnant_bytes <= limits::kRowBytesMax : image_bytes >= remnant_bytes + kRemnantSavingMin;
  return worth && log_record_bytes(image_bytes) <= options_.segment_bytes;
}

std::uint32_t ValueLog::new_segment(SpaceId space, Segment::State state) {
  if (free_numbers_.empty()) {
    NDB_CHECK(segments_.size() < Locator::kSegmentsMax);
    free_numbers_.push_back(static_cast<std::uint32_t>(segments_.size()));
    segments_.emplace_back();
  }
  const std::uint32_t number = free_numbers_.back();
  free_numbers_.pop_back();
  segments_[number].space = space;
  segments_[number].state = state;
  in_use_ = true;
  return number;
}

Locator ValueLog::append(SpaceId id, const RowName& name, Bytes image, std::uint64_t hash) {
  Space& space = spaces_[id];
  const std::uint32_t bytes = log_record_bytes(image.size());
  if (space.open && segments_[*space.open].bytes + bytes > options_.segment_bytes) seal(space);
  if (!space.open) {
    space.open = new_segment(id, SegmentState::open);
    if (spare_buffers_.empty()) spare_buffers_.push_back(std::make_shared<std::string>());
    spare_buffers_.back()->reserve(options_.segment_bytes);  // it must not move: there are views of it
    segments_[*space.open].buffer = std::move(spare_buffers_.back());
    spare_buffers_.pop_back();
  }
  Segment& s = segments_[*space.open];
  const LogRecordHead head{name.fragment.table, name.fragment.fragment, static_cast<std::uint16_t>(image.size()),
                           name.hash};
  const Locator at{hash, *space.open, s.bytes + std::uint32_t{sizeof head}, head.bytes};
  s.bytes += bytes;
  s.buffer->append(reinterpret_cast<const char*>(&head), sizeof head).append(image).resize(s.bytes);
  work::add_bytes(image.size());
  count(at, true);
  return at;
}

bool ValueLog::next_record(Bytes segment, std::uint32_t* offset, Record* record) {
  if (*offset + sizeof(LogRecordHead) > segment.size()) return false;
  const auto head = load<LogRecordHead>(segment.data() + *offset);
  record->name = {{head.table, head.fragment}, head.hash};
  record->offset = *offset + std::uint32_t{sizeof head};
  record->image = segment.substr(record->offset, head.bytes);
  *offset += log_record_bytes(head.bytes);
  return true;
}

void ValueLog::count(const Locator& at, bool live) {
  Segment& s = segments_[at.segment];
  const std::uint32_t bytes = log_record_bytes(at.bytes);
  const auto change = [&](auto& sum) { sum = live ? sum + bytes : sum - bytes; };
  NDB_CHECK(live || s.live_bytes >= bytes);
  change(s.live_bytes);
  change(spaces_[s.space].live_bytes);
  change(live_bytes_);
  if (s.place.file != nullptr) change(s.place.file->live_bytes);
  if (s.live_bytes == 0 && s.holds == 0) emptied_.push_back(at.segment);
}

void ValueLog::release(const Locator& at) {
  if (CachedRow* row = cache_.find(at); row != nullptr && row->pins == 0) cache_.erase(*row);
  count(at, false);
}

void ValueLog::replace(const Locator& old, const Locator& at, const RowName& name, Bytes image) {
  const CachedRow* cached = cache_.find(old);
  if (cached != nullptr && cached->demand == Demand::by_key && cache_.find(at) == nullptr) {
    CachedRow& row = cache_.add(at, name, Demand::by_key);
    image.copy(row.bytes(), image.size());
    row.state = CachedRow::State::ready;
    row.served = true;
    row.used = cached->used;
  }
  release(old);
}

void ValueLog::let_go(std::uint32_t segment) {
  Segment& s = segments_[segment];
  NDB_CHECK(s.holds > 0);
  if (--s.holds == 0 && s.live_bytes == 0) emptied_.push_back(segment);
}

// ---- writing

void ValueLog::seal(Space& space) {
  const std::uint32_t number = *std::exchange(space.open, {});
  space.opened = 0;
  space.queued.push_back(number);
  segments_[number].state = SegmentState::queued;
  unwritten_++;
  emptied_.push_back(number);  // it may be
}

void ValueLog::write_queued(SpaceId id, Space& space) {
  while (writes_ < kSegmentWritesMax && !space.queued.empty()) {
    const std::optional<FilePlaces::Location> place = places_.take(id);
    if (!place) return;
    const std::uint32_t number = space.queued.front();
    space.queued.pop_front();
    Segment& s = segments_[number];
    s.state = SegmentState::writing;
    s.place = *place;
    s.place.file->live_bytes += s.live_bytes;
    s.checksum = block_hash(*s.buffer);
    work::add_bytes(s.bytes / 4);
    writes_++;
    device_->write(place->file->id, offset_of(s), s.buffer, tag_of(Request::write, number));
  }
}

void ValueLog::written(std::uint32_t segment, Failure failure) {
  writes_--;
  if (failure) {  // it stays in its buffer
    if (!failure_) failure_ = std::move(failure);
    return;
  }
  Segment& s = segments_[segment];
  s.state = SegmentState::stored;
  unwritten_--;
  counters_.written_bytes += s.bytes;
  s.buffer->clear();
  if (spare_buffers_.size() < std::size_t{2} * kSegmentWritesMax) spare_buffers_.push_back(std::move(s.buffer));
  s.buffer.reset();
  emptied_.push_back(segment);  // it may be
}

void ValueLog::retire(std::uint32_t segment) {
  work::add(1);
  Segment& s = segments_[segment];
  if (s.live_bytes != 0 || s.holds != 0) return;
  if (s.state == SegmentState::queued) {
    std::erase(spaces_[s.space].queued, segment);
    unwritten_--;
  } else if (s.state != SegmentState::stored && s.state != SegmentState::missing) {
    return;
  } else if (s.place.file != nullptr && s.checkpoint >= oldest_serial_) {
    NDB_PROBE("disk.segment_waits_for_checkpoint");
    s.state = SegmentState::dead;
    spaces_[s.space].dead += s.place.file->open;
    return dead_.push_back(segment);
  } else if (s.place.file != nullptr) {
    places_.give(s.place);
  }
  s = {};
  free_numbers_.push_back(segment);
}

// ---- room

// A fifth stays free, so that the cleaner finds segments worth its while.
std::uint64_t ValueLog::limit_bytes(SpaceId space) const {
  return places_.room(space).all * options_.segment_bytes / 5 * 4;
}

std::uint64_t ValueLog::space_bytes(SpaceId id) const {
  const auto space = spaces_.find(id);
  return space == spaces_.end() ? 0 : space->second.live_bytes;
}

void ValueLog::share(SpaceId space, std::uint32_t workers, std::uint64_t others_bytes) {
  workers_ = workers;
  others_bytes_[space] = others_bytes;
}

// A tablespace that grows by itself gets another file when any share fills.
ValueLog::Fill ValueLog::fill_of(SpaceId id) const {
  const FilePlaces::Room room = places_.room(id);
  const Fill own{space_bytes(id), room.all * options_.segment_bytes};
  const auto others = others_bytes_.find(id);
  if (others == others_bytes_.end() || growing_.contains(id)) return own;
  if (room.incomplete || room.cannot_extend) return own;
  return {own.live_bytes + others->second, room.share * workers_ * options_.segment_bytes};
}

std::uint8_t ValueLog::percent_full(SpaceId id) const {
  const Fill fill = fill_of(id);
  const std::uint64_t percent = fill.live_bytes * 100 / std::max<std::uint64_t>(fill.all_bytes, 1);
  return static_cast<std::uint8_t>(std::min<std::uint64_t>(percent, 100));
}

// A little beyond the limit, so that workers with about equal rows keep their files as they are.
void ValueLog::borrow_places(SpaceId id, Time now) {
  const auto others = others_bytes_.find(id);
  if (others == others_bytes_.end() || growing_.contains(id)) return;
  const FilePlaces::Room room = places_.room(id);
  if (space_bytes(id) <= limit_bytes(id) / 16 * 17 && !room.cannot_extend) return;
  const std::uint64_t of_node = room.share * workers_;
  const std::uint64_t left = of_node - std::min(of_node, others->second / 4 * 5 / options_.segment_bytes);
  const std::uint64_t wanted = std::min(space_bytes(id) / 2 * 3 / options_.segment_bytes + 1, left);
  if (wanted > room.all) places_.extend(id, wanted - room.all, now, tag_of(Request::create, 0));
}

// Rows may wait in memory for the next file of a tablespace that grows.
bool ValueLog::refuses(SpaceId id, std::uint64_t more_bytes) const {
  const Fill fill = fill_of(id);
  if (fill.live_bytes + more_bytes <= fill.all_bytes / 5 * 4) return false;
  return !growing_.contains(id) || places_.room(id).is_stuck;
}

Error ValueLog::admit(SpaceId id, std::uint64_t more_bytes) const {
  if (more_bytes != 0 && refuses(id, more_bytes)) {
    NDB_PROBE("disk.tablespace_full");
    return Error::tablespace_full;
  }
  if (!congested() && !peer_congested_) return Error::ok;
  NDB_PROBE("disk.write_refused");
  return Error::disk_overloaded;
}

// A quarter of what the live rows leave.
std::uint64_t ValueLog::places_wanted(SpaceId id) const {
  const std::uint64_t all = places_.room(id).all, live = space_bytes(id) / options_.segment_bytes;
  return std::max<std::uint64_t>((all - std::min(all, live)) / 4, 1);
}

bool ValueLog::wants_checkpoint() const {
  if (dead_.empty()) return false;
  const auto is_short = [&](const auto& s) {
    return s.second.dead != 0 && places_.room(s.first).free <= places_wanted(s.first) / 2;
  };
  const auto drained = [](const auto& f) {
    return !f.second.open && f.second.taken_count != 0 && f.second.live_bytes == 0;
  };
  std::uint64_t in_closed_files = dead_.size();
  for (const auto& [id, space] : spaces_) in_closed_files -= space.dead;
  return (in_closed_files != 0 && std::ranges::any_of(places_.files(), drained)) ||
         std::ranges::any_of(spaces_, is_short);
}

bool ValueLog::starved() const {
  return congested() && writes_ == 0 && std::ranges::any_of(spaces_, [&](const auto& s) {
           return !s.second.queued.empty() && s.second.dead == 0 && places_.room(s.first).free == 0;
         });
}

// ---- checkpoints

bool ValueLog::note_saved(std::uint32_t segment) {
  NDB_CHECK(segments_[segment].state == SegmentState::stored);
  return std::exchange(segments_[segment].checkpoint, serial_) != serial_;
}

void ValueLog::forget_before(std::uint64_t serial) {
  oldest_serial_ = std::max(oldest_serial_, serial);
  work::add(dead_.size() / 16);
  std::erase_if(dead_, [&](std::uint32_t number) {
    Segment& s = segments_[number];
    if (s.checkpoint >= oldest_serial_) return false;
    s.state = SegmentState::stored;
    spaces_[s.space].dead -= s.place.file->open;
    emptied_.push_back(number);
    return true;
  });
}

std::uint32_t ValueLog::restore(SpaceId space, FileId file, std::uint32_t place, std::uint32_t bytes,
                                std::uint64_t checksum) {
  const auto claimed = bytes <= options_.segment_bytes ? places_.claim(file, place) : std::nullopt;
  const std::uint32_t number = new_segment(space, claimed ? SegmentState::stored : SegmentState::missing);
  Segment& s = segments_[number];
  s.place = claimed.value_or(FilePlaces::Location{});
  s.bytes = bytes;
  s.checksum = checksum;
  s.checkpoint = serial_;
  spaces_.try_emplace(space);
  emptied_.push_back(number);  // it may stay so
  return number;
}

void ValueLog::adopt(const Locator& at) { count(at, true); }

void ValueLog::forget_restored() {
  NDB_CHECK(!started_ && live_bytes_ == 0);
  for (Segment& s : segments_) s.checkpoint = 0;
  for (const std::uint32_t segment : std::exchange(emptied_, {})) retire(segment);
}

}  // namespace ndb::store
