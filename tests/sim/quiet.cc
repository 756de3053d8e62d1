// The workload `quiet`: clients keep leased rows (client/reads/leased_rows.h), while one writer now and then gives
// some rows its next number, nodes fail and rows move. Laws:
//   * a read is no older than any commit that was acknowledged, or any read that had ended, before it began
//   * rows that change together have the same number in a snapshot
// In `planted_quiet`, the readers' clocks are so slow that they outstay their leases.
#include "base/text.h"
#include "blocking_thread.h"
#include "client/reads/snapshot.h"
#include "management.h"

namespace ndb::simtest {
namespace {

constexpr std::uint64_t kLoneRow = 4;  // the rows before it change together
constexpr const char* kStaleRead = "has gone back in time";

struct QuietTable {
  ClusterRun& run;
  std::array<std::uint64_t, 2> known{};
  std::uint64_t writes = 0, reads = 0, leased_reads = 0;

  // The highest number of an acknowledged commit, or of a read that has ended.
  std::uint64_t least(std::uint64_t row) const { return known.at(row / kLoneRow); }
  void learn(std::uint64_t row, std::uint64_t number) { known.at(row / kLoneRow) = std::max(least(row), number); }
};

// Its transactions are one write, one request, or a request for each row with pauses in between.
class RareWriter : public sim::Actor {
 public:
  explicit RareWriter(QuietTable& model) : model_(model), table_(model.run.table), prng_(model.run.prng) {}
  bool is_idle() const { return handle_ == client::kNoHandle; }

  Time act(Time now, client::ClientMachine& m) override {
    if (!m.catalog() || !m.catalog()->table(table_.id())) return m.refresh(), now + 10 * kMillisecond;
    if (is_waiting_ || (is_idle() && model_.run.quiet)) return kNever;
    if (now < next_) return next_;
    if (is_idle()) begin(m);
    const bool commits = !goes_slowly_ || row_ == end_;
    for (const std::uint64_t end = commits ? end_ : row_ + 1; row_ < end; row_++)
      table_.put(m, handle_, wire::Op::write, row_, model_.writes);
    m.send(handle_, commits ? wire::kCommit : 0);
    is_waiting_ = true;
    return kNever;
  }

  // An unknown outcome could let an older number commit last.
  void answered(Time now, const client::RequestResult& r, client::ClientMachine& m) override {
    if (r.state == wire::TxnState::unknown) return m.ask_again(handle_);
    const bool goes_on = r.state == wire::TxnState::open;
    if (r.state == wire::TxnState::committed) model_.learn(end_ - 1, model_.writes);
    if (!goes_on) m.release(std::exchange(handle_, client::kNoHandle));
    is_waiting_ = false;
    next_ = now + static_cast<Time>(prng_.below(goes_on ? 80 : 200)) * kMillisecond;
  }
  void lost() override {
    handle_ = client::kNoHandle;
    is_waiting_ = false;
  }

 private:
  void begin(client::ClientMachine& m) {
    handle_ = m.open();
    model_.writes++;
    row_ = prng_.chance(0.3) ? kLoneRow : 0;
    end_ = std::max(row_ + 1, kLoneRow);
    goes_slowly_ = prng_.chance(0.3);
  }

  QuietTable& model_;
  const TestTable& table_;
  Prng& prng_;
  client::Handle handle_ = client::kNoHandle;
  std::uint64_t row_ = 0, end_ = 0;  // that it has yet to write
  bool goes_slowly_ = false, is_waiting_ = false;
  Time next_ = 0;
};

// It mostly reads one row, because only a busy reader asks for leases.
class LeasingReader {
 public:
  LeasingReader(QuietTable& model, Time slowness)
      : model_(model), run_(model.run), thread_(run_, 0, [this] { live(); }) {
    thread_.poll_every(kMillisecond);
    thread_.slow_clock_down(slowness);
    thread_.start();
  }

