// Reads of the value log: rows into the cache, and whole segments for the cleaner. Clients' reads by key go first.
#include "base/hash.h"
#include "base/probe.h"
#include "base/work.h"
#include "engine/value_log.h"

namespace ndb::store {

namespace {
constexpr std::size_t kRowReadsMax = 128, kBulkReadsMax = 64;       // under way
constexpr std::uint64_t kWantedBytesMax = std::uint64_t{64} << 20;  // of rows that wait for their turn
constexpr std::uint64_t kRowReadUnits = 4;                          // of work, to begin or to end one
}  // namespace

Bytes ValueLog::fetch(const Locator& at, const RowName& name, Pins& pins, Demand demand) {
  if (const Segment& s = segments_[at.segment]; s.buffer != nullptr) {
    counters_.hits++;
    return Bytes(*s.buffer).substr(at.offset, at.bytes);
  }
  CachedRow* row = cache_.find(at);
  if (row != nullptr && row->state == CachedRow::State::lost && row->pins == 0) {  // another attempt
    cache_.erase(*std::exchange(row, nullptr));
  }
  if (row == nullptr) {
    if (wanted_bytes_ > kWantedBytesMax) return pins.fail(Error::disk_overloaded), Bytes{};
    work::add(kRowReadUnits);
    row = &cache_.add(at, name, demand);
    row->pins++;
    hold(at.segment);
    wanted_[static_cast<std::size_t>(demand)].push_back({row, at.segment});
    wanted_bytes_ += at.bytes;
    counters_.misses++;
  }
  pins.add(*row);
  if (row->state != CachedRow::State::ready) return {};
  cache_.use(*row, demand);
  counters_.hits += std::exchange(row->served, true);
  return row->image();
}

void ValueLog::begin_reads() {
  for (const Demand demand : {Demand::by_key, Demand::in_bulk}) {
    std::deque<Read>& wanted = wanted_[static_cast<std::size_t>(demand)];
    const std::size_t most = demand == Demand::by_key ? kRowReadsMax : kBulkReadsMax;
    for (; !wanted.empty() && reads_.size() - free_slots_.size() < most; wanted.pop_front()) {
      if (free_slots_.empty()) {
        free_slots_.push_back(static_cast<std::uint32_t>(reads_.size()));
        reads_.emplace_back();
      }
      const std::uint32_t slot = free_slots_.back();
      free_slots_.pop_back();
      const Locator& at = (reads_[slot] = wanted.front()).row->at;
      const Segment& s = segments_[at.segment];
      wanted_bytes_ -= at.bytes;
      work::add(kRowReadUnits);
      device_->read(s.place.file->id, offset_of(s) + at.offset, at.bytes, tag_of(Request::row, slot));
    }
  }
}

void ValueLog::row_read(std::uint32_t slot, const DataFiles::Done& done) {
  const auto [row, segment] = reads_[slot];
  free_slots_.push_back(slot);
  work::add(kRowReadUnits + done.bytes.size() / 512);
  if (accept(*row, done.bytes)) return let_go(segment);
  if (!std::exchange(row->read_again, true)) {
    NDB_PROBE("disk.read_repeated");
    wanted_[static_cast<std::size_t>(Demand::by_key)].push_back({row, segment});
    wanted_bytes_ += row->at.bytes;
    return;
  }
  NDB_PROBE("disk.row_damaged");
  row->state = CachedRow::State::repairing;
  damaged_rows_.push_back(row);
  counters_.damaged_rows++;
  mark_damaged(segment);
  let_go(segment);
}

CachedRow* ValueLog::take_damaged_row() {
  if (damaged_rows_.empty()) return nullptr;
  CachedRow* row = damaged_rows_.front();
  damaged_rows_.pop_front();
  return row;
}

bool ValueLog::accept(CachedRow& row, Bytes image) {
  if (image.size() != row.at.bytes || block_hash(image) != row.at.hash) return false;
  image.copy(row.bytes(), image.size());
  row.state = CachedRow::State::ready;
  row.pins--;
  return true;
}

void ValueLog::give_up(CachedRow& row) {
  row.state = CachedRow::State::lost;
  row.pins--;
}

// ---- segments

void ValueLog::read_segment(std::uint32_t segment) {
  const Segment& s = segments_[segment];
  NDB_CHECK(s.state == Segment::State::stored && !reads_segment_);
  reads_segment_ = true;
  hold(segment);
  device_->read(s.place.file->id, offset_of(s), s.bytes, tag_of(Request::segment, segment));
}

void ValueLog::mark_damaged(std::uint32_t segment) {
  if (!std::exchange(segments_[segment].damaged, true)) damaged_.push_back(segment);
}

std::optional<std::uint32_t> ValueLog::take_damaged_segment() {
  while (!damaged_.empty()) {
    const std::uint32_t number = damaged_.back();
    damaged_.pop_back();
    const Segment& s = segments_[number];
    if (s.damaged && s.state == Segment::State::stored && s.live_bytes != 0) return number;
  }
  return {};
}

}  // namespace ndb::store
