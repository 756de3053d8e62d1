// Threads that share a connection: interruptions and exceptions.
#include <catch2/catch.hpp>

#include <atomic>
#include <future>
#include <thread>

#include "client/core.h"
#include "unit/fake_cluster.h"

using namespace ndb;

namespace client_threads {

// Its links come up, and nothing ever answers.
class SilentHost : public client::Host {
 public:
  SilentHost(env::Machine& machine, std::atomic<int>& closed) : machine_(machine), closed_(closed) {}
  Time now() override { return now_; }
  void pump(Time) override {
    std::this_thread::yield();
    now_ += kMicrosecond * 100;
    kick();
  }
  void kick() override {
    machine_.step(now(), {}, out_);
    for (const auto& connect : std::exchange(out_.connects, {})) {
      env::Event up;
      up.kind = env::EventKind::link_up;
      up.link = ++links_;
      up.tag = connect.tag;
      machine_.step(now(), up, out_);
    }
    closed_ += static_cast<int>(std::exchange(out_.closes, {}).size());
  }
  void post(std::function<void()>) override {}

 private:
  env::Machine& machine_;
  std::atomic<int>& closed_;
  std::atomic<Time> now_{kSecond};
  env::Outbox out_;
  env::LinkId links_ = 0;
};

struct Silence {
  Silence() {
    meta::Table t;
    t.name = "t";
    t.columns.push_back({"id", meta::Type::integer, 0, 0, 0, false, {}});
    t.primary_key = {0};
    fake.add_table(t);
    client::ClientOptions options = fake.options();
    options.deadline = deadline;
    cluster =
        *client::Cluster::connect(options, [&](env::Machine& m) { return std::make_unique<SilentHost>(m, closed); });
    table = *cluster->known_table("t");
  }
  const Time deadline = 2 * kSecond;
  const std::vector<client::Value> row{client::Value::of_int(1)};
  tests::FakeCluster fake;
  std::atomic<int> closed{0};
  std::shared_ptr<client::Cluster> cluster;
  client::Table table;
};

TEST_CASE_METHOD(Silence, "an interruption ends the wait of a read and of a scan, but not that of a commit") {
  cluster->interrupt_when([] { return true; });
  std::string image;
  client::Transaction reader = cluster->begin();
  CHECK(reader.read(table, row, &image, client::Lock::exclusive).error() == Error::cancelled);
  CHECK_FALSE(reader.open());
  Bytes next;
  CHECK(cluster->scan(table).error() == Error::cancelled);
  CHECK(cluster->scan_fragments(table)->next(&next).error() == Error::cancelled);
  client::Transaction writer = cluster->begin();
  REQUIRE_FALSE(writer.insert(table, row));
  const Time before = cluster->now();
  CHECK(writer.commit().error != Error::cancelled);
  CHECK(cluster->now() - before >= deadline);
}

TEST_CASE_METHOD(Silence, "an exception closes the links, and reaches the threads that wait") {
  client::detail::Core core(fake.options(), [&](env::Machine& m) { return std::make_unique<SilentHost>(m, closed); });
  core.with([&](client::ClientMachine& m) { m.scans().open(table.id(), {}); });
  std::vector<std::future<bool>> waits;
  waits.reserve(3);
  for (int i = 0; i < 3; i++)
    waits.push_back(std::async(std::launch::async, [&] { return core.wait(kNever, [] { return false; }); }));
  CHECK_THROWS(core.with([](client::ClientMachine&) { throw std::length_error("too long"); }));
  for (auto& wait : waits) CHECK_THROWS_WITH(wait.get(), "the connection to the cluster is broken: too long");
  CHECK(closed > 0);
  CHECK_THROWS(core.with([](client::ClientMachine&) {}));
}

TEST_CASE("threads that wait for different things all get them, whoever drives") {
  tests::FakeCluster fake;
  meta::Table t;
  t.name = "t";
  t.columns.push_back({"id", meta::Type::integer, 0, 0, 0, false, {}});
  t.primary_key = {0};
  fake.add_table(t);
  const auto cluster = *client::Cluster::connect(fake.options(), fake.host());
  const client::Table table = *cluster->known_table("t");
  constexpr int kThreads = 300, kRows = 5;  // more than there are alarms
  std::vector<std::future<int>> written;
  written.reserve(kThreads);
  for (int n = 0; n < kThreads; n++) {
    written.push_back(std::async(std::launch::async, [&, n] {
      int rows = 0;
      for (int i = 0; i < kRows; i++) {
        client::Transaction x = cluster->begin();
        rows += x.insert(table, {{client::Value::of_int(n * kRows + i)}}) || x.execute() || x.commit() ? 0 : 1;
        if (n % 7 == 0) cluster->sleep(kMillisecond);
      }
      return rows;
    }));
  }
  for (auto& rows : written) CHECK(rows.get() == kRows);
  CHECK(fake.rows[table.id()].size() == std::size_t{kThreads} * kRows);
}

}  // namespace client_threads
