// What a Transaction does for its level of isolation: reads in a snapshot, range locks, and long waits for locks.
#include "client/core.h"
#include "client/reads/snapshot.h"
#include "wire/range_lock.h"

namespace ndb::client {
namespace {

constexpr int kYieldsMax = 3;
constexpr std::size_t kRowsLockedInOrderMax = 16384;

// The range as an operation's payload, and the hash by which it is routed.
class RangeRequest {
 public:
  RangeRequest(const Table& t, const std::optional<RangeOptions>& range) {
    if (!range || (range->first.empty() && !range->behind_first && range->last.empty() && range->behind_last)) return;
    head_.index = range->index;
    head_.first_bytes = static_cast<std::uint16_t>(range->first.size());
    head_.last_bytes = static_cast<std::uint16_t>(range->last.size());
    places_ = range->first + range->last;
    if (range->behind_first) head_.flags |= wire::RangeLock::kBehindFirst;
    if (range->behind_last) head_.flags |= wire::RangeLock::kBehindLast;
    for (const auto& order : t.orders()) {
      if (order->id() == range->index) home_ = order->home(range->first, range->last);
    }
    if (home_) head_.flags |= wire::RangeLock::kHome;
  }
  bool is_whole_table() const { return head_.index == 0; }
  std::uint64_t hash() const { return home_.value_or(0); }
  void begin_at(FragmentId fragment) { head_.begin_at = fragment; }
  std::string payload(std::uint32_t serial, std::uint8_t flags) const {
    wire::RangeLock head = head_;
    head.serial = serial;
    head.flags |= flags;
    return std::string(reinterpret_cast<const char*>(&head), sizeof head) + places_;
  }

