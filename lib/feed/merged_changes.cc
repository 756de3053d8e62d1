#include "feed/merged_changes.h"

#include <algorithm>

namespace ndb::feed {

const MergedChanges::Record& MergedChanges::Row::last() const {
  return *std::max_element(records.begin(), records.end(),
                           [](const Record& a, const Record& b) { return a.changes < b.changes; });
}

bool MergedChanges::add(const EntryHead& head, Bytes changes) {
  store::ChangeView c;
  store::KeyBuffer buffer;
  while (store::next_change(changes, &c)) {
    const bool put = c.head.kind == store::ChangeKind::put;
    if (put ? !shape_.valid_image(c.image) : !shape_.valid_key(c.key)) return false;
    Row& row = rows_[shape_.identity(put ? shape_.key_of(c.image, buffer) : c.key)];
    if (head.epoch < row.epoch) continue;
    if (head.epoch > row.epoch) row.records.clear();
    row.epoch = head.epoch;
    auto r = std::find_if(row.records.begin(), row.records.end(),
                          [&](const Record& x) { return x.fragment == head.fragment; });
    if (r == row.records.end()) r = row.records.insert(r, Record{head.fragment, 0, {}});
    r->changes++;
    r->image.assign(put ? c.image : Bytes());
  }
  return changes.empty();
}

void MergedChanges::keep(Bytes key) {
  if (const auto i = rows_.find(shape_.identity(key)); i != rows_.end()) i->second.kept = true;
}

void MergedChanges::forget_removed() {
  std::erase_if(rows_, [](const auto& row) { return !row.second.kept && row.second.last().image.empty(); });
}

const std::string* MergedChanges::find(Bytes key) const {
  const auto i = rows_.find(shape_.identity(key));
  return i == rows_.end() ? nullptr : &i->second.last().image;
}

}  // namespace ndb::feed
