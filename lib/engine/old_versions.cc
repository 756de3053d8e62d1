#include "engine/old_versions.h"

#include <algorithm>

#include "base/work.h"

namespace ndb::store {

namespace {
constexpr std::uint64_t kVersionUnits = 4;      // of work, to add, find or free an entry
constexpr std::size_t kVersionOverhead = 64;    // bytes
constexpr std::size_t kEntryOverhead = 104;     // the same
constexpr std::size_t kReadersConsidered = 32;  // with more, a version is kept without asking the rest

// Ordered by hash.
std::string hashed_key(std::uint32_t hash, Bytes key) {
  std::string s(sizeof hash, '\0');
  save(s.data(), __builtin_bswap32(hash));
  return s.append(key);
}
std::uint32_t hash_in(const std::string& hashed) { return __builtin_bswap32(load<std::uint32_t>(hashed.data())); }

// The first entry that is not before the place.
template <class Entries>
auto entry_at(const Entries& entries, const SortPlace& place) {
  std::string key(place.key);
  if (place.behind) {  // the smallest key behind all that begin with it
    while (!key.empty() && key.back() == '\xff') key.pop_back();
    if (key.empty()) return entries.end();
    key.back() = static_cast<char>(key.back() + 1);
  }
  return entries.lower_bound({std::move(key), 0});
}

// Counts the keys that a call looks at, and the bytes that it finds.
class Quota {
 public:
  explicit Quota(std::size_t rows_max) : rows_max_(std::max<std::size_t>(rows_max, 1)) {}
  bool used_up() const { return rows_ >= rows_max_ || bytes_ >= limits::kScanBatchBytes; }
  void take(const std::string* image, std::vector<Bytes>& out) {
    work::add(2 * kVersionUnits);
    rows_++;
    if (image == nullptr || image->empty()) return;
    bytes_ += image->size();
    out.emplace_back(*image);
  }

