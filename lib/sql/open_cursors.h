// The cursors of a session, and the columns that SQLite has read from them last (look_ahead.h).
#pragma once
#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

namespace ndb::sql {

struct Cursor;

class OpenCursors {
 public:
  struct Read {
    const Cursor* cursor = nullptr;  // null: none, or it is closed
    std::uint16_t column = 0;
  };
  static constexpr std::size_t kReadsKept = 16;

  void add(const Cursor* c) { all_.push_back(c); }
  void remove(const Cursor* c) {
    std::erase(all_, c);
    for (Read& r : reads_) r.cursor = r.cursor == c ? nullptr : r.cursor;
  }
  std::size_t size() const { return all_.size(); }
  bool empty() const { return all_.empty(); }
  bool contains(const Cursor* c) const { return std::ranges::find(all_, c) != all_.end(); }
  std::uint64_t next_start() { return ++starts_; }

  void note_read(const Cursor* c, std::uint16_t column) { reads_[++last_ % kReadsKept] = {c, column}; }
  const Read& read(std::size_t age) const { return reads_[(last_ - age) % kReadsKept]; }  // 0 = the last one

 private:
  std::vector<const Cursor*> all_;
  std::array<Read, kReadsKept> reads_{};
  std::size_t last_ = 0;
  std::uint64_t starts_ = 0;
};

}  // namespace ndb::sql
