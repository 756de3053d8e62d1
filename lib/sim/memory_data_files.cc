#include "sim/memory_data_files.h"

#include <algorithm>

#include "base/check.h"
#include "base/text.h"

namespace ndb::sim {

std::map<store::FileId, std::uint64_t> MemoryDataFiles::list() {
  std::map<store::FileId, std::uint64_t> sizes;
  for (const auto& [id, file] : files_) sizes[id] = file.bytes;
  return sizes;
}

void MemoryDataFiles::create(store::FileId file, std::uint64_t bytes, std::uint64_t tag) {
  requests_.push_back({Request::Kind::create, file, tag, 0, bytes});
}

void MemoryDataFiles::remove(store::FileId file) {
  NDB_CHECK(std::ranges::count(requests_, file, &Request::file) == 0);
  removed_.insert(files_.extract(file));
}

void MemoryDataFiles::write(store::FileId file, std::uint64_t offset, std::shared_ptr<const std::string> bytes,
                            std::uint64_t tag) {
  NDB_CHECK(offset + bytes->size() <= files_.at(file).bytes);
  requests_.push_back({Request::Kind::write, file, tag, offset, bytes->size(), std::move(bytes)});
}

void MemoryDataFiles::read(store::FileId file, std::uint64_t offset, std::size_t bytes, std::uint64_t tag) {
  NDB_CHECK(offset + bytes <= files_.at(file).bytes);
  requests_.push_back({Request::Kind::read, file, tag, offset, bytes});
}

bool MemoryDataFiles::take(Done* done) {
  if (ended_.empty()) return false;
  taken_ = std::move(ended_.front().bytes);
  *done = {ended_.front().tag, std::move(ended_.front().failure), taken_};
  ended_.pop_front();
  return true;
}

std::string MemoryDataFiles::name_of(store::FileId file) const { return fmt::format("'data.{}'", file); }

void MemoryDataFiles::put(const Request& write, std::size_t from, std::size_t bytes) {
  const Bytes part = Bytes(*write.data).substr(from, bytes);
  std::string& to = files_.at(write.file).written;
  to.resize(std::max<std::size_t>(to.size(), write.offset + from + part.size()));
  part.copy(to.data() + write.offset + from, part.size());
}

MemoryDataFiles::Ended MemoryDataFiles::carry_out(const Request& r, Prng& prng) {
  const auto failure = [&](const char* what, const char* why) {
    return Ended{r.tag, {Error::os_failed, fmt::format("cannot {} {}: {}", what, name_of(r.file), why)}};
  };
  if (r.kind == Request::Kind::create) {
    if (full_) return failure("create", "the disk is full");
    files_[r.file].bytes = r.bytes;
    return {r.tag};
  }
  if (r.kind == Request::Kind::write) {
    if (broken_) return failure("write", "the disk is broken");
    put(r, 0, r.bytes);
    return {r.tag};
  }
  const Bytes written = files_.at(r.file).written;
  std::string bytes(written.substr(std::min<std::size_t>(r.offset, written.size()), r.bytes));
  bytes.resize(r.bytes);
  bytes_read_ += r.bytes;
  if (faulted_.erase({r.file, r.offset}) == 0 && prng.chance(read_faults_)) {
    faulted_.insert({r.file, r.offset});
    if (prng.chance(0.5)) return failure("read", "input/output error");
    bytes[prng.below(bytes.size())] ^= 0x10;
  }
  return {r.tag, {}, std::move(bytes)};
}

void MemoryDataFiles::complete_one(Prng& prng) {
  std::swap(requests_[prng.below(requests_.size())], requests_.back());
  ended_.push_back(carry_out(requests_.back(), prng));
  requests_.pop_back();
}

void MemoryDataFiles::crash(Prng& prng) {
  for (const Request& r : requests_) {
    if (r.kind == Request::Kind::create && !full_ && prng.chance(0.5))
      files_[r.file].bytes = std::max(files_[r.file].bytes, prng.chance(0.5) ? r.bytes : r.bytes / 2);
    for (std::size_t at = 0; r.kind == Request::Kind::write && at < r.bytes; at += kSector) {
      if (prng.chance(0.5)) put(r, at, kSector);
    }
  }
  for (auto& [id, file] : removed_) {
    if (prng.chance(0.3)) files_[id] = std::move(file);
  }
  removed_.clear();
  requests_.clear();
  ended_.clear();
  broken_ = false;
}

void MemoryDataFiles::wipe() {
  requests_.clear();
  ended_.clear();
  removed_.clear();
  files_.clear();
}

void MemoryDataFiles::damage(Prng& prng, double share) {
  for (auto& [id, file] : files_) {
    for (std::size_t at = 0; at < file.written.size(); at += kSector) {
      if (!prng.chance(share)) continue;
      for (std::size_t i = at; i < std::min(at + kSector, file.written.size()); i++)
        file.written[i] = static_cast<char>(prng.next());
    }
  }
}

}  // namespace ndb::sim