 private:
  void live() {
    const std::shared_ptr<client::Cluster> cluster = thread_.connect();
    cluster->cache_rows([] { return std::size_t{1} << 16; });
    for (;; thread_.yield()) {
      const Result<client::Table> table = run_.quiet ? Error::cancelled : cluster->known_table("t");
      if (!table) continue;
      if (run_.prng.chance(0.005)) favourite_ = run_.prng.below(kLoneRow + 1);
      const std::uint64_t before = cluster->counts().leased_reads;
      run_.prng.chance(0.97) ? read_one(*cluster, *table) : read_in_snapshot(*cluster, *table);
      model_.leased_reads += cluster->counts().leased_reads - before;
    }
  }

  void read_one(client::Cluster& cluster, const client::Table& table) {
    const std::uint64_t least = model_.least(favourite_);
    std::string image;
    const Result<bool> found = cluster.read_settled(table, run_.table.key(favourite_), &image);
    if (found) judge(favourite_, *found ? run_.table.value_of(image) : 0, least);
  }

  // Its reads alternate with others, whose rows may be newer.
  void read_in_snapshot(client::Cluster& cluster, const client::Table& table) {
    const std::uint64_t least = model_.least(0);
    Result<client::Snapshot> snapshot = cluster.snapshot();
    std::optional<std::uint64_t> first;
    for (std::uint64_t left = run_.prng.between(2, 40); snapshot && left > 0; left--, thread_.yield()) {
      const std::uint64_t row = run_.prng.chance(0.8) ? favourite_ % kLoneRow : run_.prng.below(kLoneRow);
      std::string image;
      const Result<bool> found = snapshot->read_key(table, run_.table.key(row), &image);
      if (!found) return;
      const std::uint64_t number = *found ? run_.table.value_of(image) : 0;
      if (number != first.value_or(number))
        run_.world.fail(fmt::format("a snapshot {}, or forward: it has {} and {}", kStaleRead, *first, number));
      first = number;
      judge(row, number, least);
      read_one(cluster, table);
    }
  }

  View last_restart() const { return client::last_restart(*run_.cluster.newest()); }
  void judge(std::uint64_t row, std::uint64_t number, std::uint64_t least) {
    if (last_restart() != first_restart_) return;  // it may have undone commits
    model_.reads++;
    if (number < least) run_.world.fail(fmt::format("a read {}, from {} to {}", kStaleRead, least, number));
    model_.learn(row, number);
  }

  QuietTable& model_;
  ClusterRun& run_;
  const View first_restart_ = last_restart();
  std::uint64_t favourite_ = 0;
  BlockingThread thread_;
};

Verdict run_with_clocks(std::uint64_t seed, Time slowness) {
  const bool moves = seed % 2 == 0;
  Prng drawn(seed);
  sim::ClusterSettings settings = moves ? growing_cluster(seed) : sim::ClusterSettings::draw(drawn);
  settings.slice_rows = 8;  // a fragment then counts as quiet much sooner
  settings.first_level = 0;
  ClusterRun run(seed, settings);
  run.redefines_table = true;
  QuietTable model{run};
  Management management(run, seed % 4 == 0 ? Management::Kind::drain : Management::Kind::move);
  RareWriter writer(model);
  std::deque<LeasingReader> readers;
  if (run.begin()) {
    run.world.start(run.cluster.add_client(writer, kClientLimit));
    for (int i = 0; i < 3; i++) readers.emplace_back(model, slowness);
    run.world.run_for(kSecond);
    if (moves) management.begin();
    run.faults(draw_length(run.prng));
    if (moves) management.end();
    run.calm([&] { return !management.busy() && !run.cluster.newest()->next_job_to_run() && writer.is_idle(); });
  }
  return run.verdict(fmt::format("{} writes; {} reads, {} leased", model.writes, model.reads, model.leased_reads));
}

}  // namespace

Verdict run_quiet(std::uint64_t seed) { return run_with_clocks(seed, 1); }

Verdict run_planted_quiet(std::uint64_t seed) {
  return expect_flaw(seed, kStaleRead, [](std::uint64_t s) { return run_with_clocks(s, 4); });
}

}  // namespace ndb::simtest
