#include "txn/commit/operations.h"

#include <algorithm>
#include <utility>

#include "base/prefetch.h"
#include "base/probe.h"
#include "base/work.h"
#include "meta/names.h"
#include "txn/locks/lock_history.h"
#include "txn/reads/closed_epochs.h"
#include "txn/reads/sent_rows.h"
#include "wire/absent_keys.h"
#include "wire/short_rows.h"

namespace ndb::txn {

using wire::Op;
using wire::Operation;
using wire::OpResult;

namespace {

constexpr std::size_t kEntryBytes = 18;  // of an index, in pages that are partly filled

// The ordered indexes in which the row gets another place.
std::size_t moving_entries(const Replica& r, const Touched& t, Bytes image) {
  const auto moves = [&](const auto& order) { return !order->same(r.rows.in_memory(t.row), image); };
  return t.inserted ? 0 : static_cast<std::size_t>(std::ranges::count_if(r.table.orders, moves));
}

// What such an entry may take. Its old place frees nothing until a whole node is empty, and its new one may split a
// node, until open transactions have been promised that for all nodes.
std::size_t bytes_of_moving_entry(Branch& branch) {
  Replica& r = *branch.replica;
  if (r.promised_splits * store::Tree::kNodeBytes >= r.rows.rows() * kEntryBytes) return kEntryBytes;
  r.promised_splits++;
  branch.promised_splits++;
  return store::Tree::kNodeBytes;
}

// An update holds the whole new image of its row, so a small statement can need much memory.
bool is_large_update(const Branch& branch, const Operation& op) {
  constexpr std::size_t kUnreportedBytes = std::size_t{1} << 20;
  if (branch.changes.size() <= kUnreportedBytes) return false;
  return op.kind == Op::update || op.kind == Op::replace;
}

LockMode mode_of(const Operation& op) { return op.kind == Op::read_shared ? LockMode::shared : LockMode::exclusive; }

void add_result(Branch& branch, Error e, Bytes image) {
  branch.results.put(OpResult{e, 0, static_cast<std::uint32_t>(image.size())});
  branch.results.raw(image);
  branch.results_count++;
}

Progress succeed(Branch& branch, Bytes image = {}) {
  add_result(branch, Error::ok, image);
  return Progress::done;
}

// A read that finds no row does not fail.
Progress found(Branch& branch, Bytes image) {
  if (!image.empty() && branch.replica->table.shape.has_dropped()) [[unlikely]] {
    send_blanked_result(branch.replica->table.shape, image, branch.results);
    branch.results_count++;
    return Progress::done;
  }
  add_result(branch, image.empty() ? Error::no_such_row : Error::ok, image);
  return Progress::done;
}

// Removes the image of the last result, which begins at `at`, unless it is short.
[[gnu::noinline]] void withhold_long_row(Branch& branch, std::size_t at) {
  if (branch.results.size() - at <= sizeof(OpResult) + wire::kShortRowBytes) return;
  branch.results.truncate(at);
  branch.results.put(OpResult{Error::ok, 0, 0});
}

Progress fail(Branch& branch, Error e) {
  add_result(branch, e, {});
  if (branch.first_error == Error::ok) branch.first_error = e;
  return Progress::failed;
}

// wire::kExpected, for the last result.
[[gnu::noinline]] Progress expect_row(Branch& branch, std::size_t result_at, Bytes expected) {
  const store::RowShape& shape = branch.replica->table.shape;
  Writer room;
  if (shape.has_dropped() && shape.valid_image(expected)) expected = shape.blanked(expected, room);
  if (branch.results.view().substr(result_at + sizeof(OpResult)) == expected) return Progress::done;
  branch.results.truncate(result_at);
  branch.results_count--;
  return fail(branch, Error::verify_failed);
}

// The sender of a copy locks the row until the copy shows here, but not if it has failed or lost its link.
bool copy_is_on_its_way(const Replica& r, std::uint64_t hash) {
  Bytes records = r.buffer.view(r.buffer.begin()), body;
  for (RecordHead head; next_record(records, &head, &body);) {
    work::add(1);
    if (head.kind != RecordKind::rows) continue;
    work::add_bytes(body.size());
    for (ChangeView c; next_change(body, &c);) {
      if (c.head.hash == hash) return true;
    }
  }
  return false;
}

// Two rows of a table with the same indexed value have the same key in the hidden table of the index.
Progress fail_existing(Branch& branch) {
  return fail(branch, branch.replica->table.table->owner != 0 ? Error::unique_violation : Error::row_exists);
}

// Readers of the feed get the key of a removed row as the row spells it, not as the request does.
[[gnu::noinline]] Bytes spelled_key(const Replica& r, store::RowRef row, Writer& room) {
  store::KeyBuffer buffer;
  room.clear();
  room.raw(r.rows.key_of(row, buffer));
  return room.view();
}

// The image that the branch will commit for a row that it has changed; empty when it removes the row.
Bytes pending_image(const Branch& branch, const Touched& t) {
  if (t.removed) return {};
  const auto c = load<Change>(branch.changes.data() + t.change);
  return branch.changes.view().substr(t.change + sizeof(Change) + c.key_bytes, c.image_bytes);
}

// Replaces the branch's earlier change of the row.
void record_change(Branch& branch, Touched& t, const Operation& op, ChangeKind kind, Bytes key, Bytes image) {
  t.grants.pin();
  if (branch.steps.step != 0 || branch.attempts()) {
    constexpr std::size_t kCopiedMax = 16384;  // beyond that it hardly moves again; unused pages cost nothing
    if (branch.undo.size() == kCopiedMax) branch.undo.reserve(2 * limits::kRowLocksMax);
    branch.undo.push_back({branch.steps.step, t.lock, t.change, t.removed});
  }
  if (t.change != Touched::kNone) {
    auto c = load<Change>(branch.changes.data() + t.change);
    c.kind = ChangeKind::none;
    branch.changes.patch(t.change, c);
    branch.dead++;
    branch.live--;
  }
  t.removed = kind == ChangeKind::remove;
  if (t.inserted && t.removed) {  // the row never existed
    t.change = Touched::kNone;
    return;
  }
  t.change = static_cast<std::uint32_t>(branch.changes.size());
  const bool doubles = static_cast<std::uint8_t>(op.kind) >= kDoublePut;
  const auto flags = static_cast<std::uint8_t>((t.inserted ? store::kInserts : 0) | (doubles ? store::kDoubles : 0));
  store::make_room_for_changes(branch.changes, sizeof(Change) + key.size() + image.size());
  branch.changes.put(
      Change{kind, flags, static_cast<std::uint16_t>(key.size()), static_cast<std::uint32_t>(image.size()), t.hash});
  branch.changes.raw(key);
  branch.changes.raw(image);
  branch.live++;
}

// Of a large branch that is ending: a row whose turn comes soon. Null: there is none.
const Touched* prefetch_next_row(const Branch& branch) {
  constexpr std::size_t kAhead = 8;
  if (branch.released + kAhead >= branch.touched.size()) return nullptr;
  const Touched& next = branch.touched[branch.released + kAhead];
  if (next.lock != 0) prefetch_line(branch.replica->rows.row(next.row));
  return &next;
}

}  // namespace

Progress Operations::execute(std::uint32_t id, const Operation& op, Bytes key, Bytes payload) {
  Branch& branch = branches_[id];
  if (context_.guards_epochs) [[unlikely]]
    context_.closed->note_shown(*branch.replica, (op.flags & wire::kRange) != 0 ? Bytes{} : key, op.hash);
  if (branch.held_in != 0) [[unlikely]] {
    if (!LockHistory::admits(context_, *branch.replica, op, payload, branch.held_in))
      return fail(branch, Error::verify_failed);
  } else if (context_.lock_history != nullptr) [[unlikely]] {
    if (!branch.replays && !branch.moves_rows()) context_.lock_history->note(*branch.replica, op, payload);
  }
  if (op.kind != Op::read &&
      (branch.changes.size() > limits::kRedoUnderWayMax || locks_.size() >= limits::kRowLocksMax)) [[unlikely]] {
    if (const Error e = charge(branch); e != Error::ok) return ranges_.give_up(id), fail(branch, e);
  }
  if (op.kind <= Op::read_exclusive) {
    context_.counters.reads++;
    if ((op.flags & (wire::kRange | wire::kUnlock)) != 0) [[unlikely]] {
      if ((op.flags & wire::kRange) != 0) return lock_range(id, op, payload);
      if (op.kind != Op::read) return unlock(id, op, key);
    }
    const std::size_t result_at = branch.results.size();
    const Progress progress = read(id, op, key);
    return payload.empty() || progress != Progress::done ? progress : expect_row(branch, result_at, payload);
  }
  if (context_.now < branch.replica->row_lease.until) [[unlikely]]
    return await_row_lease(id);
  context_.counters.writes++;
  if (waits_for_comparison(id, op)) return Progress::pending;
  if (const Error e = space_.admit(*branch.replica, 0); e != Error::ok) return fail(branch, e);
  if (op.kind == Op::insert) return insert(id, op, key, payload);
  return change(id, op, key, payload);
}

// Promises DataMemory for what a large branch has added since the last call. The primary holds its changes twice, once
// as pieces. Its lists get room for all that memory allows, so that no step copies them again.
[[gnu::noinline]] Error Operations::charge(Branch& branch) {
  constexpr std::size_t kLockBytes = 96;
  const std::size_t bytes = branch.changes.size(), rows = branch.touched.size();
  if (bytes > limits::kChargedChangesMax) return Error::txn_too_large;
  const std::size_t changed =
      bytes - std::clamp(branch.charged_changes, std::min(bytes, limits::kRedoUnderWayMax), bytes);
  const std::size_t locked = branch.charged_rows == 0 ? 0 : rows - std::min(rows, branch.charged_rows);
  if (changed == 0 && rows < limits::kRowLocksMax / 1024) return Error::ok;  // small ones go on beside a large one
  if (!replicas_.room_for_writes()) return Error::memory_full;
  promise(branch, 2 * changed + locked * kLockBytes, changed);
  branch.charged_changes = std::max(branch.charged_changes, bytes);
  branch.charged_rows = rows;
  const std::size_t most = std::min<std::size_t>(replicas_.claim().total() / kLockBytes, limits::kChargedLocksMax);
  if (rows >= limits::kRowLocksMax / 2) branch.touched.reserve(most);
  if (branch.undo.size() >= limits::kRowLocksMax / 2) branch.undo.reserve(most);
  return Error::ok;
}

Progress Operations::refuse(std::uint32_t id, const Operation& op) {
  NDB_PROBE("txn.wait_given_up");
  Branch& branch = branches_[id];
  locks_.leave(id);
  ranges_.give_up(id);
  if (op.kind >= Op::insert || (op.flags & wire::kFailsAlone) == 0) return fail(branch, branch.refusal);
  add_result(branch, branch.refusal, {});
  return Progress::done;
}

// RangeLocks has found others in its way.
[[gnu::noinline]] Progress Operations::blocked(std::uint32_t id, const Operation& op) {
  if ((op.flags & wire::kNoWait) == 0) return ranges_.wait(id), Progress::pending;
  ranges_.give_up(id);
  if (op.kind >= Op::insert) return fail(branches_[id], Error::lock_timeout);
  add_result(branches_[id], Error::lock_timeout, {});
  return Progress::done;
}

[[gnu::noinline]] Progress Operations::lock_range(std::uint32_t id, const Operation& op, Bytes payload) {
  Branch& branch = branches_[id];
  const std::optional<wire::LockedRange> range = wire::read_range_lock(payload);
  if (!range) return fail(branch, Error::bad_message);
  if ((range->head.flags & wire::RangeLock::kRelease) != 0)
    return ranges_.release(id, range->head.serial), succeed(branch);
  if (std::vector<store::RowRef> rows; range->head.keeps_only_rows()) {
    if (!branch.attempts()) return fail(branch, Error::bad_message);
    if (!find_rows_of(id, *range, &rows)) return fail(branch, Error::lock_timeout);  // before it has locked them all
  }
  std::uint64_t sum = 0;
  Writer result;
  switch (ranges_.lock(id, *range, mode_of(op), &sum)) {
    case RangeLocks::Grant::granted:
      if (!write_range_result(id, *range, sum, result)) return fail(branch, Error::lock_timeout);
      return succeed(branch, result.view());
    case RangeLocks::Grant::unfinished:
      return Progress::unfinished;
    case RangeLocks::Grant::full:
      return fail(branch, Error::too_many_open);
    case RangeLocks::Grant::parked:
      if ((op.flags & wire::kNoWait) == 0) return Progress::pending;
      locks_.leave(id);
      break;
    case RangeLocks::Grant::blocked:
      break;
  }
  return blocked(id, op);
}

inline bool Operations::enters_range(std::uint32_t id, const Touched& t, Bytes key, Bytes image) {
  const Replica& r = *branches_[id].replica;
  if (r.ranged == 0) [[likely]]
    return false;
  return ranges_.blocks_image(id, key, image, t.inserted ? Bytes() : Bytes(std::string(r.rows.in_memory(t.row))));
}

[[gnu::noinline]] Progress Operations::await_row_lease(std::uint32_t id) {
  NDB_PROBE("txn.write_waits_for_row_lease");
  RowLeaseState& lease = branches_[id].replica->row_lease;
  lease.disturb(context_.now);
  locks_.park_until(id, lease.until);
  return Progress::pending;
}

bool Operations::waits_for_comparison(std::uint32_t id, const Operation& op) {
  Replica& r = *branches_[id].replica;
  if (r.frozen_from == r.frozen_to) return false;
  const std::uint16_t b = meta::bucket_of(op.hash);
  if (b < r.frozen_from || b >= r.frozen_to || !branches_[id].touched.empty()) return false;
  locks_.park(id);
  r.frozen_waiters.push_back(id);
  return true;
}

void Operations::freeze(Replica& r, std::uint16_t from, std::uint16_t to) {
  if (r.frozen_from == from && r.frozen_to == to) return;
  r.frozen_from = from;
  r.frozen_to = to;
  std::vector<std::uint32_t> waiters;
  waiters.swap(r.frozen_waiters);
  for (const std::uint32_t id : waiters) {
    const bool waits = branches_.used(id) && branches_[id].state == BranchState::waiting &&
                       branches_[id].wait_lock == 0 && branches_[id].wait_ticket != 0;
    if (waits) locks_.wake(id);
  }
}

// done: the branch holds the lock.
Progress Operations::lock(std::uint32_t id, store::RowRef row, LockMode mode, std::size_t* touched) {
  switch (locks_.acquire(id, row, mode, touched)) {
    case LockTable::Grant::wait:
      return Progress::pending;
    case LockTable::Grant::full:
      return fail(branches_[id], Error::too_many_open);
    case LockTable::Grant::granted:
      break;
  }
  return Progress::done;
}

inline Progress Operations::read_stored(std::uint32_t id, store::RowRef ref, std::uint64_t hash) {
  Branch& branch = branches_[id];
  if (const store::Row* row = branch.replica->rows.row(ref); row->plain()) [[likely]]
    return found(branch, row->view());
  Bytes image;
  Error error = Error::ok;
  const Progress p = load(id, ref, hash, &image, &error);
  return p == Progress::done ? found(branch, image) : p == Progress::failed ? fail(branch, error) : p;
}

inline Progress Operations::read_held(std::uint32_t id, const Touched& t, std::uint64_t hash) {
  if (!t.removed && t.change == Touched::kNone) return read_stored(id, t.row, hash);
  return found(branches_[id], pending_image(branches_[id], t));
}

// The parts of long values have them only while that cannot make their transaction too large.
[[gnu::noinline]] static bool has_before_images(const Branch& branch, const RedoSpace& space) {
  const meta::Table& table = *branch.replica->table.table;
  if (table.purpose != meta::Purpose::side) return table.owner == 0;
  return branch.changes.size() < std::min(limits::kRedoUnderWayMax, space.smallest_share(*branch.replica)) / 2;
}

// A patch needs the stored image, and so do feeds with before-images. They go without one that is lost, so that a
// damaged row can still be replaced or deleted.
Progress Operations::load_for_change(std::uint32_t id, const Touched& t, const Operation& op) {
  Branch& branch = branches_[id];
  const bool patches = op.kind == Op::update && t.change == Touched::kNone;
  loaded_image_ = {};
  if (!patches && !(context_.before_images && has_before_images(branch, space_))) return Progress::done;
  Error error = Error::ok;
  const Progress p = load(id, t.row, op.hash, &loaded_image_, &error);
  if (p != Progress::failed) return p;
  return patches || error != Error::row_damaged ? fail(branch, error) : Progress::done;
}

inline Bytes Operations::stored_image(const Branch& branch, const Touched& t) const {
  const store::Row& row = *branch.replica->rows.row(t.row);
  return row.remnant() ? loaded_image_ : branch.replica->rows.forms().image(row);
}

inline Bytes Operations::before_image(const Branch& branch, const Touched& t) const {
  const bool wanted = context_.before_images && !t.inserted && has_before_images(branch, space_);
  return wanted ? stored_image(branch, t) : Bytes{};
}

Progress Operations::read(std::uint32_t id, const Operation& op, Bytes key) {
  Branch& branch = branches_[id];
  const store::RowRef ref = branch.replica->rows.find(key, op.hash);
  if (ref == 0) {
    const bool locks_key = (op.flags & wire::kAbsent) != 0 && op.kind != Op::read;
    const LockMode mode = (op.flags & wire::kSharedIfAbsent) != 0 ? LockMode::shared : mode_of(op);
    return !locks_key || ranges_.lock_key(id, key, mode) ? found(branch, {}) : blocked(id, op);
  }
  const store::Row* row = branch.replica->rows.row(ref);
  if (op.kind == Op::read) {
    const std::uint32_t owner = locks_.owner(row->lock);
    if (owner == id) return read_held(id, locks_.owned(row->lock), op.hash);
    if (owner != 0 && (op.flags & wire::kFollows) != 0 && branches_[owner].commit_under_way())
      return add_result(branch, Error::lock_timeout, {}), Progress::done;
    return row->committed() ? read_stored(id, ref, op.hash) : found(branch, {});
  }
  const LockMode mode = mode_of(op);
  if (branch.replica->ranged != 0 && ranges_.blocks_row(id, mode)) return blocked(id, op);
  if ((op.flags & wire::kNoWait) != 0 && locks_.would_wait(id, row->lock, mode)) {
    add_result(branch, Error::lock_timeout, {});
    return Progress::done;
  }
  std::size_t i = 0;
  if (const Progress p = lock(id, ref, mode, &i); p != Progress::done) return p;
  branch.touched[i].hash = op.hash;
  const std::size_t result_at = branch.results.size();
  const Progress progress = read_held(id, branch.touched[i], op.hash);
  if (wire::has_short_row(op)) withhold_long_row(branch, result_at);
  if (progress == Progress::pending) branch.touched[i].grants.cancel(mode);  // the read will lock the row again
  return progress;
}

[[gnu::noinline]] Progress Operations::unlock(std::uint32_t id, const Operation& op, Bytes key) {
  Branch& branch = branches_[id];
  if (branch.attempts()) return fail(branch, Error::bad_message);  // it would invalidate the savepoints
  if (const store::RowRef ref = branch.replica->rows.find(key, op.hash)) {
    locks_.unlock(id, branch.replica->rows.row(ref)->lock, mode_of(op));
  } else {
    ranges_.unlock_key(id, key, mode_of(op));
  }
  if (branch.replica->ranged != 0) ranges_.wake_behind(id);
  return succeed(branch);
}

// Rows are spread evenly, so the other primaries of the group will send about as much as this one accepts.
void Operations::promise(Branch& branch, std::size_t here, std::size_t at_backup) {
  const std::uint64_t bytes = here + branch.replica->remotes.size() * at_backup;
  branch.promised += bytes;
  replicas_.promise(bytes);
}

// A replay had its room at the former primary, so it may use a part of the reserve.
inline bool Operations::has_room(const Branch& branch, Bytes image) {
  return replicas_.room_for_row(image) || (branch.held_in != 0 && replicas_.room_for_indexes());
}

// It may take the slot of a deleted row of its size.
[[gnu::noinline]] bool Operations::has_room_if_packed(const Branch& branch, Bytes image) {
  const store::Fragment::Stored stored = branch.replica->rows.stored_form(image);
  return stored.is_packed && has_room(branch, stored.bytes);
}

// What the row will hold with this image. One that was just created holds that already.
inline Bytes Operations::stored_form(const Branch& branch, const Touched& t, Bytes image, bool is_new) {
  const store::Fragment& rows = branch.replica->rows;
  if (rows.stays_plain(image)) [[likely]]
    return image;
  return is_new ? rows.row(t.row)->view() : rows.stored_form(image).bytes;
}

// Promises the memory that a new image of the row will take. False: there is not enough.
inline bool Operations::reserve(Branch& branch, const Touched& t, Bytes stored, Bytes image) {
  if (branch.replica->rows.grows(t.row, stored.size())) {
    if (!has_room(branch, stored)) return false;
    promise(branch, sizeof(store::Row) + stored.size(), sizeof(store::Row) + stored.size());
  }
  if (branch.replica->table.holds_word_lists) [[unlikely]] {
    if (!has_room(branch, image)) return false;
    promise(branch, store::Postings::bytes_max(image.size()), store::Postings::bytes_max(image.size()));
  }
  if (const std::size_t entries = moving_entries(*branch.replica, t, image); entries != 0) {
    if (!replicas_.room_for_indexes()) return false;
    const std::size_t bytes = entries * bytes_of_moving_entry(branch);
    promise(branch, bytes, bytes);
  }
  return true;
}

// For each insert. The copy that an ALTER TABLE fills leaves the last memory to those who have inserted since it began.
inline bool Operations::crowds_others(const Replica& r) {
  const meta::Table* t = r.table.table.get();
  if (t->owner == 0 && !is_copy(*t)) {
    inserted_in_ = context_.catalog->version;
    return false;
  }
  if (!replicas_.claim().is_short(replicas_.memory_used())) return false;
  if (t->owner != 0) t = context_.catalog->table(t->owner);
  if (t == nullptr || !is_copy(*t) || inserted_in_ < t->created) return false;
  const std::uint64_t taken = r.rows.bytes() * r.table.replicas.size();  // its other fragments fill likewise
  return replicas_.is_crowded_by(taken, 0) && !replicas_.is_freeing();
}

[[gnu::noinline]] static void check_key_is_free(const Replica& r, std::uint64_t hash, Bytes image) {
  store::KeyBuffer buffer;
  NDB_CHECK(r.rows.find(r.table.shape.key_of(image, buffer), hash) == 0);
}

// Adds an uncommitted row, and locks it. REQUIRES: no row has its key.
inline Error Operations::create(std::uint32_t id, std::uint64_t hash, Bytes image, std::size_t* touched) {
  Branch& branch = branches_[id];
  store::Fragment& rows = branch.replica->rows;
  if (context_.slice_rows < limits::kSliceRowsMin) [[unlikely]]  // only in tests: it would slow every insert down
    check_key_is_free(*branch.replica, hash, image);
  if (!has_room(branch, image) && !has_room_if_packed(branch, image)) return Error::memory_full;
  if (crowds_others(*branch.replica)) return Error::memory_full;
  if (rows.cold() != nullptr) [[unlikely]] {
    if (const Error e = admit_cold(branch, 0, image); e != Error::ok) return e;
  }
  const store::RowRef ref = rows.add_uncommitted(hash, image);
  if (ref == 0) return Error::memory_full;
  if (locks_.acquire(id, ref, LockMode::exclusive, touched) != LockTable::Grant::granted) {
    rows.remove_ref(ref, hash);
    return Error::too_many_open;
  }
  branch.touched[*touched].inserted = true;
  branch.touched[*touched].hash = hash;
  const std::size_t ordered = branch.replica->table.orders.size() * kEntryBytes;  // they are entered at the commit
  promise(branch, ordered, ordered + kEntryBytes + sizeof(store::Row) + rows.row(ref)->bytes);
  return Error::ok;
}

Progress Operations::put_image(Branch& branch, Touched& t, const Operation& op, Bytes image) {
  if (branch.replica->rows.cold() != nullptr) [[unlikely]] {
    if (const Error e = admit_cold(branch, t.row, image); e != Error::ok) return fail(branch, e);
  }
  const bool is_new = t.inserted && t.change == Touched::kNone && !t.removed;
  if (!reserve(branch, t, stored_form(branch, t, image, is_new), image)) return fail(branch, Error::memory_full);
  if (is_large_update(branch, op)) [[unlikely]] {
    const std::size_t bytes = (2 + branch.replica->remotes.size()) * image.size();  // as in charge()
    branch.held_images += bytes;
    replicas_.hold_images(bytes);
  }
  t.hash = op.hash;
  record_change(branch, t, op, ChangeKind::put, before_image(branch, t), image);
  return succeed(branch, (branch.flags & kBranchWantImages) != 0 ? image : Bytes{});
}

Progress Operations::insert(std::uint32_t id, const Operation& op, Bytes key, Bytes image) {
  Branch& branch = branches_[id];
  store::Fragment& rows = branch.replica->rows;
  std::size_t i = 0;
  if (const store::RowRef ref = rows.find(key, op.hash)) {
    const std::uint32_t held = rows.row(ref)->lock;
    const bool stays = held == 0 || (branch.is_patient() && locks_.owner(held) == 0);  // sharers cannot remove it
    if (branch.replica->ranged != 0 && ranges_.blocks_row(id, stays ? LockMode::shared : LockMode::exclusive))
      return blocked(id, op);
    if (stays) return fail_existing(branch);
    if (locks_.owner(held) == id) {
      Touched& t = locks_.owned(held);
      if (!t.removed) return fail_existing(branch);
      if (enters_range(id, t, key, image)) return blocked(id, op);
      const Progress p = rows.row(ref)->remnant() ? load_for_change(id, t, op) : Progress::done;
      return p == Progress::done ? put_image(branch, t, op, image) : p;
    }
    if ((op.flags & wire::kNoWait) != 0) return fail(branch, Error::lock_timeout);
    if (const Progress p = lock(id, ref, LockMode::exclusive, &i); p != Progress::done) return p;
    return fail_existing(branch);  // others only share the lock: the row exists
  }
  if (branch.replica->ranged != 0 && ranges_.blocks_image(id, key, image, {})) return blocked(id, op);
  if (const Error e = create(id, op.hash, image, &i); e != Error::ok) return fail(branch, e);
  return put_image(branch, branch.touched[i], op, image);
}

// All writes but Op::insert.
Progress Operations::change(std::uint32_t id, const Operation& op, Bytes key, Bytes payload) {
  Branch& branch = branches_[id];
  const auto kind = static_cast<std::uint8_t>(op.kind);
  const bool creates = op.kind == Op::write || kind == kDoublePut;
  const bool removes = op.kind == Op::remove || kind == kDoubleRemove;
  const bool may_miss = kind == kDoubleRemove || (removes && (op.flags & wire::kIfExists) != 0);
  const store::RowRef ref = branch.replica->rows.find(key, op.hash);
  if (ref == 0) {
    if (creates) return insert(id, op, key, payload);
    if (kind == kDoubleRemove && copy_is_on_its_way(*branch.replica, op.hash)) return fail(branch, Error::not_ready);
    return may_miss ? succeed(branch) : fail(branch, Error::no_such_row);
  }
  if (branch.replica->ranged != 0 && ranges_.blocks_row(id, LockMode::exclusive)) return blocked(id, op);
  std::size_t i = 0;
  if (const Progress p = lock(id, ref, LockMode::exclusive, &i); p != Progress::done) return p;
  Touched& t = branch.touched[i];
  t.hash = op.hash;
  NDB_CHECK(t.inserted || branch.replica->rows.row(ref)->committed());
  if (kind == kDoubleRemove && t.inserted && copy_is_on_its_way(*branch.replica, op.hash))
    return fail(branch, Error::not_ready);
  if (t.removed && !creates) return may_miss ? succeed(branch) : fail(branch, Error::no_such_row);
  if (branch.replica->rows.row(ref)->remnant()) [[unlikely]] {
    if (const Progress p = load_for_change(id, t, op); p != Progress::done) return p;
  }
  if (removes) {
    if (branch.replica->table.shape.key_is_collated()) key = spelled_key(*branch.replica, ref, updated_);
    record_change(branch, t, op, ChangeKind::remove, key, before_image(branch, t));
    return succeed(branch);
  }
  if (op.kind != Op::update)
    return enters_range(id, t, key, payload) ? blocked(id, op) : put_image(branch, t, op, payload);
  updated_.clear();
  const Bytes old_image = t.change == Touched::kNone ? stored_image(branch, t) : pending_image(branch, t);
  const store::RowShape& shape = branch.replica->table.shape;
  Error e = shape.apply_update(old_image, payload, updated_);
  if (e == Error::row_too_large && shape.has_dropped()) {  // the values of dropped columns give way
    Writer room;
    e = shape.apply_update(shape.blanked(old_image, room), payload, updated_);
  }
  if (e != Error::ok) return fail(branch, e);
  return enters_range(id, t, key, updated_.view()) ? blocked(id, op) : put_image(branch, t, op, updated_.view());
}

// ---- the end of a branch

inline void Operations::release_promises(Branch& branch) {
  replicas_.release_promise(std::exchange(branch.promised, 0));
  if (branch.held_images != 0) replicas_.release_images(std::exchange(branch.held_images, 0));
  if (branch.promised_splits != 0) branch.replica->promised_splits -= std::exchange(branch.promised_splits, 0);
}

// In the order in which they were locked.
template <class Release>
bool Operations::release_rows(std::uint32_t id, Slice slice, Release release) {
  Branch& branch = branches_[id];
  for (; branch.released < branch.touched.size(); branch.released++) {
    if (slice.over()) return false;
    if (Touched& t = branch.touched[branch.released]; t.lock != 0) release(t);
  }
  branch.touched.clear();
  if (branch.touched.capacity() * sizeof(Touched) > limits::kPooledBytesMax) branch.touched.shrink_to_fit();
  branch.released = 0;
  release_promises(branch);
  if (branch.replica->ranged != 0) ranges_.end(id);
  return true;
}

inline void Operations::apply_row(std::uint32_t id, store::Fragment& rows, Touched& t, Bytes image, Sequence sequence) {
  store::RowRef ref = t.row;
  if (t.removed) {
    locks_.release(id, t, true);
    rows.remove_ref(ref, t.hash);
    return;
  }
  if (t.change != Touched::kNone) {
    if (rows.update(&ref, t.hash, image, sequence) != Error::ok) context_.out_of_memory = true;
    if (ref != t.row) {
      t.row = ref;
      locks_.row_moved(t.lock, ref);
    }
    if (t.inserted) rows.commit_insert(ref, t.hash);
  }
  locks_.release(id, t, false);
}

bool Operations::apply(std::uint32_t id, Sequence sequence, Slice slice) {
  Branch& branch = branches_[id];
  store::Fragment& rows = branch.replica->rows;
  return release_rows(id, slice, [&](Touched& t) {
    if (const Touched* next = prefetch_next_row(branch)) rows.prefetch_sum(next->hash);
    apply_row(id, rows, t, t.change == Touched::kNone ? Bytes{} : pending_image(branch, t), sequence);
  });
}

bool Operations::undo(std::uint32_t id, Slice slice) {
  Branch& branch = branches_[id];
  locks_.leave(id);
  return release_rows(id, slice, [&](Touched& t) {
    prefetch_next_row(branch);
    const store::RowRef ref = t.row;
    locks_.release(id, t, t.inserted);
    if (t.inserted) branch.replica->rows.remove_ref(ref, t.hash);
  });
}

// ---- the straight path

bool Operations::plan_straight(const Replica& r, const RequestedWrite& write, store::SingleWrite* w,
                               store::RowRef* row) {
  const bool moves = !r.table.table->distribution.next.empty() || r.frozen_from != r.frozen_to;
  if (moves || r.ranged != 0 || r.rows.cold() != nullptr || context_.before_images) return false;
  if (context_.now < r.row_lease.until) return false;
  if (context_.lock_history != nullptr) [[unlikely]]
    context_.lock_history->note(r, write.op, {});
  const Op kind = write.op.kind;
  *row = r.rows.find(write.key, w->hash);
  w->inserts = *row == 0;
  w->removes = kind == Op::remove;
  if (w->inserts ? kind != Op::insert && kind != Op::write : kind == Op::insert || r.rows.row(*row)->lock != 0)
    return false;
  if (w->removes) w->bytes = r.table.shape.key_is_collated() ? spelled_key(r, *row, updated_) : write.key;
  if (kind == Op::update) {
    updated_.clear();
    if (r.table.shape.apply_update(r.rows.image(*row), write.payload, updated_) != Error::ok) return false;
    w->bytes = updated_.view();
  }
  return space_.admit(r, w->change_bytes()) == Error::ok;
}

bool Operations::lock_straight(std::uint32_t id, const store::SingleWrite& w, store::RowRef row) {
  Branch& branch = branches_[id];
  std::size_t i = 0;
  if (w.inserts ? create(id, w.hash, w.bytes, &i) != Error::ok
                : locks_.acquire(id, row, LockMode::exclusive, &i) != LockTable::Grant::granted)
    return false;
  Touched& t = branch.touched[i];
  t.hash = w.hash;
  t.removed = w.removes;
  t.change = 0;
  if (!w.inserts && !w.removes && !reserve(branch, t, stored_form(branch, t, w.bytes, false), w.bytes)) return false;
  context_.counters.writes++;
  return true;
}

void Operations::apply_straight(std::uint32_t id, Bytes image, Sequence sequence) {
  Branch& branch = branches_[id];
  apply_row(id, branch.replica->rows, branch.touched[0], image, sequence);
  branch.touched.clear();
  release_promises(branch);
  if (branch.replica->ranged != 0) [[unlikely]]
    ranges_.end(id);
}

// Usually that branch's transaction wrote the row in both fragments and has been decided, since the row could be
// share-locked in its old one; but its lock there may have been lost with the old primary. Whether it commits or
// aborts, the right row is here.
bool Operations::put_under_writer(Replica& r, const ChangeView& c, Bytes key, Sequence sequence) {
  const store::RowRef ref = r.rows.find(key, c.head.hash);
  if (ref == 0) return false;
  const std::uint32_t lock = r.rows.row(ref)->lock;
  if (locks_.owner(lock) == 0) return false;
  NDB_PROBE("txn.row_arrives_under_writer");
  Touched& t = locks_.owned(lock);
  if (r.rows.update(&t.row, c.head.hash, c.image, sequence) != Error::ok) context_.out_of_memory = true;
  locks_.row_moved(lock, t.row);
  if (t.inserted) r.rows.commit_insert(t.row, c.head.hash);
  t.inserted = false;
  if (t.change == Touched::kNone) t.removed = false;  // its own insert is undone, so it has nothing to remove
  return true;
}

}  // namespace ndb::txn
