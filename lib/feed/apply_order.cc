#include "feed/apply_order.h"

#include <algorithm>

#include "base/text.h"
#include "store/sort_order.h"

namespace ndb::feed {
namespace {

// The unique values that updates take, as hashes. A collision only splits an update without need.
class TakenValues {
 public:
  explicit TakenValues(const Table& table) : shape_(table.shape) {
    for (const meta::UniqueIndex& key : table.definition->unique) {
      meta::OrderedIndex index;
      for (const std::uint16_t column : key.columns) index.parts.push_back({column});
      for (std::size_t i = 0; i < key.prefixes.size(); i++) index.parts[i].prefix = key.prefixes[i];
      keys_.emplace_back(index, shape_);
    }
  }

  void add(Bytes before, Bytes after) {
    for (std::size_t key = 0; key < keys_.size() && !is_full(); key++) {
      if (const auto value = value_only_in(after, before, key)) hashes_.push_back(*value);
    }
  }
  void sort() { std::ranges::sort(hashes_); }
  bool is_given_up(Bytes before, Bytes after) const {
    for (std::size_t key = 0; key < keys_.size() && !hashes_.empty(); key++) {
      const auto value = value_only_in(before, after, key);
      if (value && (is_full() || std::ranges::binary_search(hashes_, *value))) return true;
    }
    return false;
  }

 private:
  bool is_full() const { return hashes_.size() == kTakenValuesMax; }
  std::optional<std::uint64_t> value_only_in(Bytes image, Bytes other, std::size_t key) const {
    const store::SortOrder& order = keys_[key];
    if (order.same(image, other)) return {};
    for (std::size_t n = 0; n < order.columns(); n++) {
      if (shape_.is_null(image, order.column(n))) return {};
    }
    store::SortBuffer buffer;
    return block_hash(order.beginning(image, order.columns(), buffer)) + key;
  }

  const store::RowShape& shape_;
  std::deque<store::SortOrder> keys_;
  std::vector<std::uint64_t> hashes_;
};

Failure each_update(const Spool& updates, const ApplyRow& visit) {
  SpoolReader reader(updates);
  std::string before;
  for (Bytes image; reader.take_record(&image);) {
    before = image;
    if (!reader.take_record(&image)) break;
    if (Failure failure = visit(before, image)) return failure;
  }
  return {};
}

Failure apply_updates(const Spool& updates, const TakenValues& taken, Spool* inserts, const ApplyRow& apply) {
  const auto split = [&](Bytes before, Bytes after) {
    if (!taken.is_given_up(before, after)) return Failure{};
    inserts->append_record(after);
    return apply(before, {});
  };
  if (Failure failure = each_update(updates, split)) return failure;
  return each_update(updates, [&](Bytes before, Bytes after) {
    return taken.is_given_up(before, after) ? Failure{} : apply(before, after);
  });
}

}  // namespace

Failure apply_in_order(NetChanges& changes, SpillSpace* space, const ApplyRow& apply) {
  const Table& table = *changes.front()->table;
  const Epoch epoch = changes.front()->epoch;
  TakenValues taken(table);
  Spool updates(space), inserts(space);
  for (; const NetChange* row = changes.front(); changes.pop()) {
    if (row->table != &table || row->epoch != epoch) break;
    if (row->existed && row->before.empty()) {
      return {Error::feed_gap, fmt::format("a change of table '{}' has no before image; run 'ndb-config set "
                                           "FeedBeforeImages=1'",
                                           table.definition->name)};
    }
    if (row->before == row->after) continue;
    if (row->after.empty()) {
      if (Failure failure = apply(row->before, {})) return failure;
    } else if (row->before.empty()) {
      inserts.append_record(row->after);
    } else {
      taken.add(row->before, row->after);
      updates.append_record(row->before);
      updates.append_record(row->after);
    }
  }
  taken.sort();
  if (Failure failure = apply_updates(updates, taken, &inserts, apply)) return failure;
  SpoolReader reader(inserts);
  for (Bytes image; reader.take_record(&image);) {
    if (Failure failure = apply({}, image)) return failure;
  }
  return space != nullptr ? space->failure() : Failure{};
}

}  // namespace ndb::feed
