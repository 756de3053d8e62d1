// The workload `isolation`: transactions of all levels read rows, absent keys and ranges, and then insert, update and
// delete, while nodes fail and rows move. Laws:
//   * the locking part of each transaction, and each snapshot, have a place in one serial order (sim/predicate_check.h)
//   * every deadlock ends, although some transactions wait without a limit
//   * where all lock their rows in one order, nobody is a victim, even if one request takes many locks
//   * each write of such a batch takes effect once, and an unlock releases no lock that another read relies on
#include "client/cluster.h"
#include "cluster_run.h"
#include "management.h"
#include "sim/predicate_check.h"
#include "wire/range_lock.h"

namespace ndb::simtest {
namespace {

using client::Isolation;
using sim::PredicateTxn;
using wire::Op;

constexpr std::uint64_t kGrave = 1'000'000;  // a deleted row leaves its writers at its key plus this, out of all ranges
constexpr std::uint64_t kValuesMax = 100;
constexpr Time kEndless = 3600 * kSecond;
constexpr std::uint8_t kRangeWithRows = wire::RangeLock::kUntilConflict | wire::RangeLock::kWithRows;
constexpr std::uint8_t kWaysToLock[] = {0, kRangeWithRows, kRangeWithRows | wire::RangeLock::kOnlyRows};

enum class Flaw : std::uint8_t { no_range_locks, no_key_locks, no_snapshots, none };  // of the clients

struct IsolationModel {
  ClusterRun& run;
  Flaw flaw;
  bool in_order;  // transactions lock only by key, ascending
  std::uint64_t window;
  std::uint64_t first_key = 1;       // of those in use
  std::set<std::uint64_t> doomed{};  // somebody has tried to delete them, so nobody inserts them
  std::vector<PredicateTxn> history{};
  std::map<Error, std::uint64_t> errors{};

  std::size_t begin() {
    history.push_back({.began = run.world.now()});
    return history.size() - 1;
  }
  sim::Writers writers_in(Bytes image) const {
    const std::string data = run.table.data_of(image);
    sim::Writers writers;
    for (Reader in(data); in.left() > 0;) writers.push_back(in.u32());
    return writers;
  }
};

// One transaction at a time. Its reads come first; each write follows a read of its row under an exclusive lock.
class IsolatedSession : public sim::Actor {
 public:
  IsolatedSession(IsolationModel& model, std::uint64_t seed) : model_(model), table_(model.run.table), prng_(seed) {}
  bool is_idle() const { return handle_ == client::kNoHandle; }

  Time act(Time now, client::ClientMachine& m) override {
    if (!m.catalog() || !m.catalog()->table(table_.id())) return m.refresh(), now + 10 * kMillisecond;
    if (is_idle() && (model_.run.quiet || now < next_)) return model_.run.quiet ? kNever : next_;
    if (is_idle()) begin(m);
    if (state_ == State::reading) collect(now, m);
    if (state_ == State::thinking && now >= next_) next_step(now, m);
    return state_ == State::requesting ? kNever : state_ == State::reading ? now + kMillisecond : std::max(now, next_);
  }