 private:
  wire::RangeLock head_;
  std::string places_;
  std::optional<std::uint64_t> home_;
};

Transaction::RowsOfRange rows_in(Bytes result) {
  std::vector<std::string> rows;
  if (!wire::read_rows_of_range(result, [&](const wire::RowOfRange& row) { rows.emplace_back(row.image); })) return {};
  return rows;
}

// Locks the first rows of a range by their keys, in the order of the range.
Failure lock_rows_in_order(Transaction& x, Cluster& cluster, const Table& t, const RangeOptions& range, Lock lock) {
  ScanOptions options{.range = range};
  options.uses_directory = false;
  Result<Scan> scan = cluster.scan_fragments(t, std::move(options));
  if (!scan) return {};  // the range lock alone is correct, too
  const wire::Op op = lock == Lock::shared ? wire::Op::read_shared : wire::Op::read_exclusive;
  store::KeyBuffer buffer;
  Bytes image;
  for (std::size_t rows = 0; rows < kRowsLockedInOrderMax; rows++) {
    const Result<bool> more = scan->next(&image);
    if (!more || !*more) break;
    if (Failure f = x.add(op, t, t.shape().key_of(image, buffer), {}, wire::kFailsAlone)) return f;
  }
  return x.execute();
}

}  // namespace

// ---- reads without locks

std::shared_ptr<Snapshot> Transaction::moment() {
  if (isolation_ == Isolation::read_uncommitted) return nullptr;
  if (view_ == nullptr) view_ = std::make_unique<detail::ReadView>();
  if (view_->moment != nullptr) return view_->moment;
  auto fresh = std::make_shared<Snapshot>(Cluster(core_).snapshot_on_demand());
  if (locks_ranges()) view_->moment = fresh;
  return fresh;
}

Result<bool> Transaction::has_written(const Table& t, Bytes key) {
  if (Failure f = execute()) return f;
  if (view_ == nullptr) view_ = std::make_unique<detail::ReadView>();
  detail::WrittenKeys& keys = view_->written[t.id()];
  keys.catch_up(written_.view(), t.id(), t.shape());
  return keys.contains(t.shape().identity(key));
}

Result<bool> Transaction::read_in_moment(const Table& t, Bytes key, std::string* image) {
  const Result<bool> found =
      locks_ranges() ? moment()->read_key(t, key, image) : Cluster(core_).read_settled(t, key, image);
  return found ? found : refuse(found.failure());
}

// ---- locks

std::uint8_t Transaction::flags_of_lock(Wait wait) const {
  unsigned flags = wait == Wait::wait ? 0 : wire::kNoWait;
  if (lock_wait_ != kNodesLockWait) flags |= wire::kFailsAlone;
  if (locks_ranges() && wait != Wait::skip) flags |= wire::kAbsent;
  return static_cast<std::uint8_t>(flags);
}

void Transaction::set_lock_wait(Time most) {
  if (lock_wait_ != kNodesLockWait) lock_wait_ = std::max<Time>(most, 0);
}

bool Transaction::is_watched() const {
  return wait_policy_ != nullptr && wait_policy_->keeps_waiting && lock_wait_ != kNodesLockWait;
}

// Waits for the answer, unless it is interrupted.
void Transaction::watch_wait(detail::Answer* answer) {
  constexpr Time kFirstPause = kMillisecond, kLongestPause = 64 * kMillisecond;
  const Time began = core_->now();
  for (Time pause = kFirstPause;; pause = std::min(2 * pause, kLongestPause)) {
    if (core_->wait(core_->now() + pause, [&] { return (*answer = core_->answer(handle_)).ready; })) return;
    if (pause == kLongestPause && core_->interrupted != nullptr && core_->interrupted()) return;
    if (!wait_policy_->keeps_waiting(core_->now() - began)) return;
  }
}

// The wait has been interrupted. A request that waits for a lock answers at once, and leaves the transaction open.
void Transaction::stop_waiting(bool may_stop, detail::Answer* answer) {
  if (lock_wait_ == kNodesLockWait) return;
  core_->with([&](ClientMachine& m) { m.give_up(handle_); });
  core_->wait(may_stop ? core_->now() + kSecond : kNever, [&] { return (*answer = core_->answer(handle_)).ready; });
}

Result<Transaction::RowsOfRange> Transaction::try_lock_rows(const Table& t, const RangeOptions& range, Lock lock) {
  if (std::max(range.first.size(), range.last.size()) > limits::kSortKeyBytesMax) return RowsOfRange();
  const RangeRequest request(t, range);
  if (request.is_whole_table() || lock_wait_ == kNodesLockWait || t.definition().disk.any()) return RowsOfRange();
  if (Failure f = execute()) return f;
  constexpr auto kFlags = wire::RangeLock::kUntilConflict | wire::RangeLock::kWithRows | wire::RangeLock::kOnlyRows;
  if (Failure f = collect(lock == Lock::shared ? wire::Op::read_shared : wire::Op::read_exclusive, t.id(),
                          request.hash(), {}, request.payload(++ranges_, kFlags), wire::kNoWait | wire::kRange))
    return f;
  RowsOfRange rows;
  if (Failure f = execute([&](Error e, Bytes result) { rows = e == Error::ok ? rows_in(result) : RowsOfRange(); }))
    return f;
  return rows;
}

// It first asks all fragments at once. To wait, a range goes to one of them before the others.
Failure Transaction::await_writers(const Table& t, const std::optional<RangeOptions>& range, Wait wait) {
  const RangeOptions awaited = range.value_or(RangeOptions{});
  const Result<std::size_t> unwritten = count_ranges_without_writers(t, {&awaited, 1});
  if (!unwritten || *unwritten == 1) return unwritten.failure();
  if (wait != Wait::wait) return {Error::row_locked, {}};
  const RangeRequest request(t, range);
  if (Failure f =
          collect(wire::Op::read_shared, t.id(), request.hash(), {},
                  request.payload(++ranges_, wire::RangeLock::kAwaitsWriters), wire::kFailsAlone | wire::kRange))
    return f;
  Error error = Error::ok;
  if (Failure f = execute([&](Error e, Bytes) { error = e; })) return f;
  return {error, {}};
}

Result<std::size_t> Transaction::count_ranges_without_writers(const Table& t, std::span<const RangeOptions> ranges) {
  const auto passed =
      try_ranges(t, ranges, Lock::shared, wire::RangeLock::kUntilConflict | wire::RangeLock::kAwaitsWriters);
  if (!passed) return passed.failure();
  return static_cast<std::size_t>(std::find(passed->begin(), passed->end(), std::nullopt) - passed->begin());
}

Result<std::uint64_t> Transaction::lock_range(const Table& t, const std::optional<RangeOptions>& range, Lock lock,
                                              Wait wait) {
  return lock_range(t, range, lock, wait, nullptr);
}

// A range first tries all fragments at once. After a conflict, it waits in one of them before it goes to the others.
// A range that has yielded releases all that it has got, and begins again in the fragment in which it was waiting.
// To avoid starving, it then queues for its rows one after the other; at last it stops yielding.
Result<std::uint64_t> Transaction::lock_range(const Table& t, const std::optional<RangeOptions>& range, Lock lock,
                                              Wait wait, RowsOfRange* rows) {
  if (Failure f = execute()) return f;
  if (range && std::max(range->first.size(), range->last.size()) > limits::kSortKeyBytesMax)
    return refuse({Error::bad_message, "the bound of a range is longer than any key"});
  RangeRequest request(t, range);
  Error error = Error::ok;
  std::uint64_t result = 0;
  const auto send_range = [&](std::uint8_t flags) {
    const Wait patience = (flags & wire::RangeLock::kUntilConflict) != 0 ? Wait::refuse : wait;
    Failure f = collect(lock == Lock::shared ? wire::Op::read_shared : wire::Op::read_exclusive, t.id(), request.hash(),
                        {}, request.payload(ranges_, flags), flags_of_lock(patience) | wire::kRange);
    if (f) return f;
    return execute([&](Error e, Bytes bytes) {
      error = e;
      result = Reader(bytes).u64();
      if (e == Error::ok && (flags & wire::RangeLock::kWithRows) != 0) *rows = rows_in(bytes);
    });
  };
  if (lock_wait_ != kNodesLockWait) {
    ranges_++;
    std::uint8_t flags = wire::RangeLock::kUntilConflict;
    if (rows != nullptr) flags |= wire::RangeLock::kWithRows;
    if (Failure f = send_range(flags)) return f;
    if (error == Error::ok) return result;
  }
  int yields_allowed = kYieldsMax;
  for (int yields = 0;; yields++) {
    if (yields == kYieldsMax && range) {
      Cluster cluster(core_);
      if (Failure f = lock_rows_in_order(*this, cluster, t, *range, lock)) return f;
      yields_allowed += kYieldsMax;
    }
    ranges_++;
    const Failure f = send_range(yields < yields_allowed ? wire::RangeLock::kMayYield : 0);
    if (f && f.error != Error::range_yielded) return f;
    if (!f && error == Error::ok) return result;
    request.begin_at(static_cast<FragmentId>(result));
    if (Failure released = send_range(wire::RangeLock::kRelease)) return released;
    if (!f) return Error::row_locked;
  }
}

Result<std::vector<std::optional<std::uint64_t>>> Transaction::try_lock_ranges(const Table& t,
                                                                               std::span<const RangeOptions> ranges,
                                                                               Lock lock) {
  return try_ranges(t, ranges, lock, 0);
}

Result<std::vector<std::optional<std::uint64_t>>> Transaction::lock_ranges_until_conflict(
    const Table& t, std::span<const RangeOptions> ranges, Lock lock) {
  return try_ranges(t, ranges, lock, wire::RangeLock::kUntilConflict);
}

Result<std::vector<std::optional<std::uint64_t>>> Transaction::try_ranges(const Table& t,
                                                                          std::span<const RangeOptions> ranges,
                                                                          Lock lock, std::uint8_t range_flags) {
  if (Failure f = execute()) return f;
  for (const RangeOptions& range : ranges) {
    const RangeRequest request(t, range);
    if (Failure f =
            collect(lock == Lock::shared ? wire::Op::read_shared : wire::Op::read_exclusive, t.id(), request.hash(), {},
                    request.payload(++ranges_, range_flags), flags_of_lock(Wait::refuse) | wire::kRange))
      return f;
  }
  std::vector<std::optional<std::uint64_t>> checksums;
  const auto take = [&](Error e, Bytes sum) {
    checksums.push_back(e == Error::ok ? std::optional(Reader(sum).u64()) : std::nullopt);
  };
  if (Failure f = execute(take)) return f;
  checksums.resize(ranges.size());
  return checksums;
}

}  // namespace ndb::client
