// The workload `alter`: clients read and write rows of their own, which refer to parents that come and go, while the
// table gets other types, keys (also a hidden one), indexes and constraints, is moved, and nodes die. Laws:
//   * every read, and the end, finds a row as it was acknowledged (I8)
//   * hidden tables have exactly the rows that follow from their table (I9), and no job finds a wrong copy
//   * a table with a foreign key has no orphan, and one with a check no row that violates it
//   * a statement changes a definition in one step, whenever its requester dies, and old rows get new defaults (I19)
//   * a snapshot shows all rows of a rebuilt table or a new index, or fails (I15)
#include "alteration.h"
#include "client/constraints/table_rules.h"
#include "detours.h"
#include "management.h"
#include "schema/change.h"
#include "sql/ddl/alter.h"
#include "sql/ddl/definition.h"
#include "staying_rows.h"

namespace ndb::simtest {
namespace altering {

using store::Value;
constexpr std::int64_t kAbsent = -1;

struct Model {
  ClusterRun& run;
  std::uint64_t values = 0;
  bool durable = false;
  std::map<std::int64_t, std::set<std::int64_t>> may_be{};  // row -> its value; rows in doubt are not used again
  std::int64_t newest_parent = 0;
  std::uint64_t acked = 0;
  std::map<TableId, meta::Definition> keyed{};  // for each version of "t": the last one so far with a primary key
  StayingRows staying{};
};

meta::Definition last_keyed(Model& model, const meta::Table& t) {
  if (!model.keyed.contains(t.id)) {
    NDB_CHECK(t.hidden_key() < 0 || t.former);
    model.keyed[t.id] = t.hidden_key() < 0 ? meta::Definition(t) : last_keyed(model, *t.former);
  }
  return model.keyed[t.id];
}

// Clients leave the columns that were added with their defaults. Each column has another one.
void add_defaults(const meta::Table& t, std::vector<Value>* values) {
  for (std::size_t i = values->size(); i < t.columns.size(); i++) {
    const std::optional<std::string>& text = t.columns[i].default_value;
    values->push_back(text ? Value::of_int(std::stoll(*text)) : Value());
  }
}

// The hidden key that a row got, or would have got, when its table lost its primary key.
std::string hidden_key_of(Model& model, const meta::Table& t, std::vector<Value> values) {
  const meta::Definition keyed = last_keyed(model, t);
  meta::Table hidden;  // the columns of `t` may have other names
  hidden.name = t.name;
  hidden.columns = {keyed->columns[0]};
  add_hidden_key(&hidden);
  const store::RowConverter converter(*keyed, hidden);
  add_defaults(*keyed, &values);
  Writer image, converted;
  NDB_CHECK(converter.from().encode(values, image) == Error::ok && !converter.convert(image.view(), converted));
  return std::string(converter.to().stored(converted.view(), hidden.primary_key[0]));
}

void add(Model& model, client::ClientMachine& m, client::Handle h, wire::Op op, const char* table,
         std::vector<Value> values) {
  const meta::Table& t = *m.catalog()->table(table);
  const store::RowShape shape = *store::RowShape::make(t);
  const std::string hidden = t.hidden_key() < 0 ? "" : hidden_key_of(model, t, values);
  add_defaults(t, &values);
  if (!hidden.empty()) values[t.primary_key[0]] = Value::of_bytes(hidden);
  Writer image;
  NDB_CHECK(shape.encode(values, image) == Error::ok);
  store::KeyBuffer buffer;
  const Bytes key = shape.key_of(image.view(), buffer);
  m.add(h, op, t.id, shape.hash(key), key, op == wire::Op::write ? image.view() : Bytes());
}

// One transaction at a time. The client without rows adds new parents and removes recent ones.
class User : public sim::Actor {
 public:
  User(Model& model, std::int64_t first, std::uint64_t rows)
      : model_(model), prng_(model.run.prng.next()), first_(first), rows_(rows) {}
  bool busy = false;

