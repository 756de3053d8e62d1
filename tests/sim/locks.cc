// The workload `locks`: clients read and write rows of their own, while others lock the table in all modes, take the
// global read lock, and replace the table by copies (lock_owner.h). Some copies build a full-text index, and some runs
// truncate the table. Owners are killed and frozen, tables are moved, and nodes die. Laws (I19):
//   * while a granted lock lasts, no other client commits a write; in the mode `write`, none reads
//   * every read, by a client, by an owner and in the end, finds the rows as they were acknowledged
//   * a snapshot shows all rows of a copy or fails, and shows no interim row of a rewrite that succeeds (I15)
//   * in the end, no lock, seal or copy is left
//   * the lock of a healthy owner outlasts the restart of a data node
#include <deque>

#include "alteration.h"
#include "lock_owner.h"
#include "management.h"
#include "meta/apply/apply_rules.h"
#include "sql/ddl/definition.h"
#include "staying_rows.h"

namespace ndb::simtest {
namespace table_locks {

using meta::TableLockMode;
using store::Value;
constexpr std::int64_t kNoRow = -1;

// Each copy is the next generation of the table. Its second column is named after it, has another type, and holds
// values that are greater by kShift.
constexpr std::int64_t kShift = 1'000'000;
std::int64_t generation_of(const meta::Table& t) { return std::stoll(t.columns[1].name.substr(1)); }

std::string image_of(const meta::Table& t, std::int64_t id, std::int64_t value) {
  const std::string word = fmt::format("word{}", value & 3);
  const std::vector values{Value::of_int(id), Value::of_int(value + generation_of(t) * kShift), Value::of_bytes(word)};
  Writer image;
  NDB_CHECK(store::RowShape::make(t)->encode(values, image) == Error::ok);
  return std::string(image.view());
}

std::pair<std::int64_t, std::int64_t> row_in(const meta::Table& t, Bytes image) {
  const store::RowShape shape = *store::RowShape::make(t);
  return {shape.get(image, 0).i, shape.get(image, 1).i - generation_of(t) * kShift};
}

struct Model {
  struct Row {
    std::int64_t acked = kNoRow;
    std::multiset<std::int64_t> in_doubt;  // of writes that are under way, or whose outcome is unknown
  };
  ClusterRun& run;
  bool durable = false;
  std::map<std::int64_t, Row> rows{};
  std::map<meta::TableLockId, std::size_t> grants{};  // each with the number of earlier ones
  std::int64_t last_value = 0;
  std::uint64_t acked = 0;
  StayingRows staying{};
  std::set<std::int64_t> rewritten{};  // the interim rows of the rewrites that have succeeded; their ids are negative
  bool may_be_truncated = false;       // from then on, only older snapshots must show every row

  SnapshotReader::Law law_of_snapshots() {
    SnapshotReader::Law law = staying.law();
    law.incomplete = [this, missing = law.incomplete](const store::RowShape& shape, const SnapshotReader::Rows& found) {
      const auto is_interim = [&](Bytes image) { return rewritten.contains(shape.get(image, 0).i); };
      return std::ranges::any_of(found, is_interim) ? "a rewrite is half done" : missing(shape, found);
    };
    return law;
  }
  void expect(std::int64_t id, std::int64_t found) {
    if (id < 0 && !rewritten.contains(id)) return;
    if (found == kNoRow && may_be_truncated) return;
    if (found != rows[id].acked && !rows[id].in_doubt.contains(found))
      run.world.fail(fmt::format("row {} has {}, not {}", id, found, rows[id].acked));
  }
  void expect_all(const meta::Table& t, const std::set<std::string>& images) {
    std::map<std::int64_t, std::int64_t> found;
    for (const std::string& image : images) found.insert(row_in(t, image));
    if (found.size() != images.size()) run.world.fail("a scan finds a row twice");
    for (const auto& [id, row] : rows) found.try_emplace(id, kNoRow);
    for (const auto& [id, value] : found) expect(id, value);
  }
  // A request has succeeded that was sent when so many locks had been granted.
  void expect_no_lock(std::size_t granted, bool writes) {
    const auto c = current_catalog(run);
    if (!c) return;
    for (const auto& [id, lock] : c->locks) {
      const bool excludes = !lock.ended && (writes || lock.tables[0].mode == TableLockMode::write);
      if (excludes && grants.contains(id) && grants.at(id) < granted)
        run.world.fail(fmt::format("another client {} under lock {}", writes ? "writes" : "reads", hex(id)));
    }
  }
};

// One transaction at a time: a read, a removal, or writes in up to four requests.
class TableUser : public sim::Actor {
 public:
  TableUser(Model& model, std::int64_t first, std::uint64_t rows)
      : model_(model), prng_(model.run.prng.next()), first_(first), rows_(rows) {}
  bool busy() const { return handle_ != client::kNoHandle; }

