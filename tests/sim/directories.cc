// The workload `directories`: clients lock, read, fill and empty the values of an ordered index, while the cluster
// grows and shrinks beside faults. Its reorganisations so give the index a directory, and take it away again. Laws:
//   * a transaction fills a value only up to kRowsOfValue rows, so nobody ever finds more
//   * a value that a transaction has locked keeps its rows, and a snapshot finds the same rows in every way
//   * the removal of a parent, which cascades, leaves no orphan
//   * in the end, a look-up of each value finds what a scan finds, and a directory has one entry for each row
// In `planted_directories`, somebody removes entries from the directory.
#include "base/text.h"
#include "blocking_thread.h"
#include "client/reads/index_range.h"
#include "client/reads/lookups.h"
#include "client/reads/snapshot.h"
#include "handler/scan.h"
#include "management.h"
#include "text/table.h"

namespace ndb::simtest {
namespace {

constexpr std::uint64_t kIndexedValues = 60, kBusyValues = 6, kRowsOfValue = 2;
constexpr const char* kWrongRows = "the rows of value";

using RowIds = std::set<std::uint64_t>;

struct IndexedRows {
  ClusterRun& run;
  std::uint64_t next_id = 1;
  std::uint64_t commits = 0, with_directory = 0, snapshots = 0, lookups = 0;
  std::size_t busy = 0;  // clients
  bool is_checked = false;

  const meta::OrderedIndex& index() const { return run.cluster.newest()->table("c")->ordered.front(); }
};

class IndexUser {
 public:
  enum class Role : std::uint8_t { writer, reader, thief, checker };
  IndexUser(IndexedRows& model, Role role)
      : model_(model), run_(model.run), role_(role), thread_(run_, 0, [this] { live(); }) {
    thread_.poll_every(kMillisecond);
    thread_.start();
  }

 private:
  void live() {
    cluster_ = thread_.connect();
    const std::shared_ptr<void> disconnects(nullptr, [this](void*) { cluster_.reset(); });  // on the thread's own stack
    for (;; thread_.yield()) {
      if (model_.is_checked || (run_.quiet && role_ != Role::checker)) continue;
      const Result<client::Table> parents = cluster_->known_table("t"), children = cluster_->known_table("c");
      if (!parents || !children) continue;
      parents_ = *parents;
      children_ = *children;
      model_.busy++;
      act();
      model_.busy--;
    }
  }

  void act() {
    switch (role_) {
      case Role::writer:
        return write();
      case Role::reader:
        return run_.prng.chance(0.3) ? read_snapshot() : look_up_all();
      case Role::thief:
        return remove_entry();
      case Role::checker:
        return check_all();
    }
  }

  std::uint64_t draw_value() { return 1 + run_.prng.below(run_.prng.chance(0.5) ? kBusyValues : kIndexedValues); }

  client::ScanOptions rows_with(std::uint64_t value) const {
    client::ScanOptions options;
    const store::Value equal = store::Value::of_uint(value);
    NDB_CHECK(set_range(*children_.orders().front(), {&equal, 1}, {}, {}, &options.range.emplace()) == Error::ok);
    return options;
  }

  template <class Scan>
  Result<RowIds> ids_in(Scan& scan) const {
    RowIds ids;
    for (Bytes image;; ids.insert(children_.shape().get(image, 0).u)) {
      const Result<bool> more = scan.next(&image);
      if (!more) return more.failure();
      if (!*more) return ids;
    }
  }

  void expect(bool is_right, std::uint64_t value, std::string_view wrong) {
    if (!is_right) run_.world.fail(fmt::format("{} {} {}", kWrongRows, value, wrong));
  }

  // ---- writers

  Result<RowIds> lock(client::Transaction& x, std::uint64_t value, client::Lock mode, bool uses_directory) {
    client::ScanOptions options = rows_with(value);
    options.uses_directory = uses_directory;
    handler::Scan scan(*cluster_, x);
    if (Failure f = scan.start(children_, options, {.lock = mode, .to_end = true, .awaits_writers = true})) return f;
    return ids_in(scan);
  }

  // A transaction that has lost its locks may see anything, but then it must not commit.
  void write() {
    const bool locks_gaps = run_.prng.chance(0.8);
    const auto level = locks_gaps ? client::Isolation::repeatable_read : client::Isolation::read_committed;
    client::Transaction x = cluster_->begin({level, 200 * kMillisecond});
    const bool has_directory = model_.index().automatic;
    const std::uint64_t value = draw_value();
    bool is_right = true;
    const Failure failure = run_.prng.chance(0.1) ? renew_parent(x, value) : change_value(x, value, &is_right);
    if (failure || x.commit(false)) return;
    expect(is_right, value, "are too many, or have changed under a lock");
    model_.commits++;
    model_.with_directory += has_directory ? 1 : 0;
  }

