#include "engine/cursor.h"

#include "base/probe.h"
#include "base/work.h"

namespace ndb::store {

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

// ---- in the order of hashes

bool HashCursor::needs(Bytes, std::uint64_t hash) const { return !scan_has_passed(position_, meta::index_hash(hash)); }

void HashCursor::next(std::size_t rows_max, CursorRows& out) {
  const OldVersions* versions = changes();
  out.found.clear();
  out.live.clear();
  const std::uint64_t from = position_ == 0 ? scan_begin(rows_.range_bits()) : position_;
  HashRange hashes;
  position_ = rows_.scan(from, out.live, rows_max, &hashes);
  if (versions == nullptr) {
    for (const RowRef ref : out.live) out.found.push_back({rows_.image(ref), false});
    return;
  }
  NDB_PROBE("store.scan_reads_old_versions");
  out.old.clear();
  const std::uint64_t to = versions->range(hashes, point(), rows_max, out.old);
  if (to < hashes.to) position_ = from + (to - hashes.from);
  for (const Bytes image : out.old) out.found.push_back({image, true});
  for (const RowRef ref : out.live) {
    const Row& row = *rows_.row(ref);
    if (to < hashes.to && meta::index_hash(rows_.shape().hash_of_image(row.view())) >= to) continue;
    if (!versions->has_changed(row, point())) out.found.push_back({row.view(), false});
  }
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

void RangeCursor::next(const Tree& tree, std::size_t rows_max, CursorRows& out) {
  out.found.clear();
  out.live.clear();
  const bool more = tree.range(first(), last(), descending_, rows_max, out.live) && !out.live.empty();
  rows_.fetch(out.live);
  work::add(2 * out.live.size() + 1);
  SortBuffer buffer;
  Bytes covered = more ? order_->sort_key(rows_.image(out.live.back()), buffer) : Bytes{};
  if (const OldVersions* versions = changes()) {
    covered = merge(*versions, covered, rows_max, out);
  } else {
    for (const RowRef ref : out.live) out.found.push_back({rows_.image(ref), false});
  }
  at_end_ = covered.empty();
  if (at_end_) return;
  (descending_ ? last_ : first_) = covered;
  (descending_ ? behind_last_ : behind_first_) = !descending_;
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
    const Row& row = *rows_.row(ref);
    if (versions.has_changed(row, point())) continue;
    if (old != out.old.end() || !cut.empty()) {
      work::add(1);
      const Bytes key = order_->sort_key(row.view(), live_buffer);
      if (!cut.empty() && precedes(cut, key)) break;
      for (; old != out.old.end() && precedes(order_->sort_key(*old, old_buffer), key); ++old)
        out.found.push_back({*old, true});
    }
    out.found.push_back({row.view(), false});
  }
  for (; old != out.old.end(); ++old) out.found.push_back({*old, true});
  return cut.empty() ? covered : cut;
}

}  // namespace ndb::store
