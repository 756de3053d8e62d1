// The rows of one replica of one fragment, in memory. One worker owns it and is the only one to touch it (I1).
//
// A row is inserted either by put() (committed at once: streams, copies, restarts) or by add_uncommitted() and
// later commit_insert() or remove_ref() (a transaction at the primary). Uncommitted rows are found by find(),
// because a second insert has to see them, but are in no scan, count or checksum. Changes of committed rows are
// made at commit only.
//
// `hash` is RowShape::hash(key) everywhere. Keys and images come from inside: REQUIRES valid_key(), valid_image(),
// and that the key is the image's. A RowRef stays the same until its row is removed, or put() or update() say that
// it moved, or, unless the row is locked, until compact_some().
//
// Any row may be *packed* (store/row_packer.h), and a committed row of a Disk Data table may be a *remnant*
// (cold_rows.h). Changes always bring whole images, and neither read nor wait. Readers choose: key_of() and hash_of(),
// in_memory() for indexed columns, whole() for everything. The image of a packed row lasts as long as row_forms.h says.
//
// Costs, 40-byte image, warm: find 15 ns, insert 60 ns, update in place 30 ns; no allocation per operation. A batch
// is best done in three passes over its operations: prefetch(), prefetch_row(), then the operation itself.
#pragma once
#include <algorithm>
#include <bitset>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/errors.h"
#include "engine/postings.h"
#include "engine/row_forms.h"
#include "store/bucket_sums.h"
#include "engine/index.h"
#include "engine/ordered_indexes.h"
#include "store/row.h"
#include "engine/slab.h"
#include "engine/version_pool.h"

namespace ndb::store {

using BucketSet = std::bitset<limits::kBuckets>;

class Fragment {
 public:
  // The slab lives on `memory`. All arguments must outlive the fragment. Without a packer, no row is packed.
  Fragment(Slab& slab, Memory& memory, const RowShape& shape, const RowPacker* packer = nullptr);
  ~Fragment();  // drops all rows; for a large fragment call drop_some() before
  Fragment(const Fragment&) = delete;
  Fragment& operator=(const Fragment&) = delete;

  const RowShape& shape() const noexcept { return shape_; }
  Row* row(RowRef ref) const noexcept { return slab_.at(ref); }
  const RowForms& forms() const noexcept { return forms_; }
  bool has_packed_rows() const noexcept { return packed_rows_ != 0; }
  Bytes image(RowRef ref) const { return forms_.image(*row(ref)); }  // REQUIRES: it is no remnant
  Bytes in_memory(RowRef ref) const { return forms_.in_memory(*row(ref)); }
  Bytes key_of(RowRef ref, KeyBuffer& buffer) const {
    return shape_.key_of(shape_.key_in_place() ? row(ref)->view() : in_memory(ref), buffer);
  }
  std::uint64_t hash_of(RowRef ref) const {
    KeyBuffer buffer;
    return shape_.hash(key_of(ref, buffer));
  }
  // The size and the XXH3 of the whole image.
  static std::size_t bytes_of(const Row& r) {
    if (r.plain()) return r.bytes;
    return r.remnant() ? Locator::in(r.view()).bytes : RowPacker::image_bytes(r.view());
  }
  std::uint64_t sum_of(const Row& r) const {
    if (r.plain()) [[likely]]
      return block_hash(r.view());
    return r.remnant() ? Locator::in(r.view()).hash : block_hash(forms_.image(r));
  }
  // What a committed row with this image would hold, until the next call. A remnant has no locator yet.
  struct Stored {
    Bytes bytes;
    bool is_packed = false, is_remnant = false;
  };
  Stored stored_form(Bytes image) const;
  bool stays_plain(Bytes image) const { return !has_extras_ && !forms_.packer->may_pack(image); }  // or it may