 private:
  std::size_t rows_max_, rows_ = 0, bytes_ = 0;
};
}  // namespace

// ---- readers

OldVersions::Handle OldVersions::join(Reader& reader, std::uint64_t ticket,
                                      const std::shared_ptr<const SortOrder>& order) {
  if (order != nullptr) {
    const auto index = std::ranges::find(ordered_, order, &Index::order);
    (index != ordered_.end() ? *index : ordered_.emplace_back(Index{order})).readers++;
  }
  return readers_.insert(readers_.end(), {&reader, now(), ticket, order.get()});
}

void OldVersions::leave(Handle handle) {
  for (Index& index : ordered_) index.readers -= index.order.get() == handle->order ? 1 : 0;
  readers_.erase(handle);
}

// ---- writers

// The earliest moment that sees the row as the fragment has it.
Moment OldVersions::unchanged_since(const std::string& key) const {
  auto latest = by_hash_.entries.lower_bound({key, now()});
  return latest != by_hash_.entries.begin() && (--latest)->first == key ? latest->second + 1 : 0;
}

void OldVersions::replace(std::uint64_t hash, Bytes before, Bytes after, Sequence sequence) {
  work::add(kVersionUnits);
  if (!after.empty()) lowest_sequence_ = std::min(lowest_sequence_, sequence);
  KeyBuffer key_buffer;
  std::string key = hashed_key(meta::index_hash(hash), shape_.key_of(before.empty() ? after : before, key_buffer));
  const Moment since = unchanged_since(key);
  bool shows = false, hides = false;  // a reader needs the old image; one must not return the new image
  std::size_t asked = 0;
  for (auto r = readers_.rbegin(); r != readers_.rend() && r->moment >= since && !shows; ++r) {
    work::add(1);
    shows = ++asked > kReadersConsidered || (!before.empty() && r->reader->needs(before, hash));
    hides = hides || (!shows && !after.empty() && r->reader->needs(after, hash));
  }
  if (!shows && !hides) return;
  const Bytes image = shows ? before : Bytes{};
  add_entry(by_hash_, std::move(key));
  SortBuffer buffer;
  for (Index& index : ordered_) {
    if (index.readers != 0 && !image.empty()) add_entry(index, std::string(index.order->sort_key(image, hash, buffer)));
  }
  work::add_bytes(image.size());
  used_bytes_ += kVersionOverhead + image.size();
  versions_.push_back({since, std::string(image)});
}

void OldVersions::add_entry(Index& index, std::string key) {
  work::add(kVersionUnits);
  used_bytes_ += kEntryOverhead + key.size();
  index.by_age.push_back(index.entries.emplace(std::move(key), now()).first);
}

// ---- reading

const OldVersions::Version* OldVersions::seen_at(const Index& index, const std::string& key, Moment moment) const {
  const auto entry = index.entries.lower_bound({key, moment});
  if (entry == index.entries.end() || entry->first != key) return nullptr;
  const Version& v = version(entry->second);
  return v.since <= moment ? &v : nullptr;
}

const std::string* OldVersions::find(Bytes key, std::uint64_t hash, Moment moment) const {
  work::add(kVersionUnits);
  const Version* v = seen_at(by_hash_, hashed_key(meta::index_hash(hash), key), moment);
  return v == nullptr ? nullptr : &v->image;
}

bool OldVersions::has_changed(const Row& row, Moment moment) const {
  if (moment == now() || row.sequence < lowest_sequence_) return false;
  KeyBuffer buffer;
  const Bytes key = shape_.key_of(row.view(), buffer);
  return find(key, shape_.hash(key), moment) != nullptr;
}

std::uint64_t OldVersions::range(const HashRange& hashes, Moment moment, std::size_t rows_max,
                                 std::vector<Bytes>& out) const {
  const Entries& entries = by_hash_.entries;
  Quota quota(rows_max);
  std::uint32_t last = 0;
  auto at = entries.lower_bound({hashed_key(static_cast<std::uint32_t>(hashes.from), {}), 0});
  for (; at != entries.end() && hash_in(at->first) < hashes.to; at = entries.lower_bound({at->first, now()})) {
    if (quota.used_up() && hash_in(at->first) != last) return hash_in(at->first);
    last = hash_in(at->first);
    const Version* v = seen_at(by_hash_, at->first, moment);
    quota.take(v == nullptr ? nullptr : &v->image, out);
  }
  return hashes.to;
}

Bytes OldVersions::range(const SortOrder& order, const SortPlace& first, const SortPlace& last, bool descending,
                         Moment moment, std::size_t rows_max, std::vector<Bytes>& out) const {
  const auto index = std::ranges::find_if(ordered_, [&](const Index& i) { return i.order.get() == &order; });
  NDB_CHECK(index != ordered_.end());
  const Entries& entries = index->entries;
  Quota quota(rows_max);
  Bytes covered;
  for (auto at = entry_at(entries, descending ? last : first); at != (descending ? entries.begin() : entries.end());) {
    const std::string& key = (descending ? std::prev(at) : at)->first;
    if (first.follows(key) || !last.follows(key)) break;
    if (quota.used_up()) return covered;
    const Version* v = seen_at(*index, key, moment);
    quota.take(v == nullptr ? nullptr : &v->image, out);
    covered = key;
    at = entries.lower_bound({key, descending ? 0 : now()});
  }
  return {};
}

// ---- memory

// The entry of the first version, if the index has one.
void OldVersions::free_entry(Index& index) {
  if (index.by_age.empty() || index.by_age.front()->second != first_) return;
  work::add(kVersionUnits);
  used_bytes_ -= kEntryOverhead + index.by_age.front()->first.size();
  index.entries.erase(index.by_age.front());
  index.by_age.pop_front();
}

bool OldVersions::free_one() {
  if (first_ == (readers_.empty() ? now() : readers_.front().moment)) return false;
  free_entry(by_hash_);
  for (Index& index : ordered_) free_entry(index);
  ordered_.remove_if([](const Index& index) { return index.readers == 0 && index.entries.empty(); });
  used_bytes_ -= kVersionOverhead + versions_.front().image.size();
  versions_.pop_front();
  first_++;
  return true;
}

}  // namespace ndb::store
