// ndb-growth: the messages of all processes for a look-up of three rows, in simulated clusters of 4 and 16 data nodes.
// Prints one line of JSON. Messages that an idle cluster sends in the same time do not count.
//
// ndb-growth orders: the figures of orders.h for 4, 16 and 48 data nodes, in the same form.
#include <cstdio>

#include "base/text.h"
#include "client/reads/index_range.h"
#include "orders.h"
#include "sim/alteration.h"
#include "sql/ddl/definition.h"

namespace ndb::simtest {
namespace {

constexpr std::int64_t kValues = 400, kRowsPerValue = 3;
constexpr std::size_t kGlobal = 0, kLocal = 1;  // indexes

struct Case {
  const char* name;
  std::size_t index;
  std::size_t sessions;  // of one client, as in an SQL server
  bool snapshots;        // one for each look-up, as for autocommitted statements at REPEATABLE READ
};
constexpr Case kCases[] = {{"global_lookup", kGlobal, 32, true},
                           {"global_lookup_alone", kGlobal, 1, true},
                           {"global_lookup_without_snapshot", kGlobal, 1, false},
                           {"local_lookup", kLocal, 32, true}};

class Shopper : public sim::Actor {
 public:
  explicit Shopper(const meta::Table& t) : table_(t), shape_(*store::RowShape::make(t)) {}
  bool has_loaded() const { return has_loaded_; }
  void begin(const Case& c) {
    case_ = c;
    sessions_.assign(c.sessions, {});
    begun_ = ended_ = 0;
  }
  bool is_done() const { return ended_ == kValues; }

  Time act(Time now, client::ClientMachine& m) override {
    if (m.catalog() && !std::exchange(loads_, true)) load_rows(m);
    for (Session& s : sessions_) advance(s, m);
    return now + kMillisecond;
  }
  void answered(Time, const client::RequestResult& r, client::ClientMachine& m) override {
    has_loaded_ = r.state == wire::TxnState::committed;
    m.release(r.handle);
  }
  void lost() override {}

 private:
  struct Session {
    std::int64_t value = 0;  // 0: it is idle
    client::SnapshotId snapshot = 0;
    client::ScanHandle scan = client::kNoScan;
  };

  void load_rows(client::ClientMachine& m) {
    const client::Handle h = m.open();
    for (std::int64_t id = 0; id < kValues * kRowsPerValue; id++) {
      Writer image;
      const Error e =
          shape_.encode(std::array{store::Value::of_int(id), store::Value::of_int(id % kValues + 1)}, image);
      NDB_CHECK(e == Error::ok);
      store::KeyBuffer buffer;
      const Bytes key = shape_.key_of(image.view(), buffer);
      m.add(h, wire::Op::insert, table_.id, shape_.hash(key), key, image.view());
    }
    m.send(h, wire::kCommit);
  }

  void advance(Session& s, client::ClientMachine& m) {
    if (s.scan != client::kNoScan) {
      if (m.scans().state(s.scan) == client::ScanState::running) return;
      NDB_CHECK(m.scans().rows(s.scan) == kRowsPerValue);
      m.scans().close(s.scan);
      if (s.snapshot != 0) m.snapshots().close(s.snapshot);
      s = {};
      ended_++;
    }
    if (s.value == 0 && begun_ < kValues) s = {++begun_, case_.snapshots ? m.snapshots().open() : 0};
    if (s.value == 0 || (s.snapshot != 0 && m.snapshots().opening(s.snapshot))) return;
    client::ScanOptions options{.snapshot = s.snapshot != 0 ? m.snapshots().number(s.snapshot) : 0};
    client::set_range(store::SortOrder(table_.ordered[case_.index], shape_), {{store::Value::of_int(s.value)}}, {}, {},
                      &options.range.emplace());
    s.scan = m.scans().open(table_.id, std::move(options));
  }

  const meta::Table table_;
  const store::RowShape shape_;
  Case case_{};
  std::vector<Session> sessions_;
  std::int64_t begun_ = 0, ended_ = 0;
  bool loads_ = false, has_loaded_ = false;
};

// For each case.
std::vector<double> messages_per_lookup(std::uint32_t nodes) {
  constexpr Time kIdle = 2 * kSecond;
  ClusterRun run(1, {.groups = nodes / 2, .diskless = true});
  const auto created = sql::parse_create_table(
      "CREATE TABLE t (id INT PRIMARY KEY, v INT, INDEX g (v) COMMENT 'NDB_INDEX=GLOBAL', INDEX l (v))");
  NDB_CHECK(run.cluster.start(kStartLimit) && run.ask("ndb create table", {}, definition_json(created->table)).ok());
  Shopper shopper(*run.cluster.newest()->table("t"));
  run.world.start(run.cluster.add_client(shopper, kClientLimit));
  NDB_CHECK(run.world.run_until([&] { return shopper.has_loaded(); }, kStartLimit));
  run.world.run_for(kSecond);
  double messages = 0;
  run.world.on_frame = [&](Bytes frame) {
    bool damaged = false;
    for (wire::Message m; wire::next_message(frame, &m, &damaged);) messages++;
  };
  run.world.run_for(kIdle);
  const double idle_rate = messages / kIdle;
  std::vector<double> costs;
  for (const Case& c : kCases) {
    const Time begin = run.world.now();
    messages = 0;
    shopper.begin(c);
    NDB_CHECK(run.world.run_until([&] { return shopper.is_done(); }, kRecoveryLimit));
    costs.push_back((messages - idle_rate * static_cast<double>(run.world.now() - begin)) / kValues);
  }
  return costs;
}

void print_orders() {
  for (const std::uint32_t nodes : {4u, 16u, 48u}) {
    const NodeMessages m = messages_of_orders(nodes);
    fmt::print(R"({0}"busiest_node_messages_{1}": {2:.0f}, "mean_node_messages_{1}": {3:.0f}, )"
               R"("node_rate_{1}": {4:.0f})",
               nodes == 4 ? "{" : ", ", nodes, m.busiest, m.mean, m.transactions_per_second);
  }
  std::puts("}");
}

}  // namespace
}  // namespace ndb::simtest

int main(int argc, char** argv) {
  using namespace ndb::simtest;
  if (argc > 1 && std::string_view(argv[1]) == "orders") {
    print_orders();
    return 0;
  }
  const std::vector<double> small = messages_per_lookup(4), large = messages_per_lookup(16);
  for (std::size_t i = 0; i < small.size(); i++) {
    fmt::print(R"({0}"{1}_growth": {2:.2f}, "{1}_messages_4": {3:.1f}, "{1}_messages_16": {4:.1f})",
               i == 0 ? "{" : ", ", kCases[i].name, large[i] / small[i], small[i], large[i]);
  }
  std::puts("}");
}
