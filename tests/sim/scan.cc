// The workload `scan`: one writer moves indexed values, deletes rows and inserts them again, while slow readers scan
// the table and ranges of its index, with filters, limits, counts and aggregates. Nodes fail and rows move. The
// rows are wide in some seeds, and change their width now and then, so that old versions run out of memory and pages
// are compacted.
//
// Law: a scan gives no row twice, a range gives its rows in order, and what it gives of each fragment is what the
// fragment held at one moment of the scan. If the scan was interrupted, that holds for each row by itself. A
// snapshot equals the whole table at one instant of its opening. In half of the seeds the values are unique.
#include <algorithm>
#include <map>
#include <set>

#include "management.h"
#include "snapshot_reader.h"
#include "store/filter.h"
#include "store/groups.h"

namespace ndb::simtest {
namespace {

constexpr std::uint64_t kScanValues = 1000;

using Images = std::map<std::uint64_t, std::string>;  // by id

// The writes in the order in which they took effect.
struct WriteHistory {
  struct Write {
    std::uint64_t id;
    std::string image;  // empty: the row is deleted
  };
  std::vector<Write> writes;  // the last one may be under way
  std::size_t done = 0;
  Images rows;                       // after those that are done
  std::set<std::uint64_t> doubtful;  // rows with a write whose outcome is unknown
  std::uint64_t breaks = 0;          // writes by a new process, which may come before the last one in a snapshot
};

// The law of snapshots.
class HistoryInstant {
 public:
  HistoryInstant(const TestTable& table, const WriteHistory& history) : table_(table), history_(history) {}
  SnapshotReader::Law law() {
    return {[this] { opening(); }, [this] { last_write_ = history_.writes.size(); },
            [this](const SnapshotReader::Rows& rows) { return broken(rows); }};
  }

 private:
  void opening() {
    before_ = history_.rows;
    first_write_ = history_.done;
    breaks_ = history_.breaks;
  }
  std::string broken(const SnapshotReader::Rows& rows) const {
    Images seen, model = before_;
    for (const std::string& image : rows) {
      if (!seen.emplace(table_.id_of(image), image).second) return "a row comes twice";
    }
    const auto unknown = [&](const auto& row) { return row.second.empty() || history_.doubtful.contains(row.first); };
    std::erase_if(seen, unknown);
    for (std::size_t i = first_write_;; i++) {
      std::erase_if(model, unknown);
      if (model == seen || breaks_ != history_.breaks) return {};
      if (i >= std::min(last_write_, history_.writes.size()))
        return "the table is as it was at no instant of the opening";
      model[history_.writes[i].id] = history_.writes[i].image;
    }
  }

  const TestTable& table_;
  const WriteHistory& history_;
  Images before_;
  std::size_t first_write_ = 0, last_write_ = 0;
  std::uint64_t breaks_ = 0;
};

// Writes one row at a time.
class ValueMover : public sim::Actor {
 public:
  ValueMover(ClusterRun& run, WriteHistory& history)
      : run_(run),
        history_(history),
        prng_(run.prng.next()),
        ids_(prng_.between(10, 400)),
        widest_(prng_.chance(0.3) ? 4000 : 100) {}
  bool is_idle() const { return history_.done == history_.writes.size(); }

  Time act(Time now, client::ClientMachine& m) override {
    if (run_.quiet || !is_idle()) return kNever;
    if (now < next_) return next_;
    const std::uint64_t id = 1 + prng_.below(ids_);
    const bool ready = m.catalog() && m.catalog()->table(run_.table.id()) && !history_.doubtful.contains(id);
    const client::Handle h = ready ? m.open(0) : client::kNoHandle;
    if (h == client::kNoHandle) return now + 10 * kMillisecond;
    if (history_.done % ids_ == 0) width_ = prng_.below(widest_);
    if (!history_.rows[id].empty() && prng_.chance(0.15)) {
      run_.table.add(m, h, wire::Op::remove, id);
      history_.writes.push_back({id, {}});
    } else {
      const std::uint64_t value = prng_.between(1, kScanValues - 1);
      const std::string data = std::to_string(history_.done) + std::string(width_, '.');
      history_.writes.push_back({id, run_.table.image(id, value, data)});
      const std::string key = run_.table.key(id);
      m.add(h, wire::Op::write, run_.table.id(), run_.table.hash(key), key, history_.writes.back().image);
    }
    if (m.epoch() < epoch_) history_.breaks++;
    m.send(h, wire::kCommit);
    return kNever;
  }

