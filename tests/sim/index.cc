// The workload `index`: rows come, change and go, while ordered indexes are made and dropped, columns are added, node
// groups are made and tables are spread over them. A client reads ranges of whatever indexes there are, slowly, so that
// nodes die and rows move in the middle. Law (I9): a range gives its rows in order, and each row that is in it all the
// while exactly once. In the quiet, every replica has every index whole, and a range gives what sorting all rows gives.
#include <algorithm>

#include "keeper.h"
#include "management.h"
#include "snapshot_reader.h"

namespace ndb::simtest {
namespace {

// A range of an index, drawn at random, and the rows that it has given so far.
class Range {
 public:
  Range(const meta::Table& t, const meta::OrderedIndex& index, Prng& prng, std::uint64_t values)
      : shape_(*store::RowShape::make(t)), order_(index, shape_) {
    asked_.index = index.id;
    asked_.descending = prng.chance(0.5);
    if (prng.chance(0.8)) asked_.first = place(index, prng, values);
    if (prng.chance(0.8)) asked_.last = place(index, prng, values);
    if (asked_.first > asked_.last && !asked_.last.empty() && prng.chance(0.95)) std::swap(asked_.first, asked_.last);
    asked_.behind_first = !asked_.first.empty() && prng.chance(0.5);
    asked_.behind_last = asked_.last.empty() || prng.chance(0.5);
    if (prng.chance(0.3)) asked_.wanted = static_cast<std::uint32_t>(prng.below(50));
  }
  // Narrows it to the rows that are equal to this one in the first columns.
  void equal_to(Bytes image, Prng& prng) {
    store::SortBuffer buffer;
    asked_.first = asked_.last = order_.beginning(image, prng.between(1, order_.columns()), buffer);
    asked_.behind_first = false;
    asked_.behind_last = true;
  }
  const client::RangeOptions& asked() const { return asked_; }
  std::string key(Bytes image) const {
    store::SortBuffer buffer;
    return std::string(order_.sort_key(image, buffer));
  }
  bool has(Bytes key) const {
    const store::SortPlace first{asked_.first, asked_.behind_first}, last{asked_.last, asked_.behind_last};
    return !first.follows(key) && last.follows(key);
  }
  // Takes over a batch. Empty, or what is wrong with it.
  std::string take(Bytes batch, std::uint32_t count) {
    Reader r(batch);
    for (std::uint32_t i = 0; i < count; i++) {
      const Bytes image = r.bytes32();
      std::string key = this->key(image);
      if (!has(key)) return "a row that lies outside of it";
      if (!rows_.empty() && (asked_.descending ? key >= rows_.back().first : key <= rows_.back().first))
        return "a row out of order, or twice";
      rows_.emplace_back(std::move(key), image);
    }
    return {};
  }
  // Sort keys and images, in the order of the index.
  std::vector<std::pair<std::string, std::string>> rows() const {
    auto sorted = rows_;
    if (asked_.descending) std::reverse(sorted.begin(), sorted.end());
    return sorted;
  }

 private:
  std::string place(const meta::OrderedIndex& index, Prng& prng, std::uint64_t values) const {
    std::string key;
    if (shape_.column(index.parts[0].column).collator != nullptr) {
      order_.append(0, store::Value::of_bytes("E" + std::to_string(prng.below(400))), &key);
      return key;
    }
    const store::Value number = store::Value::of_uint(prng.below(index.parts[0].column < 3 ? values : 25));
    order_.append(0, order_.nullable(0) && prng.chance(0.1) ? store::Value::null() : number, &key);
    return key;
  }

  store::RowShape shape_;
  store::SortOrder order_;
  client::RangeOptions asked_;
  std::vector<std::pair<std::string, std::string>> rows_;
};

// Reads ranges, one after the other.
class RangeReader : public sim::Actor {
 public:
  RangeReader(ClusterRun& run, std::uint64_t seed) : run_(run), prng_(seed) {}
  std::uint64_t ranges = 0;
  void lost() override { scan_ = client::kNoScan; }
  void answered(Time, const client::RequestResult&, client::ClientMachine&) override {}

