// The rows that one place in a statement has looked up, or is expected to look up soon, by a key or an index.
//
// An engine that asks for one key at a time fills it at each miss: with that key, and with those that it foresees. A
// wrong guess costs only time. The batches grow while most of their rows are used, and shrink or pause otherwise.
#pragma once
#include <deque>

#include "handler/committed_rows.h"
#include "handler/key_numbers.h"

namespace ndb::handler {

class LookupCache {
 public:
  using Rows = client::Lookups::Rows;

  LookupCache(client::Lookups lookups, std::size_t first_batch) : lookups_(std::move(lookups)), batch_(first_batch) {}
  const client::Lookups& lookups() const { return lookups_; }

  // Null: the key was not fetched. The rows stay until the next begin_batch().
  const Rows* find(Bytes key) const;
  const Rows* use(Bytes key);  // the same, for the look-up itself

  std::size_t begin_batch();  // after a miss: so many keys are worth fetching; 0 = not now
  bool add(Bytes key);        // false: it is known, or in the batch already
  Failure fetch(const CommittedRows& rows);
  using Find = std::function<Result<std::vector<Rows>>(std::span<const std::string> keys)>;
  Failure fetch(const Find& find);  // in another way

 private:
  struct Entry {
    Rows rows;
    bool awaited = false;  // it has not been used yet
  };

  client::Lookups lookups_;
  KeyNumbers keys_;
  std::deque<Entry> entries_;
  std::size_t bytes_ = 0;
  std::size_t batch_;                       // keys
  std::size_t batch_bytes_ = 0;             // of the last batch, which
  std::uint32_t first_ = 0;                 // begins with this key, and
  std::size_t saved_ = 0, lost_ = 0;        // has saved and wasted the time of reading so many rows
  std::size_t pause_ = 0, next_pause_ = 0;  // misses without a batch
};

}  // namespace ndb::handler