  void answered(Time now, const client::RequestResult& r, client::ClientMachine& m) override {
    if (r.state == wire::TxnState::committed) {
      history_.rows[history_.writes.back().id] = history_.writes.back().image;
      history_.done++;
      epoch_ = m.epoch();
    } else if (r.state == wire::TxnState::aborted) {
      history_.writes.pop_back();
    }
    lost();
    m.release(r.handle);
    next_ = now + static_cast<Time>(prng_.below(prng_.chance(0.003) ? 2000 : 8)) * kMillisecond;
  }

  void lost() override {
    if (is_idle()) return;
    history_.doubtful.insert(history_.writes.back().id);
    history_.writes.pop_back();
  }

 private:
  ClusterRun& run_;
  WriteHistory& history_;
  Prng prng_;
  const std::uint64_t ids_, widest_;
  std::uint64_t width_ = 0;
  Epoch epoch_ = 0;  // of the last answer
  Time next_ = 0;
};

// One scan, drawn at random, and what it has given.
class JudgedScan {
 public:
  JudgedScan(const TestTable& table, const meta::Table& t, const WriteHistory& history, Prng& prng)
      : table_(table),
        history_(history),
        shape_(*store::RowShape::make(t)),
        order_(t.ordered.at(0), shape_),
        before_(history.rows),
        first_write_(history.done) {
    options.batch_rows = static_cast<std::uint16_t>(prng.below(30));
    options.parallel = static_cast<std::uint32_t>(prng.between(1, 4));
    if (prng.chance(0.4)) {
      below_ = prng.below(kScanValues);
      store::FilterWriter filter;
      options.filter = filter.compare(1, store::Compare::lt, store::Value::of_uint(below_)).view();
    }
    if (prng.chance(0.3)) aggregate_each_row();
    if (prng.chance(0.4)) {
      options.count_only = !options.groups && prng.chance(0.3);
      return;
    }
    client::RangeOptions& r = options.range.emplace();
    r.index = order_.id();
    r.descending = prng.chance(0.5);
    if (prng.chance(0.5)) order_.append(0, store::Value::of_uint(prng.below(kScanValues)), &r.first);
    if (prng.chance(0.5)) order_.append(0, store::Value::of_uint(prng.below(kScanValues)), &r.last);
    if (!r.last.empty() && r.first > r.last) std::swap(r.first, r.last);
    if (prng.chance(0.2) && !options.groups) r.wanted = static_cast<std::uint32_t>(prng.between(1, 50));
  }
  client::ScanOptions options;

  // Empty, or what is wrong with the row.
  std::string take(Bytes image) {
    if (!given_.emplace(table_.id_of(image), image).second) return "gave a row twice";
    if (!matches(image)) return "gave a row that it did not ask for";
    const std::string before = std::exchange(last_key_, key(image));
    const bool in_order =
        !options.range || options.groups || before.empty() || (last_key_ < before) == options.range->descending;
    return in_order ? "" : "gave a row out of order";
  }
  // After the last answer: each group has to be one row.
  std::string take_groups() {
    std::string wrong, scratch;
    const store::Groups& groups = *options.groups;
    for (std::size_t g = 0; g < groups.size() && wrong.empty(); g++) {
      if (groups.aggregate(0).count(g) != 1) return "aggregated a row twice";
      std::vector<store::Value> row{groups.key(g, 0),
                                    store::Value::of_int(*groups.aggregate(0).exact_sum(g).to_int64()),
                                    groups.aggregate(1).extreme(g, &scratch)};
      if (table_.has_names()) row.push_back(groups.key(g, 1));
      ndb::Writer image;
      wrong = shape_.encode(row, image) == Error::ok ? take(image.view()) : "gave a group that is no row";
    }
    return wrong;
  }
  // True: it has the rows that it wanted, and is judged as a range that ends with the last one.
  bool stop_at_limit() {
    if (!options.range || options.range->wanted == 0 || given_.size() < options.range->wanted) return false;
    (options.range->descending ? options.range->first : options.range->last) = last_key_;
    return true;
  }

