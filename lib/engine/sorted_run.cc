#include "engine/sorted_run.h"

#include <algorithm>
#include <bit>

#include "base/check.h"
#include "base/work.h"

namespace ndb::store {

namespace {
constexpr std::uint32_t kFewItems = 48;      // are sorted by comparisons
constexpr std::uint32_t kItemsAtOnce = 512;  // in one stage
}  // namespace

SortedRun::~SortedRun() {
  for (const std::uint32_t page : page_numbers_) memory_.release(page);
}

bool SortedRun::add_page(std::vector<char*>& pages) {
  std::uint32_t number = 0;
  char* page = memory_.allocate(&number);
  if (page == nullptr) return false;
  page_numbers_.push_back(number);
  pages.push_back(page);
  return true;
}

bool SortedRun::add(Bytes key, RowRef row) {
  const std::size_t key_bytes = 2 + key.size();
  if (sizeof(Item) + key_bytes > bytes_left_ || key_bytes > limits::kPageBytes) return false;
  if (size_ == item_pages_.size() * kPageItems && !add_page(item_pages_)) return false;
  if (const std::size_t end = key_pages_.size() * limits::kPageBytes; key_end_ + key_bytes > end) {
    if (!add_page(key_pages_)) return false;
    key_end_ = end;
  }
  char* stored = key_pages_.back() + key_end_ % limits::kPageBytes;
  save(stored, static_cast<std::uint16_t>(key.size()));
  std::memcpy(stored + 2, key.data(), key.size());
  item(size_++) = {key_head(key), static_cast<std::uint32_t>(key_end_), row};
  key_end_ += key_bytes;
  bytes_left_ -= sizeof(Item) + key_bytes;
  return true;
}

bool SortedRun::sort_some(std::uint64_t until_units) {
  if (stage_ == Stage::adding) {
    unsorted_.push_back({0, size_, 0, true});
    stage_ = Stage::surveying;
  }
  while (!unsorted_.empty() && work::meter.units < until_units) {
    Range& range = unsorted_.back();
    if (range.end - range.begin <= kFewItems) {
      sort_few(range);
      unsorted_.pop_back();
    } else if (stage_ == Stage::surveying) {
      survey(range);
    } else if (stage_ == Stage::counting) {
      count(range);
    } else {
      place(range);
    }
  }
  return unsorted_.empty();
}

void SortedRun::sort_few(const Range& range) {
  std::array<Item, kFewItems> copies;
  const std::span items = std::span(copies).first(range.end - range.begin);
  for (std::size_t i = 0; i < items.size(); i++) items[i] = item(range.begin + i);
  std::uint64_t ties = 0;
  std::ranges::sort(items, [&](const Item& a, const Item& b) {
    if (a.head != b.head) return a.head < b.head;
    ties++;
    return key_of(a) < key_of(b);
  });
  for (std::size_t i = 0; i < items.size(); i++) item(range.begin + i) = items[i];
  work::add(1 + (items.size() + ties) / 6);
}

// Finds the first bits in which the keys differ. They are the next digit.
void SortedRun::survey(Range& range) {
  constexpr std::uint32_t kAhead = 16;
  const std::uint32_t from = range.begin + done_, to = std::min(from + kItemsAtOnce, range.end);
  for (std::uint32_t i = from; !range.has_heads && i < to; i++) {
    prefetch(i + kAhead);
    const Bytes key = key_of(item(i));
    item(i).head = key_head(key.substr(std::min<std::size_t>(range.depth, key.size())));
  }
  const std::uint64_t first = item(range.begin).head;
  for (std::uint32_t i = from; i < to; i++) differing_ |= item(i).head ^ first;
  work::add(1 + (to - from) / (range.has_heads ? 64 : 6));
  done_ = to < range.end ? to - range.begin : 0;
  if (to < range.end) return;
  range.has_heads = differing_ != 0;
  if (differing_ == 0) {
    range.depth += kHeadBytes;
    NDB_CHECK(range.depth < limits::kPageBytes);
    return;
  }
  shift_ = std::max(static_cast<unsigned>(std::bit_width(std::exchange(differing_, 0))), 8u) - 8;
  end_.fill(0);
  stage_ = Stage::counting;
}

void SortedRun::count(const Range& range) {
  const std::uint32_t from = range.begin + done_, to = std::min(from + kItemsAtOnce, range.end);
  for (std::uint32_t i = from; i < to; i++) end_[digit(item(i))]++;
  work::add(1 + (to - from) / 32);
  done_ = to < range.end ? to - range.begin : 0;
  if (to < range.end) return;
  std::uint32_t at = range.begin;
  for (std::size_t d = 0; d < kDigits; d++) {
    next_[d] = at;
    end_[d] = at += end_[d];
  }
  stage_ = Stage::placing;
}

// Each exchange brings one item to its digit. Those of a sweep do not depend on each other, so their misses overlap.
void SortedRun::place(Range range) {
  std::uint32_t placed = 0;
  for (std::size_t finished = 0; finished < kDigits; done_ = (done_ + 1) % kDigits) {
    finished = next_[done_] == end_[done_] ? finished + 1 : 0;
    const std::uint32_t from = next_[done_], to = std::min(end_[done_], from + kItemsAtOnce);
    for (std::uint32_t i = from; i < to; i++) std::swap(item(i), item(next_[digit(item(i))]++));
    placed += to - from;
    if (placed >= kItemsAtOnce) return work::add(placed / 16);
  }
  work::add(8 + placed / 16);
  unsorted_.pop_back();
  for (std::size_t d = kDigits; d-- > 0;) {
    const std::uint32_t begin = d == 0 ? range.begin : end_[d - 1];
    if (end_[d] - begin > 1) unsorted_.push_back({begin, end_[d], range.depth, true});
  }
  done_ = 0;
  stage_ = Stage::surveying;
}

}  // namespace ndb::store
