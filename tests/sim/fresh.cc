// The workload `fresh` (I15): writers count upwards, each in two rows of its own. Witnesses learn a count in every way,
// and tell everybody. Readers take one snapshot after the other, so data nodes mostly name them without a round. Laws:
//   * a snapshot has each count that was acknowledged or told before it was requested, and all of its own client's
//   * it has the same count in both rows
//   * without faults, no read in a snapshot fails, however long that has been open
#include <array>

#include "cluster_run.h"
#include "management.h"

namespace ndb::simtest {
namespace {

constexpr std::uint64_t kCounters = 3;
using Counts = std::array<std::uint64_t, kCounters>;

struct Counting {
  ClusterRun& run;
  bool keeps_guesses = false;  // the planted flaw
  bool survives_all = false;   // the loss of all memory, so only what is durable can be told
  double haste = 0;            // the chance that a commit is not durable
  bool has_faults = false;
  Counts told{};
  std::uint64_t commits = 0, snapshots = 0, failures = 0;

  void tell(std::uint64_t counter, std::uint64_t count) {
    if (!survives_all) told[counter] = std::max(told[counter], count);
  }
  Time pause(Time most) const { return static_cast<Time>(run.prng.below(static_cast<std::uint64_t>(most))); }
  bool has_table(client::ClientMachine& m) const {
    if (m.catalog() && m.catalog()->table(run.table.id()) != nullptr) return true;
    return m.refresh(), false;
  }
};

class CountWriter : public sim::Actor {
 public:
  CountWriter(Counting& all, std::uint64_t counter) : all_(all), counter_(counter) {}
  bool is_idle() const { return handle_ == client::kNoHandle; }

  Time act(Time now, client::ClientMachine& m) override {
    if (!all_.has_table(m)) return now + 10 * kMillisecond;
    if (!is_idle() || all_.run.quiet) return kNever;
    if (now < next_) return next_;
    handle_ = m.open();
    for (const std::uint64_t id : {counter_, counter_ + kCounters})
      all_.run.table.add(m, handle_, wire::Op::read_exclusive, id);
    m.send(handle_, 0);
    return kNever;
  }

  // It counts on from what it has locked, because a commit with an unknown outcome may arrive late.
  void answered(Time now, const client::RequestResult& r, client::ClientMachine& m) override {
    if (r.state == wire::TxnState::open) return count_on(r, m);
    if (r.state == wire::TxnState::committed) {
      all_.told[counter_] = std::max(all_.told[counter_], count_);
      all_.commits++;
    }
    m.release(std::exchange(handle_, client::kNoHandle));
    next_ = now + all_.pause(20 * kMillisecond);
  }
  void lost() override { handle_ = client::kNoHandle; }

 private:
  void count_on(const client::RequestResult& r, client::ClientMachine& m) {
    const TestTable& t = all_.run.table;
    Error error = Error::ok;
    Bytes image;
    client::ResultReader(r).next(&error, &image);
    count_ = (error == Error::ok ? t.value_of(image) : 0) + 1;
    for (const std::uint64_t id : {counter_, counter_ + kCounters}) t.put(m, handle_, wire::Op::write, id, count_);
    m.send(handle_, all_.run.prng.chance(all_.haste) ? wire::kCommit : wire::kCommit | wire::kDurable);
  }

  Counting& all_;
  const std::uint64_t counter_;
  client::Handle handle_ = client::kNoHandle;
  std::uint64_t count_ = 0;
  Time next_ = 0;
};

// Some of its snapshots follow a read of its own, or come between the locking read and the end of a transaction.
class CountReader : public sim::Actor {
 public:
  explicit CountReader(Counting& all) : all_(all), table_(all.run.table), prng_(all.run.prng.next()) {}
  bool is_idle() const { return handle_ == client::kNoHandle && snapshot_ == 0; }

  Time act(Time now, client::ClientMachine& m) override {
    if (!all_.has_table(m)) return now + 10 * kMillisecond;
    if (snapshot_ != 0) return advance(now, m);
    if (!is_idle() || all_.run.quiet) return kNever;
    if (now < next_) return next_;
    prng_.chance(0.5) ? witness(m) : open(m);
    return kNever;
  }

