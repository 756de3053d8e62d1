// Clients that take more AUTO_INCREMENT numbers than they need at once.
#include <set>

#include "base/prng.h"
#include "blocking_client.h"
#include "client/borrowed_numbers.h"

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

namespace {

struct Borrower : TwoApplications {
  Borrower() {
    REQUIRE(a("CREATE TABLE t (k INT AUTO_INCREMENT PRIMARY KEY)").empty());
    REQUIRE(b("SELECT * FROM t").empty());
    own = *a.cluster->table("t");
    others = *b.cluster->table("t");
  }
  std::uint64_t draw() { return *numbers.take(*a.cluster, own, 0, {.count = 1}); }
  client::Numbers other() { return {*b.cluster, others, 0}; }

  client::Table own, others;
  client::BorrowedNumbers numbers;
};

}  // namespace

TEST_CASE_METHOD(Borrower, "borrowed numbers: few calls serve many draws, and the rest goes back") {
  const std::uint64_t calls = a.cluster->counts().sent;
  for (std::uint64_t number = 1; number <= 1000; number++) REQUIRE(draw() == number);
  CHECK(a.cluster->counts().sent - calls < 50);
  CHECK(numbers.raise(own.id(), 1010));
  CHECK(draw() == 1010);
  numbers.give_back();
  CHECK(*other().take({.count = 1}, 1) == 1011);
}

TEST_CASE_METHOD(Borrower, "borrowed numbers: the counter does not return behind what another client relies on") {
  for (int draws = 0; draws < 20; draws++) draw();
  std::uint64_t relied_on = 25;
  SECTION("it has drawn") { relied_on = *other().take({.count = 1}, 1); }
  SECTION("it has given a row one of the borrowed numbers") { REQUIRE(!other().raise(relied_on + 1, UINT64_MAX)); }
  numbers.give_back();
  CHECK(draw() > relied_on);
}

TEST_CASE_METHOD(Borrower, "borrowed numbers: none is given out twice when clients take turns") {
  Prng random(3);
  client::BorrowedNumbers second;
  std::set<std::uint64_t> drawn;
  for (int step = 0; step < 2000; step++) {
    const bool is_first = step / 40 % 2 == 0 ? random.chance(0.95) : random.chance(0.05);
    client::BorrowedNumbers& borrower = is_first ? numbers : second;
    if (random.chance(0.04)) borrower.give_back();
    const wire::CounterChange change{.count = random.between(1, 3)};
    const std::uint64_t first = *borrower.take(is_first ? *a.cluster : *b.cluster, is_first ? own : others, 0, change);
    for (std::uint64_t number = first; number < first + change.count; number++) REQUIRE(drawn.insert(number).second);
  }
}
