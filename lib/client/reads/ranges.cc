// Ranges of ordered indexes: the rows of all fragments, merged in the order of the index.
//
// Every fragment gives its rows in order, a batch at a time. A row is given to the owner when every other fragment has
// a later one, or none. So all that lies before the last row given has been given.
//
// When a cursor is lost, or rows move to other fragments, the range cannot simply go on behind that row: others may
// have crossed it since, in either direction. So it is read again from its beginning, with new cursors. If the rows up
// to that place have the same keys as those that were given, the rest completes them. Otherwise the range fails.
//
// A range whose rows all have one distribution key asks only the fragment that holds them.
//
// The first batches are small, as most owners want a few rows; each one after them is twice as large.
#include <algorithm>
#include <cmath>
#include <utility>

#include "base/hash.h"
#include "base/probe.h"
#include "client/constraints/directory.h"
#include "client/reads/scans.h"
#include "store/scan_cursor.h"
#include "wire/aggregation.h"
#include "wire/columns.h"
#include "wire/scan_number.h"

namespace ndb::client {

namespace {

constexpr std::size_t kMergedAhead = 2;          // batches that wait for the owner
constexpr std::uint32_t kFirstRows = 64;         // of all fragments, when the owner has not said how many it wants
constexpr std::uint64_t kLongRange = 1024;       // rows; a shorter one does not read ahead of its owner
constexpr std::size_t kMergedBytes = 64u << 10;  // in one batch, about

constexpr std::uint32_t kRangeBatchRows = 4 * limits::kScanBatchRows;
constexpr unsigned kRestartsMax = 16;  // without getting further

// The share of a fragment in so many rows, with what chance may add to it.
std::uint32_t share_of(std::uint32_t rows, std::size_t fragments) {
  const double share = static_cast<double>(rows) / static_cast<double>(fragments);
  return static_cast<std::uint32_t>(share + 3 * std::sqrt(share)) + 2;
}

}  // namespace

std::shared_ptr<const Scans::Ordering> Scans::ordering(TableId table, std::uint64_t index) {
  std::shared_ptr<const Ordering>& known = orderings_[index];
  if (known != nullptr) return known;
  const meta::Table& t = *context_.catalog->table(table);
  const meta::OrderedIndex* i = t.ordered_index(index);
  auto shape = store::RowShape::make(t);
  if (i == nullptr || !i->ready || !shape) return nullptr;
  meta::OrderedIndex asked = *i;
  asked.id = index;  // an owner from before a conversion keeps its order
  const auto made = std::make_shared<Ordering>(asked, std::move(*shape));
  made->directory = i->directory;
  if (i->has_directory()) made->directory_shape = *store::RowShape::make(*context_.catalog->table(i->directory));
  return known = made;
}

// The catalog has changed since the last step of the scan.
void Scans::follow_range(Scan& s) {
  const auto before = std::exchange(s.routing, routing_for(s));
  s.ordering = ordering(s.table, s.options.range->index);
  if (before && before->read_places(s.table) == s.routing->read_places(s.table)) return forget_dead_nodes(s);
  if (before) {
    if (std::ranges::all_of(s.cursors, [](const Cursor& c) { return c.cursor == store::kScanEnd; })) return;
    NDB_PROBE("client.range_follows_rows");
    s.interrupted = true;
  }
  restart_range(s);
}

void Scans::restart_range(Scan& s) {
  for (Cursor& c : s.cursors) release(s, c);
  s.cursors.clear();
  const RangeOptions& o = *s.options.range;
  if (const auto hash = s.ordering ? s.ordering->order.home(o.first, o.last) : std::nullopt) {
    s.cursors.emplace_back().fragment = s.routing->read_places(s.table)[meta::bucket_of(*hash)];
  } else if (s.buckets) {
    for (const FragmentId f : fragments_with(*s.routing, s.table, *s.buckets)) s.cursors.emplace_back().fragment = f;
  } else {
    for (const FragmentId f : s.routing->scanned(s.table)) s.cursors.emplace_back().fragment = f;
  }
  s.heads.clear();
  s.strands.assign(s.cursors.size(), {});
  s.without_rows = s.strands.size();
  restart_groups(s);
  if (s.merged.empty()) return;
  s.reread = KeySum{};
  if (++s.restarts > kRestartsMax) scan_failed(s, Error::scan_interrupted);
}

// Counts the first row of the strand. False: it is not for the owner.
bool Scans::is_new(Scan& s, const Strand& t, Bytes image) {
  if (s.reread && (s.options.range->descending ? t.head < s.merged : t.head > s.merged)) end_rereading(s);
  store::KeyBuffer buffer;
  KeySum& keys = s.reread ? *s.reread : s.given;
  keys.rows++;
  const store::RowShape& shape = s.ordering->shape;
  const Bytes key = shape.key_of(image, buffer);
  keys.sum += shape.key_is_collated() ? shape.hash(key) : block_hash(key);
  return !s.reread && s.state == ScanState::running;
}

void Scans::end_rereading(Scan& s) {
  const bool have_moved = *std::exchange(s.reread, std::nullopt) != s.given;
  if (have_moved && !s.options.allows_moved_rows) return scan_failed(s, Error::scan_interrupted);
  NDB_PROBE("client.range_goes_on");
  s.restarts = 0;
}

bool Scans::wants_rows(const Scan& s, std::size_t strand) {
  const Strand& t = s.strands[strand];
  const std::size_t ahead = s.rows < kLongRange ? 1 : kMergedAhead;
  return s.batches.size() < ahead && t.rows.size() - t.at <= t.few;
}

void Scans::ask_for_range(Scan& s, std::size_t strand, const Route& route, env::Outbox& out) {
  const Cursor& c = s.cursors[strand];
  const RangeOptions& o = *s.options.range;
  Strand& t = s.strands[strand];
  const std::uint32_t rows =
      t.batch != 0 ? 2u * t.batch : share_of(o.wanted != 0 ? o.wanted : kFirstRows, s.strands.size());
  t.batch = static_cast<std::uint16_t>(std::min(rows, kRangeBatchRows));
  const bool on = !t.place.empty();
  const std::string& first = on && !o.descending ? t.place : o.first;
  const std::string& last = on && o.descending ? t.place : o.last;
  wire::RangeRequest r{};
  r.request = c.request;
  r.table = s.table;
  r.fragment = c.fragment;
  r.batch_rows = s.options.batch_rows != 0 || s.options.groups ? s.options.batch_rows : t.batch;
  r.view = context_.routing->view(s.table);
  r.index = o.index;
  r.filter_bytes = static_cast<std::uint32_t>(s.options.filter.size());
  r.first_bytes = static_cast<std::uint16_t>(first.size());
  r.last_bytes = static_cast<std::uint16_t>(last.size());
  unsigned flags = o.descending ? wire::kRangeDescending : 0;
  if (&first == &t.place || o.behind_first) flags |= wire::kRangeBehindFirst;
  if (&last != &t.place && o.behind_last) flags |= wire::kRangeBehindLast;
  if (s.projection) flags |= wire::kWithColumns;
  if (s.options.groups) flags |= wire::kWithAggregates;
  std::optional<wire::SkipLocked> skips = s.options.skip_locked;
  if (skips && skips->txn == TxnId{} && !s.merged.empty()) skips.reset();  // the owner may hold locks by now
  if (skips) flags |= wire::kSkipsLocked;
  r.flags = static_cast<std::uint8_t>(flags);
  r.cursor_use = use_of(s, c);
  wire::set_scan_number(r, s.handle);
  Writer& w = out.link(c.link);
  const auto at = wire::begin_message(w, wire::Type::range, route.worker, 0);
  w.put(r);
  w.raw(s.options.filter);
  w.raw(first);
  w.raw(last);
  if (s.projection) wire::put_columns(w, s.column_bits);
  put_aggregation(s, w);
  if (skips) w.put(*skips);
  put_snapshot(s, w);
  wire::end_message(w, at);
}

void Scans::on_range_batch(Time now, Bytes body) {
  if (body.size() < sizeof(wire::RangeBatch)) return;
  const auto head = load<wire::RangeBatch>(body.data());
  ScanHandle h = 0;
  Cursor* c = answered(head.request, head.error, head.view, now, &h);
  if (c == nullptr || scans_[h]->ordering == nullptr) return;
  Scan& s = *scans_[h];
  const auto strand = static_cast<std::size_t>(c - s.cursors.data());
  Strand& t = s.strands[strand];
  const Bytes place = body.substr(sizeof head, head.place_bytes);
  Bytes rows = body.substr(std::min(body.size(), sizeof head + head.place_bytes));
  if (!unpack(s, &rows)) return;
  if (place.empty()) {
    c->cursor = store::kScanEnd;
    c->held = false;
  } else {
    t.place = place;
  }
  s.scanned += head.scanned;
  if (s.options.groups) return merge_groups(s, rows, head.scanned);
  const bool had_none = t.empty();
  t.rows.erase(0, t.at);
  t.rows.append(rows);
  t.at = 0;
  t.few = rows.size() / 2;
  if (had_none && (!rows.empty() || place.empty())) s.without_rows--;
  if (had_none && !rows.empty()) next_head(s, strand);
  merge(s);
  scans_ready_.push_back(h);
}

namespace {
// The strand whose next row comes first is at the top of the heap.
auto later(const auto& strands, bool descending) {
  return [&strands, descending](std::size_t a, std::size_t b) {
    return descending ? strands[a].head < strands[b].head : strands[a].head > strands[b].head;
  };
}
}  // namespace

// The strand has a row: it takes part.
void Scans::next_head(Scan& s, std::size_t strand) {
  Strand& t = s.strands[strand];
  store::SortBuffer buffer;
  const auto bytes = load<std::uint32_t>(t.rows.data() + t.at);
  t.head = s.ordering->order.sort_key(Bytes(t.rows).substr(t.at + sizeof bytes, bytes), buffer);
  s.heads.push_back(strand);
  std::push_heap(s.heads.begin(), s.heads.end(), later(s.strands, s.options.range->descending));
}

void Scans::merge(Scan& s) {
  while (s.without_rows == 0 && !s.heads.empty() && s.batches.size() < kMergedAhead) {
    Batch b;
    if (!s.spare.empty()) {
      b = std::move(s.spare.back());
      s.spare.pop_back();
    }
    b.bytes.clear();
    b.rows = 0;
    while (s.without_rows == 0 && !s.heads.empty() && b.bytes.size() < kMergedBytes) {
      std::pop_heap(s.heads.begin(), s.heads.end(), later(s.strands, s.options.range->descending));
      const std::size_t strand = s.heads.back();
      s.heads.pop_back();
      Strand& t = s.strands[strand];
      const std::size_t bytes = sizeof(std::uint32_t) + load<std::uint32_t>(t.rows.data() + t.at);
      const Bytes row = Bytes(t.rows).substr(t.at, bytes);
      t.at += bytes;
      if (is_new(s, t, row.substr(sizeof(std::uint32_t)))) {
        b.bytes.raw(row);
        b.rows++;
        s.merged.swap(t.head);
      }
      if (!t.empty())
        next_head(s, strand);
      else if (s.cursors[strand].cursor != store::kScanEnd)
        s.without_rows++;
    }
    s.rows += b.rows;
    b.rows > 0 ? s.batches.push_back(std::move(b)) : s.spare.push_back(std::move(b));
  }
  if (s.reread && s.without_rows == 0 && s.heads.empty()) end_rereading(s);
}

}  // namespace ndb::client