  // `places`: the fragment of each bucket, or null if each row may have a moment of its own.
  std::string judge(const std::vector<FragmentId>* places, std::uint64_t count) const {
    std::map<std::uint64_t, Tally> tallies;
    const auto tally = [&](std::uint64_t id) -> Tally& {
      return tallies[places == nullptr ? id : (*places)[meta::bucket_of(table_.hash(table_.key(id)))]];
    };
    Images rows = before_;
    for (const auto& [id, image] : given_) rows[id];
    for (std::size_t i = first_write_; i < history_.writes.size(); i++) rows[history_.writes[i].id];
    for (const auto& [id, image] : rows) add(tally(id), id, image, 1);
    for (auto& [group, t] : tallies) t.note_moment();
    for (std::size_t i = first_write_; i < history_.writes.size(); i++) {
      const auto& [id, image] = history_.writes[i];
      add(tally(id), id, std::exchange(rows[id], image), -1);
      add(tally(id), id, image, 1);
      tally(id).note_moment();
    }
    std::int64_t least = 0, most = std::ssize(history_.doubtful);
    for (const auto& [group, t] : tallies) {
      if (!options.count_only && !t.agreed)
        return (places == nullptr ? "shows row " : "shows fragment ") + std::to_string(group) + " as it never was";
      least += t.least;
      most += t.most;
    }
    const bool possible = std::cmp_greater_equal(count, least) && std::cmp_less_equal(count, most);
    return !options.count_only || possible ? "" : "counted " + std::to_string(count) + " rows, which there never were";
  }

 private:
  struct Tally {  // of the rows that share a moment, while the history is replayed
    std::int64_t differing = 0, matching = 0;
    std::int64_t least = INT64_MAX, most = 0;
    bool agreed = false;
    void note_moment() {
      agreed = agreed || differing == 0;
      least = std::min(least, matching);
      most = std::max(most, matching);
    }
  };

  void aggregate_each_row() {
    store::Aggregation by_id{{0}, {{store::Function::sum, 1}, {store::Function::max, 2}}};
    if (table_.has_names()) by_id.group_by.push_back(TestTable::kName);
    options.groups = std::make_shared<store::Groups>(shape_, by_id);
  }
  void add(Tally& t, std::uint64_t id, Bytes image, int sign) const {
    if (history_.doubtful.contains(id)) return;
    const Bytes expected = !image.empty() && matches(image) ? image : Bytes{};
    const auto given = given_.find(id);
    if (expected != (given == given_.end() ? Bytes{} : Bytes(given->second))) t.differing += sign;
    if (!expected.empty()) t.matching += sign;
  }
  std::string key(Bytes image) const {
    store::SortBuffer buffer;
    return std::string(order_.sort_key(image, buffer));
  }
  bool matches(Bytes image) const {
    if (table_.value_of(image) >= below_) return false;
    if (!options.range) return true;
    const store::SortPlace first{options.range->first, false}, last{options.range->last, true};
    return !first.follows(key(image)) && last.follows(key(image));
  }

  const TestTable& table_;
  const WriteHistory& history_;
  const store::RowShape shape_;
  const store::SortOrder order_;
  const Images before_;
  const std::size_t first_write_;
  std::uint64_t below_ = kScanValues;
  Images given_;
  std::string last_key_;
};

struct ScanCounts {
  std::uint64_t whole = 0, interrupted = 0, failed = 0;
};

// Makes one scan after the other, with pauses between their batches.
class ScanJudge : public sim::Actor {
 public:
  ScanJudge(ClusterRun& run, const WriteHistory& history, ScanCounts& counts)
      : run_(run), history_(history), counts_(counts), prng_(run.prng.next()) {}
  void answered(Time, const client::RequestResult&, client::ClientMachine&) override {}
  void lost() override { scan_.reset(); }
  bool is_idle() const { return scan_ == nullptr && judged_; }

  Time act(Time now, client::ClientMachine& m) override {
    if (now < next_) return next_;
    if (is_idle() && run_.quiet) return kNever;
    const meta::Table* t = m.catalog() ? m.catalog()->table(run_.table.id()) : nullptr;
    if (scan_ != nullptr) {
      read(m);
    } else if (t != nullptr && !t->ordered.empty() && t->ordered[0].ready) {
      scan_ = std::make_unique<JudgedScan>(run_.table, *t, history_, prng_);
      handle_ = m.scans().open(t->id, scan_->options);
      places_ = client::Routing(m.catalog()).read_places(t->id);
      view_ = t->distribution.view;
    } else {
      m.refresh();
    }
    const std::uint64_t pause_ms = run_.quiet ? 1 : prng_.chance(0.03) ? 2000 : 30;
    return next_ = now + static_cast<Time>(1 + prng_.below(pause_ms)) * kMillisecond;
  }

