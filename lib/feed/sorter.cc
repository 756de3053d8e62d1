#include "feed/sorter.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace ndb::feed {

void Sorter::add(Bytes key, Bytes value) {
  NDB_CHECK(!is_merging_);
  offsets_.push_back(unsorted_.size());
  unsorted_.u32(static_cast<std::uint32_t>(sizeof(std::uint32_t) + key.size() + value.size()));
  unsorted_.bytes32(key);
  unsorted_.raw(value);
  if (space_ != nullptr && unsorted_.size() >= space_->memory_bytes()) end_run();
}

void Sorter::end_run() {
  const auto counted = [this](std::size_t offset) { return Reader(unsorted_.view().substr(offset)).bytes32(); };
  std::ranges::stable_sort(offsets_, {}, [&](std::size_t offset) { return counted(offset + sizeof(std::uint32_t)); });
  Spool& run = runs_.emplace_back(space_).spool;
  for (const std::size_t offset : offsets_) run.append_record(counted(offset));
  run.settle();
  unsorted_.clear();
  offsets_.clear();
}

bool Sorter::is_later(std::size_t a, std::size_t b) const {
  return std::pair(runs_[a].item.key, a) > std::pair(runs_[b].item.key, b);
}

void Sorter::enqueue(std::size_t run) {
  Bytes record;
  if (!runs_[run].reader.take_record(&record)) return runs_[run].spool.clear();
  Reader r(record);
  runs_[run].item = {r.bytes32(), r.raw(r.left())};
  heap_.push_back(run);
  std::ranges::push_heap(heap_, std::bind_front(&Sorter::is_later, this));
}

const Sorter::Item* Sorter::front() {
  if (!std::exchange(is_merging_, true)) {
    end_run();
    unsorted_ = {};
    for (std::size_t run = 0; run < runs_.size(); run++) enqueue(run);
  }
  return heap_.empty() ? nullptr : &runs_[heap_.front()].item;
}

void Sorter::pop() {
  NDB_CHECK(!heap_.empty());
  const std::size_t run = heap_.front();
  std::ranges::pop_heap(heap_, std::bind_front(&Sorter::is_later, this));
  heap_.pop_back();
  enqueue(run);
}

}  // namespace ndb::feed