  Time act(Time now, client::ClientMachine& m) override {
    if (busy || model_.run.quiet) return kNever;
    if (now < next_) return next_;
    next_ = now + static_cast<Time>(prng_.between(1, 20)) * kMillisecond;
    row_ = first_ + draw(rows_ + 1);
    if (!m.catalog() || !m.catalog()->table("t") || may_be().size() > 1) return next_;
    const client::Handle h = m.open();
    const Value parent = Value::of_int(model_.newest_parent - draw(2));
    op_ = prng_.chance(0.25) ? wire::Op::read : prng_.chance(0.25) ? wire::Op::remove : wire::Op::write;
    value_ = op_ == wire::Op::remove || rows_ == 0 ? kAbsent : draw(model_.values);
    table_ = m.catalog()->tables.at(m.catalog()->table("t")->id);
    const bool refers = !table_->foreign.empty() || table_->alteration.target || prng_.chance(0.02);
    if (rows_ != 0) {
      if (op_ == wire::Op::remove) model_.staying.may_go(row_);
      const std::string name = fmt::format("{}{:<{}}", prng_.chance(0.5) ? 'R' : 'r', row_, 1 + draw(12));
      add(model_, m, h, op_, "t",
          {Value::of_int(row_), Value::of_int(value_), Value::of_int(row_ % 3), refers ? parent : Value(),
           Value::of_bytes(name)});
    } else if (op_ == wire::Op::write) {
      add(model_, m, h, op_, "p", {Value::of_int(++model_.newest_parent)});
    } else {
      add(model_, m, h, op_ = wire::Op::remove, "p", {parent});
    }
    detours_.send(m, h, model_.durable ? wire::kCommit | wire::kDurable : wire::kCommit);
    busy = true;
    return kNever;
  }

  void answered(Time, const client::RequestResult& answer, client::ClientMachine& m) override {
    const client::RequestResult* own = detours_.answered(answer, m);
    if (own == nullptr) return;
    const client::RequestResult& r = *own;
    Error e = r.error;
    Bytes image;
    if (r.state == wire::TxnState::unknown) lost();
    if (op_ == wire::Op::read && client::ResultReader(r).next(&e, &image)) {
      expect(image.empty() ? kAbsent : store::RowShape::make(*table_)->get(image, 1).i);
    } else if (op_ != wire::Op::read && r.state == wire::TxnState::committed) {
      model_.acked++;
      may_be() = {value_};
      if (value_ != kAbsent) model_.staying.written(row_);
    } else if (e == Error::no_such_row) {
      expect(kAbsent);
    } else if (e == Error::indexes_not_kept || e == Error::bad_row_image) {
      model_.run.world.fail(std::string(error_info(e).sentence));
    }
    busy = false;
    m.release(r.handle);
  }

  void lost() override {
    detours_.lost();
    if (std::exchange(busy, false) && op_ != wire::Op::read && rows_ != 0) may_be().insert({value_, kAbsent - 1});
  }

 private:
  std::int64_t draw(std::uint64_t n) { return static_cast<std::int64_t>(prng_.below(n)); }
  std::set<std::int64_t>& may_be() { return model_.may_be.try_emplace(row_, std::set{kAbsent}).first->second; }
  void expect(std::int64_t found) {
    if (!may_be().contains(found))
      model_.run.world.fail(fmt::format("row {} has {}, not {}", row_, found, *may_be().begin()));
  }