  void answered(Time now, const client::RequestResult& r, client::ClientMachine& m) override {
    if (r.error != Error::ok) model_.errors[r.error]++;
    if (r.error == Error::deadlock && model_.in_order) model_.run.world.fail("a victim without a deadlock");
    if (std::exchange(awaiting_, false) && r.state == wire::TxnState::open) return think(now);
    const bool is_batch = !steps_.empty() && !steps_.front().batch.empty();
    if (is_batch && (r.error == Error::row_exists || r.error == Error::no_such_row))
      model_.run.world.fail("a write of a batch is lost or doubled");
    if (r.state != wire::TxnState::open) return end(now, m, r.state);
    if (is_batch && !writing_) return finish_batch(r, m);
    Error error = Error::ok;
    Bytes result;
    client::ResultReader(r).next(&error, &result);
    const Step& step = steps_.front();
    if (std::exchange(releasing_, false)) return lock_range(m, 0);
    if (const std::uint8_t flags = std::exchange(with_rows_, 0)) return take_locked_rows(now, m, flags, error, result);
    if (error == Error::range_yielded) {
      range_.begin_at = static_cast<FragmentId>(Reader(result).u64());
      releasing_ = true;
      return lock_range(m, wire::RangeLock::kRelease);
    }
    if (error == Error::lock_wait_timeout || std::exchange(writing_, false)) return step_done(now);
    if (!step.read.key) return scan(m, 0);
    note(locking_, result.empty() ? std::vector<std::string>() : std::vector{std::string(result)});
    step.writes ? write(now, m, result) : step_done(now);
  }

  void lost() override {
    handle_ = client::kNoHandle;
    snapshot_ = 0;
    scan_.reset();
    read_.reset();
  }

 private:
  enum class State : std::uint8_t { thinking, requesting, reading };
  struct Step {
    PredicateTxn::Read read;
    Op lock = Op::read;
    bool writes = false;
    std::vector<std::uint64_t> batch{};  // keys that one request locks, ascending
  };

  void add_batch() {
    Step step{{}, prng_.chance(0.6) ? Op::read_exclusive : Op::read_shared};
    for (std::uint64_t key = prng_.between(2, model_.window); key-- > 0;) {
      if (prng_.chance(0.5)) step.batch.insert(step.batch.begin(), model_.first_key + key);
    }
    if (step.batch.empty()) return;
    if (model_.in_order) std::erase_if(steps_, [&](const Step& s) { return s.read.key <= step.batch.back(); });
    steps_.insert(model_.in_order ? steps_.begin() : std::ranges::find_if(steps_, &Step::writes), std::move(step));
  }

  // A row that only this transaction uses, and removes again.
  std::uint64_t scratch_key(std::size_t place) const { return 2 * kGrave + locking_ * model_.window + place; }

  void lock_batch(client::ClientMachine& m) {
    const Step& step = steps_.front();
    for (std::size_t i = 0; i < step.batch.size(); i++) {
      const std::string key = table_.key(step.batch[i]);
      m.add(handle_, step.lock, table_.id(), table_.hash(key), key, {}, wire::kFailsAlone | wire::kAbsent);
      table_.put(m, handle_, Op::insert, scratch_key(i), kGrave, {});
    }
    m.send(handle_, 0);
  }

  // It unlocks some of the keys, and relies on the others.
  void finish_batch(const client::RequestResult& r, client::ClientMachine& m) {
    Step& step = steps_.front();
    client::ResultReader results(r);
    for (std::size_t i = 0; i < step.batch.size(); i++) {
      Error locked = Error::ok, inserted = Error::ok;
      Bytes image, nothing;
      NDB_CHECK(results.next(&locked, &image));
      NDB_CHECK(results.next(&inserted, &nothing));
      table_.add(m, handle_, Op::remove, scratch_key(i));
      if (locked == Error::lock_wait_timeout) continue;
      if (prng_.chance(0.5)) {
        const std::string key = table_.key(step.batch[i]);
        m.add(handle_, step.lock, table_.id(), table_.hash(key), key, {}, wire::kUnlock);
        continue;
      }
      step.read.key = step.batch[i];
      note(locking_, image.empty() ? std::vector<std::string>() : std::vector{std::string(image)});
    }
    writing_ = true;
    m.send(handle_, 0);
  }

  Step draw_step(bool writes) {
    Step step{{}, writes || prng_.chance(0.2) ? Op::read_exclusive : Op::read, writes};
    if (step.lock == Op::read && level_ == Isolation::serializable) step.lock = Op::read_shared;
    const bool may_be_range = step.lock == Op::read || (level_ >= Isolation::repeatable_read && !model_.in_order);
    if (writes || !may_be_range || prng_.chance(0.4)) {
      step.read.key = model_.first_key + prng_.below(model_.window);
    } else if (prng_.chance(0.85)) {
      step.read.low = prng_.below(kValuesMax);
      step.read.high = step.read.low + prng_.below(kValuesMax / 2);
    }
    return step;
  }

