#include "engine/old_versions.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/work.h"

namespace ndb::store {

namespace {
constexpr std::uint64_t kVersionUnits = 4;      // of work, to add, find or free an entry
constexpr std::size_t kVersionOverhead = 112;   // bytes
constexpr std::size_t kEntryOverhead = 128;     // the same
constexpr std::size_t kReadersConsidered = 32;  // with more, a version is kept without asking the rest

std::string hash_prefix(std::uint32_t hash) {
  std::string s(sizeof hash, '\0');
  save(s.data(), __builtin_bswap32(hash));
  return s;
}
std::uint32_t hash_in(const std::string& hashed) { return __builtin_bswap32(load<std::uint32_t>(hashed.data())); }

// Counts the keys that a call looks at, and the bytes that it finds.
class Quota {
 public:
  explicit Quota(std::size_t rows_max) : rows_max_(std::max<std::size_t>(rows_max, 1)) {}
  bool used_up() const { return rows_ >= rows_max_ || bytes_ >= limits::kScanBatchBytes; }
  void take(const OldImage* old, std::vector<const OldImage*>& out) {
    work::add(2 * kVersionUnits);
    rows_++;
    if (old == nullptr || old->image.empty()) return;
    bytes_ += old->whole != nullptr ? old->whole->bytes() : old->image.size();
    out.push_back(old);
  }

