#include "txn/reads/scans.h"

#include <algorithm>
#include <utility>

#include "base/work.h"
#include "store/groups.h"
#include "store/projection.h"
#include "txn/reads/sent_rows.h"
#include "wire/aggregation.h"
#include "txn/reads/closed_epochs.h"
#include "txn/reads/deferred_reads.h"
#include "wire/columns.h"
#include "txn/locks/table_gate.h"
#include "wire/scan_number.h"
#include "wire/skip_locked.h"

namespace ndb::txn {

using wire::RangeBatch;
using wire::RangeRequest;
using wire::ScanBatch;
using wire::ScanRequest;

namespace {
bool keeps_cursor(std::uint8_t use) { return use == wire::kOpenCursor || use == wire::kContinueCursor; }
bool ends_cursor(std::uint8_t use) { return use == wire::kOpenCursor || use == wire::kCloseCursor; }  // an earlier one

template <class Request>
DeferredReads::Origin origin_of(const Request& q, env::LinkId link) {
  const bool named = keeps_cursor(q.cursor_use) || ends_cursor(q.cursor_use);
  return {link, 0, named ? 1u << 31 | std::uint32_t{wire::scan_number_of(q)} << 16 | q.fragment : 0};
}

// It may miss a lock; the transaction then meets that when it asks for the row.
bool is_locked_against(const wire::SkipLocked& asker, const Participant& participant, const Replica& r, Bytes image) {
  work::add(2);
  store::KeyBuffer buffer;
  const Bytes key = r.table.shape.key_of(image, buffer);
  const store::RowRef row = r.rows.find(key, r.table.shape.hash(key));
  const std::uint32_t lock = row == 0 ? 0 : r.rows.row(row)->lock;
  if (lock == 0) return false;
  const LockTable& locks = participant.locks();
  const std::uint32_t holder = asker.exclusive != 0 ? locks.first_holder(lock, 0).first : locks.owner(lock);
  if (holder == 0) return false;
  const Branch& branch = participant.branches()[holder];
  const bool is_own = branch.txn == asker.txn || TxnId{branch.txn.session, branch.origin} == asker.txn;
  return !branch.moves_rows() && !is_own;
}
}  // namespace

// The rows that a request asks for, and their columns or their aggregates.
struct Scans::Selection {
  const store::RowShape* row_shape = nullptr;
  store::Filter filter;
  std::optional<store::Projection> projection;
  mutable std::optional<store::Groups> groups;  // of the rows so far
  bool counts_only = false;
  mutable bool is_undecided = false;  // its groups or its count may be wrong (store/expression.h)
  mutable std::vector<Bytes> passed;  // scratch
  std::size_t searched_bytes = 0;     // by LIKE in one row, at most
  Bytes column_bits;                  // of the projection

  // `rest`: the request behind its head, without the number of a snapshot. Leaves the `places` bytes of a range in it.
  template <class Request>
  Error parse(const Request& q, std::size_t places, const store::RowShape& shape, Bytes* rest) {
    row_shape = &shape;
    if ((q.flags & wire::kWithColumns) != 0) {
      Bytes bits;
      if (!wire::take_columns(rest, &bits)) return Error::bad_message;
      projection.emplace(shape, bits);
      column_bits = bits;
    } else if ((q.flags & wire::kWithAggregates) != 0) {
      Bytes encoded;
      if (!wire::take_aggregation(rest, &encoded)) return Error::bad_message;
      auto aggregation = store::Aggregation::parse(encoded, shape);
      if (!aggregation) return aggregation.error();
      groups.emplace(shape, std::move(*aggregation));
    }
    if (rest->size() != q.filter_bytes + places) return Error::bad_message;
    auto parsed = store::Filter::parse(rest->substr(0, q.filter_bytes), shape);
    work::add(q.filter_bytes / 16);
    if (!parsed) return parsed.error();
    filter = std::move(*parsed);
    searched_bytes = filter.searched_bytes() + (groups ? groups->share_search() : 0);
    rest->remove_prefix(q.filter_bytes);
    return Error::ok;
  }
  void put(Bytes image, Writer& w) const { send_row(*row_shape, projection, image, w); }

  // Values that are not needed are neither read from disk nor inflated.
  store::CursorRows::Needs needs(const store::RowShape& shape) const {
    store::CursorRows::Needs n = store::CursorRows::Needs::of(shape, filter, projection ? &column_bits : nullptr);
    if (counts_only || groups) n.columns.reset();
    if (!groups) return n;
    for (std::uint16_t column = 0; column < shape.columns(); column++) n.columns[column] = groups->reads(column);
    return n;
  }

