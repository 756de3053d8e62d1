#include "engine/file_places.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/probe.h"
#include "base/work.h"

namespace ndb::store {

namespace {
constexpr Time kCreateAgain = 2 * kSecond;
constexpr int kCreationsTried = 3;

bool lacks_places(const FilePlaces::File& f) { return f.open && f.taken.size() < f.wanted; }
}  // namespace

void FilePlaces::attach(DataFiles& device, std::uint32_t segment_bytes) {
  device_ = &device;
  segment_bytes_ = segment_bytes;
  for (const auto& [id, bytes] : device.list()) {
    File& f = files_[id];
    f.id = id;
    f.exists = true;
    f.taken.resize(bytes / segment_bytes);
  }
}

void FilePlaces::set_files(std::span<const FileSpec> specs) {
  for (auto& [id, f] : files_) f.listed = f.open = f.cannot_extend = false;
  for (const FileSpec& spec : specs) {
    File& f = files_[spec.id];
    f.id = spec.id;
    f.space = spec.space;
    f.listed = true;
    f.open = !spec.closed;
    f.wanted = static_cast<std::uint32_t>(std::max<std::uint64_t>(spec.bytes / segment_bytes_, 1));
  }
  known_ = true;
  recount();
}

void FilePlaces::recount() {
  settled_ = false;
  rooms_.clear();
  for (const auto& [id, f] : files_) {
    work::add(1);
    if (!f.open) continue;
    const std::uint64_t places = lacks_places(f) && !f.failure ? f.wanted : f.taken.size();
    rooms_[f.space].incomplete |= static_cast<bool>(f.failure);
    rooms_[f.space].is_stuck |= f.failure && f.failures >= kCreationsTried;
    rooms_[f.space].all += places;
    rooms_[f.space].share += f.wanted;
    rooms_[f.space].cannot_extend |= f.cannot_extend;
    rooms_[f.space].free += places - f.taken_count;
  }
}

bool FilePlaces::creating() const {
  return std::ranges::any_of(files_, [](const auto& f) { return lacks_places(f.second) && !f.second.failure; });
}

bool FilePlaces::ready() const {
  return !creating() && std::ranges::none_of(rooms_, [](const auto& room) { return room.second.all == 0; });
}

FilePlaces::Room FilePlaces::room(SpaceId space) const {
  const auto found = rooms_.find(space);
  return found == rooms_.end() ? Room{} : found->second;
}

std::optional<FilePlaces::Location> FilePlaces::take(SpaceId space) {
  if (room(space).free == 0) return {};
  for (auto& [id, f] : files_) {
    if (!f.open || f.space != space || f.taken_count == f.taken.size()) continue;
    std::uint64_t passed = 0;
    for (; f.taken[f.next]; passed++) f.next = static_cast<std::uint32_t>((f.next + 1) % f.taken.size());
    work::add(passed / 256);
    return claim(id, f.next);
  }
  return {};
}

std::optional<FilePlaces::Location> FilePlaces::claim(FileId file, std::uint32_t number) {
  const auto found = files_.find(file);
  if (found == files_.end()) return {};
  File& f = found->second;
  if (number >= f.taken.size() || f.taken[number]) return {};
  f.taken[number] = true;
  f.taken_count++;
  if (f.open) rooms_[f.space].free--;
  return Location{&f, number};
}

void FilePlaces::give(const Location& place) {
  File& f = *place.file;
  NDB_CHECK(f.taken[place.number]);
  f.taken[place.number] = false;
  f.taken_count--;
  if (f.open) rooms_[f.space].free++;
  if (!f.listed && f.taken_count == 0) settled_ = false;
}

void FilePlaces::step(Time now, std::uint64_t tag_base) {
  if (settled_ || !known_) return;
  settled_ = true;
  for (auto at = files_.begin(); at != files_.end();) {
    File& f = at->second;
    if (lacks_places(f) && !f.creating) {
      f.creating = now >= f.retry_at;
      if (f.creating) device_->create(f.id, std::uint64_t{f.wanted} * segment_bytes_, tag_base + f.id);
      settled_ = settled_ && f.creating;
    }
    if (f.listed || f.creating || f.taken_count != 0) {
      ++at;
      continue;
    }
    NDB_PROBE("disk.file_deleted");
    if (f.exists) device_->remove(f.id);
    at = files_.erase(at);
  }
}

void FilePlaces::extend(SpaceId space, std::uint64_t places, Time now, std::uint64_t tag_base) {
  File* last = nullptr;
  for (auto& [id, f] : files_) {
    if (!f.open || f.space != space) continue;
    if (f.creating || lacks_places(f)) return;
    last = &f;
  }
  if (last == nullptr || now < last->retry_at) return;
  last->creating = true;
  last->extension = places;
  device_->create(last->id, (last->taken.size() + places) * segment_bytes_, tag_base + last->id);
}

void FilePlaces::created(FileId file, Failure failure, Time now) {
  File& f = files_.at(file);
  f.creating = false;
  if (const std::uint64_t places = std::exchange(f.extension, 0); places != 0) {
    f.cannot_extend = static_cast<bool>(failure);
    if (failure) {
      f.retry_at = now + kCreateAgain;
    } else {
      f.taken.resize(f.taken.size() + places);
    }
    return recount();
  }
  f.failure = std::move(failure);
  f.failures = f.failure ? std::min(f.failures + 1, kCreationsTried) : 0;
  if (f.failure) {
    NDB_PROBE("disk.file_not_created");
    f.retry_at = now + kCreateAgain;
  } else {
    f.exists = true;
    f.taken.resize(f.wanted);
  }
  recount();
}

}  // namespace ndb::store