 private:
  void read(client::ClientMachine& m) {
    client::Scans& scans = m.scans();
    Bytes bytes;
    std::uint32_t count = 0;
    if (scans.batch(handle_, &bytes, &count)) {
      for (Reader r(bytes); r.left() > 0 && !scan_->options.groups;) check(scan_->take(r.bytes32()));
      scans.drop(handle_);
      if (!scan_->stop_at_limit()) return;
    } else if (scans.state(handle_) == client::ScanState::running) {
      return;
    } else if (scans.state(handle_) == client::ScanState::failed) {
      counts_.failed++;
      if (!is_temporary(scans.error(handle_)))
        check("failed: " + std::string(error_info(scans.error(handle_)).sentence));
      return close(scans);
    }
    const bool whole =
        !scans.was_interrupted(handle_) && m.catalog()->table(run_.table.id())->distribution.view == view_;
    (whole ? counts_.whole : counts_.interrupted)++;
    judged_ = true;
    if (scan_->options.groups) check(scan_->take_groups());
    check(scan_->judge(whole ? &places_ : nullptr, scans.rows(handle_)));
    close(scans);
  }
  void close(client::Scans& scans) {
    scans.close(handle_);
    scan_.reset();
  }
  void check(const std::string& wrong) {
    if (!wrong.empty()) run_.world.fail((scan_->options.range ? "a range " : "a scan ") + wrong);
  }

  ClusterRun& run_;
  const WriteHistory& history_;
  ScanCounts& counts_;
  Prng prng_;
  std::unique_ptr<JudgedScan> scan_;
  client::ScanHandle handle_ = client::kNoScan;
  std::vector<FragmentId> places_;
  View view_ = 0;
  bool judged_ = false;  // at least one scan
  Time next_ = 0;
};

void compare_with_history(ClusterRun& run, const WriteHistory& history) {
  if (run.world.failed()) return;
  Images found = run.scan_all();
  for (const auto& [id, image] : history.rows) {
    if (!run.world.failed() && !history.doubtful.contains(id) && found[id] != image)
      run.world.fail("at the end row " + std::to_string(id) + " is not as it was written");
  }
  if (!run.world.failed()) run.cluster.check_rows("t");
}

}  // namespace

Verdict run_scan(std::uint64_t seed) {
  ClusterRun run(seed, growing_cluster(seed));
  Management management(run, Management::Kind::drain);
  run.indexes_value = true;
  WriteHistory history;
  ScanCounts counts;
  ValueMover mover(run, history);
  std::vector<std::unique_ptr<ScanJudge>> judges;
  HistoryInstant instant(run.table, history);
  std::unique_ptr<SnapshotReader> snapshots;
  if (run.begin(seed % 2 == 0)) {
    const char* const index = R"({"change":"add index", "index":{"name":"by_value", "columns":[{"name":"value"}]}})";
    if (!run.ask("ndb alter table", {{"name", "t"}}, index).ok()) run.world.fail("the index is refused");
    run.world.start(run.cluster.add_client(mover, kClientLimit));
    for (std::uint64_t n = run.prng.between(1, 4); n > 0; n--) {
      judges.push_back(std::make_unique<ScanJudge>(run, history, counts));
      run.world.start(run.cluster.add_client(*judges.back(), kClientLimit));
    }
    snapshots = std::make_unique<SnapshotReader>(run, instant.law());
    run.world.run_for(2 * kSecond);
    if (run.prng.chance(0.6)) management.begin();
    run.faults(draw_length(run.prng));
    management.end();
    run.calm([&] {
      return !management.busy() && mover.is_idle() && !run.cluster.newest()->next_job_to_run() &&
             std::ranges::all_of(judges, [](const auto& j) { return j->is_idle(); });
    });
    snapshots->finish();
    compare_with_history(run, history);
  }
  return run.verdict(std::to_string(history.done) + " writes; scans: " + std::to_string(counts.whole) + " whole, " +
                     std::to_string(counts.interrupted) + " interrupted, " + std::to_string(counts.failed) +
                     " failed; " + (snapshots ? snapshots->note() : ""));
}

}  // namespace ndb::simtest