  // ---- reading
  void prefetch(std::uint64_t hash) const noexcept { index_.prefetch(meta::index_hash(hash)); }
  void prefetch_sum(std::uint64_t hash) const { sums_.prefetch(meta::bucket_of(hash)); }  // before a commit
  // Once the index line is cached: prefetches the row that probably matches, or else the room for a new one.
  void prefetch_row(std::uint64_t hash) const noexcept {
    const RowRef r = index_.candidate(meta::index_hash(hash));
    r != 0 ? slab_.prefetch(r) : index_.prefetch_room(meta::index_hash(hash));
  }
  // Committed or not; 0 = none.
  RowRef find(Bytes key, std::uint64_t hash) const {
    return index_.find(meta::index_hash(hash), [&](RowRef ref) {
      const Row& r = *slab_.at(ref);
      return shape_.key_in_place() || r.plain() ? shape_.key_equals(r.view(), key) : has_key(r, key);
    });
  }
  RowRef find_committed(Bytes key, std::uint64_t hash) const {
    RowRef r = find(key, hash);
    return r && slab_.at(r)->committed() ? r : 0;
  }
  // Appends the committed rows of the next part of the fragment and returns the cursor for the next call, or kScanEnd;
  // the first cursor is 0. With a bound, about that many rows at most (HashIndex::scan); a call may give none before
  // the end. Rows that exist during the whole scan are seen exactly once, whatever else changes between the calls. 10
  // ns a row. `covered`: the hashes (of the index) that the call has covered. Between two calls, or at the beginning
  // (scan_begin), the caller may ask for smaller ranges of hashes.
  std::uint64_t scan(std::uint64_t cursor, std::vector<RowRef>& out, std::size_t rows_max = SIZE_MAX,
                     HashRange* covered = nullptr);
  // The number of hash ranges that a scan visits, as a power of two.
  unsigned range_bits() const noexcept { return index_.range_bits(); }
  // The same for a scan whose rows fill another index (a checkpoint, a copy): half as large, so that no range alone
  // fills a segment. Otherwise the first rows would make the directory as large as at the end, in one step.
  unsigned fill_range_bits() const noexcept { return std::min(range_bits() + 1, HashIndex::kRangeBitsMax); }
  // Appends the committed rows with these hashes.
  void range(const HashRange& hashes, std::vector<RowRef>& out);

  // ---- postings
  // From now on, this column of each row is a list of words. REQUIRES: there are no rows.
  void index_words(std::uint16_t column);
  // As scan(), but in ascending order from the hash `from`, and it may pass over rows that lack the word. It returns
  // the hashes that it has covered. Nothing: only scan() can find the rows.
  std::optional<HashRange> scan_for(std::uint16_t column, const SoughtWord& word, std::uint32_t from,
                                    std::vector<RowRef>& out, std::size_t rows_max);
  bool has_postings() const noexcept { return postings_ != nullptr; }

  // ---- ordered indexes
  const OrderedIndexes& ordered() const noexcept { return ordered_; }
  // These are the table's indexes from now on. Those that are new have to be built, if there are rows.
  void define_ordered(const OrderedIndexes::Orders& orders, std::vector<std::unique_ptr<Tree>>* dropped);
  // The same, but all have to be built.
  void empty_ordered(const OrderedIndexes::Orders& orders, std::vector<std::unique_ptr<Tree>>* dropped) {
    ordered_.define({}, true, dropped);
    ordered_.define(orders, true, dropped);
  }
  // It is about to be filled. Once it has more than so many rows, its indexes wait for resume_ordered().
  void postpone_ordered(std::uint64_t beyond_rows) { ordered_.postpone(beyond_rows); }
  void resume_ordered() { ordered_.resume(rows_); }
  // Builds an index for as long as inserting so many rows would take. Sorting may take `run_bytes` of DataMemory.
  // False: all are complete. REQUIRES: they are not postponed, and no remnant lacks an indexed column.
  bool build_some(std::size_t rows_max, std::size_t run_bytes = limits::kPageBytes);
  void fetch_whole(RowRef ref) const { slab_.prefetch_whole(ref); }
  void fetch(const std::vector<RowRef>& rows) const {
    for (const RowRef r : rows) slab_.prefetch(r);
  }