  Model& model_;
  Prng prng_;
  std::int64_t first_, row_ = 0, value_ = 0;
  std::uint64_t rows_;
  wire::Op op_ = wire::Op::read;
  meta::Tables::Pointer table_;
  Time next_ = 0;
  Detours detours_{model_.run.world};
};

// A slow pass meets more faults and writers.
sim::Order draw_pace(Prng& prng) {
  const std::string rate = std::to_string(prng.chance(0.3) ? 0 : prng.between(300, 3000));
  return {"ndb set reorg", {{"job", "0"}, {"rate", rate}}, {}, true, {}, {}};
}

// In these, a column goes by its first name, whatever it is called now. {fresh} and {number} are new each time.
constexpr const char* kChanges[] = {
    "t MODIFY {value} BIGINT",
    "t MODIFY {value} INT NOT NULL",
    "t MODIFY id BIGINT",
    "t ADD UNIQUE u ({value})",
    "t ADD UNIQUE v ({k}, {value})",
    "t DROP CONSTRAINT u",
    "t DROP PRIMARY KEY, ADD PRIMARY KEY ({k}, id)",
    "t DROP PRIMARY KEY, ADD PRIMARY KEY (id)",
    "t DROP PRIMARY KEY",
    "t DROP PRIMARY KEY, MODIFY {value} BIGINT",
    "t ADD PRIMARY KEY (id)",
    "t DROP PRIMARY KEY, ADD PRIMARY KEY ({name})",
    "t MODIFY {name} CHAR(20) CHARSET latin1 NOT NULL",
    "t MODIFY {name} VARCHAR(768) COLLATE utf8mb4_unicode_ci NOT NULL",
    "t ADD UNIQUE w ({name}(8))",
    "t ADD INDEX g ({value}) COMMENT 'NDB_INDEX=GLOBAL'",
    "t ADD INDEX h ({name}(3), {value} DESC) COMMENT 'NDB_INDEX=GLOBAL'",
    "t DROP INDEX g, ADD INDEX g ({value})",
    "t DROP INDEX g, ADD INDEX g ({value}) COMMENT 'NDB_INDEX=GLOBAL'",
    "t DROP INDEX g, ADD INDEX g (parent, {k}) COMMENT 'NDB_INDEX=GLOBAL'",
    "t ADD x INT, ADD y TEXT",
    "t DROP x, DROP y",
    "t ADD CONSTRAINT f FOREIGN KEY (parent) REFERENCES p ON DELETE SET NULL",
    "t ADD CONSTRAINT f FOREIGN KEY (parent) REFERENCES p",
    "t DROP CONSTRAINT f",
    "t ADD CONSTRAINT c CHECK ({value} % 50 <> 7)",
    "t FULLY_REPLICATED=1",
    "t FULLY_REPLICATED=0",
    "t PARTITION_BALANCE=FOR_RA_BY_NODE",
    "p MODIFY {parent_id} BIGINT",
    "t CHANGE {value} {fresh} BIGINT",
    "t CHANGE {name} {fresh} VARCHAR(30) CHARSET utf8mb4 NOT NULL",
    "t RENAME COLUMN {value} TO {fresh}, RENAME COLUMN {k} TO {value}, RENAME COLUMN {fresh} TO {k}",
    "t RENAME COLUMN {value} TO {fresh}, CHANGE {k} {value} BIGINT NOT NULL, RENAME COLUMN {fresh} TO {k}",
    "t ADD z INT NOT NULL DEFAULT {number}, CHANGE {value} {fresh} INT NOT NULL",
    "t ADD z INT NOT NULL DEFAULT {number}, RENAME COLUMN {k} TO {fresh}",
    "t DROP z, ADD z BIGINT NOT NULL DEFAULT {number}",
    "t DROP z, ADD z INT NOT NULL DEFAULT {number}, ADD UNIQUE {fresh} (z, id)",
    "t DROP z",
    "p CHANGE {parent_id} {fresh} INT"};

// What tells two definitions apart here.
std::string outline_of(const meta::Table& t) {
  std::string text = fmt::format("{} ({})", t.name, fmt::join(t.names(t.primary_key), " "));
  for (const meta::Column& c : t.columns)
    text += fmt::format(", {} {} {} {}", c.name, name_of(c.type), c.nullable, c.default_value.value_or(""));
  return text;
}

// Gives an order now and then, until it is quiet. Its process may be killed at any moment of a request.
class Requester {
 public:
  explicit Requester(ClusterRun& run) : run_(run) {
    std::vector<std::string> hosts;
    for (const sim::ProcessId p : run.cluster.management()) hosts.push_back(run.world.spec(p).host);
    const std::uint16_t port = run.world.spec(run.cluster.management()[0]).ports[0].port;
    const auto make = [hosts, port](const sim::StartInfo& info) {
      return std::make_unique<sim::Operator>(info.seed, hosts, port);
    };
    run.world.start(process_ = run.world.add({.name = "requester", .host = "requester", .make = make}));
  }
  bool busy() const { return op().open() > 0; }

