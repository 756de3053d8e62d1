#include "orders.h"

#include <deque>

#include "base/text.h"
#include "sim/alteration.h"
#include "sql/ddl/definition.h"

namespace ndb::simtest {
namespace {

constexpr const char* kOrderTables[] = {"warehouse", "district", "customer",  "history",   "item",
                                        "stock",     "orders",   "new_order", "order_line"};
constexpr std::uint64_t kWarehousesOfNode = 100, kRowsOfWarehouse = 100'000;
constexpr std::size_t kTerminals = 8;

struct OrderStep {
  enum Kind : std::uint8_t { read, read_in_snapshot, lock, deferred_write, write } kind;
  const char* table;
  std::uint64_t warehouse, id;
};

std::deque<OrderStep> draw_order_steps(Prng& prng, std::uint64_t warehouses) {
  const std::uint64_t home = prng.below(warehouses);
  std::deque<OrderStep> steps;
  const auto add = [&](OrderStep::Kind kind, const char* table, std::uint64_t warehouse) {
    steps.push_back({kind, table, warehouse, prng.below(kRowsOfWarehouse)});
    if (kind == OrderStep::lock) steps.push_back({OrderStep::deferred_write, table, warehouse, steps.back().id});
  };
  const auto remote = [&](double chance) { return prng.chance(chance) ? prng.below(warehouses) : home; };
  if (prng.chance(0.5)) {
    const std::uint64_t payer = remote(0.15);
    add(OrderStep::lock, "warehouse", home);
    add(OrderStep::lock, "district", home);
    if (prng.chance(0.6)) add(OrderStep::read_in_snapshot, "customer", payer);
    add(OrderStep::lock, "customer", payer);
    add(OrderStep::write, "history", home);
    return steps;
  }
  add(OrderStep::read_in_snapshot, "customer", home);
  add(OrderStep::read_in_snapshot, "warehouse", home);
  add(OrderStep::lock, "district", home);
  add(OrderStep::write, "orders", home);
  add(OrderStep::write, "new_order", home);
  for (std::uint64_t lines = prng.between(5, 15); lines > 0; lines--) {
    add(OrderStep::read, "item", prng.below(kRowsOfWarehouse));
    add(OrderStep::lock, "stock", remote(0.01));
    add(OrderStep::write, "order_line", home);
  }
  return steps;
}

// The messages do not depend on the rows, so the tables begin empty.
class OrderServer : public sim::Actor {
 public:
  OrderServer(const meta::Table& any, std::uint64_t warehouses, std::uint64_t seed, std::uint64_t* commits)
      : shape_(*store::RowShape::make(any)), warehouses_(warehouses), prng_(seed), commits_(commits) {}

  Time act(Time now, client::ClientMachine& m) override {
    for (std::size_t i = 0; i < kTerminals && m.catalog(); i++) {
      while (advance(i, m)) {
      }
    }
    return now + kMillisecond;
  }
  void answered(Time, const client::RequestResult& r, client::ClientMachine& m) override {
    NDB_CHECK(r.state == wire::TxnState::open || r.state == wire::TxnState::committed);
    Terminal& t = terminals_.at(r.tag);
    t.waits = false;
    if (r.state == wire::TxnState::open) return;
    if (r.handle == t.handle) {
      t.handle = client::kNoHandle;
      ++*commits_;
    }
    m.release(r.handle);
  }
  void lost() override {}

 private:
  struct Terminal {
    std::deque<OrderStep> steps;
    client::Handle handle = client::kNoHandle;
    client::SnapshotId snapshot = 0;
    client::ReadId read = 0;
    bool waits = false;
  };

