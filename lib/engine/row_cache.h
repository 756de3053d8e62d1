// Whole images that were read from data files, or are being read, within a budget (DiskPageBufferMemory).
//
// Rows that clients read by key age in a queue with a second chance (CLOCK). Rows of scans, fills, backups and moves
// wait in a queue of their own, which is emptied first, so a scan does not displace the working set.
//
// A row stays while it is *pinned*, even beyond the budget. So whoever waits for some rows finds them all when the
// last one has arrived. One thread.
#pragma once
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <utility>
#include <vector>

#include "base/errors.h"
#include "base/ids.h"
#include "engine/remnant.h"

namespace ndb::store {

// Enough to find a row in any replica of its fragment, given its locator or the hash of its image.
struct RowName {
  FragmentRef fragment;
  std::uint32_t hash = 0;  // of the index (meta::index_hash)
};

enum class Demand : std::uint8_t { by_key, in_bulk };

struct CachedRow {
  enum class State : std::uint8_t { reading, repairing, ready, lost };

  CachedRow* next = nullptr;  // in its bucket
  CachedRow *older = nullptr, *newer = nullptr;
  Locator at;
  RowName name;
  std::uint32_t pins = 0;
  State state = State::reading;
  Demand demand = Demand::by_key;
  bool read_again = false;  // the first read has failed
  bool served = false;      // since it was read
  bool used = false;        // again, since the clock passed it

  char* bytes() { return reinterpret_cast<char*>(this + 1); }
  Bytes image() const { return {reinterpret_cast<const char*>(this + 1), at.bytes}; }
};

// The rows that one request needs. REQUIRES: their cache outlives it.
class Pins {
 public:
  Pins() = default;
  Pins(Pins&& other) noexcept { *this = std::move(other); }
  Pins& operator=(Pins&& other) noexcept;
  ~Pins() { clear(); }

  void add(CachedRow& row) {
    row.pins++;
    rows_.push_back(&row);
  }
  void fail(Error error) { error_ = error; }
  void clear();
  bool waiting();         // for a row that is on its way; constant time on average
  Error failure() const;  // why some row will not come

 private:
  std::vector<CachedRow*> rows_;
  std::size_t arrived_ = 0;  // the first so many
  Error error_ = Error::ok;
};

class RowCache {
 public:
  RowCache() = default;
  ~RowCache();
  RowCache(const RowCache&) = delete;
  RowCache& operator=(const RowCache&) = delete;

  void set_budget(std::uint64_t bytes);  // once, before the first row
  std::uint64_t budget_bytes() const { return budget_bytes_; }
  std::uint64_t used_bytes() const { return by_key_.bytes + in_bulk_.bytes; }

  CachedRow* find(const Locator& at) const;
  CachedRow& add(const Locator& at, const RowName& name, Demand demand);  // its bytes are undefined
  void use(CachedRow& row, Demand demand);
  void erase(CachedRow& row);  // REQUIRES: it is not pinned
  // Evicts a bounded number of rows, while it is over its budget.
  void trim();

 private:
  struct Queue {
    CachedRow *oldest = nullptr, *newest = nullptr;
    std::uint64_t bytes = 0, rows = 0;
    void push(CachedRow& row);
    void remove(CachedRow& row);
  };
  struct Free {
    void operator()(CachedRow** buckets) const { std::free(static_cast<void*>(buckets)); }
  };
  Queue& queue_of(const CachedRow& row) { return row.demand == Demand::by_key ? by_key_ : in_bulk_; }
  CachedRow*& bucket_of(const Locator& at) const { return buckets_[at.hash & mask_]; }
  void trim(Queue& queue, std::uint64_t keep_bytes);

  std::unique_ptr<CachedRow*[], Free> buckets_;  // sized for the budget, so that no step rehashes them
  std::uint64_t mask_ = 0;
  std::uint64_t budget_bytes_ = 0;
  Queue by_key_, in_bulk_;
};

}  // namespace ndb::store