  Time act(Time now, client::ClientMachine& m) override {
    if (waits_ || (model_.run.quiet && !busy())) return kNever;
    if (now < next_) return next_;
    if (!m.catalog() || m.catalog()->table("t") == nullptr) return m.refresh(), next_ = now + 10 * kMillisecond;
    if (busy() && m.catalog()->table(table_->id) == nullptr) end(m, wire::TxnState::aborted);
    if (!busy()) begin(m);
    const bool commits = --requests_ == 0;
    if (!commits || writes_.empty() || prng_.chance(0.5)) add(m);
    granted_ = model_.grants.size();
    m.send(handle_, !commits ? 0 : model_.durable ? wire::kCommit | wire::kDurable : wire::kCommit);
    waits_ = true;
    return kNever;
  }

  void answered(Time now, const client::RequestResult& r, client::ClientMachine& m) override {
    waits_ = false;
    next_ = now + static_cast<Time>(prng_.below(r.state == wire::TxnState::open ? 80 : 20)) * kMillisecond;
    if (r.state == wire::TxnState::open && requests_ > 0) return;
    if (r.error == Error::no_such_table) m.refresh();
    Error e = Error::internal;
    Bytes image;
    if (op_ == wire::Op::read && client::ResultReader(r).next(&e, &image) &&
        (e == Error::ok || e == Error::no_such_row)) {
      model_.expect_no_lock(granted_, false);
      model_.expect(row_, image.empty() ? kNoRow : row_in(*table_, image).second);
    }
    if (op_ != wire::Op::read && r.state == wire::TxnState::committed) model_.expect_no_lock(granted_, true);
    end(m, r.state);
  }

  void lost() override { model_.run.world.fail("only owners are killed"); }

 private:
  void begin(client::ClientMachine& m) {
    handle_ = m.open();
    table_ = m.catalog()->tables.at(m.catalog()->table("t")->id);
    op_ = prng_.chance(0.3) ? wire::Op::read : prng_.chance(0.15) ? wire::Op::remove : wire::Op::write;
    requests_ = op_ == wire::Op::write && prng_.chance(0.3) ? prng_.between(2, 4) : 1;
  }

  void add(client::ClientMachine& m) {
    row_ = first_ + static_cast<std::int64_t>(prng_.below(rows_));
    const std::int64_t value = op_ == wire::Op::write ? ++model_.last_value : kNoRow;
    const store::RowShape shape = *store::RowShape::make(*table_);
    const std::string image = image_of(*table_, row_, value);
    store::KeyBuffer buffer;
    const Bytes key = shape.key_of(image, buffer);
    m.add(handle_, op_, table_->id, shape.hash(key), key, op_ == wire::Op::write ? Bytes(image) : Bytes());
    if (op_ == wire::Op::read) return;
    if (op_ == wire::Op::remove) model_.staying.may_go(row_);
    writes_.emplace_back(row_, value);
    model_.rows[row_].in_doubt.insert(value);
  }

  void end(client::ClientMachine& m, wire::TxnState state) {
    for (const auto& [id, value] : std::exchange(writes_, {})) {
      Model::Row& row = model_.rows[id];
      if (state != wire::TxnState::unknown) row.in_doubt.erase(row.in_doubt.find(value));
      if (state == wire::TxnState::committed) row.acked = value, model_.acked++;
      if (model_.may_be_truncated) continue;
      if (row.acked != kNoRow && !row.in_doubt.contains(kNoRow)) model_.staying.written(id);
    }
    m.release(std::exchange(handle_, client::kNoHandle));
  }

  Model& model_;
  Prng prng_;
  const std::int64_t first_;
  const std::uint64_t rows_;
  client::Handle handle_ = client::kNoHandle;
  meta::Tables::Pointer table_;
  wire::Op op_ = wire::Op::read;
  std::int64_t row_ = 0;
  std::vector<std::pair<std::int64_t, std::int64_t>> writes_;
  std::uint64_t requests_ = 0;  // that the transaction has yet to send
  std::size_t granted_ = 0;
  bool waits_ = false;
  Time next_ = 0;
};

class Owner : public LockOwner {
 public:
  explicit Owner(Model& model) : LockOwner(model.run, model.run.prng.next()), model_(model) {}
  sim::ProcessId process = 0;

