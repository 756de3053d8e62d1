#include "txn/replication/fill_sender.h"

#include <algorithm>
#include <utility>

#include "base/probe.h"
#include "base/work.h"
#include "meta/features.h"
#include "txn/redo/replica_state.h"

namespace ndb::txn {

namespace {
constexpr std::size_t kFillRowsMax = 512;                                          // rows examined at a time
constexpr std::size_t kFillReadRows = 256, kFillReadBytes = std::size_t{1} << 20;  // from data files, at a time
constexpr Time kFillReadAgain = 200 * kMillisecond;

bool has_wants(const Fill& fill) { return fill.wants_at < fill.wants.size(); }
bool has_more(const Fill& fill) { return !fill.done || has_wants(fill) || !fill.wanted_ranges.empty(); }

// Finds its rows. If they have become too many since their sum was sent, a part of the range stays wanted.
store::HashRange take_wanted_range(Replica& r, Fill& fill, std::size_t rows_max, std::vector<store::RowRef>& found) {
  store::HashRange hashes = fill.wanted_ranges.back();
  fill.wanted_ranges.pop_back();
  for (r.rows.range(hashes, found); found.size() > rows_max && hashes.to - hashes.from > 1;
       r.rows.range(hashes, found)) {
    const std::uint64_t middle = (hashes.from + hashes.to) / 2;
    fill.wanted_ranges.push_back({middle, std::exchange(hashes.to, middle)});
    found.clear();
  }
  return hashes;
}

// Sorts what an acknowledgement asks for into keys and ranges.
void note_wants(Fill& fill, Bytes wants) {
  for (Reader in(wants); in.left() > 0 && !in.bad();) {
    const std::uint16_t length = in.u16();
    if (length != kFillWantsRange) {
      fill.wants.append(reinterpret_cast<const char*>(&length), sizeof length).append(in.raw(length));
      continue;
    }
    const store::HashRange hashes{in.u32(), std::uint64_t{in.u32()} + 1};
    if (!in.bad() && hashes.from < hashes.to) fill.wanted_ranges.push_back(hashes);
    fill.differing_ranges++;
  }
}

// The row with the next key that the joining replica wants; 0 if it has been removed, of which the stream tells.
store::RowRef next_wanted(const Replica& r, Reader& keys) {
  const Bytes key = keys.bytes16();
  work::add(2);
  return !keys.bad() && r.table.shape.valid_key(key) ? r.rows.find_committed(key, r.table.shape.hash(key)) : 0;
}

// What the receiver of a row does for the ordered indexes. The sender counts it as its own work, so that batches and
// frames are no larger than a step of the receiver may be.
std::size_t index_work(const Replica& r) {
  return r.table.orders.size() * store::Tree::kEntryUnits + (r.rows.has_postings() ? store::Postings::kListUnits : 0);
}

std::size_t rows_of_a_batch(const Replica& r) {
  constexpr std::size_t kIndexUnits = 1024;
  return index_work(r) == 0 ? SIZE_MAX : kIndexUnits / index_work(r);
}

void forget_fill(Replica& r, NodeId joining) {
  std::erase_if(r.fills, [&](const Fill& f) { return f.node == joining; });
  std::erase_if(r.remotes, [&](const RemoteReplica& p) { return p.node == joining; });
}

// Reads the counts and checksums of the buckets that the joining replica has, and marks those that differ from ours.
bool compare_buckets(const Replica& r, Reader& sums, std::vector<bool>* wanted) {
  std::vector<store::BucketSum> theirs(limits::kBuckets);
  while (sums.left() > 0 && !sums.bad()) {
    const std::uint16_t b = sums.u16();
    if (b >= limits::kBuckets) return false;
    theirs[b].rows = sums.u64();
    theirs[b].sum = sums.u64();
  }
  work::add(limits::kBuckets / 16);
  wanted->assign(limits::kBuckets, false);
  for (std::uint16_t b = 0; b < limits::kBuckets; b++) (*wanted)[b] = r.rows.bucket_sum(b) != theirs[b];
  return true;
}

void put_bitmap(const std::vector<bool>& buckets, Writer& w) {
  for (std::size_t k = 0; k < buckets.size(); k += 8) {
    std::uint8_t bits = 0;
    for (std::size_t i = 0; i < 8; i++) bits = static_cast<std::uint8_t>(bits | (buckets[k + i] ? 1 << i : 0));
    w.u8(bits);
  }
}
}  // namespace

std::uint64_t sum_of_rows(const store::Fragment& rows, const std::vector<store::RowRef>& refs) {
  std::uint64_t sum = 0, bytes = 0;
  for (const store::RowRef ref : refs) {
    sum += rows.sum_of(*rows.row(ref));
    bytes += rows.row(ref)->bytes;
  }
  work::add_bytes(bytes);
  return sum;
}

void FillSender::on_message(const wire::Message& m, NodeId from) {
  if (m.body.size() < sizeof(FillMessage)) return;
  if (static_cast<wire::Type>(m.type) == wire::Type::fill_request) {
    on_request(m, from);
  } else {
    on_ack(load<FillMessage>(m.body.data()), m.body.substr(sizeof(FillMessage)), from);
  }
}

void FillSender::on_request(const wire::Message& m, NodeId from) {
  const auto q = load<FillMessage>(m.body.data());
  Replica* r = replicas_.find({q.table, q.fragment});
  if (r == nullptr || r->role != Role::primary) return;  // it retries
  // A node that joins after the end of the reorganisation that made this fragment cannot know in which view the
  // fragment's stream began.
  const bool younger = r->born == r->group_view && q.group_view == context_.catalog->group(r->group)->view;
  if (q.group_view != r->group_view && !younger) return;
  // The retries of a long cut arrive all at once. The joining node asks again if it needs this one.
  if (context_.step_full() && std::ranges::count(r->fills, from, &Fill::node) != 0) return;
  forget_fill(*r, from);
  RemoteReplica p;
  p.node = from;
  p.worker = m.from;
  p.resumed_on = context_.link_number(from);
  p.acked = p.visible = r->committed;  // once it is filled
  p.sent = r->buffer.begin();
  p.sent_sequence = r->committed;
  p.told_committed = r->committed;
  Fill fill;
  fill.node = from;
  fill.cursor =
      store::scan_begin(std::clamp<unsigned>(r->rows.fill_range_bits(), q.range_bits, store::HashIndex::kRangeBitsMax));
  fill.sent = fill.acked = q.batch >> kFillRequestShift << kFillRequestShift;
  const std::uint64_t window = q.batch - fill.sent;
  fill.batch_bytes = window == 0 ? kFillBatchBytes : std::clamp<std::size_t>(window / kFillWindow, 1, kFillBatchBytes);
  Reader sums(m.body.substr(sizeof q));
  fill.some = sums.left() > 0;
  if (fill.some && !compare_buckets(*r, sums, &fill.wanted)) return;
  r->fills.push_back(std::move(fill));
  filling_.add(*r);
  pump(*r, r->fills.back());  // the first batch goes before any record
  r->remotes.push_back(p);
  replication_.mark_dirty(*r);
}

void FillSender::continue_fills() {
  filling_.keep_if([&](Replica& r) {
    for (std::size_t i = 0; i < r.fills.size() && !context_.step_full(); i++) pump(r, r.fills[i]);
    return !r.fills.empty();
  });
}

void FillSender::pump(Replica& r, Fill& fill) {
  work::Doing doing("sending rows to a joining node");
  if (!context_.can_reach(fill.node)) return;
  const meta::Node* n = context_.catalog->node(fill.node);
  const WorkerId worker = n == nullptr ? WorkerId{0} : context_.catalog->worker(*n, r.ref.fragment);
  while (has_more(fill) && fill.sent - fill.acked < kFillWindow) {
    if (!fill.first && context_.step_full()) {
      NDB_PROBE("txn.fill_continues_later");
      context_.continue_soon();
      return;
    }
    if (has_wants(fill) && !fetch_wanted(r, fill)) return;
    send_batch(r, fill, worker);
  }
}

// True: the first wanted row is in memory. Otherwise it is being read, and many that follow it.
bool FillSender::fetch_wanted(const Replica& r, Fill& fill) {
  if (context_.now < fill.retry_at) context_.continue_at = std::min(context_.continue_at, fill.retry_at);
  if (fill.pins.waiting() || context_.now < fill.retry_at) return false;
  Reader keys(Bytes(fill.wants).substr(fill.wants_at));
  store::Pins pins;
  const store::RowRef first = next_wanted(r, keys);
  if (first == 0 || !r.rows.whole(first, pins, store::Demand::in_bulk).empty()) return true;
  if (pins.failure() != Error::ok) {
    fill.pins.clear();
    fill.retry_at = context_.now + kFillReadAgain;
    context_.continue_at = std::min(context_.continue_at, fill.retry_at);
    return false;
  }
  NDB_PROBE("disk.fill_waits");
  for (std::size_t rows = 1, bytes = 0; rows < kFillReadRows && bytes < kFillReadBytes && keys.left() > 0; rows++) {
    const store::RowRef ref = next_wanted(r, keys);
    if (ref == 0) continue;
    r.rows.whole(ref, pins, store::Demand::in_bulk);
    bytes += store::Fragment::bytes_of(*r.rows.row(ref));
  }
  fill.pins = std::move(pins);
  return false;
}

// Up to the first one that is not in memory.
std::uint32_t FillSender::add_wanted(const Replica& r, Fill& fill, Writer& w) {
  const std::size_t before = w.size(), most = std::min(kFillRowsMax, rows_of_a_batch(r));
  Reader keys(Bytes(fill.wants).substr(fill.wants_at));
  store::Pins pins;
  std::uint32_t rows = 0;
  for (std::size_t n = 0; n < most && has_wants(fill) && w.size() - before < fill.batch_bytes; n++) {
    if (const store::RowRef ref = next_wanted(r, keys); ref != 0) {
      const Bytes image = r.rows.whole(ref, pins, store::Demand::in_bulk);
      if (image.empty()) break;
      w.u32(static_cast<std::uint32_t>(image.size()));
      w.u64(r.rows.row(ref)->sequence);
      w.raw(image);
      rows++;
    }
    fill.wants_at = keys.bad() ? fill.wants.size() : fill.wants.size() - keys.left();
  }
  work::add_bytes(2 * (w.size() - before));
  work::add(rows * index_work(r));
  if (2 * fill.wants_at > fill.wants.size()) fill.wants.erase(0, std::exchange(fill.wants_at, 0));
  return rows;
}

void FillSender::send_batch(Replica& r, Fill& fill, WorkerId worker) {
  Writer& w = context_.writer_to(fill.node);
  const std::size_t at = wire::begin_message(w, wire::Type::fill_rows, worker, context_.worker);
  const std::size_t head_at = w.size();
  FillRows h{r.ref.table, r.ref.fragment, 0, 0, r.group_view, r.committed, ++fill.sent, 0, 0};
  w.put(h);
  const std::size_t before = w.size();
  if (std::exchange(fill.first, false)) {
    h.flags = kFillFirst;
    if (fill.some) {
      NDB_PROBE("txn.fill_what_differs");
      h.flags |= kFillSome;
      put_bitmap(fill.wanted, w);
    }
    fill.state = encode_state(r, context_, w);
  } else if (!fill.state.empty()) {
    h.flags = kFillRecords;
    fill.state.write_some(replicas_, std::min(fill.batch_bytes, context_.state_bytes()), w);
  }
  h.state_bytes = static_cast<std::uint32_t>(w.size() - before);
  if (h.flags != 0 && r.outcomes.evicted_lately(context_.now)) h.flags |= kFillForgot;
  if (fill.state.has_changes()) h.flags |= kFillHolds;
  if (has_wants(fill)) {
    h.flags = kFillWanted;
    h.rows = add_wanted(r, fill, w);
  } else if (fill.state.empty() && (h.flags & kFillRecords) == 0) {
    h.rows = add_ranges(r, fill, w);
  }
  context_.counters.copied_rows += h.rows;
  h.percent = static_cast<std::uint8_t>(std::min<std::uint64_t>(99, store::scan_progress(fill.cursor) * 100 >> 32));
  w.patch(head_at, h);
  wire::end_message(w, at);
  fill.done = fill.cursor == store::kScanEnd;
}

// Adds the ranges of one batch. When the joining replica already has rows, the number of ranges is limited, so that
// removals of its outdated rows fit its redo log, too.
std::uint32_t FillSender::add_ranges(Replica& r, Fill& fill, Writer& w) {
  const std::size_t before = w.size();
  const std::size_t ranges_max = fill.some ? std::max<std::size_t>(1, fill.batch_bytes / kFillRangeBytes) : SIZE_MAX;
  std::uint32_t rows = 0;
  for (std::size_t i = 0; i < ranges_max && w.size() - before < fill.batch_bytes; i++) {
    if (fill.cursor == store::kScanEnd && fill.wanted_ranges.empty()) break;
    rows += add_range(r, fill, w);
    if (context_.step_full() || rows >= rows_of_a_batch(r)) break;
  }
  return rows;
}

bool FillSender::sends_sums(const Fill& fill) const {
  constexpr std::uint64_t kDifferingAnyway = 8;
  return fill.some && fill.differing_ranges <= kDifferingAnyway + fill.summed_ranges / 2;
}

std::uint32_t FillSender::add_range(Replica& r, Fill& fill, Writer& w) {
  const std::size_t rows_max = r.rows.rows_in(fill.batch_bytes, std::min(kFillRowsMax, rows_of_a_batch(r)));
  store::HashRange hashes;
  found_.clear();
  const bool again = !fill.wanted_ranges.empty();
  if (again) {
    hashes = take_wanted_range(r, fill, rows_max, found_);
  } else {
    fill.cursor = r.rows.scan(fill.cursor, found_, rows_max, &hashes);
  }
  w.u32(static_cast<std::uint32_t>(hashes.from));
  w.u32(static_cast<std::uint32_t>(hashes.to - 1));
  if (!again && !found_.empty() && sends_sums(fill)) {
    fill.summed_ranges++;
    w.u32(kFillRangeSum | static_cast<std::uint32_t>(found_.size()));
    w.u64(sum_of_rows(r.rows, found_));
    return 0;
  }
  const std::size_t count_at = w.size();
  std::uint32_t rows = 0, digests = 0;
  w.u32(rows);
  for (const store::RowRef ref : found_) {
    const store::Row* row = r.rows.row(ref);
    if (fill.some && !fill.wanted[meta::bucket_of(r.rows.hash_of(ref))]) continue;
    if (row->remnant()) {
      store::KeyBuffer buffer;
      const Bytes key = r.rows.key_of(ref, buffer);
      w.u32(kFillDigest | static_cast<std::uint32_t>(key.size()));
      w.u64(r.rows.sum_of(*row));
      w.raw(key);
      digests++;
      continue;
    }
    const Bytes image = r.rows.image(ref);
    w.u32(static_cast<std::uint32_t>(image.size()));
    w.u64(row->sequence);
    w.raw(image);
    rows++;
  }
  work::add_bytes(w.size() - count_at);
  work::add(rows * index_work(r));
  work::add(2 * std::uint64_t{digests});
  w.patch(count_at, rows + digests);
  return rows;
}

void FillSender::on_ack(const FillMessage& m, Bytes wants, NodeId from) {
  Replica* r = replicas_.find({m.table, m.fragment});
  if (r == nullptr || r->role != Role::primary || m.group_view != r->group_view) return;
  if (m.batch == kFillBeginsAnew) {
    NDB_PROBE("txn.fill_begins_anew");
    forget_fill(*r, from);
    replication_.mark_dirty(*r);
    return;
  }
  const auto fill = std::find_if(r->fills.begin(), r->fills.end(), [&](const Fill& f) { return f.node == from; });
  if (fill == r->fills.end() || m.batch >> kFillRequestShift != fill->sent >> kFillRequestShift) return;
  fill->acked = m.batch;
  note_wants(*fill, wants);
  if (has_more(*fill)) {
    pump(*r, *fill);
    return;
  }
  RemoteReplica* p = r->remote(from);
  if (fill->acked < fill->sent || p == nullptr) return;
  replication_.count(*r, *p);  // before it is told so
  await(from);
  context_.send(from, p->worker, wire::Type::fill_end, m);
  r->fills.erase(fill);
}

void FillSender::await(NodeId joining) {
  const meta::Node* n = context_.catalog->node(joining);
  if (n == nullptr || n->state != meta::NodeState::joining) return;
  const std::pair<NodeId, std::uint32_t> who{joining, n->incarnation};
  if (std::find(awaited_.begin(), awaited_.end(), who) == awaited_.end()) awaited_.push_back(who);
}

void FillSender::view_changed() {
  std::erase_if(awaited_, [&](const auto& a) {
    const meta::Node* n = context_.catalog->node(a.first);
    return n == nullptr || n->state != meta::NodeState::joining || n->incarnation != a.second;
  });
}

// A joining node asks again when it is back.
void FillSender::node_down(NodeId node) {
  filling_.keep_if([&](Replica& r) {
    const bool filling = std::erase_if(r.fills, [&](const Fill& f) { return f.node == node; }) > 0;
    if (filling) std::erase_if(r.remotes, [&](const RemoteReplica& p) { return p.node == node && !p.counts; });
    return !r.fills.empty();
  });
}

}  // namespace ndb::txn
