// Isolation levels through the blocking API, and what a snapshot costs a large cluster.
#include <deque>

#include "blocking_client.h"
#include "client/reads/index_range.h"
#include "client/reads/snapshot.h"

using namespace ndb;
using namespace ndb::simtest;

namespace isolation_story {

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

TEST_CASE("isolation: writes that their owner has vouched for outlast a rollback and a failure of their request") {
  Accounts w;
  client::Transaction x = w.begin(Isolation::read_committed);
  w.image_of(x, 1, Lock::exclusive);
  REQUIRE_FALSE(x.remove(w.table, {{Value::of_uint(1)}}));
  x.vouch_for_collected();
  const client::Mark mark = *x.mark();
  for (const std::uint64_t k : {2u, 3u, 2u, 4u}) {
    const std::uint64_t sent = w.a.cluster->counts().sent;
    REQUIRE_FALSE(x.insert(w.table, {{Value::of_uint(k), Value::of_int(0)}}));
    CHECK(x.execute().error == (k == 2 ? Error::row_exists : Error::ok));
    CHECK(w.a.cluster->counts().sent <= sent + (k == 2 ? 2 : 1));  // only the coordinator reports a duplicate
    if (k == 3) REQUIRE_FALSE(x.roll_back(mark));
  }
  REQUIRE_FALSE(x.commit());
  CHECK(w.b("SELECT k FROM t ORDER BY k") == "2 4 ");
}

TEST_CASE("isolation: many ranges are locked at once, but for those in which another transaction writes") {
  Accounts w;
  REQUIRE(w.a("CREATE TABLE r (k BIGINT UNSIGNED PRIMARY KEY, n INT, INDEX (k))").empty());
  w.table = *w.a.cluster->table("r");
  std::vector<client::RangeOptions> ranges(3);
  for (std::uint64_t i = 0; i < ranges.size(); i++)
    set_range(*w.table.orders().back(), {}, client::IndexBound{Value::of_uint(10 * i)},
              client::IndexBound{Value::of_uint(10 * i + 8)}, &ranges[i]);
  client::Transaction writer = w.begin(Isolation::read_committed), x = w.begin(Isolation::repeatable_read);
  REQUIRE_FALSE(writer.insert(w.table, {{Value::of_uint(15), Value::of_int(0)}}));
  REQUIRE_FALSE(writer.execute());
  const auto locked = x.try_lock_ranges(w.table, ranges, Lock::shared);
  CHECK(*locked == std::vector<std::optional<std::uint64_t>>{0, std::nullopt, 0});
  for (std::uint64_t k = 0; k < 10; k++) {
    CHECK(w.try_insert(k) == (k == 9 ? Error::ok : Error::lock_wait_timeout));
    CHECK(w.try_insert(20 + k) == (k == 9 ? Error::ok : Error::lock_wait_timeout));
  }
  CHECK_FALSE(writer.commit());
}

TEST_CASE("isolation: a short range brings its rows with its lock, and can give its gaps up") {
  const bool keeps_gaps = GENERATE(false, true);
  Accounts w;
  REQUIRE(w.a("CREATE TABLE r (k BIGINT UNSIGNED PRIMARY KEY, n INT, INDEX (k))").empty());
  REQUIRE(w.a("INSERT INTO r VALUES (1, 0), (3, 0), (5, 0), (7, 0), (20, 0)").empty());
  w.table = *w.a.cluster->table("r");
  client::RangeOptions range;
  set_range(*w.table.orders().back(), {}, client::IndexBound{Value::of_uint(2)}, client::IndexBound{Value::of_uint(9)},
            &range);
  const auto try_remove = [&](std::uint64_t k) {
    client::Transaction other = w.begin(Isolation::read_committed);
    REQUIRE_FALSE(other.remove(w.table, {{Value::of_uint(k)}}));
    return other.commit().error;
  };
  client::Transaction writer = w.begin(Isolation::read_committed), x = w.begin(Isolation::repeatable_read);
  w.image_of(writer, 5, Lock::exclusive);
  CHECK_FALSE(x.try_lock_rows(w.table, range, Lock::exclusive)->has_value());
  CHECK(try_remove(7) == Error::ok);  // the attempt has left no lock
  REQUIRE_FALSE(writer.commit());

  const std::uint64_t sent = w.a.cluster->counts().sent;
  client::Transaction::RowsOfRange rows;
  if (keeps_gaps) {
    REQUIRE(x.lock_range(w.table, range, Lock::exclusive, client::Wait::wait, &rows));
  } else {
    rows = *x.try_lock_rows(w.table, range, Lock::exclusive);
  }
  CHECK(w.a.cluster->counts().sent == sent + 1);
  CHECK(rows.value_or(std::vector<std::string>()).size() == 2);
  CHECK(try_remove(3) == Error::lock_wait_timeout);
  CHECK(try_remove(5) == Error::lock_wait_timeout);
  CHECK(try_remove(1) == Error::ok);
  for (const std::uint64_t k : {2u, 4u, 6u, 8u, 9u})
    CHECK(w.try_insert(k) == (keeps_gaps ? Error::lock_wait_timeout : Error::ok));
  CHECK_FALSE(x.commit());
  CHECK(try_remove(3) == Error::ok);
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

}  // namespace isolation_story