  void answered(Time now, const client::RequestResult& r, client::ClientMachine& m) override {
    Error error = Error::ok;
    Bytes image;
    for (client::ResultReader results(r); r.error == Error::ok && results.next(&error, &image);) {
      if (error == Error::ok) seen_ = std::max(seen_, table_.value_of(image));
    }
    if (r.state == wire::TxnState::open) return prng_.chance(0.5) ? open(m) : end_transaction(m);
    if (r.error == Error::ok) all_.tell(counter_, seen_);
    m.release(std::exchange(handle_, client::kNoHandle));
    next_ = now + all_.pause(4 * kMillisecond);
  }
  void lost() override {
    handle_ = client::kNoHandle;
    snapshot_ = read_ = 0;
  }

 private:
  void witness(client::ClientMachine& m) {
    counter_ = prng_.below(kCounters);
    seen_ = 0;
    handle_ = m.open();
    const wire::Op op = prng_.chance(0.5) ? wire::Op::read : wire::Op::read_shared;
    table_.add(m, handle_, op, counter_);
    if (prng_.chance(0.3)) table_.add(m, handle_, op, counter_ + kCounters);
    m.send(handle_, op == wire::Op::read || prng_.chance(0.3) ? wire::kCommit : 0);
  }
  void end_transaction(client::ClientMachine& m) { m.send(handle_, prng_.chance(0.5) ? wire::kCommit : wire::kAbort); }

  void open(client::ClientMachine& m) {
    least_ = all_.told;
    if (handle_ != client::kNoHandle && !all_.survives_all) least_[counter_] = std::max(least_[counter_], seen_);
    const bool reads_early = prng_.chance(0.8);
    snapshot_ = reads_early ? m.snapshots().propose(true) : m.snapshots().open();
    lasts_until_ = 0;
    if (reads_early && m.snapshots().is_proposed(snapshot_)) read(m);
  }

  void read(client::ClientMachine& m) {
    std::vector<client::SnapshotKey> keys;
    const std::uint64_t first = prng_.below(2 * kCounters);
    for (std::uint64_t i = 0; i < 2 * kCounters; i++) {
      std::string key = table_.key((first + i) % (2 * kCounters));
      keys.push_back({table_.hash(key), key});
    }
    number_ = m.snapshots().number(snapshot_);
    read_ = m.snapshots().read(snapshot_, table_.id(), std::move(keys));
  }

  Time advance(Time now, client::ClientMachine& m) {
    client::Snapshots& snapshots = m.snapshots();
    if (snapshots.opening(snapshot_)) return snapshots.insist(snapshot_), kNever;
    if (snapshots.failure(snapshot_)) return close(now, m, snapshots.failure(snapshot_).error);
    if (read_ != 0 && number_ != snapshots.number(snapshot_) && !all_.keeps_guesses)
      snapshots.cancel(std::exchange(read_, 0));
    if (read_ == 0 && now < lasts_until_) return lasts_until_;
    if (read_ == 0) read(m);
    if (!snapshots.answered(read_)) return kNever;
    const auto images = snapshots.take(std::exchange(read_, 0));
    if (images) judge(*images);
    if (!images || lasts_until_ != 0 || handle_ != client::kNoHandle || !prng_.chance(0.005))
      return close(now, m, images.error());
    return lasts_until_ = now + all_.pause(1500 * kMillisecond);
  }

  Time close(Time now, client::ClientMachine& m, Error error) {
    (error == Error::ok ? all_.snapshots : all_.failures)++;
    if (error != Error::ok && !all_.keeps_guesses && (!all_.has_faults || !is_temporary(error)))
      all_.run.world.fail(fmt::format("a snapshot has failed: {}", error_info(error).sentence));
    if (read_ != 0) m.snapshots().cancel(std::exchange(read_, 0));
    m.snapshots().close(std::exchange(snapshot_, 0));
    if (handle_ != client::kNoHandle) end_transaction(m);
    return next_ = now + 1 + all_.pause(prng_.chance(0.002) ? kSecond : 4 * kMillisecond);
  }