 protected:
  // REQUIRES: none is being read. False: there is no index to use now, or no place for a scan.
  bool begin(client::ClientMachine& m, const meta::OrderedIndex& index, std::uint64_t values) {
    range_ = std::make_unique<Range>(*m.catalog()->table(run_.table.id()), index, prng_, values);
    if (index.global && !steady_.empty() && prng_.chance(0.8))
      range_->equal_to(steady_[prng_.below(steady_.size())], prng_);
    client::ScanOptions o;
    o.range = range_->asked();
    if (prng_.chance(0.5)) o.batch_rows = static_cast<std::uint16_t>(1 + prng_.below(40));
    scan_ = m.scans().open(run_.table.id(), o);
    return scan_ != client::kNoScan;
  }
  // Takes a batch, if there is one. True: the range has been read to its end, and is right so far.
  bool read(client::ClientMachine& m) {
    Bytes bytes;
    std::uint32_t count = 0;
    if (m.scans().batch(scan_, &bytes, &count)) {
      if (const std::string wrong = range_->take(bytes, count); !wrong.empty())
        run_.world.fail("a range of an ordered index gave " + wrong);
      m.scans().drop(scan_);
      return false;
    }
    const client::ScanState s = m.scans().state(scan_);
    if (s == client::ScanState::running) return false;
    m.scans().close(scan_);
    scan_ = client::kNoScan;
    if (s == client::ScanState::finished) ranges++;
    return s == client::ScanState::finished;
  }

  ClusterRun& run_;
  Prng prng_;
  std::unique_ptr<Range> range_;
  std::vector<std::string> steady_;  // images of rows that nobody changes
  client::ScanHandle scan_ = client::kNoScan;
};

// Writes rows that nobody changes, in the newest shape of the table, and looks for them in ranges during the faults.
class SlowReader : public RangeReader {
 public:
  SlowReader(Rows& rows, std::uint64_t seed) : RangeReader(rows.run, seed), all_(rows) {}

  Time act(Time now, client::ClientMachine& m) override {
    if (!m.catalog() || !m.catalog()->table(run_.table.id())) return now + 10 * kMillisecond;
    if (run_.quiet) {
      if (scan_ != client::kNoScan) m.scans().close(scan_);
      scan_ = client::kNoScan;
      return kNever;
    }
    if (steady_.size() < kRows && !writing_ && prng_.chance(steady_.size() < kRows / 2 ? 1 : 0.1)) write(m);
    if (scan_ == client::kNoScan) {
      std::vector<meta::OrderedIndex> ready;
      for (const meta::OrderedIndex& i : m.catalog()->table(run_.table.id())->ordered) {
        if (!i.ready) continue;
        ready.push_back(i);
        if (ranges % 3 == 2)
          ready.back().id &= ~meta::OrderedIndex::kByKey;  // as a client from before a conversion asks
      }
      if (!ready.empty() && begin(m, ready[prng_.below(ready.size())], all_.next_value + 1)) before_ = steady_;
    } else if (read(m)) {
      judge();
    }
    return now + static_cast<Time>(prng_.below(prng_.chance(0.1) ? 500 : 40)) * kMillisecond;
  }

  void answered(Time, const client::RequestResult& r, client::ClientMachine& m) override {
    if (r.state == wire::TxnState::committed) {
      for (const auto& [id, image] : next_) {
        all_.may_be[id] = {run_.table.value_of(image)};
        steady_.push_back(image);
      }
      next_.clear();
    }
    m.release(r.handle);
    writing_ = false;
  }
  void lost() override {
    RangeReader::lost();
    writing_ = false;
  }
  bool is_idle() const { return !writing_; }

 private:
  static constexpr std::uint64_t kFirst = 3'000'000, kRows = 150;