  Failure renew_parent(client::Transaction& x, std::uint64_t value) {
    if (Failure f = x.add(wire::Op::remove, parents_, run_.table.key(value))) return f;
    if (Failure f = x.execute()) return f;
    return run_.prng.chance(0.8) ? add_parent(x, value) : Failure{};
  }

  Failure add_parent(client::Transaction& x, std::uint64_t value) {
    std::string image;
    const Result<bool> exists = x.read_key(parents_, run_.table.key(value), &image, client::Lock::shared);
    if (!exists || *exists) return exists.failure();
    return x.add(wire::Op::insert, parents_, run_.table.key(value), run_.table.image(value, value));
  }

  Failure change_value(client::Transaction& x, std::uint64_t value, bool* is_right) {
    Result<RowIds> ids = lock(x, value, client::Lock::exclusive, run_.prng.chance(0.9));
    if (!ids) return ids.failure();
    *is_right = ids->size() <= kRowsOfValue;
    cluster_->sleep(static_cast<Time>(run_.prng.below(run_.prng.chance(0.02) ? 500 : 10)) * kMillisecond);
    const bool fills = x.locks_ranges() && ids->size() < kRowsOfValue;
    if (Failure f = fills ? add_row(x, value, &*ids) : run_.prng.chance(0.3) ? remove_row(x, &*ids) : Failure{})
      return f;
    if (!x.locks_ranges() || run_.prng.chance(0.5)) return {};
    const Result<RowIds> again = lock(x, value, client::Lock::shared, run_.prng.chance(0.5));
    *is_right = *is_right && (!again || *again == *ids);
    return again.failure();
  }

  // A new row, or one that it takes by its key from another value.
  Failure add_row(client::Transaction& x, std::uint64_t value, RowIds* ids) {
    if (Failure f = add_parent(x, value)) return f;
    const bool is_new = run_.prng.chance(0.7);
    const std::uint64_t id = is_new ? model_.next_id++ : run_.prng.below(model_.next_id);
    ids->insert(id);
    const std::array row{store::Value::of_uint(id), store::Value::of_uint(value)};
    return is_new ? x.insert(children_, row) : x.replace(children_, row);
  }

  Failure remove_row(client::Transaction& x, RowIds* ids) {
    if (ids->empty()) return {};
    return x.remove(children_, {{store::Value::of_uint(ids->extract(ids->begin()).value())}});
  }

  // ---- readers

  // They make a directory worth its writes.
  void look_up_all() {
    const client::Lookups lookups(*cluster_, children_, {client::Access::ordered});
    std::vector<std::string> keys(4 * kIndexedValues);
    for (std::size_t i = 0; i < keys.size(); i++)
      NDB_CHECK(lookups.encode({{store::Value::of_uint(1 + i % kIndexedValues)}}, &keys[i]));
    if (lookups.find(keys)) model_.lookups += keys.size();
    cluster_->sleep(20 * kMillisecond);
  }

  // False: the snapshot has failed.
  bool compare(client::Snapshot& snapshot, std::uint64_t value) {
    client::ScanOptions everywhere = rows_with(value);
    everywhere.uses_directory = false;
    Result<client::Scan> all = snapshot.scan(children_, everywhere), few = snapshot.scan(children_, rows_with(value));
    if (!all || !few) return false;
    const Result<RowIds> expected = ids_in(*all), found = ids_in(*few);
    std::string image;
    const Result<bool> has_parent = snapshot.read_key(parents_, run_.table.key(value), &image);
    if (!expected || !found || !has_parent) return false;
    expect(*found == *expected, value, "differ between the directory and the fragments");
    expect(expected->size() <= kRowsOfValue, value, "are too many");
    expect(*has_parent || expected->empty(), value, "are orphans");
    return true;
  }

  void read_snapshot() {
    Result<client::Snapshot> snapshot = cluster_->snapshot();
    for (int i = 0; i < 3; i++) {
      if (!snapshot || !compare(*snapshot, draw_value())) return;
      cluster_->sleep(static_cast<Time>(run_.prng.below(40)) * kMillisecond);
    }
    model_.snapshots++;
  }

  void check_all() {
    cluster_->refresh();
    Result<client::Snapshot> snapshot = cluster_->snapshot();
    for (std::uint64_t value = 1; value <= kIndexedValues; value++) {
      if (!snapshot || !compare(*snapshot, value)) return;
    }
    const client::Table directory = cluster_->directory(children_, children_.orders().front()->id());
    const Result<std::uint64_t> rows = snapshot->count(children_);
    const Result<std::uint64_t> entries = directory ? snapshot->count(directory) : rows;
    if (!rows || !entries) return;
    if (*rows != *entries) run_.world.fail(fmt::format("a directory has {} entries for {} rows", *entries, *rows));
    model_.is_checked = true;
  }

  // ---- the flaw

