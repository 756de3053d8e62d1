// Look-ups (wire/lookup.h): many short ranges of an ordered index in one request. The rows of a key are read in one
// step or not at all, so a look-up needs no cursor, and the node remembers nothing about it.
#include <utility>

#include "base/work.h"
#include "store/projection.h"
#include "txn/reads/deferred_reads.h"
#include "txn/reads/scans.h"
#include "txn/reads/sent_rows.h"
#include "wire/columns.h"
#include "wire/lookup.h"

namespace ndb::txn {
namespace {

// The client then scans the key's rows, in steps.
bool is_long_search(const store::Filter& filter, std::span<const store::Cursor::Found> rows) {
  if (filter.searched_bytes() == 0) return false;
  std::size_t bytes = 0;
  for (const store::Cursor::Found& row : rows)  // a unit stands for four of the filter's items
    bytes += std::min<std::size_t>(filter.searched_bytes(), 4 * (filter.units() + 1) * row.image.size());
  return bytes > 2 * store::Expression::kSearchedBytesMax;
}

}  // namespace

void Scans::on_lookup(const wire::Message& m, env::LinkId link) {
  if (m.body.size() < sizeof(std::uint32_t) || clients_.find(link) == nullptr) return;
  work::Doing doing("looking rows up");
  const bool swamped = context_.out->backlog(link) > limits::kFrameBytesFull;
  Writer& w = context_.writer(link);
  const std::size_t reply_at = w.size();
  const std::size_t at = wire::begin_message(w, wire::Type::call_reply, 0, context_.worker);
  w.u32(load<std::uint32_t>(m.body.data()));
  const std::size_t error_at = w.size();
  w.put(Error::ok);
  Error error = swamped ? Error::too_many_open : look_up(m.body.substr(sizeof(std::uint32_t)), link, w);
  if (must_wait() && (error = context_.deferred->defer(m, {link})) == Error::ok) return w.truncate(reply_at);
  if (error != Error::ok) w.truncate(error_at + sizeof error);
  w.patch(error_at, error);
  wire::end_message(w, at);
}

Error Scans::look_up(Bytes request, env::LinkId link, Writer& w) {
  constexpr std::uint64_t kSeekUnits = 4;
  constexpr std::size_t kRowsAhead = 256;
  static_assert(right_for(wire::Type::scan) == right_for(wire::Type::lookup));
  if (request.size() < sizeof(wire::LookupRequest)) return Error::bad_message;
  const auto q = load<wire::LookupRequest>(request.data());
  request.remove_prefix(sizeof q);
  Source source;
  const Wanted wanted{{q.table, q.fragment}, q.view, q.index, (q.flags & wire::kLookupInSnapshot) != 0};
  if (const Error e = admit(wanted, link, &request, &source); e != Error::ok) return e;
  Replica& r = *source.replica;
  const store::Tree* tree = index_builder_.use(r, q.index);
  if (tree == nullptr) return Error::not_ready;  // a range finds out why
  std::optional<store::Projection> projection;
  Bytes bits;
  if ((q.flags & wire::kWithColumns) != 0) {
    if (!wire::take_columns(&request, &bits)) return Error::bad_message;
    projection.emplace(r.table.shape, bits);
  }
  if (q.keys == 0 || q.keys > wire::kLookupKeysMax || q.filter_bytes > request.size()) return Error::bad_message;
  const auto filter = store::Filter::parse(request.substr(0, q.filter_bytes), r.table.shape);
  work::add(q.filter_bytes / 16);
  if (!filter) return filter.error();

  Reader keys(request.substr(q.filter_bytes));
  const std::size_t rows_max = r.rows.rows_in(limits::kScanBatchBytes, wire::kLookupRowsMax);
  const std::size_t begin = w.size();
  if (r.rows.cold() != nullptr) context_.deferred->begin();
  if (store::CursorRows::needs_matter(r.rows))
    part_.needs = store::CursorRows::Needs::of(r.table.shape, *filter, projection ? &bits : nullptr);
  std::size_t served = 0, ahead = 0;  // rows before the first that has to be read, and from there on
  const Bytes first_key = Reader(keys).bytes16();
  std::size_t answered = 0, returned = 0;  // keys and rows
  for (std::uint16_t n = 0; n < q.keys && ahead < kRowsAhead; n++) {
    if (n > 0 && (context_.step_full() || w.size() - begin >= limits::kScanBatchBytes)) break;
    const Bytes key = keys.bytes16();
    if (keys.bad() || key.size() > limits::kSortKeyBytesMax) return Error::bad_message;
    store::RangeCursor cursor(r.rows, *tree, {key, false}, {key, true}, false);
    cursor.read_as_of(source.epoch);
    if (!cursor.next(*tree, rows_max, part_) || ahead != 0) {
      ahead += 1 + part_.live.size();
      continue;
    }
    served += part_.found.size();
    answered++;
    work::add(kSeekUnits + key.size() / 256 + filter->units() * part_.found.size());
    context_.counters.scanned_rows += part_.found.size();
    const std::size_t length_at = w.size();
    w.u32(wire::kTooManyRows);
    if (!cursor.at_end() || is_long_search(*filter, part_.found)) continue;
    for (const store::Cursor::Found& row : part_.found) {
      work::add_bytes(row.image.size());
      if (!reads_here(source, row) || !filter->matches(row.image)) continue;
      send_row(r.table.shape, projection, row.image, w);
      returned++;
    }
    w.patch(length_at, static_cast<std::uint32_t>(w.size() - length_at - sizeof(std::uint32_t)));
  }
  stalled_ = ahead != 0 && served < kRowsAhead / 4;
  if (stalled_) return Error::ok;
  context_.counters.scans++;
  context_.counters.lookup_calls++;
  context_.counters.lookup_keys += answered;
  context_.counters.lookup_rows += returned;
  context_.traffic.count_scan(r, true, served, returned);
  context_.traffic.count_lookups(r, *tree, {first_key, first_key, answered, served}, context_.now);
  return Error::ok;
}

}  // namespace ndb::txn