  void write(client::ClientMachine& m) {
    const client::Handle h = m.open(0);
    if (h == client::kNoHandle) return;
    const auto shape = store::RowShape::make(*m.catalog()->table(run_.table.id()));
    for (std::uint64_t i = next_.size(); i < 10; i++) {
      const std::uint64_t id = kFirst + steady_.size() + i;
      std::vector<store::Value> values{store::Value::of_uint(id),
                                       store::Value::of_uint(1 + prng_.below(all_.next_value + 10)),
                                       store::Value::of_bytes("steady")};
      const std::string name = run_.table.has_names() ? run_.table.name(id) : "";
      if (run_.table.has_names()) values.push_back(store::Value::of_bytes(name));
      while (values.size() < shape->columns()) values.push_back(store::Value::of_uint(prng_.below(20)));
      Writer w;
      NDB_CHECK(shape->encode(values, w) == Error::ok);
      next_.emplace_back(id, w.view());
      all_.may_be[id].insert({kAbsent, values[1].u});
    }
    for (const auto& [id, image] : next_) {
      const std::string key = run_.table.key(id);
      m.add(h, wire::Op::write, run_.table.id(), run_.table.hash(key), key, image);
    }
    writing_ = true;
    m.send(h, static_cast<std::uint8_t>(wire::kCommit | (all_.durable ? wire::kDurable : 0)));
  }

  void judge() {
    const auto rows = range_->rows();
    for (const std::string& image : before_) {
      const std::string key = range_->key(image);
      if (range_->has(key) && !std::binary_search(rows.begin(), rows.end(), std::pair(key, image)))
        return run_.world.fail("a range has missed row " + std::to_string(run_.table.id_of(image)));
    }
  }

  Rows& all_;
  std::vector<std::string> before_;                          // the steady rows when the range began
  std::vector<std::pair<std::uint64_t, std::string>> next_;  // being written
  bool writing_ = false;
};

// In the quiet: several ranges of every index.
class FinalReader : public RangeReader {
 public:
  FinalReader(ClusterRun& run, const std::map<std::uint64_t, std::string>& rows, std::uint64_t values)
      : RangeReader(run, run.prng.next()), all_(rows), values_(values) {
    for (const auto& [id, image] : rows) steady_.push_back(image);
  }
  bool done = false;

  Time act(Time now, client::ClientMachine& m) override {
    if (!m.catalog() || !m.catalog()->table(run_.table.id())) return now + 10 * kMillisecond;
    const std::vector<meta::OrderedIndex>& indexes = m.catalog()->table(run_.table.id())->ordered;
    done = done || next_ == kRanges * indexes.size();
    if (done) return kNever;
    if (scan_ == client::kNoScan)
      begin(m, indexes[next_ / kRanges], values_);
    else if (read(m))
      compare(), next_++;
    return now + 2 * kMillisecond;
  }

 private:
  static constexpr std::size_t kRanges = 5;
  void compare() {
    std::vector<std::pair<std::string, std::string>> expected;
    for (const auto& [id, image] : all_) {
      std::string key = range_->key(image);
      if (range_->has(key)) expected.emplace_back(std::move(key), image);
    }
    std::sort(expected.begin(), expected.end());
    const auto found = range_->rows();
    if (found != expected) {
      run_.world.fail("in the quiet a range gave " + std::to_string(found.size()) + " rows, " +
                      std::to_string(expected.size()) + " are in it");
    }
  }

