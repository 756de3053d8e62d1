// Outcomes of requests, oldest first: they make a repeated request harmless (I4). A catalog is copied for every entry
// of the log, and this is most of it, so copies share full chunks of kChunk outcomes, which never change.
//
// Cost: a copy size() / kChunk references and at most kChunk - 1 outcomes; push and pop_front O(1); find one bit of
// each chunk, and the outcomes of those chunks that seem to have the id (one in 16 of the others).
#pragma once
#include <bitset>
#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/errors.h"
#include "base/ids.h"
#include "base/work.h"

namespace ndb::meta {

struct RequestId {
  std::uint64_t high = 0, low = 0;  // 128 random bits drawn by the requester; all zero = none
  friend bool operator==(const RequestId&, const RequestId&) = default;
  friend auto operator<=>(const RequestId&, const RequestId&) = default;
  bool none() const { return high == 0 && low == 0; }
};

// The result of a command, the same on every member.
struct CommandResult {
  Error error = Error::ok;
  std::string text;                // an explanation when error != ok, or a remark
  std::vector<std::uint64_t> ids;  // what was created: table id, group ids, job ids, generation
  bool changed = false;
  friend bool operator==(const CommandResult&, const CommandResult&) = default;
};

class Requests {
 public:
  static constexpr std::size_t kChunk = 64;
  using Entry = std::pair<RequestId, CommandResult>;

  std::size_t size() const { return full_.size() * kChunk + newest_.size() - skipped_; }
  // REQUIRES: i < size(). 0 is the oldest.
  const Entry& operator[](std::size_t i) const {
    NDB_CHECK(i < size());
    i += skipped_;
    return i / kChunk < full_.size() ? full_[i / kChunk]->entries[i % kChunk] : newest_[i - full_.size() * kChunk];
  }
  const CommandResult* find(const RequestId& id) const {  // the newest first
    if (const CommandResult* o = find_in(newest_, 0, id)) return o;
    for (std::size_t c = full_.size(); c-- > 0;) {
      if (!full_[c]->seen[bit_of(id)]) continue;
      if (const CommandResult* o = find_in(full_[c]->entries, c == 0 ? skipped_ : 0, id)) return o;
    }
    return nullptr;
  }
  void push(RequestId id, CommandResult outcome) {
    newest_.emplace_back(id, std::move(outcome));
    if (newest_.size() < kChunk) return;
    auto chunk = std::make_shared<Chunk>();
    for (const Entry& e : newest_) chunk->seen.set(bit_of(e.first));
    chunk->entries = std::move(newest_);
    full_.push_back(std::move(chunk));
    newest_.clear();
  }
  void pop_front() {  // REQUIRES: more than kChunk are there
    NDB_CHECK(!full_.empty());
    if (++skipped_ < kChunk) return;
    full_.pop_front();
    skipped_ = 0;
  }
  void clear() { *this = Requests(); }
  friend bool operator==(const Requests& a, const Requests& b) {
    if (a.size() != b.size()) return false;
    for (std::size_t i = 0; i < a.size(); i++) {
      if (a[i] != b[i]) return false;
    }
    return true;
  }

 private:
  static constexpr std::size_t kBits = 1024;
  struct Chunk {
    std::bitset<kBits> seen;  // bit_of() all ids in it
    std::vector<Entry> entries;
  };
  static std::size_t bit_of(const RequestId& id) { return (id.low ^ id.high >> 32) % kBits; }
  static const CommandResult* find_in(const std::vector<Entry>& entries, std::size_t from, const RequestId& id) {
    work::add(entries.size() / 8);
    for (std::size_t i = entries.size(); i-- > from;) {
      if (entries[i].first == id) return &entries[i].second;
    }
    return nullptr;
  }

  std::deque<std::shared_ptr<const Chunk>> full_;
  std::vector<Entry> newest_;
  std::size_t skipped_ = 0;  // of the first full one
};

}  // namespace ndb::meta
