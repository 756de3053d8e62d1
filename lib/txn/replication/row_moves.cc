#include "txn/replication/row_moves.h"

#include <algorithm>

#include "meta/new_fragments.h"

namespace ndb::txn {

namespace {
constexpr std::size_t kMoveBytes = 128u << 10;  // of one batch, about; a small redo log makes the mover ask for less
constexpr std::size_t kDropBytes = 512u << 10;  // of the rows that one record looks at
static_assert(sizeof(store::BucketSet) * 8 == limits::kBuckets, "a record holds it as it is");
}  // namespace

RowMoves::RowMoves(Context& context, Replicas& replicas, RedoSpace& space, Replication& replication,
                   Participant& participant)
    : context_(context), replicas_(replicas), space_(space), replication_(replication), participant_(participant) {
  participant_.row_locked = [this](FragmentRef ref, std::uint32_t branch, bool ok, Bytes image, Bytes key,
                                   std::uint64_t hash) {
    if (row_locked) row_locked(ref, branch, ok, image, key, hash);
  };
}

// ---- the old fragment

// Finds the rows of one batch. Returns the next cursor.
std::uint64_t RowMoves::find_rows(Replica& r, std::uint64_t cursor, std::size_t rows_max) {
  found_.clear();
  for (std::size_t bytes = 0; cursor != store::kScanEnd && found_.size() < rows_max && bytes < kMoveBytes;) {
    const std::size_t had = found_.size();
    cursor = r.rows.scan(cursor, found_, r.rows.rows_in(kMoveBytes - bytes, rows_max - had));
    for (std::size_t i = had; i < found_.size(); i++) bytes += store::Fragment::bytes_of(*r.rows.row(found_[i]));
    if (context_.step_full()) break;  // a fragment that shrinks meanwhile yields few rows
  }
  return cursor;
}

RowMoves::Taken RowMoves::take(FragmentRef from, std::span<const FragmentId> to, std::uint64_t cursor,
                               std::size_t rows_max, Writer& w) {
  Taken taken;
  taken.next = cursor;
  taken.again = true;
  Replica* r = primary(from);
  if (r == nullptr || r->move_pins.waiting()) return taken;
  const store::RowShape& shape = r->table.shape;
  const meta::Distribution& d = r->table.table->distribution;
  const std::size_t before = w.size();
  const std::uint64_t next = find_rows(*r, cursor, rows_max);
  std::erase_if(found_, [&](store::RowRef ref) {
    const std::uint16_t b = meta::bucket_of(r->rows.hash_of(ref));
    return d.next.empty() || d.map[b] != from.fragment || !std::ranges::binary_search(to, d.next[b]);
  });
  for (const store::RowRef ref : found_) r->rows.fetch_whole(ref);
  if (!r->rows.pin(found_, &r->move_pins)) return taken;
  store::Pins pins = std::move(r->move_pins);
  const std::uint32_t branch = participant_.hold_rows(*r);
  if (branch == 0) return taken;
  std::vector<store::RowRef> contended;
  for (const store::RowRef ref : found_) {
    const std::uint64_t hash = r->rows.hash_of(ref);
    const Bytes image = r->rows.whole(ref, hash, pins, store::Demand::in_bulk);
    const LockTable::Grant grant = participant_.share(branch, ref);
    if (grant == LockTable::Grant::full) {
      participant_.release_rows(branch);
      w.truncate(before);
      return taken;  // no more locks: try this range again
    }
    if (grant == LockTable::Grant::wait) {
      contended.push_back(ref);
      continue;
    }
    w.put(Change{ChangeKind::put, 0, 0, static_cast<std::uint32_t>(image.size()), hash});
    w.raw(image);
    taken.rows++;
  }
  work::add_bytes(w.size() - before);
  taken.again = false;
  taken.next = next;
  store::KeyBuffer buffer;
  for (const store::RowRef ref : contended) {
    const Bytes key = r->rows.key_of(ref, buffer);
    if (participant_.request_row(*r, key, shape.hash(key))) {
      taken.waiting++;
    } else {
      taken.next = cursor;  // no branch is free: this range comes again
    }
  }
  if (taken.rows == 0) {
    taken.again = taken.next == cursor;
    participant_.release_rows(branch);
    return taken;
  }
  taken.branch = branch;
  context_.counters.moved_rows += taken.rows;
  return taken;
}

bool RowMoves::lock(FragmentRef ref, Bytes key, std::uint64_t hash) {
  Replica* r = primary(ref);
  return r != nullptr && participant_.request_row(*r, key, hash);
}

std::uint64_t RowMoves::drop(FragmentRef from, std::uint64_t cursor, std::size_t rows_max, std::uint32_t* dropped,
                             bool* busy) {
  *busy = true;
  Replica* r = primary(from);
  if (r == nullptr || r->buffer.size() > limits::kStreamBytesMax / 4) return cursor;
  const meta::Distribution& d = r->table.table->distribution;
  NDB_CHECK(d.next.empty() || d.phase == meta::Phase::cleaning);
  // No barrier waits for a dead coordinator, whose prepared insert may still commit. The scan would not see it.
  const auto strays = [&](Bytes image) {
    return d.next[meta::bucket_of(r->table.shape.hash_of_image(image))] != from.fragment;
  };
  if (cursor == 0 && r->branches > 0 && !d.next.empty() &&
      std::ranges::any_of(participant_.uncommitted_images(*r), strays))
    return cursor;
  found_.clear();
  store::HashRange hashes;
  const std::uint64_t next = r->rows.scan(cursor, found_, r->rows.rows_in(kDropBytes, rows_max), &hashes);
  std::erase_if(found_, [&](store::RowRef ref) {
    return d.next.empty() || d.next[meta::bucket_of(r->rows.hash_of(ref))] == from.fragment;
  });
  if (std::ranges::any_of(found_, [&](store::RowRef ref) { return r->rows.row(ref)->lock != 0; })) return cursor;
  const auto n = static_cast<std::uint32_t>(found_.size());
  if (n > 0) {
    const bool names_buckets = context_.catalog->feature_level >= meta::kLevelWithBulkMoves;
    removals_.clear();
    names_buckets ? name_buckets(*r, hashes) : name_keys(*r);
    const Error e = space_.admit(*r, removals_.size());
    if (e == Error::txn_too_large && rows_max > 1) return drop(from, cursor, rows_max / 2, dropped, busy);
    if (e != Error::ok) return cursor;
    replication_.append(*r, {.kind = RecordKind::drop, .changes = names_buckets ? 0 : n}, removals_.view());
  }
  *dropped += n;
  *busy = false;
  return next;
}

void RowMoves::name_buckets(const Replica& r, const store::HashRange& hashes) {
  const meta::Distribution& d = r.table.table->distribution;
  if (const std::pair now{r.ref, d.view}; std::exchange(foreign_to_, now) != now) {
    work::add(limits::kBuckets / 32);
    for (std::uint16_t b = 0; b < limits::kBuckets; b++) foreign_[b] = d.next[b] != r.ref.fragment;
  }
  removals_.put(DroppedHashes{static_cast<std::uint32_t>(hashes.from), static_cast<std::uint32_t>(hashes.to - 1)});
  removals_.put(foreign_);
}

// Of found_, for the nodes of release 1.4.
void RowMoves::name_keys(const Replica& r) {
  store::KeyBuffer buffer;
  for (const store::RowRef ref : found_) {
    const Bytes key = r.rows.key_of(ref, buffer);
    removals_.put(Change{ChangeKind::remove, 0, static_cast<std::uint16_t>(key.size()), 0, r.rows.hash_of(ref)});
    removals_.raw(key);
  }
}

void RowMoves::drop_buckets(Replica& r, Bytes record_body) {
  Reader in(record_body);
  const auto hashes = in.get<DroppedHashes>();
  const auto buckets = in.get<store::BucketSet>();
  if (in.done()) r.rows.remove_buckets(buckets, {hashes.first, std::uint64_t{hashes.last} + 1});
}

std::uint64_t RowMoves::outcomes(FragmentRef from, std::uint64_t session, Writer& w) const {
  constexpr std::size_t kOutcomesBytes = 5u << 10;  // a whole session, and less than any share of a redo log
  const Replica* r = replicas_.find(from);
  return r == nullptr ? UINT64_MAX : r->outcomes.encode_after(session, kOutcomesBytes, w);
}

void RowMoves::end_of_outcomes(FragmentRef from, FragmentId to, Writer& w) const {
  Outcomes end;
  if (const Replica* r = primary(from))
    end.put(Outcomes::end_of_move(from.fragment, to, r->table.table->distribution.view), Outcome::committed);
  end.encode(w);
}

// ---- the new fragment

Error RowMoves::put(FragmentRef to, Bytes changes, std::uint64_t tag) {
  Replica* r = primary(to);
  if (r == nullptr) return Error::stale_view;
  if (const Error e = space_.admit_planned(*r, changes.size()); e != Error::ok) return e;
  // Every image is checked: they came over the network.
  ChangeView c;
  Bytes rest = changes;
  std::uint32_t n = 0;
  while (next_change(rest, &c)) {
    if (c.head.kind != ChangeKind::put || !r->table.shape.valid_image(c.image)) return Error::bad_row_image;
    if (!replicas_.room_for_row(c.image)) return lack_of_memory();
    n++;
  }
  if (!rest.empty()) return Error::bad_message;
  if (const store::ColdRows* cold = r->rows.cold(); cold != nullptr && cold->placement().space != 0 && n > 0) {
    if (const Error e = cold->log().admit(cold->placement().space, changes.size()); e != Error::ok) return e;
    if (cold->log().busy()) return Error::disk_overloaded;
  }
  replication_.append(*r, {.kind = RecordKind::rows, .changes = n, .tag = tag}, changes);
  context_.counters.moved_rows += n;
  return Error::ok;
}

// Rows in the stream take their memory only when they commit.
Error RowMoves::check_headroom(FragmentRef to, std::size_t bytes) {
  const Replica* r = primary(to);
  if (r == nullptr || bytes == 0) return Error::ok;
  const std::uint64_t coming = r->buffer.size() + bytes;
  // Its other fragments fill likewise, and so do the other tables of the job.
  const meta::Job* job = context_.catalog->running_job();
  const std::uint64_t tables = job != nullptr ? std::max(job->total, 1u) : 1;
  const std::uint64_t taken = r->rows.bytes() * r->table.replicas.size() * tables;
  const store::ColdRows* cold = r->rows.cold();
  if (cold == nullptr || cold->placement().space == 0)
    return replicas_.is_crowded_by(taken, coming) ? lack_of_memory() : Error::ok;
  if (replicas_.is_crowded_by(taken, 0)) return lack_of_memory();
  const store::SpaceId space = cold->placement().space;
  const std::uint64_t headroom = std::min(r->rows.disk_bytes(), limits::headroom_bytes(cold->log().limit_bytes(space)));
  return cold->log().refuses(space, coming + headroom) ? Error::tablespace_full : Error::ok;
}

Error RowMoves::put_outcomes(FragmentRef to, Bytes outcomes, std::uint64_t tag) {
  Replica* r = primary(to);
  if (r == nullptr) return Error::stale_view;
  if (const Error e = space_.admit_planned(*r, outcomes.size()); e != Error::ok) return e;
  Outcomes check;  // they came over the network
  Reader in(outcomes);
  if (!check.merge(in, 0) || !in.done()) return Error::bad_message;
  replication_.append(*r, {.kind = RecordKind::outcomes, .tag = tag}, outcomes);
  return Error::ok;
}

// ---- comparing both

bool RowMoves::freeze(FragmentRef ref, std::uint16_t from, std::uint16_t to) {
  Replica* r = replicas_.find(ref);
  if (r == nullptr) return false;
  participant_.freeze(*r, from, to);
  return !participant_.commits_in(*r, from, to);
}

bool RowMoves::quiet(FragmentRef ref, std::uint16_t from, std::uint16_t to) const {
  const Replica* r = replicas_.find(ref);
  return r != nullptr && !participant_.commits_in(*r, from, to);
}

Sequence RowMoves::appended(FragmentRef ref) const {
  const Replica* r = primary(ref);
  return r == nullptr ? 0 : r->appended;
}

bool RowMoves::visible(FragmentRef ref, Sequence upto) const {
  const Replica* r = primary(ref);
  return r != nullptr && r->committed >= upto;
}

}  // namespace ndb::txn
