#include "engine/fragment.h"

#include <cstring>
#include <span>

#include "base/check.h"
#include "base/hash.h"
#include "base/probe.h"
#include "base/work.h"

namespace ndb::store {

namespace {
// A row is copied and summed, and its memory may be touched for the first time, or given back.
constexpr std::uint64_t row_work(std::size_t bytes) { return 1 + bytes / 256; }
constexpr std::uint64_t kSegmentWork = 16;  // a scan reads a whole segment of the index, even if its rows are gone

const RowPacker* or_idle(const RowPacker* packer) {
  static const RowPacker idle;
  return packer != nullptr ? packer : &idle;
}

std::size_t saving_of(const Row& row) { return std::max<std::size_t>(Fragment::bytes_of(row), row.bytes) - row.bytes; }
}  // namespace

Fragment::Fragment(Slab& slab, Memory& memory, const RowShape& shape, const RowPacker* packer)
    : slab_(slab), shape_(shape), index_(slab), ordered_(slab), forms_{or_idle(packer)} {
  NDB_CHECK(&slab.memory() == &memory);
  ordered_.set_forms(forms_);
}

Fragment::~Fragment() {
  while (drop_some()) {
  }
}

bool Fragment::drop_some() {
  end_readers();
  if (ordered_.drop_some()) return true;
  if (postings_ != nullptr && postings_->drop_some()) return true;
  found_.clear();
  if (!index_.take_segment(found_)) {
    rows_ = 0;
    checksum_ = 0;
    sums_.clear();
    NDB_CHECK(row_bytes_ == 0);
    return false;
  }
  for (const auto& e : found_) slab_.prefetch(e.ref);
  for (const auto& e : found_) {
    if (slab_.at(e.ref)->committed()) rows_--;
    if (!slab_.at(e.ref)->plain()) release_form(*slab_.at(e.ref));
    work::add(row_work(slab_.slot_bytes(e.ref)));
    row_bytes_ -= slab_.slot_bytes(e.ref);
    slab_.free(e.ref);
  }
  return true;
}

std::unique_ptr<Fragment> Fragment::take_all() {
  end_readers();
  auto all = std::make_unique<Fragment>(slab_, slab_.memory(), shape_, forms_.packer);
  index_.give(all->index_);
  ordered_.give(all->ordered_);
  if (cold_ != nullptr) all->cold_ = cold_->take_all();
  if (postings_ != nullptr) all->postings_ = std::exchange(postings_, std::make_unique<Postings>(slab_));
  std::swap(packed_rows_, all->packed_rows_);
  std::swap(saved_bytes_, all->saved_bytes_);
  std::swap(sums_, all->sums_);
  std::swap(rows_, all->rows_);
  std::swap(checksum_, all->checksum_);
  std::swap(row_bytes_, all->row_bytes_);
  return all;
}

std::uint64_t Fragment::charged_bytes() const noexcept { return bytes() - sums_.bytes(); }

// The committed rows of found_.
void Fragment::append_committed(std::vector<RowRef>& out) const {
  work::add(found_.size() + 1);
  // The time goes into cache misses. A processor drops the prefetches that it has no room for, so they stay a few rows
  // ahead of the loads. They take no line beyond a short row, and none that has only the row's sequence and lock.
  constexpr std::size_t kAhead = 16;
  constexpr std::uint32_t kFirst = offsetof(Row, bytes), kLine = 64;
  const auto prefetch = [&](RowRef ref) {
    const char* slot = reinterpret_cast<const char*>(slab_.at(ref));
    prefetch_line(slot + kFirst);
    prefetch_line(slot + std::min(slab_.slot_bytes(ref), kFirst + kLine) - 1);
  };
  const std::span<const HashIndex::Entry> found = found_;
  std::size_t n = out.size();
  out.resize(n + found.size());
  RowRef* to = out.data();
  for (const auto& e : found.first(std::min(kAhead, found.size()))) prefetch(e.ref);
  for (std::size_t i = 0; i < found.size(); i++) {
    if (i + kAhead < found.size()) prefetch(found[i + kAhead].ref);
    to[n] = found[i].ref;
    n += slab_.at(found[i].ref)->committed() ? 1u : 0u;
  }
  out.resize(n);
}

std::uint64_t Fragment::scan(std::uint64_t cursor, std::vector<RowRef>& out, std::size_t rows_max, HashRange* covered) {
  found_.clear();
  const std::uint64_t next = index_.scan(cursor, found_, rows_max, covered);
  if (found_.size() < kSegmentWork) work::add(kSegmentWork - found_.size());
  append_committed(out);
  return next;
}

void Fragment::range(const HashRange& hashes, std::vector<RowRef>& out) {
  found_.clear();
  index_.range(hashes, found_);
  append_committed(out);
}

// The set of all indexes would enlarge the frame of a hot caller.
[[gnu::noinline]] static void enter_everywhere(OrderedIndexes& indexes, RowRef row, std::uint64_t hash,
                                               std::uint64_t rows) {
  if (indexes.is_postponed()) [[unlikely]]
    indexes.count_postponed(rows);
  indexes.enter(row, hash);
}

// A snapshot may read an index in an order that is newer than itself, so that order needs the old versions, too.
void Fragment::define_ordered(const OrderedIndexes::Orders& orders, std::vector<std::unique_ptr<Tree>>* dropped) {
  bool build = index_.entries() != 0;
  for (const auto& order : orders) {
    const bool is_second = !ordered_.has(order->id()) && ordered_.has(order->id() ^ meta::OrderedIndex::kByKey);
    if (kept_ == nullptr || !is_second) continue;
    kept_->versions.begin_sorting(order);
    build = true;
  }
  ordered_.define(orders, build, dropped);
}

bool Fragment::build_some(std::size_t rows_max, std::size_t run_bytes) {
  if (ordered_.complete()) return false;
  if (kept_ != nullptr && kept_->versions.sort_some(rows_max)) return true;
  const std::uint64_t until_units = work::meter.units + rows_max * Tree::kEntryUnits;
  std::vector<RowRef> rows;
  while (!ordered_.complete() && work::meter.units < until_units) {
    TreeBuilder* builder = ordered_.build_some(until_units, run_bytes);
    if (builder == nullptr) break;
    rows.clear();
    const std::uint64_t next = scan(builder->cursor(), rows, 4 * rows_max);
    builder->collect(rows, next);
  }
  return !ordered_.complete();
}

// ---- old versions

OldVersions::Handle Fragment::add_reader(VersionPool& pool, OldVersions::Reader& reader,
                                         const std::shared_ptr<const SortOrder>& order) {
  if (kept_ == nullptr) pool.make(shape_, &kept_);
  return kept_->versions.join(reader, pool.next_ticket(), order);
}

void Fragment::remove_reader(OldVersions::Handle handle) {
  kept_->versions.leave(handle);
  kept_->pool.review(*kept_);
}

void Fragment::serve_snapshots(VersionPool& pool, Epoch epoch) {
  if (kept_ == nullptr) pool.make(shape_, &kept_);
  kept_->versions.serve_snapshots(epoch);
}

void Fragment::inherit_version(VersionPool& pool, const OldVersions::Portable& version, Bytes image) {
  if (pool.snapshots().empty()) return;
  if (kept_ == nullptr) pool.make(shape_, &kept_);
  kept_->versions.inherit(version, image, ordered_);
  pool.keep_within_budget();
}

Bytes Fragment::image_as_of(Bytes key, std::uint64_t hash, Epoch epoch, bool* missed) const {
  const OldImage* old = kept_ == nullptr ? nullptr : kept_->versions.find(key, hash, {.epoch = epoch});
  if (old != nullptr && old->whole == nullptr) return old->image;
  const RowRef ref = old != nullptr ? 0 : find_committed(key, hash);
  if (old == nullptr && (ref == 0 || !row(ref)->remnant())) return ref == 0 ? Bytes{} : image(ref);
  const Bytes found =
      old != nullptr ? old->whole->fetch(Demand::by_key) : whole(ref, hash, cold_->log().pins(), Demand::by_key);
  NDB_CHECK(missed != nullptr);
  *missed = *missed || found.empty();
  return found;
}

void Fragment::end_readers() {
  if (kept_ == nullptr) return;
  kept_->versions.forget_snapshots();
  kept_->pool.review(*kept_);
  while (kept_ != nullptr) kept_->versions.oldest()->reader->lose(OldVersions::Reader::Loss::no_fragment);
}

[[gnu::noinline]] void Fragment::keep_version(std::uint64_t hash, const Row* before, Bytes after, Sequence sequence) {
  OldVersions::Replacement change{hash, {}, after, 0, sequence};
  if (before != nullptr) {
    change.before = before->remnant() ? forms_.in_memory(*before) : forms_.image(*before);
    change.before_sequence = before->sequence;
    if (before->remnant()) {
      change.cold = cold_.get();
      change.at = Locator::in(before->view());
    }
  }
  kept_->versions.replace(change, highest_sequence_, ordered_);
  kept_->pool.keep_within_budget();
}

// ---- compaction

bool Fragment::compact_some(const Compaction& compaction, CompactionPlace* place) {
  constexpr std::size_t kRowsInBulk = 32, kAhead = 8;  // of a segment: a sweep costs less than searching for so many
  if (place->hash >= CompactionPlace::kBehindRows) {
    if (postings_ == nullptr || place->behind_postings) return ordered_.compact_some(compaction, place);
    place->behind_postings = !postings_->compact_some(compaction, &place->posting);
    return true;
  }
  place->hash = index_.compact(static_cast<std::uint32_t>(place->hash), compaction, found_);
  const bool in_bulk = found_.size() >= kRowsInBulk || compaction.everything || ordered_.has_stale();
  for (std::size_t i = 0; i < found_.size(); i++) {
    if (i + kAhead < found_.size()) slab_.prefetch_whole(found_[i + kAhead].ref);
    if (i > 0 && compaction.over() && found_[i].hash != found_[i - 1].hash) {
      place->hash = found_[i].hash;
      break;
    }
    relocate(found_[i], in_bulk);
  }
  return true;
}

void Fragment::relocate(const HashIndex::Entry& entry, bool in_bulk) {
  work::add(1);
  const Row& row = *slab_.at(entry.ref);
  const RowRef to = row.lock == 0 && row.committed() ? slab_.copy(entry.ref) : 0;
  if (to == 0) return;
  NDB_PROBE("store.compaction_moves_row");
  NDB_CHECK(index_.replace(entry.hash, entry.ref, to));
  if (in_bulk) return ordered_.move_later(entry.ref, to, shape_);
  if (!ordered_.empty()) ordered_.move(entry.ref, to, hash_of(entry.ref), 0);
  slab_.free(entry.ref);
}

// ---- forms

Fragment::Stored Fragment::stored_form(Bytes image) const {
  const Bytes remnant = cold_ != nullptr ? cold_->stored_form(image) : image;
  if (remnant.data() != image.data()) return {.bytes = remnant, .is_remnant = true};
  const Bytes packed = forms_.packer->may_pack(image) ? forms_.packer->pack(image) : image;
  return {.bytes = packed, .is_packed = packed.data() != image.data()};
}

[[gnu::noinline]] bool Fragment::has_key(const Row& row, Bytes key) const {
  return shape_.key_equals(forms_.in_memory(row), key);
}

void Fragment::mark_whole(Row& row, bool is_packed) {
  row.set_whole(is_packed);
  if (!is_packed) return;
  NDB_PROBE("store.row_is_packed");
  packed_rows_++;
  saved_bytes_ += saving_of(row);
}

[[gnu::noinline]] void Fragment::release_form(const Row& row) {
  if (row.remnant()) {
    cold_->unmark(row);
    cold_->log().release(Locator::in(row.view()));
  } else if (row.packed()) {
    packed_rows_--;
    saved_bytes_ -= saving_of(row);
  }
}

// ---- changing

// The row has become visible.
void Fragment::enter(RowRef ref, std::uint64_t hash) {
  if (kept_ != nullptr) [[unlikely]]
    keep_version(hash, nullptr, in_memory(ref), row(ref)->sequence);
  count(*row(ref), hash, sum_of(*row(ref)));
  if (!ordered_.empty()) enter_everywhere(ordered_, ref, hash, rows_);
  if (postings_ != nullptr) [[unlikely]]
    add_postings(ref, hash);
}

// The row is about to be removed.
void Fragment::leave(RowRef ref, std::uint64_t hash) {
  if (kept_ != nullptr) [[unlikely]]
    keep_version(hash, row(ref), {}, 0);
  uncount(hash, sum_of(*row(ref)));
  if (!ordered_.empty()) ordered_.leave(ref, hash);
  if (postings_ != nullptr) [[unlikely]]
    remove_postings(ref, hash);
}

inline void Fragment::count(const Row& row, std::uint64_t hash, std::uint64_t sum) {
  highest_sequence_ = std::max(highest_sequence_, row.sequence);
  rows_++;
  checksum_ += sum;
  sums_.add(meta::bucket_of(hash), sum);
}

inline void Fragment::recount(const Row& row, std::uint64_t hash, std::uint64_t difference) {
  highest_sequence_ = std::max(highest_sequence_, row.sequence);
  checksum_ += difference;
  sums_.change(meta::bucket_of(hash), difference);
}

inline void Fragment::uncount(std::uint64_t hash, std::uint64_t sum) {
  rows_--;
  checksum_ -= sum;
  sums_.subtract(meta::bucket_of(hash), sum);
}

[[gnu::flatten]] RowRef Fragment::new_row(std::uint64_t hash, Bytes image, Sequence sequence, std::uint16_t flags) {
  work::add(row_work(image.size()));
  NDB_CHECK(image.size() <= limits::kRowBytesMax);
  RowRef ref = slab_.allocate(sizeof(Row) + image.size());
  if (ref == 0) return 0;
  Row* r = slab_.at(ref);
  *r = Row{sequence, 0, static_cast<std::uint16_t>(image.size()), flags};
  std::memcpy(r->image(), image.data(), image.size());
  if (!index_.insert(meta::index_hash(hash), ref)) [[unlikely]] {
    slab_.free(ref);
    return 0;
  }
  row_bytes_ += slab_.slot_bytes(ref);
  return ref;
}

[[gnu::noinline]] Error Fragment::insert_any_form(std::uint64_t hash, Bytes image, Sequence sequence, RowRef* out) {
  const Stored stored = stored_form(image);
  const RowRef ref = new_row(hash, stored.bytes, sequence, 0);
  if (ref == 0) return Error::memory_full;
  stored.is_remnant ? cold_->mark(*row(ref), cold_->append(hash, image)) : mark_whole(*row(ref), stored.is_packed);
  enter(ref, hash);
  if (out != nullptr) *out = ref;
  return Error::ok;
}

[[gnu::flatten]] Error Fragment::put(Bytes key, std::uint64_t hash, Bytes image, Sequence sequence, RowRef* out) {
  RowRef ref = find(key, hash);
  if (ref == 0) {
    if (!stays_plain(image)) [[unlikely]]
      return insert_any_form(hash, image, sequence, out);
    ref = new_row(hash, image, sequence, 0);
    if (ref == 0) return Error::memory_full;
    enter(ref, hash);
  } else {
    if (Error e = update(&ref, hash, image, sequence); e != Error::ok) return e;
    if (!slab_.at(ref)->committed()) commit_insert(ref, hash);
  }
  if (out) *out = ref;
  return Error::ok;
}

RowRef Fragment::add_uncommitted(std::uint64_t hash, Bytes image) {
  if (!forms_.packer->may_pack(image)) [[likely]]
    return new_row(hash, image, 0, kRowUncommitted);
  const Bytes stored = forms_.packer->pack(image);
  const RowRef ref = new_row(hash, stored, 0, kRowUncommitted);
  if (ref != 0) mark_whole(*row(ref), stored.data() != image.data());
  return ref;
}

void Fragment::commit_insert(RowRef ref) { commit_insert(ref, hash_of(ref)); }

[[gnu::flatten]] void Fragment::commit_insert(RowRef ref, std::uint64_t hash) {
  Row* r = slab_.at(ref);
  NDB_CHECK(!r->committed());
  r->flags = static_cast<std::uint16_t>(r->flags & ~kRowUncommitted);
  enter(ref, hash);
}

// A row stays where it is while it fills at least three quarters of its slot.
bool Fragment::fits(RowRef ref, std::size_t image_bytes) const {
  const std::size_t slot = slab_.slot_bytes(ref);
  const std::size_t need = sizeof(Row) + image_bytes;
  return need <= slot && (slot - need <= slot / 4 || Slab::rounded(need) == slot);
}

// Without kAnyForm, the row is plain and stays so.
template <bool kAnyForm>
[[gnu::always_inline]] inline Error Fragment::replace_image(RowRef* ref, std::uint64_t hash, Bytes new_image,
                                                            Sequence sequence) {
  work::add(row_work(new_image.size()));
  NDB_CHECK(new_image.size() <= limits::kRowBytesMax);
  auto [stored, becomes_packed, becomes_remnant] = kAnyForm ? stored_form(new_image) : Stored{new_image};
  Row* r = slab_.at(*ref);
  RowRef moved = 0;
  if (stored.size() != r->bytes && !fits(*ref, stored.size())) {
    moved = slab_.allocate(sizeof(Row) + stored.size());
    if (moved == 0 && grows(*ref, stored.size())) return Error::memory_full;
  }
  const bool committed = r->committed();
  const std::uint64_t sum_if_packed = becomes_packed && committed ? block_hash(new_image) : 0;
  std::optional<OrderedIndexes::Set> changing;
  std::uint64_t old_sum = 0;
  if (committed) {
    if (kept_ != nullptr) [[unlikely]]
      keep_version(hash, r, new_image, sequence);
    old_sum = kAnyForm ? sum_of(*r) : block_hash(r->view());
    if (kAnyForm && postings_ != nullptr) remove_postings(*ref, hash);
    if (!ordered_.empty()) changing = ordered_.change(*ref, new_image, hash);
  }
  const Locator at = becomes_remnant ? cold_->append(hash, new_image) : Locator{};
  if (kAnyForm && r->packed()) release_form(*r);
  if (kAnyForm && r->remnant()) {  // its bytes and its layout stay until the indexes have moved it
    cold_->unmark(*r);
    const Locator old = Locator::in(r->view());
    becomes_remnant ? cold_->log().replace(old, at, cold_->name_of(hash), new_image) : cold_->log().release(old);
  }
  if (moved != 0) [[unlikely]] {
    Row* m = slab_.at(moved);
    *m = *r;
    NDB_CHECK(index_.replace(meta::index_hash(hash), *ref, moved));
    row_bytes_ += slab_.slot_bytes(moved);
    row_bytes_ -= slab_.slot_bytes(*ref);
    // The image may be a view of the old row: it is copied before that is freed.
    std::memcpy(m->image(), stored.data(), stored.size());
    stored = Bytes(m->image(), stored.size());
    m->bytes = static_cast<std::uint16_t>(stored.size());
    if (kAnyForm) becomes_remnant ? m->set_remnant(cold_->target()) : m->set_whole(becomes_packed);
    if (changing) ordered_.move(*ref, moved, hash, *changing);
    slab_.free(*ref);
    *ref = moved;
    r = m;
  }
  r->sequence = sequence;
  r->bytes = static_cast<std::uint16_t>(stored.size());
  std::memmove(r->image(), stored.data(), stored.size());
  if (kAnyForm) becomes_remnant ? cold_->mark(*r, at) : mark_whole(*r, becomes_packed);
  if (!committed) return Error::ok;
  const std::uint64_t sum = becomes_remnant ? at.hash : becomes_packed ? sum_if_packed : block_hash(r->view());
  recount(*r, hash, sum - old_sum);
  if (changing) ordered_.enter(*ref, hash, *changing);
  if (kAnyForm && postings_ != nullptr) add_postings(*ref, hash);
  return Error::ok;
}

[[gnu::noinline]] Error Fragment::update_any_form(RowRef* ref, std::uint64_t hash, Bytes image, Sequence sequence) {
  return replace_image<true>(ref, hash, image, sequence);
}

[[gnu::noinline]] Error Fragment::update(RowRef* ref, std::uint64_t hash, Bytes new_image, Sequence sequence) {
  if (!stays_plain(new_image) || (has_packed_rows() && row(*ref)->packed())) [[unlikely]]
    return update_any_form(ref, hash, new_image, sequence);
  return replace_image<false>(ref, hash, new_image, sequence);
}

bool Fragment::remove(Bytes key, std::uint64_t hash) {
  RowRef ref = find(key, hash);
  if (ref == 0) return false;
  NDB_CHECK(slab_.at(ref)->lock == 0);  // its holder would be left with a free slot
  remove_ref(ref, hash);
  return true;
}

void Fragment::remove_buckets(const BucketSet& buckets, const HashRange& hashes) {
  std::vector<RowRef> rows;
  range(hashes, rows);
  std::vector<std::pair<RowRef, std::uint64_t>> leaving;
  leaving.reserve(rows.size());
  for (const RowRef ref : rows) {
    const std::uint64_t hash = hash_of(ref);
    if (!buckets[meta::bucket_of(hash)]) continue;
    leaving.emplace_back(ref, hash);
    slab_.prefetch_whole(ref);  // for its sum
  }
  for (const auto& [ref, hash] : leaving) {
    const Row& r = *row(ref);
    NDB_CHECK(r.lock == 0);
    if (r.remnant()) {
      remove_ref(ref, hash);
      continue;
    }
    work::add(row_work(r.bytes));
    if (kept_ != nullptr) keep_version(hash, &r, {}, 0);
    uncount(hash, sum_of(r));
    if (postings_ != nullptr) remove_postings(ref, hash);
    if (r.packed()) release_form(r);
    NDB_CHECK(index_.erase(meta::index_hash(hash), ref));
    row_bytes_ -= slab_.slot_bytes(ref);
    ordered_.leave_later(ref, hash);
  }
}

void Fragment::remove_ref(RowRef ref) { remove_ref(ref, hash_of(ref)); }

void Fragment::remove_ref(RowRef ref, std::uint64_t hash) {
  const Row* r = slab_.at(ref);
  work::add(row_work(r->bytes));
  if (r->committed()) leave(ref, hash);
  if (!r->plain()) [[unlikely]]
    release_form(*r);
  NDB_CHECK(index_.erase(meta::index_hash(hash), ref));
  row_bytes_ -= slab_.slot_bytes(ref);
  slab_.free(ref);
}

}  // namespace ndb::store
