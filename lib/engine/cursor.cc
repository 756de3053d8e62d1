#include "engine/cursor.h"

#include "base/probe.h"
#include "base/work.h"

namespace ndb::store {

namespace {

constexpr std::size_t kShortRangeRows = 32;  // are cached like rows that are read by key

// Finds all of CursorRows::live. Only rows that are not plain need `add`, which costs several times as much.
template <class Add>
void add_live(const Fragment& rows, CursorRows& out, Add add) {
  if (rows.cold() != nullptr || rows.has_packed_rows()) return void(std::ranges::for_each(out.live, add));
  out.found.resize(out.live.size());
  Cursor::Found* found = out.found.data();
  for (const RowRef ref : out.live) (found++)->image = rows.row(ref)->view();
}

}  // namespace

void Cursor::hold(VersionPool& pool) {
  NDB_CHECK(state_ == State::live);
  handle_ = rows_.add_reader(pool, *this, order_);
  point_ = {handle_->moment};
  state_ = State::held;
}

void Cursor::leave() {
  if (state_ == State::held) rows_.remove_reader(handle_);
}

void Cursor::lose(Loss loss) {
  leave();
  state_ = loss == Loss::no_memory ? State::evicted : State::orphaned;
}

const OldVersions* Cursor::changes() const {
  NDB_CHECK(state_ == State::live || state_ == State::held);
  const OldVersions* versions = state_ == State::held || point_.epoch != 0 ? rows_.old_versions() : nullptr;
  return versions != nullptr && versions->any_after(point_) ? versions : nullptr;
}

CursorRows::Needs CursorRows::Needs::of(const RowShape& shape, const Filter& filter, const Bytes* column_bits) {
  Needs needs{.filter = filter.matches_all() ? nullptr : &filter};
  work::add(shape.columns() * (1 + filter.units()) / 16);
  for (std::size_t c = 0; c < shape.columns(); c++) {
    needs.of_filter[c] = filter.tests(shape, static_cast<std::uint16_t>(c));
    needs.columns[c] =
        column_bits == nullptr || (c / 8 < column_bits->size() && ((*column_bits)[c / 8] >> c % 8 & 1) != 0);
  }
  return needs;
}

void Cursor::begin_part(CursorRows& out) {
  out.found.clear();
  out.live.clear();
  out.free_rooms();
  out.missed = false;
}

inline void Cursor::add(RowRef ref, CursorRows& out) const {
  const Row& row = *rows_.row(ref);
  if (!row.plain()) [[unlikely]]
    return row.remnant() ? add_remnant(ref, out) : add_packed(row, out);
  out.found.push_back({row.view(), false});
}

// It inflates a compressed value only for a reader that will look at it.
void Cursor::add_packed(const Row& row, CursorRows& out) const {
  const RowPacker& packer = *rows_.forms().packer;
  const CursorRows::Needs& needs = out.needs;
  char* const room = out.room_for(Fragment::bytes_of(row));
  if (packer.compressed().none()) return out.found.push_back({packer.unpack(row.view(), room), false});
  const ColumnSet untested = packer.compressed() & ~needs.of_filter, unread = untested & ~needs.columns;
  const bool is_tested_first = needs.filter != nullptr && untested == packer.compressed() && unread != untested;
  Bytes image = packer.unpack(row.view(), room, is_tested_first ? untested : unread);
  if (is_tested_first && needs.filter->matches(image)) image = packer.unpack(row.view(), room, unread);
  out.found.push_back({image, false});
}

void Cursor::add_remnant(RowRef ref, CursorRows& out) const {
  const ColumnSet& missing = rows_.cold()->missing(*rows_.row(ref));
  const CursorRows::Needs& needs = out.needs;
  const bool lacks_nothing = (missing & needs.columns).none();
  work::add(2);
  if ((missing & needs.of_filter).none() && (lacks_nothing || needs.filter != nullptr)) {
    const Bytes hollow = rows_.in_memory(ref);
    work::add_bytes(hollow.size());
    if (lacks_nothing || !needs.filter->matches(hollow)) {
      char* const room = out.room_for(hollow.size());
      return out.found.push_back({Bytes(room, hollow.copy(room, hollow.size())), false});
    }
  }
  const Bytes image = rows_.whole(ref, rows_.cold()->log().pins(), needs.demand);
  out.missed = out.missed || image.empty();
  out.found.push_back({image, false});
}

void Cursor::add(const OldImage& old, CursorRows& out) {
  const Bytes image = old.whole != nullptr ? old.whole->fetch(Demand::in_bulk) : Bytes(old.image);
  out.missed = out.missed || image.empty();
  out.found.push_back({image, true});
}

bool Cursor::end_part(CursorRows& out) {
  if (!out.missed) return true;
  NDB_PROBE("disk.cursor_waits");
  out.found.clear();
  return false;
}

// ---- in the order of hashes

bool HashCursor::needs(Bytes, std::uint64_t hash) const { return !scan_has_passed(position_, meta::index_hash(hash)); }

// Its position is then a hash: the scan has a single range (store/scan_cursor.h).
std::optional<HashRange> HashCursor::follow_postings(const Filter* filter, std::size_t rows_max, CursorRows& out) {
  const auto sought = filter != nullptr ? filter->sought_word() : std::nullopt;
  if (!sought || !follows_postings_ || position_ > UINT32_MAX) return std::nullopt;
  const auto from = static_cast<std::uint32_t>(position_);
  const std::optional<HashRange> hashes = rows_.scan_for(sought->column, sought->word, from, out.live, rows_max);
  follows_postings_ = hashes.has_value();
  return hashes;
}

bool HashCursor::next(std::size_t rows_max, CursorRows& out, const Filter* filter) {
  const OldVersions* versions = changes();
  begin_part(out);
  std::uint64_t from = position_, next = 0;
  out.needs.demand = Demand::in_bulk;
  HashRange hashes;
  if (const std::optional<HashRange> followed = follow_postings(filter, rows_max, out)) {
    hashes = *followed;
    next = hashes.to > UINT32_MAX ? kScanEnd : hashes.to;
  } else {
    if (position_ == 0) from = scan_begin(rows_.range_bits());
    next = rows_.scan(from, out.live, rows_max, &hashes);
  }
  if (versions == nullptr) {
    add_live(rows_, out, [&](RowRef ref) { add(ref, out); });
  } else {
    NDB_PROBE("store.scan_reads_old_versions");
    out.old.clear();
    const std::uint64_t to = versions->range(hashes, point(), rows_max, out.old);
    if (to < hashes.to) next = from + (to - hashes.from);
    for (const OldImage* old : out.old) add(*old, out);
    for (const RowRef ref : out.live) {
      if (to < hashes.to && meta::index_hash(rows_.hash_of(ref)) >= to) continue;
      if (!versions->has_changed(*rows_.row(ref), rows_.forms(), point())) add(ref, out);
    }
  }
  if (!end_part(out)) return false;
  position_ = next;
  return true;
}

// ---- in the order of an index

RangeCursor::RangeCursor(Fragment& rows, const Tree& tree, const SortPlace& first, const SortPlace& last,
                         bool descending)
    : Cursor(rows, tree.shared_order()),
      first_(first.key),
      last_(last.key),
      behind_first_(first.behind),
      behind_last_(last.behind),
      descending_(descending) {}

bool RangeCursor::is_at(const Tree& tree, const SortPlace& first, const SortPlace& last, bool descending) const {
  return tree.shared_order() == order_ && descending == descending_ && first.key == first_ &&
         first.behind == behind_first_ && last.key == last_ && last.behind == behind_last_;
}

bool RangeCursor::needs(Bytes image, std::uint64_t hash) const {
  SortBuffer buffer;
  const Bytes key = order_->sort_key(image, hash, buffer);
  return !first().follows(key) && last().follows(key);
}

bool RangeCursor::next(const Tree& tree, std::size_t rows_max, CursorRows& out) {
  begin_part(out);
  const bool more = tree.range(first(), last(), descending_, rows_max, out.live) && !out.live.empty();
  rows_.fetch(out.live);
  out.needs.demand = out.live.size() <= kShortRangeRows ? Demand::by_key : Demand::in_bulk;
  work::add(2 * out.live.size() + 1);
  SortBuffer buffer;
  Bytes covered = more ? order_->sort_key(rows_.in_memory(out.live.back()), buffer) : Bytes{};
  if (rows_.ordered().has_stale()) std::erase_if(out.live, [&](RowRef ref) { return rows_.row(ref)->removed(); });
  if (const OldVersions* versions = changes()) {
    covered = merge(*versions, covered, rows_max, out);
  } else {
    add_live(rows_, out, [&](RowRef ref) { add(ref, out); });
  }
  if (!end_part(out)) return false;
  at_end_ = covered.empty();
  if (at_end_) return true;
  (descending_ ? last_ : first_) = covered;
  (descending_ ? behind_last_ : behind_first_) = !descending_;
  return true;
}

// Merges the rows that have not changed with the old versions up to `covered` (empty = the end). Returns how far it
// has come, which is less if there are many old versions.
Bytes RangeCursor::merge(const OldVersions& versions, Bytes covered, std::size_t rows_max, CursorRows& out) const {
  NDB_PROBE("store.range_reads_old_versions");
  SortPlace from = first(), to = last();
  if (!covered.empty()) (descending_ ? from : to) = {covered, !descending_};
  out.old.clear();
  const Bytes cut = versions.range(*order_, from, to, descending_, point(), rows_max, out.old);
  const auto precedes = [&](Bytes a, Bytes b) { return descending_ ? b < a : a < b; };
  SortBuffer live_buffer, old_buffer;
  auto old = out.old.begin();
  for (const RowRef ref : out.live) {
    if (versions.has_changed(*rows_.row(ref), rows_.forms(), point())) continue;
    if (old != out.old.end() || !cut.empty()) {
      work::add(1);
      const Bytes key = order_->sort_key(rows_.in_memory(ref), live_buffer);
      if (!cut.empty() && precedes(cut, key)) break;
      for (; old != out.old.end() && precedes(order_->sort_key((*old)->image, old_buffer), key); ++old) add(**old, out);
    }
    add(ref, out);
  }
  for (; old != out.old.end(); ++old) add(**old, out);
  return cut.empty() ? covered : cut;
}

}  // namespace ndb::store