 private:
  std::size_t rows_max_, rows_ = 0, bytes_ = 0;
};
}  // namespace

// ---- entries

bool OldVersions::EntryOrder::operator()(const Entry& a, const Entry& b) const {
  const int order = a.key.compare(b.key);
  return order != 0 ? order < 0 : a.number < b.number;
}

bool OldVersions::EntryOrder::operator()(const Entry& a, const Place& b) const {
  const int order = a.key.compare(b.key);
  return order != 0 ? order < 0 : a.number < b.point.moment || a.epoch <= b.point.epoch;
}

// Ordered by hash.
std::string OldVersions::hashed_key(std::uint64_t hash, Bytes key) const {
  std::string scratch;
  return hash_prefix(meta::index_hash(hash)).append(shape_.identity(key, scratch));
}

// The first entry that is not before the place.
OldVersions::Entries::const_iterator OldVersions::entry_at(const Entries& entries, const SortPlace& place) {
  std::string key(place.key);
  if (place.behind) {  // the smallest key behind all that begin with it
    while (!key.empty() && key.back() == '\xff') key.pop_back();
    if (key.empty()) return entries.end();
    key.back() = static_cast<char>(key.back() + 1);
  }
  return entries.lower_bound(Place{key, {}});
}

OldVersions::Index& OldVersions::index_of(const std::shared_ptr<const SortOrder>& order) {
  const auto index = std::ranges::find(ordered_, order, &Index::order);
  return index != ordered_.end() ? *index : ordered_.emplace_back(Index{order});
}

// ---- readers

OldVersions::Handle OldVersions::join(Reader& reader, std::uint64_t ticket,
                                      const std::shared_ptr<const SortOrder>& order) {
  if (order != nullptr) index_of(order).readers++;
  return readers_.insert(readers_.end(), {&reader, now(), ticket, order.get()});
}

void OldVersions::leave(Handle handle) {
  for (Index& index : ordered_) index.readers -= index.order.get() == handle->order ? 1 : 0;
  readers_.erase(handle);
}

// ---- writers

// The earliest moment, and the earliest epoch, that see the row as the fragment has it.
ReadPoint OldVersions::unchanged_since(const std::string& key) const {
  auto latest = by_hash_.entries.lower_bound(Place{key, {now()}});
  if (latest == by_hash_.entries.begin() || (--latest)->key != key) return {};
  return {latest->number + 1, latest->epoch};
}

// False without a look-up for a row that was last written after all snapshots: they have their versions of it.
bool OldVersions::may_concern_snapshots(const Replacement& change, Sequence highest) {
  if (!serves_snapshots_ || snapshots_.empty()) return false;
  if (generation_ != snapshots_.generation() || epoch_ <= snapshots_.highest()) {
    generation_ = snapshots_.generation();
    after_snapshots_ = std::max(highest, change.sequence) + 1;
  }
  return change.before.empty() || change.before_sequence < after_snapshots_;
}

void OldVersions::replace(const Replacement& change, Sequence highest, const OrderedIndexes& indexes) {
  const auto& [hash, before, after, before_sequence, sequence, cold, at] = change;
  if (!after.empty()) lowest_sequence_ = std::min(lowest_sequence_, sequence);
  const bool concerns_snapshots = may_concern_snapshots(change, highest);
  if (!concerns_snapshots && readers_.empty()) return;
  work::add(kVersionUnits);
  KeyBuffer key_buffer;
  std::string key = hashed_key(hash, shape_.key_of(before.empty() ? after : before, key_buffer));
  const ReadPoint since = unchanged_since(key);
  const Epoch epoch = std::max(epoch_, since.epoch);
  const bool for_snapshot = concerns_snapshots && snapshots_.any_in(since.epoch, epoch);
  bool shows = for_snapshot, hides = false;  // a reader needs the old image; one must not return the new image
  std::size_t asked = 0;
  for (auto r = readers_.rbegin(); r != readers_.rend() && r->moment >= since.moment && !shows; ++r) {
    work::add(1);
    shows = ++asked > kReadersConsidered || (!before.empty() && r->reader->needs(before, hash));
    hides = hides || (!shows && !after.empty() && r->reader->needs(after, hash));
  }
  if (!shows && !hides) return;
  const std::uint64_t used_before = used_bytes_;
  const Bytes image = shows ? before : Bytes{};
  Version& version = waiting_.emplace_back(Version{next_++, since, epoch, {std::string(image)}});
  add_entry(by_hash_, std::move(key), version);
  if (for_snapshot && !image.empty()) indexes.each_order([&](const auto& order) { index_of(order).wanted = true; });
  SortBuffer buffer;
  for (Index& index : ordered_) {
    if ((std::exchange(index.wanted, false) || index.readers != 0) && !image.empty())
      add_entry(index, std::string(index.order->sort_key(image, hash, buffer)), version);
  }
  work::add_bytes(image.size());
  used_bytes_ += kVersionOverhead + image.size();
  if (for_snapshot) snapshots_.note_need(since.epoch, epoch, used_bytes_ - used_before);
  highest_epoch_ = std::max(highest_epoch_, epoch);
  if (cold == nullptr || image.empty()) return;
  version.old.whole = std::make_unique<HeldImage>(cold->log(), at, cold->name_of(hash));
  if (cold->lacks_indexed_columns()) unsorted_before_ = std::max(unsorted_before_, epoch);
}

// An inherited version is in a new order before sort_some() reaches it.
void OldVersions::add_entry(Index& index, std::string key, Version& version) {
  work::add(kVersionUnits);
  const auto [entry, is_new] = index.entries.insert({std::move(key), version.number, version.epoch, &version});
  NDB_CHECK(entry->version == &version);
  if (!is_new) return;
  used_bytes_ += kEntryOverhead + entry->key.size();
  version.entries.emplace_back(&index, entry);
}

void OldVersions::each_from(Bytes key, const std::function<bool(const Portable&, const OldImage&)>& each) const {
  for (auto at = by_hash_.entries.lower_bound(Place{key, {}}); at != by_hash_.entries.end(); ++at) {
    work::add(1);
    if (!each({at->key, at->version->since.epoch, at->epoch}, at->version->old)) return;
  }
}

// This replica's own first version of the row may claim to be all that earlier snapshots see, so it is corrected.
void OldVersions::inherit(const Portable& version, Bytes image, const OrderedIndexes& indexes) {
  serves_snapshots_ = true;
  if (!snapshots_.newest_in(version.since, version.epoch)) return;
  const auto later = by_hash_.entries.lower_bound(Place{version.key, {version.epoch}});
  if (later != by_hash_.entries.end() && later->key == version.key) {
    if (later->number == version.epoch) return;  // from another replica
    ReadPoint& since = later->version->since;
    since = {std::max<Moment>(since.moment, 1), std::max(since.epoch, version.epoch)};
  }
  const std::uint64_t used_before = used_bytes_;
  Versions added;
  Version& v = added.emplace_back(Version{version.epoch, {1, version.since}, version.epoch, {std::string(image)}});
  add_entry(by_hash_, std::string(version.key), v);
  SortBuffer buffer;
  if (!image.empty()) {
    indexes.each_order(
        [&](const auto& order) { add_entry(index_of(order), std::string(order->sort_key(image, buffer)), v); });
  }
  work::add_bytes(image.size());
  used_bytes_ += kVersionOverhead + image.size();
  snapshots_.note_need(version.since, version.epoch, used_bytes_ - used_before);
  highest_epoch_ = std::max(highest_epoch_, version.epoch);
  lowest_sequence_ = 0;
  pin_or_free(added);
}

bool OldVersions::sort_some(std::size_t most) {
  if (sortings_.empty()) return false;
  Sorting& sorting = sortings_.back();
  SortBuffer buffer;
  auto at = by_hash_.entries.lower_bound(sorting.next);
  for (; at != by_hash_.entries.end() && most > 0; ++at, most--) {
    work::add(1);
    const Bytes image = at->version->old.image;
    if (at->number >= sorting.until || image.empty()) continue;
    add_entry(index_of(sorting.order), std::string(sorting.order->sort_key(image, buffer)), *at->version);
  }
  if (at == by_hash_.entries.end()) {
    sortings_.pop_back();
  } else {
    sorting.next = *at;
  }
  return true;
}

// ---- reading

const OldVersions::Version* OldVersions::seen_at(const Index& index, const std::string& key,
                                                 const ReadPoint& point) const {
  const auto entry = index.entries.lower_bound(Place{key, point});
  if (entry == index.entries.end() || entry->key != key) return nullptr;
  const Version& v = *entry->version;
  return v.since.moment <= point.moment || v.since.epoch <= point.epoch ? &v : nullptr;
}

const OldImage* OldVersions::find(Bytes key, std::uint64_t hash, const ReadPoint& point) const {
  work::add(kVersionUnits);
  const Version* v = seen_at(by_hash_, hashed_key(hash, key), point);
  return v == nullptr ? nullptr : &v->old;
}

bool OldVersions::has_changed(const Row& row, const RowForms& forms, const ReadPoint& point) const {
  if (!any_after(point) || row.sequence < lowest_sequence_) return false;
  KeyBuffer buffer;
  const Bytes key = shape_.key_of(forms.in_memory(row), buffer);
  return find(key, shape_.hash(key), point) != nullptr;
}

std::uint64_t OldVersions::range(const HashRange& hashes, const ReadPoint& point, std::size_t rows_max,
                                 std::vector<const OldImage*>& out) const {
  const Entries& entries = by_hash_.entries;
  Quota quota(rows_max);
  std::uint32_t last = 0;
  auto at = entries.lower_bound(Place{hash_prefix(static_cast<std::uint32_t>(hashes.from)), {}});
  for (; at != entries.end() && hash_in(at->key) < hashes.to; at = entries.lower_bound(Place{at->key, {now()}})) {
    if (quota.used_up() && hash_in(at->key) != last) return hash_in(at->key);
    last = hash_in(at->key);
    const Version* v = seen_at(by_hash_, at->key, point);
    quota.take(v == nullptr ? nullptr : &v->old, out);
  }
  return hashes.to;
}

Bytes OldVersions::range(const SortOrder& order, const SortPlace& first, const SortPlace& last, bool descending,
                         const ReadPoint& point, std::size_t rows_max, std::vector<const OldImage*>& out) const {
  const auto index = std::ranges::find_if(ordered_, [&](const Index& i) { return i.order.get() == &order; });
  if (index == ordered_.end()) return {};  // only inserts were kept for a snapshot
  const Entries& entries = index->entries;
  Quota quota(rows_max);
  Bytes covered;
  for (auto at = entry_at(entries, descending ? last : first); at != (descending ? entries.begin() : entries.end());) {
    const std::string& key = (descending ? std::prev(at) : at)->key;
    if (first.follows(key) || !last.follows(key)) break;
    if (quota.used_up()) return covered;
    const Version* v = seen_at(*index, key, point);
    quota.take(v == nullptr ? nullptr : &v->old, out);
    covered = key;
    at = entries.lower_bound(Place{key, {descending ? 0 : now()}});
  }
  return {};
}

// ---- memory

bool OldVersions::held_by_snapshot() const {
  if (!pinned_.empty()) return true;
  return serves_snapshots_ && !waiting_.empty() && waiting_.front().epoch > snapshots_.lowest();
}

void OldVersions::unpin() {
  work::add(pinned_.size() / 4);
  for (auto at = pinned_.begin(); at != pinned_.end();) {
    const bool stays = serves_snapshots_ && snapshots_.newest_in(at->first, at->first + 1);
    if (!stays) unpinned_.splice(unpinned_.end(), at->second);
    at = stays ? std::next(at) : pinned_.erase(at);
  }
}

void OldVersions::pin_or_free(Versions& from) {
  const Version& v = from.front();
  work::add(1);
  if (const auto needs = serves_snapshots_ ? snapshots_.newest_in(v.since.epoch, v.epoch) : std::nullopt) {
    Versions& pinned = pinned_[*needs];
    return pinned.splice(pinned.end(), from, from.begin());
  }
  for (const auto& [index, entry] : v.entries) {
    work::add(kVersionUnits);
    used_bytes_ -= kEntryOverhead + entry->key.size();
    index->entries.erase(entry);
  }
  ordered_.remove_if([](const Index& index) { return index.readers == 0 && index.entries.empty(); });
  used_bytes_ -= kVersionOverhead + v.old.image.size();
  from.pop_front();
}

bool OldVersions::free_one() {
  if (!unpinned_.empty()) return pin_or_free(unpinned_), true;
  if (waiting_.empty() || held_by_reader()) return false;
  if (serves_snapshots_ && waiting_.front().epoch > snapshots_.lowest_opening()) return false;
  return pin_or_free(waiting_), true;
}

}  // namespace ndb::store