  void next() {
    if (run_.quiet) return;
    run_.world.after(static_cast<Time>(run_.prng.between(10, 200)) * kMillisecond, [this] { next(); });
    const auto c = run_.cluster.newest();
    if (busy() || c->table("t") == nullptr || c->table("p") == nullptr) return;
    if (run_.prng.chance(0.05)) return op().order({"ndb cancel reorg", {{"job", "0"}}, {}, true, {}, {}});
    if (run_.prng.chance(0.1)) return op().order(draw_pace(run_.prng));
    const std::string statement = draw_statement(*c->table("t"), *c->table("p"));
    const auto parsed = sql::parse_alter(statement, *c, "");
    if (!parsed) return;
    run_.world.remark(statement);
    ordered_.emplace(outline_of(*parsed->table), outline_of(parsed->whole.table));
    op().order(order_for(*parsed->table, parsed->whole));
    if (!run_.prng.chance(0.25)) return;
    run_.world.after(static_cast<Time>(run_.prng.below(40'000)) * kMicrosecond, [this] {
      run_.world.kill(process_, false);
      run_.world.start(process_);
    });
  }

  // The journal has each definition that any catalog has had.
  std::string half_done(const meta::SchemaJournal& journal) const {
    for (std::uint64_t n = journal.first(); n < journal.next; n++) {
      Reader r(**journal.events.find(static_cast<std::uint32_t>(n)));
      meta::SchemaEvent e;
      decode(r, &e);
      if (!e.before || !e.after) continue;
      const std::pair step(outline_of(*e.before.table), outline_of(*e.after.table));
      if (step.first != step.second && !ordered_.contains(step))
        return fmt::format("no statement turns {} into {}", step.first, step.second);
    }
    return {};
  }

 private:
  sim::Operator& op() const { return *static_cast<sim::Operator*>(run_.world.machine(process_)); }

  std::string draw_statement(const meta::Table& t, const meta::Table& p) {
    const std::string fresh = fmt::format("n{}", ++statements_);
    return "ALTER TABLE " + fmt::format(fmt::runtime(kChanges[run_.prng.below(std::size(kChanges))]),
                                        fmt::arg("value", t.columns[1].name), fmt::arg("k", t.columns[2].name),
                                        fmt::arg("name", t.columns[4].name), fmt::arg("parent_id", p.columns[0].name),
                                        fmt::arg("fresh", fresh), fmt::arg("number", statements_));
  }

  // A change that keeps all names may also go without its origins.
  sim::Order order_for(const meta::Table& old, const meta::TableChange& change) {
    sim::Order order{
        "ndb redefine table", {{"based_on", hex(fingerprint(old))}}, definition_json(change.table), true, {}, {}};
    const auto by_names = schema::change_by_names(old, change.table);
    if (by_names && by_names->origins == change.origins && run_.prng.chance(0.5)) return order;
    order.keys.insert(order.keys.end(), {{"from", old.name}, {"origins", text::write_origins(change.origins)}});
    return order;
  }

  ClusterRun& run_;
  sim::ProcessId process_ = 0;
  std::uint64_t statements_ = 0;
  std::set<std::pair<std::string, std::string>> ordered_;  // outlines before and after
};

struct Dump : sim::Actor {
  std::map<TableId, client::ScanHandle> scans;
  std::map<TableId, std::multiset<std::string>> rows;
  Version version = 0;
  bool done = false;