  void begin(client::ClientMachine& m) {
    level_ = static_cast<Isolation>(prng_.between(1, 3));
    steps_.clear();
    for (std::uint64_t n = prng_.below(4); n > 0; n--) steps_.push_back(draw_step(false));
    for (std::uint64_t n = prng_.below(3); n > 0; n--) steps_.push_back(draw_step(true));
    std::set<std::uint64_t> keys;
    std::erase_if(steps_, [&](const Step& s) {
      return (s.writes || model_.in_order) && s.read.key && !keys.insert(*s.read.key).second;
    });
    if (model_.in_order) std::ranges::sort(steps_, {}, [](const Step& s) { return s.read.key; });
    if (prng_.chance(0.25)) add_batch();
    handle_ = m.open();
    m.set_lock_wait(handle_, prng_.chance(0.3) ? static_cast<Time>(prng_.below(50)) * kMillisecond : kEndless);
    locking_ = model_.begin();
    state_ = State::thinking;
    releasing_ = writing_ = awaiting_ = false;
    with_rows_ = 0;
  }

  void step_done(Time now) {
    steps_.pop_front();
    think(now);
  }

  // It must leave no lock behind, and no wait that the detector of deadlocks cannot see.
  void await_writers(client::ClientMachine& m) {
    constexpr std::uint8_t kAwaits = wire::RangeLock::kAwaitsWriters;
    awaiting_ = true;
    range_ = {};
    const bool waits = prng_.chance(0.6);
    send_range(m, waits ? kAwaits : kAwaits | wire::RangeLock::kUntilConflict, Op::read_shared, waits);
  }

  void think(Time now) {
    state_ = State::thinking;
    next_ = now + static_cast<Time>(prng_.below(prng_.chance(0.003) ? 1'500'000 : 4000)) * kMicrosecond;
  }

  void next_step(Time now, client::ClientMachine& m) {
    if (steps_.empty() && m.requests(handle_) == 0) return end(now, m, wire::TxnState::committed);
    state_ = State::requesting;
    if (steps_.empty()) return m.send(handle_, prng_.chance(0.05) ? wire::kAbort : wire::kCommit);
    const Step& step = steps_.front();
    const bool may_await = !model_.in_order;
    if (may_await && prng_.chance(0.1)) {
      await_writers(m);
    } else if (!step.batch.empty()) {
      lock_batch(m);
    } else if (step.lock == Op::read) {
      if (level_ == Isolation::read_committed) close_snapshot(m);
      state_ = State::reading;
      if (snapshot_ != 0) return;
      snapshot_ = prng_.chance(0.7) ? m.snapshots().propose() : m.snapshots().open();
      reading_ = model_.begin();
      collect(now, m);
    } else if (step.read.key) {
      const std::string key = table_.key(*step.read.key);
      const bool locks_key = level_ >= Isolation::repeatable_read && (step.writes || model_.flaw != Flaw::no_key_locks);
      m.add(handle_, step.lock, table_.id(), table_.hash(key), key, {},
            wire::kFailsAlone | (locks_key ? wire::kAbsent : 0));
      m.send(handle_, 0);
    } else if (model_.flaw == Flaw::no_range_locks) {
      scan(m, 0);
    } else {
      range_ = {};
      yields_ = 0;
      if (step.read.high != UINT64_MAX) with_rows_ = kWaysToLock[prng_.below(std::size(kWaysToLock))];
      lock_range(m, with_rows_);
    }
  }

