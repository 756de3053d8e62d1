#include "txn/replication/fill_receiver.h"

#include <algorithm>
#include <bit>

#include "base/hash.h"
#include "base/probe.h"
#include "base/work.h"
#include "txn/replication/fill_sender.h"
#include "txn/redo/replica_state.h"

namespace ndb::txn {

using store::count_state_records;

namespace {
constexpr Time kFillRetry = 200 * kMillisecond;  // doubled when an answer took longer
constexpr int kOutrunMax = 6;
constexpr std::uint64_t kFillsAtOnce = 64;  // without a disk
constexpr std::uint64_t kLookUnits = 2;     // of work, at a cold replica
}  // namespace

void FillReceiver::request() {
  const meta::Node* self = context_.catalog->node(context_.node);
  if (!persistence_.recovered() || self == nullptr || self->state != meta::NodeState::joining) return;
  if (space_.tight() || !replicas_.value_log().places().ready()) {
    withdraw();
    return;
  }
  constexpr std::uint64_t kWhole = kFillWindow * kFillBatchBytes;
  const std::uint64_t in_flight = persistence_.marks().fill;
  const bool bounded = persistence_.has_disk();
  const std::uint64_t at_once = bounded ? std::max<std::uint64_t>(1, in_flight / kWhole) : kFillsAtOnce;
  const std::uint64_t window = bounded ? std::min(kWhole, in_flight / at_once) : 0;
  auto asked = [&](const Replica& r) {
    return r.resumed || (r.fill_asked != 0 && context_.now - r.fill_asked < kFillRetry << r.fill_outrun);
  };
  std::erase_if(under_way_, [&](const FragmentRef& ref) {
    const Replica* r = replicas_.find(ref);
    if (r == nullptr || r->role != Role::joining || r->filled) return true;
    if (!asked(*r)) unasked_ = std::min(unasked_, ref);
    return !asked(*r);
  });
  bool skipped = false;
  for (FragmentRef at = unasked_; under_way_.size() < at_once; unasked_ = skipped ? unasked_ : at) {
    Replica* r = replicas_.next(&at);
    if (r == nullptr || (skipped && context_.step_full())) return;
    if (context_.step_full()) {
      context_.next_round = context_.now + Context::kPause;
      return;
    }
    work::add(kLookUnits);
    if (r->role != Role::joining || r->filled || asked(*r)) continue;
    if (r->primary == 0 || !context_.can_reach(r->primary)) {
      skipped = true;
      continue;
    }
    under_way_.insert(r->ref);
    begun_.insert(r->ref);
    r->fill_asked = context_.now;
    request_rows(*r, window);
  }
}

void FillReceiver::acknowledge(Replica& r, std::uint64_t batch) {
  const std::string wants = std::exchange(r.fill_wants, {});
  if (!context_.can_reach(r.primary)) return;
  Writer& w = context_.writer_to(r.primary);
  const std::size_t at = wire::begin_message(w, wire::Type::fill_ack, r.primary_worker, context_.worker);
  w.put(FillMessage{r.ref.table, r.ref.fragment, 0, r.group_view, batch});
  w.raw(wants);
  wire::end_message(w, at);
}

// A replica that begins again asks for rows when a checkpoint has made room, which takes a durable epoch. Its primary
// may have been waiting for it since fill_end, and the epoch waits for the primary. So the primary is told not to wait.
void FillReceiver::withdraw() {
  for (const FragmentRef& ref : begun_) {
    Replica* r = replicas_.find(ref);
    if (r == nullptr || r->role != Role::joining || r->resumed || r->primary == 0) continue;
    r->fill_since = requests_ + 1;  // the primary forgets a request whose first batch may be on its way here
    acknowledge(*r, kFillBeginsAnew);
  }
}

// The request carries counts and checksums of the buckets that the replica already has: only buckets that differ are
// sent.
void FillReceiver::request_rows(const Replica& r, std::uint64_t window) {
  Writer& w = context_.writer_to(r.primary);
  const std::size_t at = wire::begin_message(w, wire::Type::fill_request, r.primary_worker, context_.worker);
  const std::uint64_t ranges = std::max<std::uint64_t>(r.rows.bytes() / kFillRangeBytes, 1);
  const auto range_bits =
      std::min<unsigned>(static_cast<unsigned>(std::bit_width(ranges)) - 1, store::HashIndex::kRangeBitsMax);
  w.put(FillMessage{r.ref.table, r.ref.fragment, static_cast<std::uint16_t>(range_bits), r.group_view,
                    window | std::uint64_t{++requests_} << kFillRequestShift});
  if (r.rows.rows() > 0) work::add(limits::kBuckets / 16);
  for (std::uint16_t b = 0; r.rows.rows() > 0 && b < limits::kBuckets; b++) {
    const store::BucketSum sum = r.rows.bucket_sum(b);
    if (sum.rows == 0) continue;
    w.u16(b);
    w.u64(sum.rows);
    w.u64(sum.sum);
  }
  wire::end_message(w, at);
}

void FillReceiver::on_message(const wire::Message& m, NodeId from) {
  if (static_cast<wire::Type>(m.type) == wire::Type::fill_rows) {
    on_rows(m, from);
  } else if (m.body.size() >= sizeof(FillMessage)) {
    on_end(load<FillMessage>(m.body.data()), from);
  }
}

void FillReceiver::on_rows(const wire::Message& m, NodeId from) {
  work::Doing doing("storing rows from a peer");
  if (m.body.size() < sizeof(FillRows)) return;
  const auto h = load<FillRows>(m.body.data());
  const bool first = (h.flags & kFillFirst) != 0;
  Replica* r = replicas_.find({h.table, h.fragment});
  if (r == nullptr || r->role != Role::joining || r->primary != from) return;
  if (first && h.group_view > r->group_view && h.group_view <= context_.catalog->group(r->group)->content_view()) {
    NDB_PROBE("txn.joins_a_younger_fragment");
    r->born = r->group_view = h.group_view;
  }
  if (h.group_view != r->group_view) return;
  if (first && outrun(*r, h)) return;
  if ((first || r->resumed) && !fits(h, m.body)) {
    restart(*r);
    return;
  }
  persistence_.rows_arrive();
  Reader in(m.body.substr(sizeof h));
  if (first && !begin(*r, h, in)) return damaged(*r);
  if (!r->resumed || h.batch != r->fill_batches + 1) return;
  r->fill_batches = h.batch;
  r->fill_percent = h.percent;
  if (!take_state(*r, h, in)) return damaged(*r);
  changes_.clear();
  changes_.put(RecordHead{});
  here_.clear();
  while (in.left() > 0) {
    if (!((h.flags & kFillWanted) != 0 ? take_row(*r, in) : take_range(*r, in))) return damaged(*r);
  }
  log_changes(*r);
  context_.counters.fetched_rows += h.rows;
  context_.counters.copied_rows += h.rows;
  r->fill_ack_held = space_.tight() && !r->held_upto;  // no checkpoint frees the records that wait
  if (r->rows.cold() != nullptr && !r->held_upto && replicas_.value_log().busy())
    r->fill_ack_held = waits_for_value_log_ = true;
  if (r->fill_ack_held) {
    NDB_PROBE("txn.filling_pauses");
    return;
  }
  acknowledge(*r, r->fill_batches);
}

// A request is repeated when its answer takes long. The answers to both come then, and the second one compared buckets
// that the first one has changed. The primary has given up the first one for it, so the replica begins again.
bool FillReceiver::outrun(Replica& r, const FillRows& h) {
  const std::uint64_t request = h.batch >> kFillRequestShift;
  if (request >= r.fill_since) return false;
  if (r.resumed) {
    NDB_PROBE("txn.fill_outrun");
    r.fill_outrun = std::min(r.fill_outrun + 1, kOutrunMax);
    restart(r);
  }
  return true;
}

void FillReceiver::damaged(Replica& r) {
  context_.log(env::Severity::error, "damaged rows of a fragment, ignored");
  NDB_PROBE("txn.damaged_fill");
  restart(r);
}

// Rows that would overrun the redo log are refused: the replica begins again when a checkpoint has made room.
bool FillReceiver::fits(const FillRows& h, Bytes body) {
  const std::size_t records = (h.flags & kFillRecords) == 0 ? 0 : count_state_records(body.substr(sizeof h));
  const std::size_t bytes = body.size() + records * RedoSpace::kEntryBytes;
  constexpr std::uint64_t kRowMore = sizeof(Change) - 12;  // a row's head is longer in the log than in the message
  if (space_.fits(bytes + h.rows * kRowMore + 4 * RedoSpace::kEndBytes)) return true;
  NDB_PROBE("txn.fill_overrun");
  space_.set_tight();  // asks for no more rows until then
  return false;
}

// The first batch: from here on the replica follows the stream.
bool FillReceiver::begin(Replica& r, const FillRows& h, Reader& in) {
  Bytes state = in.raw(h.state_bytes);
  r.refilled.clear();
  r.fill_wants.clear();
  if ((h.flags & kFillSome) != 0) {
    const Bytes bitmap = state.substr(0, limits::kBuckets / 8);
    r.refilled.resize(limits::kBuckets);
    for (std::size_t b = 0; b < bitmap.size() * 8; b++) {
      r.refilled[b] = (static_cast<std::uint8_t>(bitmap[b / 8]) >> (b % 8) & 1) != 0;
    }
    state.remove_prefix(bitmap.size());
  }
  replication_.reset(r, h.committed);
  r.fill_batches = h.batch - 1;
  r.fill_since = requests_ + 1;
  r.resumed = true;
  under_way_.insert(r.ref);
  begun_.insert(r.ref);
  if ((h.flags & kFillHolds) != 0) r.held_upto = r.committed;
  r.followed = h.group_view;
  if ((h.flags & kFillForgot) != 0) r.outcomes.note_eviction(context_.now);
  Reader state_in(state);
  if (!decode_state(r, state_in, context_.now)) return false;
  persistence_.log_state(r, state);
  return true;
}

// What the first batch has left out of the state.
bool FillReceiver::take_state(Replica& r, const FillRows& h, Reader& in) {
  if ((h.flags & kFillRecords) == 0) return true;
  const Bytes records = in.raw(h.state_bytes);
  if (count_state_records(records) == 0) return false;
  if ((h.flags & kFillForgot) != 0) r.outcomes.note_eviction(context_.now);
  replication_.complete_state(r, records, (h.flags & kFillHolds) != 0);
  return true;
}

// Takes the primary's committed rows of one hash range. Changes and logs only what differs here.
bool FillReceiver::take_range(Replica& r, Reader& in) {
  store::HashRange hashes{in.u32(), 0};
  hashes.to = std::uint64_t{in.u32()} + 1;
  const std::uint32_t rows = in.u32();
  if (in.bad() || hashes.to <= hashes.from) return false;
  here_.clear();
  if (r.rows.rows() != 0) r.rows.range(hashes, here_);
  if ((rows & kFillRangeSum) != 0) return take_sum(r, hashes, rows & ~kFillRangeSum, in);
  if (!r.refilled.empty()) {
    std::erase_if(here_, [&](store::RowRef ref) { return !r.refilled[meta::bucket_of(r.rows.hash_of(ref))]; });
  }
  came_.clear();
  for (std::uint32_t i = 0; i < rows; i++) {
    const bool digest = (Reader(in).u32() & kFillDigest) != 0;
    if (!(digest ? take_digest(r, in) : take_row(r, in))) return false;
  }
  if (came_.size() == here_.size()) return true;
  std::ranges::sort(came_);
  for (const store::RowRef ref : here_) {
    if (!std::ranges::binary_search(came_, ref)) drop_row(r, ref);
  }
  return true;
}

bool FillReceiver::take_sum(Replica& r, const store::HashRange& hashes, std::uint32_t rows, Reader& in) {
  if (const std::uint64_t sum = in.u64(); rows == here_.size() && sum == sum_of_rows(r.rows, here_)) {
    NDB_PROBE("txn.fill_spares_range");
    return !in.bad();
  }
  NDB_PROBE("txn.fill_wants_range");
  Writer want;
  want.u16(kFillWantsRange);
  want.u32(static_cast<std::uint32_t>(hashes.from));
  want.u32(static_cast<std::uint32_t>(hashes.to - 1));
  r.fill_wants += want.view();
  return !in.bad();
}

// The primary has a row with this key. Returns ours, if the range has one.
store::RowRef FillReceiver::note_arrival(const Replica& r, Bytes key, std::uint64_t hash) {
  const store::RowRef ref = here_.empty() ? 0 : r.rows.find(key, hash);
  if (ref != 0) came_.push_back(ref);
  return ref;
}

bool FillReceiver::take_digest(Replica& r, Reader& in) {
  const std::uint32_t bytes = in.u32() & ~kFillDigest;
  const std::uint64_t sum = in.u64();
  const Bytes key = in.raw(bytes);
  if (in.bad() || key.size() > limits::kKeyBytesMax || !r.table.shape.valid_key(key)) return false;
  work::add(2);
  const store::RowRef ref = note_arrival(r, key, r.table.shape.hash(key));
  if (ref != 0 && r.rows.row(ref)->committed() && r.rows.sum_of(*r.rows.row(ref)) == sum) {
    NDB_PROBE("disk.fill_spares_row");
    return true;
  }
  const auto length = static_cast<std::uint16_t>(key.size());
  r.fill_wants.append(reinterpret_cast<const char*>(&length), sizeof length).append(key);
  return true;
}

bool FillReceiver::take_row(Replica& r, Reader& in) {
  const store::RowShape& shape = r.table.shape;
  const std::uint32_t bytes = in.u32();
  const Sequence sequence = in.u64();
  const Bytes image = in.raw(bytes);
  if (in.bad() || !shape.valid_image(image)) return false;
  store::KeyBuffer buffer;
  const Bytes key = shape.key_of(image, buffer);
  const std::uint64_t hash = shape.hash(key);
  if (const store::RowRef ref = note_arrival(r, key, hash); ref != 0) {
    const store::Row& row = *r.rows.row(ref);
    if (row.remnant() ? r.rows.sum_of(row) == block_hash(image)
                      : row.sequence == sequence && r.rows.image(ref) == image)
      return true;
  }
  if (replicas_.put(r, key, hash, image, sequence) != Error::ok) context_.out_of_memory = true;
  if (!persistence_.has_disk()) return true;
  changes_.put(Change{ChangeKind::put, 0, 0, static_cast<std::uint32_t>(image.size()), hash});
  changes_.raw(image);
  return true;
}

// A row that the primary does not have.
void FillReceiver::drop_row(Replica& r, store::RowRef ref) {
  NDB_PROBE("txn.fill_drops_outdated");
  store::KeyBuffer buffer;
  const Bytes key = r.rows.key_of(ref, buffer);
  const std::uint64_t hash = r.table.shape.hash(key);
  if (persistence_.has_disk()) {
    changes_.put(Change{ChangeKind::remove, 0, static_cast<std::uint16_t>(key.size()), 0, hash});
    changes_.raw(key);
  }
  r.rows.remove_ref(ref, hash);
}

// Writes the changes to the redo log as a record that has no place in the stream.
void FillReceiver::log_changes(const Replica& r) {
  if (!persistence_.has_disk() || changes_.size() <= sizeof(RecordHead)) return;
  RecordHead head{};
  head.bytes = static_cast<std::uint32_t>(changes_.size());
  head.kind = RecordKind::rows;
  head.changes = 0xffff;
  head.epoch = context_.epoch;
  changes_.patch(0, head);
  persistence_.log(r, r.committed, context_.epoch, changes_.view());
}

void FillReceiver::on_end(const FillMessage& m, NodeId from) {
  Replica* r = replicas_.find({m.table, m.fragment});
  if (r == nullptr || r->role != Role::joining || r->primary != from || m.group_view != r->group_view) return;
  if (!r->resumed || m.batch != r->fill_batches) return;
  r->filled = true;
  begun_.erase(r->ref);
  index_builder_.review(*r);
  if (filled() && replicas_.overdrawn()) context_.out_of_memory = true;
  request();
}

// Sends the acknowledgements that were held back, and requests further rows.
void FillReceiver::resume() {
  for (const FragmentRef& ref : begun_) {
    Replica* r = replicas_.find(ref);
    if (r != nullptr && std::exchange(r->fill_ack_held, false) && r->role == Role::joining)
      acknowledge(*r, r->fill_batches);
  }
  context_.next_round = context_.now;
}

void FillReceiver::watch_value_log() {
  if (!waits_for_value_log_ || replicas_.value_log().busy()) return;
  waits_for_value_log_ = false;
  if (!space_.tight()) resume();
}

void FillReceiver::restart(Replica& r) {
  participant_.demote(r, Role::joining);
  unfilled_ = std::min(unfilled_, r.ref);
  unasked_ = std::min(unasked_, r.ref);
  // The primary still waits for it, so withdraw() has to find it.
  if (r.filled && r.followed == r.group_view) begun_.insert(r.ref);
  r.forbidden.clear();
  r.filled = false;
  r.resumed = false;
  r.fill_batches = 0;
  r.fill_since = requests_ + 1;
  r.refilled.clear();
  r.fill_wants.clear();
  r.fill_ack_held = false;
  r.fill_asked = 0;
  r.remotes.clear();
  r.fills.clear();
  replication_.reset(r, 0);
  participant_.finish_undoing(r, Slice::whole(context_));
}

void FillReceiver::node_down(NodeId node) {
  // Not those that are filled: the primary waits for them, and the metadata log may declare them in sync at any moment.
  for (const FragmentRef& ref : begun_) {
    Replica* r = replicas_.find(ref);
    if (r != nullptr && r->role == Role::joining && r->primary == node) restart(*r);
  }
}

// Asked in every step, so replicas that are filled are not looked at again.
bool FillReceiver::filled() const {
  for (FragmentRef at = unfilled_; const Replica* r = replicas_.next(&at); unfilled_ = at) {
    if (r->role == Role::joining && !r->filled) return false;
  }
  return true;
}

int FillReceiver::filled_percent(std::set<NodeId>* from) const {
  constexpr std::size_t kSample = 128;  // of the tables, evenly spread
  const std::size_t every = 1 + context_.catalog->tables.size() / kSample;
  std::uint64_t sum = 0, joining = 0, tables = 0;
  for (TableId id = 0; id < context_.catalog->next_table; id++) {
    const TableState* t = replicas_.table(id);
    if (t == nullptr || tables++ % every != 0) continue;
    for (const auto& r : t->replicas) {
      if (!r || r->role != Role::joining) continue;
      joining++;
      sum += r->filled ? 100 : r->fill_percent;
      if (!r->filled && r->primary != 0) from->insert(r->primary);
    }
  }
  return joining == 0 ? 100 : static_cast<int>(sum / joining);
}

}  // namespace ndb::txn
