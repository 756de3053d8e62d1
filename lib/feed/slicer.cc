#include "feed/slicer.h"

#include <utility>

#include "store/single_write.h"

namespace ndb::feed {

void Slicer::add(Bytes entries) {
  if (!is_sorting_ && few_.size() + entries.size() <= slice_bytes_) return few_.raw(entries);
  if (!std::exchange(is_sorting_, true)) sort(few_.view());
  sort(entries);
}

// A run is unpacked, because its rows may have other changes before and after it.
void Slicer::sort(Bytes entries) {
  Writer key, entry, unpacked;
  const auto add_entry = [&](const EntryHead& head, std::uint64_t hash, Bytes body) {
    key.clear();
    put_big_endian(key, head.epoch);
    key.u64(hash);
    entry.clear();
    put_entry(entry, head, body);
    sorter_.add(key.view(), entry.view());
  };
  EntryHead head;
  for (Bytes rest; next_entry(entries, &head, &rest);) {
    for (store::SingleWrite write{}; head.kind == EntryKind::writes && unpack_next(rest, &write);) {
      EntryHead single = head;
      single.kind = EntryKind::changes;
      single.session = write.txn.session;
      single.number = write.txn.number;
      unpacked.clear();
      unpacked.put(write.change().head);
      unpacked.raw(write.bytes);
      add_entry(single, write.hash, unpacked.view());
    }
    store::ChangeView change{};
    for (Bytes after = rest; head.kind == EntryKind::changes && store::next_change(after, &change); rest = after)
      add_entry(head, change.head.hash, rest.substr(0, rest.size() - after.size()));
    if (!rest.empty()) add_entry(head, 0, rest);  // the batch's builder reports the damage
  }
}

bool Slicer::take(Writer* slice) {
  if (!is_sorting_) {
    std::swap(*slice, few_);
    return false;
  }
  slice->clear();
  for (std::string last; const Sorter::Item* item = sorter_.front(); sorter_.pop()) {
    const bool is_same_row = item->key == last;
    if (slice->size() > slice_bytes_ && !is_same_row) return true;
    slice->raw(item->value);
    last = item->key;
  }
  return false;
}

}  // namespace ndb::feed