  Time act(Time now, client::ClientMachine& m) override {
    if (!m.catalog() || m.catalog()->view < version) return m.refresh(), now + 10 * kMillisecond;
    done = true;
    for (const auto& [id, t] : m.catalog()->tables) {
      if (!scans.contains(id)) scans[id] = m.scans().open(id, {});
      Bytes batch;
      for (std::uint32_t n = 0; m.scans().batch(scans[id], &batch, &n); m.scans().drop(scans[id])) {
        for (Reader r(batch); r.left() > 0;) rows[id].emplace(r.bytes32());
      }
      done = done && m.scans().state(scans[id]) == client::ScanState::finished;
    }
    return now + 5 * kMillisecond;
  }
  void answered(Time, const client::RequestResult&, client::ClientMachine&) override {}
  void lost() override {}
};

std::string broken_law(Model& model, Dump& dump, const meta::Catalog& c) {
  const client::TableRules t(c, *c.table("t")), p(c, *c.table("p"));
  std::set<std::int64_t> parents;
  for (const std::string& image : dump.rows[p.table.id]) parents.insert(p.shape.get(image, 0).i);
  std::map<TableId, std::multiset<std::string>> derived;
  for (const std::string& image : dump.rows[t.table.id]) {
    const std::int64_t id = t.shape.get(image, 0).i;
    const Value parent = t.shape.get(image, 3);
    if (!model.may_be[id].contains(t.shape.get(image, 1).i)) return fmt::format("row {} is not as acknowledged", id);
    if (!t.parents.empty() && !parent.is_null() && !parents.contains(parent.i))
      return fmt::format("row {} is an orphan", id);
    if (const Failure f = t.check(image)) return f.text;
    if (t.shape.get(image, 2).i != id % 3) return fmt::format("row {} has the value of another column", id);
    if (const int z = t.table.column("z"); z >= 0) {
      const auto column = static_cast<std::uint16_t>(z);
      if (t.shape.get(image, column).i != std::stoll(*t.table.columns[column].default_value))
        return fmt::format("row {} lacks the default of a new column", id);
    }
    for (const client::DerivedRow& row : t.derive(image)) derived[row.name.table].insert(row.image);
    model.may_be.erase(id);
  }
  for (const auto& [id, values] : model.may_be) {
    if (!values.contains(kAbsent)) return fmt::format("row {} is lost", id);
  }
  for (const auto& [id, table] : c.tables) {
    if (table->owner != 0 && dump.rows[id] != derived[id]) return "table " + table->name + " does not match its owner";
    if (model.run.cluster.check_rows(table->name) != dump.rows[id].size())
      return "a scan misses rows of " + table->name;
  }
  for (const auto& [id, job] : c.jobs) {
    if (job.error == Error::verify_failed) return job.detail;
  }
  return c.tables.size() == 2 + t.table.hidden().size() ? "" : "a hidden table is left over";
}

}  // namespace altering

Verdict run_alter(std::uint64_t seed) {
  using namespace altering;
  ClusterRun run(seed, growing_cluster(seed));
  Model model{run, run.prng.chance(0.5) ? 1'000'000u : 300u, !run.cluster.settings().diskless && run.prng.chance(0.4)};
  if (!run.cluster.start(kStartLimit)) return run.verdict("");
  const std::string key = run.prng.chance(0.5) ? "CONSTRAINT f REFERENCES p ON DELETE SET NULL" : "";
  // In every other run the two tables are in a database each, and keep their short names.
  const bool databases = seed % 2 == 1;
  for (const std::string& t :
       {std::string("p (id INT PRIMARY KEY)"), "t (id INT PRIMARY KEY, value INT, k INT NOT NULL, parent INT " + key +
                                                   ", name VARCHAR(20) CHARSET utf8mb4 NOT NULL)"}) {
    meta::Table table = sql::parse_create_table("CREATE TABLE " + t)->table;
    if (table.name == "t" && seed % 3 == 0) table.ordered.push_back({.name = "g", .parts = {{1}}, .global = true});
    table.on_disk = run.cluster.settings().disk_tables;
    run.redefines_table = true;
    if (databases) table.database = "of_" + (table.local_name = table.name);
    if (databases) run.ask("ndb create database", {{"database", table.database}});
    if (!run.ask("ndb create table", {}, definition_json(table)).ok()) run.world.fail("cannot create " + t);
  }
  std::deque<User> users;
  for (std::int64_t i = 0; i < 4; i++) {
    run.world.start(run.cluster.add_client(
        users.emplace_back(model, i * 1000, i == 0 ? 0 : run.prng.between(1, run.prng.chance(0.7) ? 10 : 200)),
        kClientLimit));
  }
  Management management(run, Management::Kind::drain, {"t", "p"});
  SnapshotReader snapshots(run, model.staying.law());
  Requester requester(run);
  management.begin();
  requester.next();
  strike_passes(run);
  run.faults(draw_length(run.prng) / 2, model.durable ? run.cluster.ruthless_options() : run.cluster.nemesis_options());
  management.end();
  run.calm([&] {
    return !requester.busy() && !management.busy() && !run.cluster.newest()->current_job() &&
           std::ranges::none_of(users, &User::busy);
  });
  if (run.cluster.newest()->current_job()) {  // a dead requester's order has arrived in the calm
    if (!run.world.run_until([&] { return !run.cluster.newest()->current_job(); }, kRecoveryLimit))
      run.world.fail("a job does not end in the quiet");
    run.world.run_for(kSecond);
  }
  snapshots.finish();
  if (run.world.failed()) return run.verdict("");
  const auto c = run.cluster.newest();
  if (databases && (c->table("of_t.t") != c->table("t") || c->table("of_p.p") != c->table("p")))
    run.world.fail("a table has left its database");
  if (const std::string law = requester.half_done(c->journal); !law.empty()) run.world.fail(law);
  Dump dump;
  dump.version = c->view;
  run.world.start(run.cluster.add_client(dump, kClientLimit));
  if (!run.world.run_until([&] { return dump.done; }, kRecoveryLimit))
    run.world.fail("a scan does not end in the quiet");
  if (const std::string law = broken_law(model, dump, *c); !law.empty()) run.world.fail(law);
  return run.verdict(fmt::format("{} acknowledged, {} jobs; {}", model.acked, c->next_job - 1, snapshots.note()));
}

}  // namespace ndb::simtest
