#include "feed/slicer.h"

#include <utility>

namespace ndb::feed {

void Slicer::add(Bytes entries) {
  if (!is_sorting_ && few_.size() + entries.size() <= slice_bytes_) return few_.raw(entries);
  if (!std::exchange(is_sorting_, true)) sort(few_.view());
  sort(entries);
}

// Data nodes pack runs only without FeedBeforeImages. A run stays whole, and precedes the other changes of its epoch.
void Slicer::sort(Bytes entries) {
  Writer key, entry;
  EntryHead head;
  for (Bytes rest; next_entry(entries, &head, &rest);) {
    while (!rest.empty()) {
      const Bytes all = rest;
      store::ChangeView change{};
      const bool is_single = head.kind == EntryKind::changes && store::next_change(rest, &change);
      if (!is_single) rest = {};
      key.clear();
      put_big_endian(key, head.epoch);
      if (is_single) key.u64(change.head.hash);
      entry.clear();
      put_entry(entry, head, all.substr(0, all.size() - rest.size()));
      sorter_.add(key.view(), entry.view());
    }
  }
}

bool Slicer::take(Writer* slice) {
  if (!is_sorting_) {
    std::swap(*slice, few_);
    return false;
  }
  slice->clear();
  for (std::string last; const Sorter::Item* item = sorter_.front(); sorter_.pop()) {
    const bool is_same_row = item->key == last && last.size() > sizeof(Epoch);
    if (slice->size() > slice_bytes_ && !is_same_row) return true;
    slice->raw(item->value);
    last = item->key;
  }
  return false;
}

}  // namespace ndb::feed
