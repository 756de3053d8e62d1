// Mover: deciding by counts and checksums of buckets, and removing rows that have moved.
#include <algorithm>

#include "base/work.h"
#include "reorg/mover.h"
#include "engine/fragment.h"

namespace ndb::reorg {

namespace {
constexpr std::uint16_t kBucketsAtOnce = 192;  // compared together at least: writes to them wait about a round trip
constexpr std::uint64_t kRowsAtOnce = 4096;    // .. and more while they hold no more rows than this
constexpr Time kFreezeMax = 20 * kMillisecond;
constexpr std::uint32_t kLooks = 10;  // a difference found this often is real
constexpr std::size_t kCleanBeside = 128;
}  // namespace

// ---- deciding
//
// For some buckets at a time: takes the sums here, then those of the new primaries, then those here again. If both sums
// here are equal and no commit was under way on either side, all three describe one state. Transactions that lock rows
// for long are not waited for.

std::uint16_t Mover::range_end(const Task& t) const {
  std::uint64_t rows = 0;
  std::uint32_t b = t.lo;
  while (b < limits::kBuckets && (b < std::uint32_t{t.lo} + kBucketsAtOnce || rows <= kRowsAtOnce)) {
    rows += rows_.sum(t.from, static_cast<std::uint16_t>(b++)).rows;
  }
  return static_cast<std::uint16_t>(b);
}

// Retries soon, with writers held back for kFreezeMax at most. A transaction that this check waits for may itself wait
// for buckets that are held back elsewhere.
void Mover::verify_later(Time now, Task& t) {
  t.asked.clear();
  t.retry = now + kRetry / 4;
  if (now - t.frozen_since > kFreezeMax) {
    rows_.freeze(t.from, 0, 0);
    t.frozen = false;
    t.retry = now + kRetry * (2 + t.from.fragment % 5);
  }
  wish(t.retry);
}

void Mover::pump_verify(Time now, Task& t) {
  if (!t.asked.empty()) return;
  if (t.lo >= limits::kBuckets) {
    rows_.freeze(t.from, 0, 0);
    t.frozen = false;
    finish(t);
    return;
  }
  t.hi = range_end(t);
  NDB_CHECK(t.lo < t.hi);
  if (!t.frozen) t.frozen_since = now;
  t.frozen = true;
  if (!rows_.freeze(t.from, t.lo, t.hi)) {
    verify_later(now, t);
    return;
  }
  work::add((t.hi - t.lo) / 8u);  // sums are kept ready
  t.sums.clear();
  for (std::uint16_t b = t.lo; b < t.hi; b++) t.sums.push_back(rows_.sum(t.from, b));
  t.attempt = ++attempts_;
  for (FragmentId to : t.targets) {
    NodeId node = 0;
    WorkerId worker = 0;
    if (!find_primary({t.from.table, to}, &node, &worker) || node == 0 || !sender_.reachable(node)) {
      return verify_later(now, t);
    }
    Writer& w = sender_.to(node);
    std::size_t at = wire::begin_message(w, wire::Type::sums_request, worker, worker_);
    w.put(SumsMessage{job_, t.from.table, t.from.fragment, to, t.lo, t.hi, Error::ok, 0, t.attempt});
    wire::end_message(w, at);
    t.asked.insert(to);
  }
}

void Mover::on_sums_request(const wire::Message& m, NodeId from) {
  if (m.body.size() < sizeof(SumsMessage) || !sender_.reachable(from)) return;
  auto s = load<SumsMessage>(m.body.data());
  const FragmentRef to{s.table, s.to};
  const meta::Table* t = catalog_ ? catalog_->table(s.table) : nullptr;
  const bool moving = std::find(tables_.begin(), tables_.end(), s.table) != tables_.end();
  const bool ready = s.job == job_ && t != nullptr && moving && phase_ == meta::Phase::deciding &&
                     rows_.is_primary(to) && rows_.quiet(to, s.lo, s.hi) && s.hi <= limits::kBuckets;
  s.error = ready ? Error::ok : Error::not_ready;
  Writer& w = sender_.to(from);
  std::size_t at = wire::begin_message(w, wire::Type::sums_reply, m.from, worker_);
  std::size_t head = w.size();
  w.put(s);
  if (ready) {
    for (std::uint16_t b = s.lo; b < s.hi; b++) {
      if (t->distribution.map[b] != s.from || t->distribution.next[b] != s.to || s.from == s.to) continue;
      store::BucketSum sum = rows_.sum(to, b);
      if (sum.rows == 0) continue;
      w.u16(b);
      w.u64(sum.rows);
      w.u64(sum.sum);
      s.count++;
    }
    w.patch(head, s);
  }
  wire::end_message(w, at);
}

void Mover::on_sums_reply(Time now, const wire::Message& m) {
  if (m.body.size() < sizeof(SumsMessage)) return;
  auto s = load<SumsMessage>(m.body.data());
  Task* t = task_of(s.job, {s.table, s.from});
  if (t == nullptr || phase_ != meta::Phase::deciding || s.attempt != t->attempt || t->asked.erase(s.to) == 0) return;
  if (s.error != Error::ok || !rows_.freeze(t->from, t->lo, t->hi)) {
    verify_later(now, *t);
    return;
  }
  NDB_CHECK(std::ssize(t->sums) == t->hi - t->lo);
  std::vector<store::BucketSum> theirs(t->sums.size());
  Reader in(m.body.substr(sizeof s));
  for (std::uint16_t i = 0; i < s.count && !in.bad(); i++) {
    const std::uint16_t b = in.u16();
    const std::uint64_t rows = in.u64(), sum = in.u64();
    if (in.bad() || b < t->lo || b >= t->hi) break;
    theirs[b - t->lo] = {rows, sum};
  }
  const meta::Distribution& d = catalog_->table(s.table)->distribution;
  bool equal = true, still = true;
  for (std::uint16_t b = t->lo; b < t->hi; b++) {
    if (d.map[b] != s.from || d.next[b] != s.to || s.from == s.to) continue;
    const store::BucketSum& ours = t->sums[b - t->lo];
    equal = equal && ours == theirs[b - t->lo];
    still = still && ours == rows_.sum(t->from, b);
  }
  if (!equal && still && ++t->differences >= kLooks) {
    t->error = Error::verify_failed;
    rows_.freeze(t->from, 0, 0);
    t->frozen = false;
    changed_ = true;
    return;
  }
  if (!equal || !still) {
    verify_later(now, *t);
    return;
  }
  if (!t->asked.empty()) return;
  for (std::uint16_t b = t->lo; b < t->hi; b++) {
    if (d.map[b] == s.from && d.moves(b)) t->rows += t->sums[b - t->lo].rows;
  }
  t->differences = 0;
  t->lo = t->hi;
  t->frozen = false;
  wish(now);
  pump_verify(now, *t);
}

// ---- cleaning

// Sends outcomes of transactions to the new fragments, because clients ask for an outcome where the rows are now. True:
// all of them have the outcomes.
bool Mover::send_outcomes(Task& t) {
  constexpr std::uint64_t kOnlyEndLeft = UINT64_MAX - 1;  // a cursor: the end follows when all others are there
  for (std::size_t k = 0; k < t.targets.size(); k++) {
    while (t.cursors[k] != UINT64_MAX) {
      if (t.batches.size() >= kBatchesMax || t.retry > now_) return false;
      scratch_.clear();
      const std::uint64_t start = t.cursors[k];
      if (start != kOnlyEndLeft) {
        t.cursors[k] = std::min(rows_.outcomes(t.from, start, scratch_), kOnlyEndLeft);
      } else if (t.batches.empty()) {
        rows_.end_of_outcomes(t.from, t.targets[k], scratch_);
        t.cursors[k] = UINT64_MAX;
      } else {
        return false;
      }
      send_batch(t, 0, start, t.targets[k], 0, scratch_.view());
    }
  }
  return t.batches.empty();
}

void Mover::pump_clean(Time now, Task& t) {
  if (!t.told && !send_outcomes(t)) return;
  NDB_CHECK(t.batches.empty());
  t.told = true;
  // Rows that are in the stream but not in the index yet would be missed (copies of a job that is rolled back).
  if (t.cursor == 0 && t.mark == 0) t.mark = rows_.appended(t.from);
  if (!rows_.visible(t.from, t.mark)) return wish(now + kRetry);  // the step that brings the answer comes sooner
  for (int i = 0; i < 4 && t.cursor != store::kScanEnd; i++) {
    if (!may_take_batch(t)) return;
    std::uint32_t dropped = 0;
    bool busy = false;
    const std::size_t rows = pace_.rows(kBatchRows, pace_.has_idle_time() ? kBatchRows : kCleanBeside);
    t.cursor = rows_.drop(t.from, t.cursor, rows, &dropped, &busy);
    t.rows += dropped;
    pace_.moved(dropped);
    if (busy) return wish(t.retry = now + kRetry / 4);
    // A client's write would wait behind all removals that the backups have yet to make.
    if (pace_.beside_clients() && pace_.has_idle_time()) t.mark = rows_.appended(t.from);
  }
  if (t.cursor != store::kScanEnd) return wish(t.retry = now + kMillisecond / 4);
  if (!t.cleaned) t.mark = rows_.appended(t.from);
  t.cleaned = true;
  if (!rows_.visible(t.from, t.mark)) {
    t.retry = now + kRetry / 4;
    wish(t.retry);
    return;
  }
  finish(t);
}

}  // namespace ndb::reorg
