// Operations that lock a range (wire/range_lock.h).
#include "base/probe.h"
#include "txn/commit/operations.h"
#include "txn/reads/sent_rows.h"

namespace ndb::txn {

// The rows of a range, for wire::RangeLock::kWithRows. False: it cannot return them.
bool Operations::find_rows_of(std::uint32_t id, const wire::LockedRange& range, std::vector<store::RowRef>* rows) {
  using Lock = wire::RangeLock;
  const Replica& r = *branches_[id].replica;
  const meta::Distribution& distribution = r.table.table->distribution;
  const store::Tree* tree = r.rows.ordered().find(range.head.index);
  if (tree == nullptr || r.rows.cold() != nullptr || !distribution.next.empty()) return false;
  tree->range({range.first, (range.head.flags & Lock::kBehindFirst) != 0},
              {range.last, (range.head.flags & Lock::kBehindLast) != 0}, false, Lock::kRowsMax + 1, *rows);
  work::add(1 + rows->size() / 4);
  if (rows->size() > Lock::kRowsMax) return false;
  std::erase_if(*rows, [&](store::RowRef ref) { return r.rows.row(ref)->removed(); });
  std::size_t bytes = 0;
  for (const store::RowRef ref : *rows) {
    const store::Row& row = *r.rows.row(ref);
    bytes += 2 * store::Fragment::bytes_of(row);  // its key comes with it
    if ((range.head.flags & Lock::kOnlyRows) == 0 || locks_.owner(row.lock) != id) continue;
    if (locks_.owned(row.lock).change != Touched::kNone) return false;
  }
  return bytes <= std::min(Lock::kRowBytesMax, limits::kResultBytesMax / 8 / distribution.groups.size());
}

// False: that would leave out rows which the range has to return.
bool Operations::write_range_result(std::uint32_t id, const wire::LockedRange& range, std::uint64_t sum, Writer& w) {
  w.u64(sum);
  if ((range.head.flags & wire::RangeLock::kWithRows) == 0) return true;
  std::vector<store::RowRef> rows;
  const bool has_rows = find_rows_of(id, range, &rows);
  w.u8(has_rows ? 1 : 0);
  if (!has_rows) return (range.head.flags & wire::RangeLock::kOnlyRows) == 0;
  NDB_PROBE("txn.range_returns_its_rows");
  const Replica& r = *branches_[id].replica;
  store::KeyBuffer buffer;
  for (const store::RowRef ref : rows) {
    w.u64(r.rows.hash_of(ref));
    w.bytes16(r.rows.key_of(ref, buffer));
    send_row(r.table.shape, std::nullopt, r.rows.image(ref), w);
  }
  work::add_bytes(w.size());
  context_.counters.reads += rows.size();
  return true;
}

}  // namespace ndb::txn