  void judge(const std::vector<std::string>& images) {
    std::array<std::uint64_t, 2 * kCounters> found{};
    for (const std::string& image : images) {
      if (!image.empty()) found[table_.id_of(image)] = table_.value_of(image);
    }
    for (std::uint64_t c = 0; c < kCounters; c++) {
      if (found[c] != found[c + kCounters])
        all_.run.world.fail(fmt::format("a snapshot has both {} and {}", found[c], found[c + kCounters]));
      if (found[c] < least_[c])
        all_.run.world.fail(fmt::format("a snapshot is stale: it has {}, but {} was known", found[c], least_[c]));
      if (lasts_until_ != 0 && found[c] != least_[c]) all_.run.world.fail("a snapshot has changed");
      all_.tell(c, least_[c] = found[c]);
    }
  }

  Counting& all_;
  const TestTable& table_;
  Prng prng_;
  Time next_ = 0, lasts_until_ = 0;
  client::Handle handle_ = client::kNoHandle;
  std::uint64_t counter_ = 0, seen_ = 0;  // by that transaction
  client::SnapshotId snapshot_ = 0;
  client::ReadId read_ = 0;
  std::uint64_t number_ = 0;  // of the moment of that read
  Counts least_{};
};

sim::ClusterSettings settings_of_fresh(std::uint64_t seed) {
  Prng drawn(seed);
  if (seed % 4 == 0) return growing_cluster(seed);
  sim::ClusterSettings settings = sim::ClusterSettings::draw(drawn);
  if (seed % 3 == 0) settings.groups = 5 / settings.replicas + 1;  // they need a hub
  if (seed % 10 == 5) settings.first_level = meta::kOldestServedLevel;
  return settings;
}

Verdict run_fresh_with(std::uint64_t seed, bool keeps_guesses) {
  ClusterRun run(seed, settings_of_fresh(seed));
  Counting all{run, keeps_guesses};
  all.survives_all = seed % 8 == 3 && !run.cluster.settings().diskless;
  all.haste = all.survives_all ? 0 : std::array{0.0, 0.0, 0.003, 0.01, 0.5}[run.prng.below(5)];
  Management management(run, seed % 8 == 0 ? Management::Kind::drain : Management::Kind::move);
  std::deque<CountWriter> writers;
  std::deque<CountReader> readers;
  if (run.begin()) {
    for (std::uint64_t i = 0; i < kCounters; i++) {
      run.world.start(run.cluster.add_client(writers.emplace_back(all, i), kClientLimit));
      run.world.start(run.cluster.add_client(readers.emplace_back(all), kClientLimit));
    }
    // Reads of data files fail now and then, and small slices come with little room for old versions.
    all.has_faults = run.cluster.settings().disk_tables || run.cluster.settings().slice_rows < limits::kSliceRowsMin;
    run.world.run_for(2 * kSecond);
    all.has_faults = true;
    if (seed % 4 == 0) management.begin();
    if (run.cluster.settings().first_level != 0) run.cluster.op().order({"ndb upgrade", {}, {}, true, {}, {}});
    run.faults(draw_length(run.prng),
               all.survives_all ? run.cluster.ruthless_options() : run.cluster.nemesis_options());
    management.end();
    run.calm([&] {
      return !management.busy() && !run.cluster.newest()->next_job_to_run() &&
             std::ranges::all_of(writers, &CountWriter::is_idle) && std::ranges::all_of(readers, &CountReader::is_idle);
    });
  }
  return run.verdict(fmt::format("{} commits; {} snapshots, {} failed", all.commits, all.snapshots, all.failures));
}

}  // namespace

Verdict run_fresh(std::uint64_t seed) { return run_fresh_with(seed, false); }

Verdict run_planted_fresh(std::uint64_t seed) {
  return expect_flaw(seed, "is stale", [](std::uint64_t own) { return run_fresh_with(own, true); });
}

}  // namespace ndb::simtest