  // ---- old versions: while there are readers, changes keep what they replace (old_versions.h)
  OldVersions::Handle add_reader(VersionPool& pool, OldVersions::Reader& reader,
                                 const std::shared_ptr<const SortOrder>& order);
  void remove_reader(OldVersions::Handle handle);
  // While a snapshot is open, this has to precede the changes of each transaction.
  void serve_snapshots(VersionPool& pool, Epoch epoch);
  void inherit_version(VersionPool& pool, const OldVersions::Portable& version, Bytes image);
  // The row that a snapshot of this epoch sees; empty = none. If it has to be read first, *missed is set, and the
  // value log's pins have it.
  Bytes image_as_of(Bytes key, std::uint64_t hash, Epoch epoch, bool* missed = nullptr) const;
  const OldVersions* old_versions() const noexcept { return kept_ == nullptr ? nullptr : &kept_->versions; }

  // ---- rows in the value log (fragment_cold.cc)
  ColdRows* cold() const noexcept { return cold_.get(); }  // null: its table has never had columns on disk
  void place(ValueLog& log, FragmentRef ref, const Placement& placement);
  // The whole image. Empty: it is being read, unless the pins name a failure.
  Bytes whole(RowRef ref, Pins& pins, Demand demand) const;
  Bytes whole(RowRef ref, std::uint64_t hash, Pins& pins, Demand demand) const;
  // Replaces the pins with those of these rows, for a reader in bulk. False: some are being read, or have failed.
  bool pin(const std::vector<RowRef>& rows, Pins* pins) const;
  // By RowName::hash; 0 = none.
  RowRef find_remnant(std::uint32_t hash, std::uint32_t segment, std::uint32_t offset) const;
  RowRef find_image(std::uint32_t hash, std::uint64_t image_hash) const;
  void rewrite(RowRef ref, const RowName& name,
               Bytes image);  // appends the remnant's image again; the row may be locked
  // Gives a committed row the form that the placement wants, which moves it. `may_grow`: in memory.
  enum class Settled : std::uint8_t { yes, reading, later };
  Settled settle(RowRef ref, Pins& pins, bool may_grow);
  // Of a checkpoint, with the locator that it has now.
  Error put_remnant(Bytes remnant, std::uint8_t layout, const Locator& at, Bytes hollow, Sequence sequence);

  // ---- compaction
  // Moves some rows that are not locked, or some parts of indexes. False: the end of the fragment is reached.
  bool compact_some(const Compaction& compaction, CompactionPlace* place);
  bool has_sparse_index() const { return index_.sparse() || ordered_.sparse(); }

  // ---- changing. memory_full: nothing was changed.
  // Inserts, or replaces and keeps the lock; the row is committed afterwards. `out`: where it is now.
  Error put(Bytes key, std::uint64_t hash, Bytes image, Sequence sequence, RowRef* out = nullptr);
  RowRef add_uncommitted(std::uint64_t hash, Bytes image);  // REQUIRES: no row has its key. 0 = memory_full
  void commit_insert(RowRef ref);
  void commit_insert(RowRef ref, std::uint64_t hash);
  // An image of this size needs a larger slot than the row has.
  bool grows(RowRef ref, std::size_t image_bytes) const noexcept {
    return sizeof(Row) + image_bytes > slab_.slot_bytes(ref);
  }
  // A new image for the row at *ref (committed or not: it stays so); keeps the lock. *ref changes when it had to
  // move.
  Error update(RowRef* ref, std::uint64_t hash, Bytes image, Sequence sequence);
  // false = there is none.
  bool remove(Bytes key, std::uint64_t hash);
  void remove_ref(RowRef ref);
  void remove_ref(RowRef ref, std::uint64_t hash);
  // Removes the committed rows with these hashes whose buckets are in the set. They take their memory until
  // compact_some() has swept the ordered indexes. REQUIRES: none of them is locked.
  void remove_buckets(const BucketSet& buckets, const HashRange& hashes);
  // Frees about 400 rows; false = nothing was left. Once begun, only drop_some() and the destructor may follow until
  // it says false.
  bool drop_some();
  // Moves all rows to a fragment of their own, where they can be dropped a little at a time. This one is then empty.
  std::unique_ptr<Fragment> take_all();

