// Isolation levels through the blocking API, and what a snapshot costs a large cluster.
#include <deque>

#include "blocking_client.h"
#include "client/snapshot.h"

namespace ndb::simtest::isolation_story {

using client::Isolation;
using client::Lock;
using client::Value;

struct Accounts : TwoApplications {
  Accounts() {
    REQUIRE(a("CREATE TABLE t (k BIGINT UNSIGNED PRIMARY KEY, n INT)").empty());
    REQUIRE(a("INSERT INTO t VALUES (1, 10), (2, 20)").empty());
    table = *a.cluster->table("t");
  }
  client::Transaction begin(Isolation level) const { return a.cluster->begin({level, 100 * kMillisecond}); }
  std::string image_of(client::Transaction& x, std::uint64_t k, Lock lock = Lock::none) const {
    std::string image;
    const auto found = x.read(table, {{Value::of_uint(k)}}, &image, lock);
    REQUIRE(found);
    return *found ? image : "";
  }
  Error try_insert(std::uint64_t k) const {
    client::Transaction x = begin(Isolation::read_committed);
    const Failure refused = x.insert(table, {{Value::of_uint(k), Value::of_int(0)}});
    return refused ? refused.error : x.commit().error;
  }
  client::Table table;
};

TEST_CASE("isolation: only repeatable_read keeps its moment, and each level sees its own writes") {
  const Isolation level = GENERATE(Isolation::read_uncommitted, Isolation::read_committed, Isolation::repeatable_read);
  Accounts w;
  client::Transaction x = w.begin(level);
  const std::string first = w.image_of(x, 1);
  REQUIRE(w.b("UPDATE t SET n = 11 WHERE k = 1; INSERT INTO t VALUES (3, 30)").empty());
  CHECK((w.image_of(x, 1) == first) == (level == Isolation::repeatable_read));
  CHECK(w.image_of(x, 3).empty() == (level == Isolation::repeatable_read));
  CHECK(w.image_of(x, 1, Lock::shared) != first);
  REQUIRE_FALSE(x.remove(w.table, {{Value::of_uint(2)}}));
  CHECK(w.image_of(x, 2).empty());
  CHECK_FALSE(x.commit());
}

TEST_CASE("isolation: an absent key and a table stay locked until their transaction ends") {
  Accounts w;
  client::Transaction x = w.begin(Isolation::serializable);
  CHECK(w.image_of(x, 7).empty());
  CHECK(w.try_insert(7) == Error::lock_wait_timeout);
  CHECK(w.try_insert(8) == Error::ok);
  REQUIRE(x.lock_range(w.table, std::nullopt, Lock::shared, client::Wait::wait));
  CHECK(w.try_insert(9) == Error::lock_wait_timeout);
  CHECK_FALSE(x.commit());
  CHECK(w.try_insert(7) == Error::ok);
  CHECK(w.b("SELECT count(*) FROM t") == "4 ");
}

// Opens one snapshot when it is told to.
class Reader : public sim::Actor {
 public:
  explicit Reader(ClusterRun& run) { run.world.start(run.cluster.add_client(*this, kClientLimit)); }
  bool wants = false;

  Time act(Time now, client::ClientMachine& m) override {
    if (snapshot_ != 0 && !m.snapshots().opening(snapshot_)) {
      wants = static_cast<bool>(m.snapshots().failure(snapshot_));
      m.snapshots().close(std::exchange(snapshot_, 0));
    }
    if (wants && snapshot_ == 0) snapshot_ = m.snapshots().open();
    return (now / kTick + 1) * kTick;
  }
  void answered(Time, const client::RequestResult&, client::ClientMachine&) override {}
  void lost() override {}

 private:
  static constexpr Time kTick = 2 * kMillisecond;
  client::SnapshotId snapshot_ = 0;
};

TEST_CASE("isolation: with 48 nodes, the messages of snapshots do not grow with the clients") {
  constexpr std::size_t kNodes = 48, kClients = 60, kPerRound = 2 * (kNodes - 1);
  ClusterRun run(1, {.groups = kNodes / 2, .diskless = true});
  REQUIRE(run.cluster.start(kStartLimit));
  std::deque<Reader> readers;
  for (std::size_t i = 0; i < kClients; i++) readers.emplace_back(run);
  std::size_t of_rounds = 0, of_clients = 0;
  run.world.network().on_send = [&](auto, auto, std::uint16_t number) {
    const auto type = static_cast<wire::Type>(number);
    of_rounds += type == wire::Type::round || type == wire::Type::round_answer ? 1 : 0;
    of_clients += type == wire::Type::snapshot ? 1 : 0;
  };
  // So many clients open one snapshot after the other. Returns how many they have asked for.
  const auto open_for = [&](std::size_t clients, Time time) {
    std::size_t asked = of_rounds = of_clients = 0;
    const auto ask_again = [&] {
      for (std::size_t i = 0; i < clients; i++) asked += std::exchange(readers[i].wants, true) ? 0 : 1;
      return false;
    };
    static_cast<void>(run.world.run_until(ask_again, time));
    REQUIRE(run.world.run_until([&] { return std::ranges::none_of(readers, &Reader::wants); }, 10 * kSecond));
    return asked;
  };
  open_for(kClients, kMillisecond);  // they connect
  const std::size_t by_few = open_for(kClients / 4, 100 * kMillisecond), between_nodes = of_rounds;
  const std::size_t by_many = open_for(kClients, 100 * kMillisecond);
  INFO(by_few << " snapshots took " << between_nodes << " messages between nodes, " << by_many << " took "
              << of_rounds);
  CHECK(between_nodes >= kPerRound);
  CHECK(by_many >= 3 * by_few);
  CHECK(of_rounds <= between_nodes + between_nodes / 4);
  CHECK(of_clients <= 2 * by_many);
  run.world.network().on_send = nullptr;
}

}  // namespace ndb::simtest::isolation_story