  void remove_entry() {
    cluster_->sleep(50 * kMillisecond);
    cluster_->refresh();
    const client::Table directory = cluster_->directory(children_, children_.orders().front()->id());
    Result<client::Scan> scan = directory ? cluster_->scan(directory) : Error::no_such_table;
    Bytes entry;
    if (!scan || !scan->next(&entry).value_or(false)) return;
    store::KeyBuffer buffer;
    client::Transaction x = cluster_->begin();
    if (!x.add(wire::Op::remove, directory, directory.shape().key_of(entry, buffer), {}, wire::kPlanned))
      (void)x.commit(false);
  }

  IndexedRows& model_;
  ClusterRun& run_;
  const Role role_;
  std::shared_ptr<client::Cluster> cluster_;
  client::Table parents_, children_;
  BlockingThread thread_;
};

// Spreads all tables, and now and then takes them off the third group or cancels the job.
class Spreader {
 public:
  explicit Spreader(IndexedRows& model) : model_(model), run_(model.run) {}
  std::uint64_t directories = 0;  // that it has seen come

  void begin() {
    run_.world.after(static_cast<Time>(run_.prng.between(100, 700)) * kMillisecond, [this] { order(); });
  }
  void end() { has_ended_ = true; }
  bool is_busy() const { return is_busy_; }

 private:
  void order() {
    if (has_ended_) return;
    const auto catalog = run_.cluster.newest();
    const bool has_directory = model_.index().automatic;
    directories += has_directory && !had_directory_ ? 1 : 0;
    had_directory_ = has_directory;
    sim::Order o{
        "ndb start reorg", {{"all", "1"}, {"resume_on_failure", run_.prng.chance(0.5) ? "1" : "0"}}, {}, true, {}, {}};
    if (catalog->next_job_to_run() != nullptr) {
      if (!run_.prng.chance(0.05)) return begin();
      o = {"ndb cancel reorg", {{"job", "0"}}, {}, true, {}, {}};
    } else if (has_directory && run_.prng.chance(0.3)) {
      o.keys.emplace_back("drain", std::to_string(catalog->groups.rbegin()->first));
    }
    o.done = [this](const text::Answer&) {
      is_busy_ = false;
      begin();
    };
    is_busy_ = true;
    run_.cluster.op().order(std::move(o));
  }

  IndexedRows& model_;
  ClusterRun& run_;
  bool has_ended_ = false, is_busy_ = false, had_directory_ = false;
};

bool create_children(ClusterRun& run) {
  meta::Table t;
  t.name = "c";
  for (const char* name : {"id", "value"})
    t.columns.push_back({.name = name, .type = meta::Type::ubigint, .nullable = false});
  t.primary_key = {0};
  t.ordered = {{.name = "value", .parts = {{1}}}};
  t.foreign = {{"parent", {1}, "t", {}, meta::Action::cascade}};
  const text::Answer answer = run.ask("ndb create table", {}, definition_json(t));
  if (!answer.ok() && !run.world.failed()) run.world.fail("create table: " + answer.value("result"));
  return !run.world.failed();
}

Verdict run_with_directories(std::uint64_t seed, bool is_planted) {
  using Role = IndexUser::Role;
  Prng drawn(seed);
  sim::ClusterSettings settings = sim::ClusterSettings::draw(drawn);
  settings.groups = 3;
  settings.replicas = std::clamp(settings.replicas, 2U, 2U + static_cast<std::uint32_t>(seed % 8 == 0));
  settings.spares = 0;
  settings.first_level = 0;
  ClusterRun run(seed, settings);
  run.redefines_table = true;
  IndexedRows model{run};
  Spreader spreader(model);
  std::deque<IndexUser> users;
  const bool drew_names = std::exchange(draws_names, false);  // the foreign key names only the id
  const bool has_begun = run.begin();
  draws_names = drew_names;
  if (has_begun && create_children(run)) {
    for (const Role role : {Role::writer, Role::writer, Role::writer, Role::reader}) users.emplace_back(model, role);
    if (is_planted) users.emplace_back(model, Role::thief);
    run.world.run_for(kSecond / 2);
    spreader.begin();
    run.world.run_for(static_cast<Time>(run.prng.below(2000)) * kMillisecond);
    run.faults(draw_length(run.prng));
    spreader.end();
    run.calm([&] { return !spreader.is_busy() && !run.cluster.newest()->current_job() && model.busy == 0; });
    users.emplace_back(model, Role::checker);
    if (!run.world.failed() && !run.world.run_until([&] { return model.is_checked; }, kRecoveryLimit))
      run.world.fail("the rows cannot be read in the quiet");
  }
  return run.verdict(fmt::format("{} directories; {} commits, {} of them with one; {} snapshots, {} look-ups",
                                 spreader.directories, model.commits, model.with_directory, model.snapshots,
                                 model.lookups));
}

}  // namespace

Verdict run_directories(std::uint64_t seed) { return run_with_directories(seed, false); }

Verdict run_planted_directories(std::uint64_t seed) {
  return expect_flaw(seed, kWrongRows, [](std::uint64_t s) { return run_with_directories(s, true); });
}

}  // namespace ndb::simtest