  // Groups are small, so only the work of a step ends a batch of them.
  std::uint32_t rows_max(std::uint16_t asked) const {
    return asked != 0 ? asked : groups ? UINT32_MAX : limits::kScanBatchRows;
  }
  // That a cursor reads at once. The cost of a search follows the longest rows, and not the average.
  std::size_t part_rows(const store::Fragment& rows, std::size_t most) const {
    if (searched_bytes != 0)
      most = std::clamp<std::size_t>(store::Expression::kSearchedBytesMax / searched_bytes, 1, most);
    return rows.rows_in(limits::kScanBatchBytes / (1 + (groups ? groups->copies() : 0)), most);
  }
  bool is_full(std::size_t written) const { return (groups ? groups->bytes() : written) >= limits::kScanBatchBytes; }

  // Writes or aggregates the rows that pass, and returns their number.
  std::uint32_t take(const Source& source, const std::vector<store::Cursor::Found>& found, Writer& w) const {
    const bool moving = !source.distribution->next.empty();
    std::uint64_t units = filter.units() * found.size();
    std::uint32_t rows = 0;
    passed.resize(std::max(passed.size(), found.size()));
    const bool all_match = filter.matches_all();
    Bytes* to = passed.data();
    std::size_t hashed = 0;
    for (const store::Cursor::Found& row : found) {
      units += row.image.size() / 256;
      if (moving || row.old) [[unlikely]] {
        hashed++;
        if (!reads_here(source, row)) continue;
      }
      to[rows++] = row.image;
    }
    rows = static_cast<std::uint32_t>(filter.select({to, rows}));
    work::add(units);
    if (groups) work::take_back((found.size() - hashed) * (all_match ? 3 : 2) / 4);  // such a row takes some 30 ns
    const std::span<const Bytes> images(passed.data(), rows);
    if (groups || counts_only) is_undecided |= filter.is_undecided(images);
    if (groups) {
      groups->add(images);
      is_undecided |= groups->is_undecided();
    } else if (!counts_only) {
      for (const Bytes image : images) put(image, w);
    }
    return rows;
  }
};

Error Scans::admit_client(TableId table, const Clients::Client& client) const {
  if (context_.step_overfull()) return Error::too_many_open;
  if (context_.catalog->single_user != 0 && client.api_node != context_.catalog->single_user) return Error::single_user;
  const bool is_locked =
      !context_.catalog->locks.empty() && context_.gate->admit_scan(client.session, table) != Error::ok;
  return is_locked ? Error::lock_timeout : Error::ok;
}

// Takes the snapshot's name from the end of the request. Its errors are final, so they come first.
Error Scans::admit(const Wanted& wanted, env::LinkId link, Bytes* rest, Source* source) {
  static_assert(right_for(wire::Type::scan) == right_for(wire::Type::range));
  const Clients::Client& client = *clients_.find(link);
  const FragmentRef f = wanted.fragment;
  if (!clients_.allows(client, right_for(wire::Type::scan), f.table)) return Error::no_read_right;
  const auto take_last = [&](std::uint64_t* number) {
    if (rest->size() < sizeof *number) return false;
    rest->remove_suffix(sizeof *number);
    return *number = load<std::uint64_t>(rest->end()), true;
  };
  if (Snapshots::Name name; wanted.in_snapshot) {
    if (!take_last(&name.number) || !take_last(&name.view)) return Error::bad_message;
    const Result<Source> found = snapshots_.source(name, f, wanted.index);
    if (!found) return found.error();
    *source = *found;
    return admit_client(f.table, client);
  }
  if (!context_.serving() || context_.stopping) return Error::not_ready;
  if (const Error e = admit_client(f.table, client); e != Error::ok) return e;
  const TableState* t = replicas_.table(f.table);
  if (t == nullptr) return Error::no_such_table;
  if (t->closed != Error::ok && !wanted.retired) return t->closed;
  source->replica = replicas_.find(f);
  source->distribution = &t->table->distribution;
  if (source->replica == nullptr || !source->replica->is_primary()) return Error::stale_view;
  if (source->replica->role == Role::takeover) return Error::not_ready;
  const View ours = t->table->distribution.view;
  if (wanted.view != ours) return wanted.view > ours ? Error::not_ready : Error::stale_view;
  if (context_.guards_epochs) context_.closed->note_shown(*source->replica);
  return Error::ok;
}

// Whether the request's view reads this row from this fragment. An old version may be of a row that a reorganisation
// has taken away since.
bool Scans::reads_here(const Source& source, const store::Cursor::Found& row) {
  const meta::Distribution& d = *source.distribution;
  if (d.next.empty() && !row.old) return true;
  const Replica& r = *source.replica;
  return d.read_target(meta::bucket_of(r.table.shape.hash_of_image(row.image)), d.phase) == r.ref.fragment;
}

// Takes the cursor that an earlier batch has left open.
template <class Kind>
Error Scans::resume(const ScanCursors::Name& name, const Replica& r, std::unique_ptr<Kind>* cursor) {
  std::unique_ptr<store::Cursor> open = cursors_.take(name);
  if (open != nullptr && open->state() == store::Cursor::State::evicted) return Error::scan_too_old;
  if (dynamic_cast<Kind*>(open.get()) == nullptr || !open->reads(r.rows)) return Error::scan_interrupted;
  cursor->reset(static_cast<Kind*>(open.release()));
  return Error::ok;
}

void Scans::keep(const ScanCursors::Name& name, std::unique_ptr<store::Cursor> cursor) {
  if (cursor->state() == store::Cursor::State::live) cursor->hold(replicas_.versions());
  cursors_.put(name, std::move(cursor), context_.now);
}

void Scans::begin_reading(const Replica& r, const Selection& selection) {
  if (r.rows.cold() != nullptr) context_.deferred->begin();
  if (store::CursorRows::needs_matter(r.rows)) part_.needs = selection.needs(r.table.shape);
}

void Scans::on_request(const wire::Message& m, env::LinkId link) {
  const Clients::Client* client = clients_.find(link);
  if (m.body.size() < sizeof(ScanRequest) || client == nullptr) return;
  work::Doing doing("scanning");
  const auto q = load<ScanRequest>(m.body.data());
  if (ends_cursor(q.cursor_use)) {
    context_.deferred->end_cursor(origin_of(q, link));
    cursors_.take({link, wire::scan_number_of(q), q.fragment});
  }
  if (q.cursor_use == wire::kCloseCursor) return;
  Writer& w = context_.writer(link);
  const std::size_t reply_at = w.size();
  const std::size_t at = wire::begin_message(w, wire::Type::scan_batch, m.from, context_.worker);
  const std::size_t head_at = w.size();
  ScanBatch h{q.request, Error::ok, 0, 0, 0, q.cursor, context_.catalog->view};
  w.put(h);
  Bytes rest = m.body.substr(sizeof q);
  Source source;
  const bool retired = (q.flags & wire::kScanRetired) != 0;
  h.error = admit({{q.table, q.fragment}, q.view, 0, q.cursor_use == wire::kInSnapshot, retired}, link, &rest, &source);
  if (context_.out->backlog(link) > limits::kFrameBytesFull) h.error = Error::too_many_open;
  if (h.error == Error::ok && !store::is_cursor(q.cursor)) h.error = Error::bad_message;
  if (h.error == Error::ok) {
    const Replica& r = *source.replica;
    Selection selection;
    h.error = selection.parse(q, 0, r.table.shape, &rest);
    selection.counts_only = (q.flags & wire::kScanCountOnly) != 0;
    const bool valid = h.error == Error::ok;
    if (valid && (q.flags & wire::kScanSummary) != 0) {
      summarise(r, w);
      h.rows = 1;
      h.cursor = store::kScanEnd;
    } else if (valid && (q.flags & wire::kScanUncommitted) != 0) {
      for (const Bytes image : participant_.uncommitted_images(r)) {
        work::add(selection.filter.units());
        if (!selection.filter.matches(image)) continue;
        selection.put(image, w);
        h.rows++;
      }
      h.cursor = store::kScanEnd;
    } else if (valid) {
      h.error = read(q, link, source, selection, w, &h);
    }
  }
  if (must_wait()) {
    const Error e = context_.deferred->defer(m, origin_of(q, link));
    if (e == Error::ok) return w.truncate(reply_at);
    h.error = e;
  }
  w.patch(head_at, h);
  wire::end_message(w, at);
  context_.counters.scan_time.add(context_.now - context_.arrival());
}

Error Scans::read(const ScanRequest& q, env::LinkId link, const Source& source, const Selection& selection, Writer& w,
                  ScanBatch* h) {
  Replica& r = *source.replica;
  const ScanCursors::Name name{link, wire::scan_number_of(q), q.fragment};
  std::unique_ptr<store::HashCursor> cursor;
  if (q.cursor_use != wire::kContinueCursor) {
    cursor = std::make_unique<store::HashCursor>(r.rows, std::uint64_t{q.cursor});
    cursor->read_as_of(source.epoch);
  } else if (const Error e = resume(name, r, &cursor); e != Error::ok) {
    return e;
  }
  if (cursor->position() != q.cursor) return Error::scan_interrupted;
  const std::size_t from_bytes = w.size();
  const std::uint32_t rows_max = selection.rows_max(q.batch_rows);
  const bool all_rows =
      q.cursor == 0 && q.filter_bytes == 0 && cursor->sees_present() && source.distribution->next.empty();
  if (selection.counts_only && all_rows && r.rows.rows() <= UINT32_MAX) {
    h->rows = static_cast<std::uint32_t>(r.rows.rows());
    h->cursor = store::kScanEnd;
  }
  begin_reading(r, selection);
  while (h->cursor != store::kScanEnd && h->rows < rows_max && !selection.is_full(w.size() - from_bytes) &&
         (h->cursor == q.cursor || !context_.step_full())) {
    if (!cursor->next(selection.part_rows(r.rows, std::min(rows_max - h->rows, 512u)), part_, &selection.filter)) {
      stalled_ = h->cursor == q.cursor;
      break;
    }
    h->cursor = cursor->position();
    h->scanned += static_cast<std::uint32_t>(part_.found.size());
    h->rows += selection.take(source, part_.found, w);
  }
  if (selection.is_undecided) return Error::value_out_of_range;
  if (h->cursor != store::kScanEnd && keeps_cursor(q.cursor_use)) keep(name, std::move(cursor));
  if (stalled_) return Error::ok;
  if (selection.groups) selection.groups->write(w);
  if (q.cursor == 0) context_.counters.scans++;
  context_.traffic.count_scan(r, q.cursor == 0, h->scanned, h->rows);
  context_.counters.scanned_rows += h->scanned;
  return Error::ok;
}

// What wire::kScanSummary asks for, as one row.
void Scans::summarise(const Replica& r, Writer& w) {
  const std::size_t at = w.size();
  w.u32(0);
  w.u64(r.rows.rows());
  const std::size_t count_at = w.size();
  std::uint16_t indexes = 0;
  w.u16(indexes);
  r.rows.ordered().each_complete([&](const store::Tree& tree) {
    const std::vector<double> variety = tree.variety(r.committed);
    w.u64(tree.order().id());
    w.u16(static_cast<std::uint16_t>(variety.size()));
    for (const double of_column : variety) w.put(of_column);
    indexes++;
  });
  w.patch(count_at, indexes);
  w.patch(at, static_cast<std::uint32_t>(w.size() - at - sizeof(std::uint32_t)));
}

// ---- in the order of an index

struct Scans::Range {
  Source source;
  const store::Tree* tree = nullptr;
  Selection selection;
  store::SortPlace first, last;
  bool descending = false;
  std::optional<wire::SkipLocked> skips;
};

Error Scans::find_range(const RangeRequest& q, Bytes rest, Range* range) {
  if (std::max(q.first_bytes, q.last_bytes) > limits::kSortKeyBytesMax) return Error::bad_message;
  Replica& r = *range->source.replica;
  if ((q.flags & wire::kSkipsLocked) != 0) {
    if (rest.size() < sizeof(wire::SkipLocked)) return Error::bad_message;
    rest.remove_suffix(sizeof(wire::SkipLocked));
    range->skips = load<wire::SkipLocked>(rest.end());
  }
  const std::size_t places = std::size_t{q.first_bytes} + q.last_bytes;
  if (const Error e = range->selection.parse(q, places, r.table.shape, &rest); e != Error::ok) return e;
  range->tree = index_builder_.use(r, q.index);
  if (range->tree == nullptr) {
    // Its client may be ahead, or behind; else it is built as soon as possible.
    const meta::OrderedIndex* index = r.table.table->ordered_index(q.index);
    if (index == nullptr)
      return meta::OrderedIndex::created(q.index) > context_.catalog->version ? Error::not_ready : Error::no_such_index;
    index_builder_.wanted(r.ref);
    return Error::not_ready;
  }
  range->first = {rest.substr(0, q.first_bytes), (q.flags & wire::kRangeBehindFirst) != 0};
  range->last = {rest.substr(q.first_bytes), (q.flags & wire::kRangeBehindLast) != 0};
  range->descending = (q.flags & wire::kRangeDescending) != 0;
  return Error::ok;
}

void Scans::on_range(const wire::Message& m, env::LinkId link) {
  const Clients::Client* client = clients_.find(link);
  if (m.body.size() < sizeof(RangeRequest) || client == nullptr) return;
  work::Doing doing("reading an ordered index");
  const auto q = load<RangeRequest>(m.body.data());
  if (ends_cursor(q.cursor_use)) {
    context_.deferred->end_cursor(origin_of(q, link));
    cursors_.take({link, wire::scan_number_of(q), q.fragment});
  }
  Writer& w = context_.writer(link);
  const std::size_t reply_at = w.size();
  const std::size_t at = wire::begin_message(w, wire::Type::range_batch, m.from, context_.worker);
  const std::size_t head_at = w.size();
  RangeBatch h{q.request, Error::ok, 0, 0, 0, context_.catalog->view};
  w.put(h);
  Range range;
  Bytes rest = m.body.substr(sizeof q);
  h.error =
      admit({{q.table, q.fragment}, q.view, q.index, q.cursor_use == wire::kInSnapshot}, link, &rest, &range.source);
  if (context_.out->backlog(link) > limits::kFrameBytesFull) h.error = Error::too_many_open;
  if (h.error == Error::ok) h.error = find_range(q, rest, &range);
  if (h.error == Error::ok) h.error = read(q, link, range, w, &h);
  if (must_wait()) {
    const Error e = context_.deferred->defer(m, origin_of(q, link));
    if (e == Error::ok) return w.truncate(reply_at);
    h.error = e;
  }
  w.patch(head_at, h);
  wire::end_message(w, at);
}

// The place where it ends comes before the rows, so the rows wait in rows_.
Error Scans::read(const RangeRequest& q, env::LinkId link, const Range& range, Writer& w, RangeBatch* h) {
  constexpr std::uint32_t kRowsTogether = 256;  // prefetched
  Replica& r = *range.source.replica;
  const ScanCursors::Name name{link, wire::scan_number_of(q), q.fragment};
  std::unique_ptr<store::RangeCursor> cursor;
  if (q.cursor_use != wire::kContinueCursor) {
    cursor = std::make_unique<store::RangeCursor>(r.rows, *range.tree, range.first, range.last, range.descending);
    cursor->read_as_of(range.source.epoch);
  } else if (const Error e = resume(name, r, &cursor); e != Error::ok) {
    return e;
  }
  if (!cursor->is_at(*range.tree, range.first, range.last, range.descending)) return Error::scan_interrupted;
  const Selection& selection = range.selection;
  const std::uint32_t rows_max = selection.rows_max(q.batch_rows);
  rows_.clear();
  begin_reading(r, selection);
  stalled_ = true;
  do {
    const std::size_t rows = selection.part_rows(r.rows, std::min(rows_max - h->rows, kRowsTogether));
    if (!cursor->next(*range.tree, rows, part_)) break;
    stalled_ = false;
    h->scanned += static_cast<std::uint32_t>(part_.found.size());
    if (range.skips) {
      std::erase_if(part_.found,
                    [&](const auto& row) { return is_locked_against(*range.skips, participant_, r, row.image); });
    }
    h->rows += selection.take(range.source, part_.found, rows_);
  } while (!cursor->at_end() && h->rows < rows_max && !selection.is_full(rows_.size()) && !context_.step_full());
  if (stalled_) {
    if (keeps_cursor(q.cursor_use)) keep(name, std::move(cursor));
    return Error::ok;
  }
  if (selection.is_undecided) return Error::value_out_of_range;
  if (selection.groups) selection.groups->write(rows_);
  if (!cursor->at_end()) {
    h->place_bytes = static_cast<std::uint16_t>(cursor->place().size());
    w.raw(cursor->place());
    if (keeps_cursor(q.cursor_use)) keep(name, std::move(cursor));
  }
  w.raw(rows_.view());
  context_.counters.scans++;
  const bool begins = q.cursor_use != wire::kContinueCursor;
  context_.traffic.count_scan(r, begins, h->scanned, h->rows);
  const TrafficMeter::Ranges counted{range.first.key, range.last.key, 1, h->scanned};
  if (begins) context_.traffic.count_lookups(r, *range.tree, counted, context_.now);
  context_.counters.scanned_rows += h->scanned;
  return Error::ok;
}

}  // namespace ndb::txn