  // ---- counting
  std::uint64_t rows() const noexcept { return rows_; }  // committed
  std::uint64_t rows_uncommitted() const noexcept { return index_.entries() - rows_; }
  std::uint64_t checksum() const noexcept { return checksum_; }  // sum over all buckets
  BucketSum bucket_sum(std::uint16_t bucket) const { return sums_.get(bucket); }
  // How many average rows take so many bytes, as whole images: from 1 to `most`.
  std::size_t rows_in(std::size_t batch_bytes, std::size_t most) const noexcept {
    const std::uint64_t average = (bytes() + disk_bytes() + saved_bytes_) / std::max<std::uint64_t>(1, rows_);
    return std::clamp<std::size_t>(batch_bytes / (average + 1), 1, most);
  }
  std::uint64_t disk_bytes() const noexcept { return cold_ == nullptr ? 0 : cold_->image_bytes(); }
  // Memory: slots of rows, indexes, sums. A part of a page that no row uses is counted nowhere.
  std::uint64_t row_bytes() const noexcept { return row_bytes_; }
  std::uint64_t bytes() const noexcept {
    return row_bytes_ + index_.bytes() + sums_.bytes() + ordered_.bytes() + (postings_ ? postings_->bytes() : 0);
  }
  std::uint64_t charged_bytes() const noexcept;  // to DataMemory: without the sums

 private:
  void append_committed(std::vector<RowRef>& out) const;
  RowRef new_row(std::uint64_t hash, Bytes image, Sequence sequence, std::uint16_t flags);
  // Every change of a committed row passes through these, with the row as it is then: counts, checksums, ordered
  // indexes and old versions are kept here. (Whole fragments are dropped and moved without them.)
  void enter(RowRef ref, std::uint64_t hash);
  void leave(RowRef ref, std::uint64_t hash);
  void count(const Row& row, std::uint64_t hash, std::uint64_t sum);
  void recount(const Row& row, std::uint64_t hash, std::uint64_t difference);  // of its sums
  void uncount(std::uint64_t hash, std::uint64_t sum);
  void keep_version(std::uint64_t hash, const Row* before, Bytes after, Sequence sequence);
  void end_readers();
  void relocate(const HashIndex::Entry& entry, bool in_bulk);
  bool fits(RowRef ref, std::size_t image_bytes) const;
  template <bool kAnyForm>
  Error replace_image(RowRef* ref, std::uint64_t hash, Bytes image, Sequence sequence);
  Error update_any_form(RowRef* ref, std::uint64_t hash, Bytes image, Sequence sequence);
  bool has_key(const Row& row, Bytes key) const;
  Error insert_any_form(std::uint64_t hash, Bytes image, Sequence sequence, RowRef* out);
  void mark_whole(Row& row, bool is_packed);
  void release_form(const Row& row);  // it is about to go, or to get other bytes
  // fragment_postings.cc
  Bytes words_of(RowRef ref) const;
  void add_postings(RowRef ref, std::uint64_t hash);
  void remove_postings(RowRef ref, std::uint64_t hash);
  // fragment_cold.cc
  bool restore_as(RowRef ref, std::uint64_t hash, const Stored& stored, Bytes appended, const Locator* kept);

  Slab& slab_;
  const RowShape& shape_;
  HashIndex index_;
  BucketSums sums_;
  OrderedIndexes ordered_;
  std::unique_ptr<ColdRows> cold_;
  RowForms forms_;
  std::unique_ptr<Postings> postings_;
  std::uint16_t words_column_ = 0;
  bool has_extras_ = false;        // cold rows or postings
  KeptVersions* kept_ = nullptr;   // null: no reader
  Sequence highest_sequence_ = 0;  // that any row has had
  std::uint64_t rows_ = 0;
  std::uint64_t checksum_ = 0;
  std::uint64_t row_bytes_ = 0;
  std::uint64_t packed_rows_ = 0, saved_bytes_ = 0;
  std::vector<HashIndex::Entry> found_;  // scan's; its memory is kept
};

}  // namespace ndb::store