  // Without its gaps, a range counts as reads of its rows.
  void take_locked_rows(Time now, client::ClientMachine& m, std::uint8_t flags, Error error, Bytes result) {
    if (error != Error::ok) return lock_range(m, 0);
    std::vector<std::string> images;
    if (!wire::read_rows_of_range(result, [&](const wire::RowOfRange& row) { images.emplace_back(row.image); }))
      return scan(m, 0);
    if ((flags & wire::RangeLock::kOnlyRows) == 0) return note(locking_, images), step_done(now);
    for (const std::string& image : images) {
      steps_.front().read = {.key = table_.id_of(image)};
      note(locking_, {image});
    }
    step_done(now);
  }

  std::optional<client::RangeOptions> range_of(const client::ClientMachine& m) const {
    const PredicateTxn::Read& read = steps_.front().read;
    if (read.high == UINT64_MAX) return std::nullopt;
    const meta::Table& t = *m.catalog()->table(table_.id());
    const store::RowShape shape = *store::RowShape::make(t);
    const store::SortOrder order(t.ordered.at(0), shape);
    client::RangeOptions range{.index = order.id(), .first = {}, .last = {}};
    order.append(0, store::Value::of_uint(read.low), &range.first);
    order.append(0, store::Value::of_uint(read.high), &range.last);
    return range;
  }

  void lock_range(client::ClientMachine& m, std::uint8_t flags) {
    send_range(m, flags, steps_.front().lock, with_rows_ == 0);
  }

  void send_range(client::ClientMachine& m, std::uint8_t flags, Op lock, bool waits) {
    const client::RangeOptions range = range_of(m).value_or(client::RangeOptions{});
    if (flags != wire::RangeLock::kRelease) range_.serial = ++serials_;
    range_.index = range.index;
    range_.first_bytes = static_cast<std::uint16_t>(range.first.size());
    range_.last_bytes = static_cast<std::uint16_t>(range.last.size());
    range_.flags = flags | wire::RangeLock::kBehindLast;
    if (flags == 0 && yields_++ < 3) range_.flags |= wire::RangeLock::kMayYield;
    Writer payload;
    payload.put(range_);
    payload.raw(range.first + range.last);
    m.add(handle_, lock, table_.id(), 0, {}, payload.view(),
          wire::kRange | (waits ? wire::kFailsAlone : wire::kNoWait));
    m.send(handle_, 0);
  }

  void scan(client::ClientMachine& m, std::uint64_t snapshot) {
    client::ScanOptions options{.range = range_of(m), .snapshot = snapshot};
    if (const auto key = steps_.front().read.key)
      options.filter = store::FilterWriter().compare(0, store::Compare::eq, store::Value::of_uint(*key)).view();
    scan_ = m.scans().open(table_.id(), options);
    found_.clear();
    state_ = State::reading;
  }

  // Begins the read as early as possible, and again if the snapshot's moment turns out to be another.
  void follow_snapshot(client::ClientMachine& m) {
    client::Snapshots& all = m.snapshots();
    const bool is_readable = all.is_proposed(snapshot_) || !(all.opening(snapshot_) || all.failure(snapshot_));
    const std::uint64_t number = is_readable ? all.number(snapshot_) : 0;
    if (std::exchange(read_in_, number) != number) {
      if (const auto scan = std::exchange(scan_, {})) m.scans().close(*scan);
      if (const auto read = std::exchange(read_, {})) all.cancel(*read);
    }
    if (number == 0 || scan_ || read_) return;
    if (model_.flaw == Flaw::no_snapshots) return scan(m, 0);
    const std::optional<std::uint64_t> id = steps_.front().read.key;
    if (!id) return scan(m, number);
    const std::string key = table_.key(*id);
    read_ = all.read(snapshot_, table_.id(), {{table_.hash(key), key}});
  }