 private:
  std::optional<meta::LockedTable> choose(const meta::Catalog& c) override {
    if (c.table("t") == nullptr) return std::nullopt;
    const TableLockMode other = prng_.chance(0.5) ? TableLockMode::read : TableLockMode::write;
    return meta::LockedTable{"t", prng_.chance(0.5) ? TableLockMode::alter : other};
  }
  meta::Table redefine(const meta::Table& old) override {
    meta::Table t = meta::rules::as_defined(old);
    meta::Column& c = t.columns[1];
    c.name = fmt::format("v{}", generation_of(old) + 1);
    c.type = c.type == meta::Type::integer ? meta::Type::bigint : meta::Type::integer;
    t.fulltext.clear();
    if (prng_.chance(0.4)) t.fulltext.push_back({"words", {2}});
    return t;
  }
  std::string convert(const meta::Table& old, const meta::Table& copy, Bytes image) override {
    const auto [id, value] = row_in(old, image);
    return image_of(copy, id, value);
  }
  bool chooses_rewrite() override { return prng_.chance(0.7); }
  bool chooses_global_lock() override { return prng_.chance(0.5); }
  std::string choose_partner() override { return prng_.chance(0.3) ? "partner" : ""; }
  std::string interim_row(const meta::Table& t) override {
    interim_id_ = -++model_.last_value;
    return image_of(t, interim_id_, model_.last_value);
  }
  void has_rewritten() override { model_.rewritten.insert(interim_id_); }
  void granted(meta::TableLockId id) override { model_.grants.emplace(id, model_.grants.size()); }
  void has_read(const meta::Table& t, const std::set<std::string>& rows) override { model_.expect_all(t, rows); }

