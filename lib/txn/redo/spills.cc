#include "txn/redo/spills.h"

#include <algorithm>

#include "base/probe.h"

namespace ndb::txn {

Spills::Spills(store::Disk& disk, DiskTags& tags, std::uint64_t needed, std::uint64_t end,
               const std::vector<std::uint64_t>& found)
    : disk_(disk), tags_(tags), layout_(disk.layout()), begin_(layout_.first_of(needed)), end_(begin_) {
  std::vector<std::uint64_t> useless;
  for (const std::uint64_t first : found) {
    if (first == end_ && first + layout_.data_bytes() <= end) {
      NDB_PROBE("txn.spill_recovered");
      end_ += layout_.data_bytes();
    } else {
      useless.push_back(first);
    }
  }
  disk.start(end_, end);
  for (const std::uint64_t first : useless) disk.remove_spill(first);
}

bool Spills::suffice(std::uint64_t rows) const { return !full_ && rows > layout_.capacity() && end_ - begin_ < rows; }

void Spills::step(std::uint64_t spare) {
  if (tag_ != 0 || disk_.position() - end_ < std::max(layout_.data_bytes(), layout_.capacity() / 4)) return;
  copying_ = end_;
  disk_.flush(tags_.take());
  tag_ = tags_.take();
  disk_.spill(copying_, spare, tag_);
}

bool Spills::on_disk(std::uint64_t tag, bool no_room) {
  if (tag != tag_) return false;
  tag_ = 0;
  if (copying_ != end_) {  // a checkpoint has overtaken it
    disk_.remove_spill(copying_);
  } else if (no_room) {
    NDB_PROBE("txn.spill_without_room");
    full_ = true;
  } else {
    NDB_PROBE("txn.spilled");
    end_ += layout_.data_bytes();
    disk_.trim(end_);
  }
  return true;
}

void Spills::trim(std::uint64_t position) {
  const std::uint64_t first = layout_.first_of(position);
  for (std::uint64_t at = begin_; at < std::min(first, end_); at += layout_.data_bytes()) disk_.remove_spill(at);
  begin_ = first;
  end_ = std::max(end_, first);
  disk_.trim(end_);
  full_ = false;
}

}  // namespace ndb::txn