  // Of a read in the snapshot, or of a scan behind a range lock.
  void collect(Time now, client::ClientMachine& m) {
    const Step& step = steps_.front();
    if (step.lock == Op::read) {
      follow_snapshot(m);
      if (m.snapshots().opening(snapshot_)) return;
      if (const Failure& f = m.snapshots().failure(snapshot_)) return fail(now, m, f.error);
      if (model_.history[reading_].ended == kNever) model_.history[reading_].ended = model_.run.world.now();
      model_.history[reading_].outcome = PredicateTxn::Outcome::committed;
    }
    if (read_) {
      if (!m.snapshots().answered(*read_)) return;
      const auto images = m.snapshots().take(*read_);
      read_.reset();
      if (!images) return fail(now, m, images.error());
      found_ = *images;
      std::erase(found_, "");
    } else if (const std::optional<Error> e = take_rows(m.scans()); e != Error::ok) {
      return e ? fail(now, m, *e) : void();
    }
    note(step.lock == Op::read ? reading_ : locking_, found_);
    step_done(now);
  }

  std::optional<Error> take_rows(client::Scans& scans) {
    const client::ScanHandle scan = scan_.value_or(client::kNoScan);
    Bytes batch;
    for (std::uint32_t rows = 0; scans.batch(scan, &batch, &rows); scans.drop(scan)) {
      for (Reader in(batch); in.left() > 0;) found_.emplace_back(in.bytes32());
    }
    if (scans.state(scan) == client::ScanState::running) return std::nullopt;
    const Error e = scans.state(scan) == client::ScanState::failed ? scans.error(scan) : Error::ok;
    scans.close(scan);
    scan_.reset();
    return e;
  }

  // Below repeatable_read, nothing keeps a key absent.
  void note(std::size_t txn, const std::vector<std::string>& images) {
    PredicateTxn::Read read = steps_.front().read;
    for (const std::string& image : images) {
      if (table_.id_of(image) < kGrave) read.rows[table_.id_of(image)] = model_.writers_in(image);
    }
    if (txn != locking_ || level_ >= Isolation::repeatable_read || !images.empty())
      model_.history[txn].reads.push_back(std::move(read));
  }

  void write(Time now, client::ClientMachine& m, Bytes old) {
    const std::uint64_t key = steps_.front().read.key.value_or(0);
    if (old.empty() && (level_ < Isolation::repeatable_read || model_.doomed.contains(key))) return step_done(now);
    Writer writers;
    if (!old.empty()) writers.raw(table_.data_of(old));
    writers.u32(static_cast<std::uint32_t>(locking_));
    const std::uint64_t value = (old.empty() ? 0 : table_.value_of(old)) + prng_.below(kValuesMax / 3);
    if (value > kValuesMax) {
      model_.doomed.insert(key);
      model_.history[locking_].writes[key] = std::nullopt;
      table_.add(m, handle_, Op::remove, key);
      table_.put(m, handle_, Op::insert, key + kGrave, kGrave, writers.view());
    } else {
      model_.history[locking_].writes[key] = value;
      table_.put(m, handle_, old.empty() ? Op::insert : Op::replace, key, value, writers.view());
    }
    while (model_.doomed.contains(model_.first_key)) model_.first_key++;
    writing_ = true;
    const bool commits = steps_.size() == 1 && prng_.chance(0.5);
    if (commits && model_.in_order && !old.empty() && value <= kValuesMax) m.vouch(handle_, 1);  // no range is locked
    m.send(handle_, commits ? wire::kCommit : 0);
  }

  void close_snapshot(client::ClientMachine& m) {
    if (snapshot_ != 0) m.snapshots().close(std::exchange(snapshot_, 0));
  }

  void fail(Time now, client::ClientMachine& m, Error e) {
    model_.errors[e]++;
    if (!is_temporary(e)) model_.run.world.fail("a read has failed for good: " + std::string(error_info(e).sentence));
    end(now, m, wire::TxnState::aborted);
  }