  const std::map<std::uint64_t, std::string>& all_;
  std::uint64_t values_;
  std::size_t next_ = 0;
};

void add_global_index(ClusterRun& run) {
  meta::Table t = *run.cluster.newest()->table("t");
  t.ordered.push_back({.name = "i0", .parts = {{1}}, .global = true});
  const bool key_leaves_room = t.columns[t.primary_key.back()].length <= limits::kIndexBytesMax - 16;
  const text::Answer answer = run.ask("ndb redefine table", {}, definition_json(t));
  if (answer.ok() != key_leaves_room) run.world.fail("the answer to a global index: " + answer.value("result"));
}

void check_ranges(ClusterRun& run, const Rows& rows) {
  const auto all = run.scan_all();
  if (run.world.failed()) return;
  FinalReader reader(run, all, rows.next_value + 1);
  const sim::ProcessId p = run.cluster.add_client(reader, kClientLimit);
  run.world.start(p);
  if (!run.world.run_until([&] { return reader.done; }, kRecoveryLimit))
    run.world.fail("a range does not end in the quiet");
  run.world.kill(p, false);
}

}  // namespace

Verdict run_index(std::uint64_t seed) {
  sim::ClusterSettings settings = growing_cluster(seed);
  const bool is_old = seed % 3 == 0;  // it is upgraded and converted under faults
  if (is_old) settings.first_level = meta::kOldestServedLevel;
  ClusterRun run(seed, settings);
  Rows rows(run);
  rows.detours = true;
  Management management(run, Management::Kind::index);
  run.indexes_value = run.redefines_table = true;
  std::vector<std::unique_ptr<Keeper>> keepers;
  SlowReader reader(rows, seed);
  const auto all_ready = [&run] {
    if (run.cluster.newest()->table("t")->ties == meta::Ties::converting) return false;
    const std::vector<meta::OrderedIndex>& indexes = run.cluster.newest()->table("t")->ordered;
    return std::all_of(indexes.begin(), indexes.end(), [](const meta::OrderedIndex& i) { return i.ready; });
  };
  std::unique_ptr<SnapshotReader> snapshots;
  const bool has_old_indexes = is_old && !run.cluster.settings().diskless;
  if (run.begin() && (!has_old_indexes || run.cluster.give_old_indexes("t", kRecoveryLimit))) {
    if (seed % 2 == 0) add_global_index(run);
    const std::uint64_t n = run.prng.between(1, 4), ids = run.prng.between(5, 600);
    const Time pause = static_cast<Time>(run.prng.between(2, 40)) * kMillisecond;
    rows.durable = !run.cluster.settings().diskless && run.prng.chance(0.5);
    for (std::uint64_t i = 0; i < n; i++) {
      keepers.push_back(
          std::make_unique<Keeper>(rows, run.prng.next(), 1 + i * 1000, ids, run.prng.between(1, 4), pause));
      run.world.start(run.cluster.add_client(*keepers.back(), kClientLimit));
    }
    run.world.start(run.cluster.add_client(reader, kClientLimit));
    run.world.run_for(static_cast<Time>(run.prng.below(1000)) * kMillisecond);
    snapshots = std::make_unique<SnapshotReader>(run, SnapshotReader::Law{});
    management.begin();
    run.faults(draw_length(run.prng), rows.durable ? run.cluster.ruthless_options() : run.cluster.nemesis_options());
    management.end();
    run.calm([&] {
      return !management.busy() && reader.is_idle() && !run.cluster.newest()->next_job_to_run() &&
             !run.cluster.newest()->current_job() && all_ready() &&
             std::all_of(keepers.begin(), keepers.end(), [](auto& k) { return k->is_idle(); });
    });
    snapshots->finish();
    check_rows(run, rows);
    check_ranges(run, rows);
  }
  const meta::Table* t = run.cluster.newest()->table("t");
  return run.verdict(std::to_string(rows.acked) + " acknowledged, " + std::to_string(rows.reads) + " read, " +
                     std::to_string(reader.ranges) + " slow ranges; " + std::to_string(management.accepted) +
                     " orders accepted, " + std::to_string(management.refused) + " refused; " +
                     std::to_string(t == nullptr ? 0 : t->ordered.size()) + " indexes, " +
                     std::to_string(t == nullptr ? 0 : t->columns.size()) + " columns");
}

}  // namespace ndb::simtest