  // False: it waits.
  bool advance(std::size_t terminal, client::ClientMachine& m) {
    Terminal& t = terminals_.at(terminal);
    if (t.waits || (t.read != 0 && !m.snapshots().answered(t.read))) return false;
    if (t.read != 0) NDB_CHECK(m.snapshots().take(std::exchange(t.read, 0)).ok());
    if (t.handle == client::kNoHandle) {
      t.steps = draw_order_steps(prng_, warehouses_);
      t.handle = m.open(terminal);
      m.set_lock_wait(t.handle, kSecond);
    }
    if (t.steps.empty()) {
      m.send(t.handle, wire::kCommit);
      return t.waits = true;
    }
    if (t.steps.front().kind == OrderStep::read_in_snapshot) {
      if (t.snapshot == 0) t.snapshot = m.snapshots().propose();
      if (m.snapshots().opening(t.snapshot)) return false;
    } else if (t.snapshot != 0) {
      m.snapshots().close(std::exchange(t.snapshot, 0));
    }
    request(terminal, t.steps.front(), m);
    t.steps.pop_front();
    return true;
  }

  void request(std::size_t terminal, const OrderStep& step, client::ClientMachine& m) {
    Terminal& t = terminals_.at(terminal);
    Writer image;
    const std::array values{store::Value::of_uint(step.warehouse), store::Value::of_uint(step.id)};
    NDB_CHECK(shape_.encode(values, image) == Error::ok);
    store::KeyBuffer buffer;
    const Bytes key = shape_.key_of(image.view(), buffer);
    const TableId table = m.catalog()->table(step.table)->id;
    if (step.kind == OrderStep::read_in_snapshot) {
      t.read = m.snapshots().read(t.snapshot, table, {{shape_.hash(key), std::string(key)}});
      return;
    }
    const bool is_alone = step.kind == OrderStep::read;
    const client::Handle handle = is_alone ? m.open(terminal) : t.handle;
    if (step.kind >= OrderStep::deferred_write) {
      m.add(handle, wire::Op::write, table, shape_.hash(key), key, image.view());
    } else {
      m.add(handle, is_alone ? wire::Op::read : wire::Op::read_exclusive, table, shape_.hash(key), key);
    }
    t.waits = step.kind != OrderStep::deferred_write;
    if (t.waits) m.send(handle, is_alone ? wire::kCommit : 0);
  }

  const store::RowShape shape_;
  const std::uint64_t warehouses_;
  Prng prng_;
  std::uint64_t* commits_;
  std::array<Terminal, kTerminals> terminals_;
};

}  // namespace

NodeMessages messages_of_orders(std::uint32_t nodes) {
  constexpr Time kWarmUp = 100 * kMillisecond, kMeasured = 250 * kMillisecond;
  std::deque<OrderServer> servers;
  ClusterRun run(1, {.groups = nodes / 2, .diskless = true});
  NDB_CHECK(run.cluster.start(kStartLimit));
  for (const char* name : kOrderTables) {
    const auto created = sql::parse_create_table(
        fmt::format("CREATE TABLE {} (w INT, id INT, PRIMARY KEY (w, id)) PARTITION BY KEY (w)", name));
    NDB_CHECK(run.ask("ndb create table", {}, definition_json(created->table)).ok());
  }
  run.world.network().settings = {.delay_least = 90 * kMicrosecond, .delay_most = 110 * kMicrosecond};
  std::uint64_t commits = 0;
  for (std::uint32_t i = 0; i < nodes; i++) {
    servers.emplace_back(*run.cluster.newest()->table("item"), nodes * kWarehousesOfNode, i + 1, &commits);
    run.world.start(run.cluster.add_client(servers.back(), kClientLimit));
  }
  run.world.run_for(kWarmUp);
  std::vector<double> messages(run.world.processes());
  run.world.network().on_send = [&](sim::ProcessId from, sim::ProcessId to, std::uint16_t) {
    messages.at(from)++;
    messages.at(to)++;
  };
  commits = 0;
  run.world.run_for(kMeasured);
  NDB_CHECK(!run.world.failed() && commits != 0);
  const double share = static_cast<double>(commits) / nodes;
  NodeMessages result{.transactions_per_second = share * kSecond / kMeasured};
  for (const sim::ProcessId node : run.cluster.data()) {
    result.busiest = std::max(result.busiest, messages[node] / share);
    result.mean += messages[node] / share / nodes;
  }
  return result;
}

}  // namespace ndb::simtest