  void end(Time now, client::ClientMachine& m, wire::TxnState state) {
    PredicateTxn& x = model_.history[locking_];
    if (state == wire::TxnState::committed)
      x.outcome = PredicateTxn::Outcome::committed, x.ended = model_.run.world.now();
    if (state == wire::TxnState::aborted) x.outcome = PredicateTxn::Outcome::aborted;
    close_snapshot(m);
    m.release(std::exchange(handle_, client::kNoHandle));
    state_ = State::thinking;
    next_ = now + static_cast<Time>(1 + prng_.below(30)) * kMillisecond;
  }

  IsolationModel& model_;
  std::uint64_t read_in_ = 0;  // the number of the snapshot when its read began
  const TestTable& table_;
  Prng prng_;
  client::Handle handle_ = client::kNoHandle;
  Isolation level_ = Isolation::serializable;
  std::deque<Step> steps_;
  State state_ = State::thinking;
  Time next_ = 0;
  std::size_t locking_ = 0, reading_ = 0;  // places in the history: of the transaction, and of its snapshot
  client::SnapshotId snapshot_ = 0;
  std::optional<client::ScanHandle> scan_;
  std::optional<client::ReadId> read_;
  std::vector<std::string> found_;
  wire::RangeLock range_;
  std::uint32_t serials_ = 0;
  int yields_ = 0;
  std::uint8_t with_rows_ = 0;  // the flags of the range under way, if it asks for its rows
  bool releasing_ = false, writing_ = false, awaiting_ = false;
};

Verdict run_isolation_with(std::uint64_t seed, Flaw flaw) {
  const bool moves = seed % 2 == 0;
  Prng drawn(seed);
  sim::ClusterSettings settings = moves ? growing_cluster(seed) : sim::ClusterSettings::draw(drawn);
  if (seed % 8 == 7) settings.groups = 9 / settings.replicas + 1;  // so that keepers have delegates
  ClusterRun run(seed, settings);
  run.orders_value = run.indexes_value = run.redefines_table = true;
  IsolationModel model{run, flaw, seed % 6 == 1, run.prng.between(4, 30)};
  Management management(run, seed % 4 == 0 ? Management::Kind::drain : Management::Kind::move);
  std::deque<IsolatedSession> sessions;
  if (run.begin()) {
    for (std::uint64_t n = run.prng.between(3, 8); n > 0; n--)
      run.world.start(run.cluster.add_client(sessions.emplace_back(model, run.prng.next()), kClientLimit, n != 3));
    if (moves) management.begin();
    run.world.run_for(static_cast<Time>(run.prng.below(1500)) * kMillisecond);
    run.faults(draw_length(run.prng));
    if (moves) management.end();
    run.calm([&] {
      return !management.busy() && !run.cluster.newest()->next_job_to_run() &&
             std::ranges::all_of(sessions, &IsolatedSession::is_idle);
    });
    std::map<std::uint64_t, sim::Writers> rows;
    for (const auto& [id, image] : run.scan_all()) {
      if (!rows.emplace(id % kGrave, model.writers_in(image)).second) run.world.fail("a deleted row is still there");
    }
    if (const std::string wrong = run.world.failed() ? "" : broken_history(model.history, rows); !wrong.empty())
      run.world.fail(wrong);
  }
  std::string note =
      fmt::format("{} transactions and snapshots, {} deletions", model.history.size(), model.doomed.size());
  for (const auto& [error, count] : model.errors) note += fmt::format(", {} {}", count, error_info(error).name);
  return run.verdict(note);
}

}  // namespace

Verdict run_isolation(std::uint64_t seed) { return run_isolation_with(seed, Flaw::none); }

Verdict run_planted(std::uint64_t seed) {
  const auto flaw = static_cast<Flaw>(seed % 3);
  return expect_flaw(seed, "transaction", [flaw](std::uint64_t own) { return run_isolation_with(own, flaw); });
}

}  // namespace ndb::simtest
