// What the other threads of a connection can do while one waits for a block of AUTO_INCREMENT numbers.
#include "blocking_client.h"
#include "client/numbers.h"

using namespace ndb;
using namespace ndb::simtest;

// The simulator has one thread. The refill's question whether it is interrupted stands in for a second one.
TEST_CASE("number blocks: a refill holds up no other table, and a wait for it can end") {
  static std::function<void()> during_refill;
  static bool is_killed = false;
  TwoApplications w;
  REQUIRE(w.a("CREATE TABLE t (k INT AUTO_INCREMENT PRIMARY KEY); CREATE TABLE u (k INT AUTO_INCREMENT PRIMARY KEY)")
              .empty());
  client::Cluster& cluster = *w.a.cluster;
  const client::Table t = *cluster.table("t"), u = *cluster.table("u");
  const auto draw = [&](const client::Table& table) {
    return client::Numbers(cluster, table, 0).take({.count = 1}, 10);
  };
  cluster.limit_lock_waits([] { return kSecond; });
  cluster.interrupt_when([] {
    if (const auto other_thread = std::exchange(during_refill, nullptr)) other_thread();
    return is_killed;
  });
  during_refill = [&] {
    CHECK(*draw(u) == 1);
    CHECK(draw(t).error() == Error::lock_wait_timeout);
    is_killed = true;
    CHECK(draw(t).error() == Error::cancelled);
    is_killed = false;
  };
  CHECK(*draw(t) == 1);
  CHECK(!during_refill);
  CHECK(*draw(t) == 2);
}