  Model& model_;
  std::int64_t interim_id_ = 0;
};

// Kills or freezes an owner now and then, until it is quiet.
void strike_owners(ClusterRun& run, const std::deque<Owner>& owners, std::uint64_t pause_ms) {
  if (run.quiet) return;
  run.world.after(static_cast<Time>(run.prng.between(1, pause_ms)) * kMillisecond,
                  [&run, &owners, pause_ms] { strike_owners(run, owners, pause_ms); });
  const Owner& owner = owners[run.prng.below(owners.size())];
  const sim::ProcessId p = owner.process;
  if (!owner.busy() || run.world.paused(p)) return;
  const Time lasts = static_cast<Time>(run.prng.between(1, 4000)) * kMillisecond;
  if (run.prng.chance(0.5)) {
    run.world.pause(p);
    return run.world.after(lasts, [&run, p] { run.world.resume(p); });
  }
  run.world.kill(p, run.prng.chance(0.2));
  run.world.after(lasts / 4, [&run, p] { run.world.start(p); });
}

// Once, at the first moment without a lock or a job.
void truncate_table(Model& model) {
  ClusterRun& run = model.run;
  if (run.quiet) return;
  const auto c = run.cluster.newest();
  if (!c->locks.empty() || c->current_job() != nullptr)
    return run.world.after(20 * kMillisecond, [&model] { truncate_table(model); });
  model.may_be_truncated = true;
  for (const auto& [id, row] : model.rows) model.staying.may_go(id);
  const auto remark = [&run](const text::Answer& r) {
    run.world.remark(fmt::format("truncate: {}", r.value("result")));
  };
  run.cluster.op().order({"ndb alter table", {{"name", "t"}}, R"({"change":"truncate"})", true, remark, {}});
}

// The only fault: a data node dies just before a lock or under it, and comes back.
void restart_node_under_lock(ClusterRun& run, Owner& owner) {
  const sim::ProcessId p = run.cluster.data()[run.prng.below(run.cluster.data().size())];
  const auto restart = [&] {
    if (!run.cluster.may(sim::Fault::kill, p)) return;
    run.world.kill(p, false);
    run.world.after(static_cast<Time>(run.prng.between(100, 3000)) * kMillisecond, [&run, p] { run.world.start(p); });
  };
  const bool dies_first = run.prng.chance(0.4);
  if (dies_first) restart();
  owner.keep_lock(true);
  if (!run.world.run_until([&] { return owner.kept_lock() != 0; }, kRecoveryLimit))
    return run.world.fail("no lock is granted");
  if (!dies_first) restart();
  if (!run.world.run_until([&] { return run.cluster.healthy(); }, kRecoveryLimit))
    return run.world.fail("a node does not come back under a lock: " + run.cluster.describe());
  run.world.run_for((run.prng.chance(0.3) ? 12 : 2) * kSecond);  // a new node waits 10 s for the owner
  if (run.cluster.restarts() == 0 && !run.cluster.newest()->locks.contains(owner.kept_lock()))
    run.world.fail("a healthy owner has lost its lock");
  owner.keep_lock(false);
}

struct LastReader : sim::Actor {
  explicit LastReader(TableId id) : table(id) {}
  Time act(Time now, client::ClientMachine& m) override {
    if (done) return kNever;
    if (!m.catalog() || m.catalog()->table(table) == nullptr) return m.refresh(), now + 10 * kMillisecond;
    done = scan.step(m, table) == client::ScanState::finished;
    return now + 5 * kMillisecond;
  }
  void answered(Time, const client::RequestResult&, client::ClientMachine&) override {}
  void lost() override {}
  const TableId table;
  TableScan scan;
  bool done = false;
};

void check_end(Model& model, std::uint64_t exchanges) {
  ClusterRun& run = model.run;
  const auto is_clear = [&] {
    const auto c = run.cluster.newest();
    return c->locks.empty() && c->seals.empty() && c->current_job() == nullptr;
  };
  if (!run.world.run_until(is_clear, kRecoveryLimit)) return run.world.fail("a lock, a seal or a job is left");
  run.cluster.await_health(kRecoveryLimit);
  const auto c = run.cluster.newest();
  const meta::Table& t = *c->table("t");
  if (c->tables.size() != 2 + t.hidden().size()) return run.world.fail("a copy is left");
  if (generation_of(t) < static_cast<std::int64_t>(exchanges)) return run.world.fail("an exchange is lost");
  if ((t.columns[1].type == meta::Type::integer) != (generation_of(t) % 2 == 0))
    return run.world.fail("the table has half a definition");
  LastReader reader(t.id);
  const sim::ProcessId p = run.cluster.add_client(reader, kClientLimit);
  run.world.start(p);
  if (!run.world.run_until([&] { return reader.done; }, kRecoveryLimit)) run.world.fail("a scan does not end");
  run.world.kill(p, false);
  model.expect_all(t, reader.scan.rows);
  for (const auto& [id, table] : c->tables) {
    if (table->name != "partner" && run.cluster.check_rows(table->name) != reader.scan.rows.size())
      run.world.fail("a scan finds other rows than " + table->name + " has");
  }
}

}  // namespace table_locks

Verdict run_locks(std::uint64_t seed) {
  ClusterRun run(seed, growing_cluster(seed));
  table_locks::Model model{run, !run.cluster.settings().diskless && run.prng.chance(0.4)};
  if (!run.cluster.start(kStartLimit)) return run.verdict("");
  const std::string index = run.prng.chance(0.4) ? ", UNIQUE u (v0)" : "";
  meta::Table table =
      sql::parse_create_table("CREATE TABLE t (id INT PRIMARY KEY, v0 INT NOT NULL, word VARCHAR(9)" + index + ")")
          ->table;
  table.on_disk = run.cluster.settings().disk_tables;
  run.redefines_table = true;
  for (const meta::Table& t : {table, sql::parse_create_table("CREATE TABLE partner (id INT PRIMARY KEY)")->table}) {
    if (!run.ask("ndb create table", {}, definition_json(t)).ok()) run.world.fail("cannot create table " + t.name);
  }

  std::deque<table_locks::TableUser> users;
  for (std::int64_t i = 0; i < 3; i++) {
    const std::uint64_t rows = run.prng.between(1, run.prng.chance(0.7) ? 10 : 100);
    run.world.start(run.cluster.add_client(users.emplace_back(model, i * 1000, rows), kClientLimit));
  }
  run.world.run_for(300 * kMillisecond);
  SnapshotReader snapshots(run, model.law_of_snapshots());
  std::deque<table_locks::Owner> owners;
  for (int i = 0; i < 2; i++) {
    table_locks::Owner& owner = owners.emplace_back(model);
    run.world.start(owner.process = run.cluster.add_client(owner, kClientLimit));
  }
  const auto exchanges = [&] { return owners[0].exchanges() + owners[1].exchanges(); };
  if (seed % 4 == 0) table_locks::restart_node_under_lock(run, owners[0]);
  if (seed % 4 == 1 && !run.world.run_until([&] { return exchanges() > 0; }, kRecoveryLimit))
    run.world.fail("no copy replaces the table, even without faults");

  Management management(run, Management::Kind::drain, {"t", "t", copy_name(table)});
  if (run.prng.chance(0.6)) management.begin();
  if (run.prng.chance(0.7)) table_locks::strike_owners(run, owners, run.prng.between(500, 4000));
  if (seed % 8 == 2)
    run.world.after(static_cast<Time>(run.prng.below(3000)) * kMillisecond,
                    [&model] { table_locks::truncate_table(model); });
  run.faults(draw_length(run.prng), model.durable ? run.cluster.ruthless_options() : run.cluster.nemesis_options());
  management.end();
  run.calm([&] {
    return run.cluster.op().open() == 0 && std::ranges::none_of(users, &table_locks::TableUser::busy) &&
           std::ranges::none_of(owners, &LockOwner::busy);
  });
  if (!run.world.failed()) table_locks::check_end(model, exchanges());
  snapshots.finish();
  return run.verdict(fmt::format("{} acknowledged, {} locks granted, {} exchanges; {}", model.acked,
                                 model.grants.size(), exchanges(), snapshots.note()));
}

}  // namespace ndb::simtest
