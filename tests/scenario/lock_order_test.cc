// The order in which one request takes its locks, unlocking, and reads among many own writes.
#include "blocking_client.h"
#include "client/lock_waits.h"
#include "client/reads/index_range.h"

using namespace ndb;
using namespace ndb::simtest;

using client::Isolation;
using client::Lock;
using client::Value;

// The table has the even keys up to `last`.
struct Stock : TwoApplications {
  explicit Stock(int last = 40) {
    REQUIRE(a("CREATE TABLE t (k BIGINT UNSIGNED PRIMARY KEY, n INT, INDEX (k), INDEX (n))").empty());
    std::string rows = "(0, 0)";
    for (int k = 2; k <= last; k += 2) rows += fmt::format(", ({0}, {0})", k);
    REQUIRE(a("INSERT INTO t VALUES " + rows).empty());
    table = *a.cluster->table("t");
  }
  client::Transaction begin() const { return a.cluster->begin({Isolation::repeatable_read, 10 * kSecond}); }
  void add(client::Transaction& x, std::uint64_t k, Lock lock,
           std::uint8_t flags = wire::kAbsent | wire::kFailsAlone) const {
    Writer key;
    REQUIRE(table.shape().encode_key({{Value::of_uint(k)}}, key) == Error::ok);
    REQUIRE_FALSE(
        x.add(lock == Lock::shared ? wire::Op::read_shared : wire::Op::read_exclusive, table, key.view(), {}, flags));
  }
  client::Transaction holder_of(std::uint64_t k) const {
    client::Transaction x = begin();
    add(x, k, Lock::exclusive);
    REQUIRE_FALSE(x.execute());
    return x;
  }
  bool can_lock(std::uint64_t k, Lock lock) {
    run.world.run_for(20 * kMillisecond);
    std::string image;
    return static_cast<bool>(begin().read(table, {{Value::of_uint(k)}}, &image, lock, client::Wait::refuse));
  }
  // A letter for each of the keys 0 to 11: W is an exclusive lock, r a shared one.
  std::string locks() {
    std::string letters;
    for (std::uint64_t k = 0; k < 12; k++) {
      if (can_lock(k, Lock::exclusive)) {
        letters += '.';
      } else {
        letters += can_lock(k, Lock::shared) ? 'r' : 'W';
      }
    }
    return letters;
  }
  client::Table table;
};

TEST_CASE("lock order: a request holds nothing new behind the lock that it waits for") {
  Stock w;
  client::Transaction first = w.holder_of(2), second = w.holder_of(7), x = w.begin();
  w.add(x, 8, Lock::shared);
  w.add(x, 9, Lock::shared);
  w.add(x, 10, Lock::exclusive);
  REQUIRE_FALSE(x.execute());
  const bool writes = GENERATE(false, true);
  for (std::uint64_t k = 0; k < 100; k++) {
    if (writes) {
      REQUIRE_FALSE(x.write(w.table, {{Value::of_uint(k), Value::of_int(1)}}));
    } else {
      w.add(x, k, Lock::exclusive);
    }
  }
  REQUIRE_FALSE(x.send_ahead());
  CHECK(w.locks() == "WWW....WrrW.");
  first.abort();
  CHECK(w.locks() == "WWWWWWWWrrW.");
  second.abort();
  REQUIRE_FALSE(x.await());
  CHECK(w.locks() == "WWWWWWWWWWWW");
  REQUIRE_FALSE(x.commit());
  CHECK(w.b("SELECT count(*), sum(n) FROM t") == (writes ? "100 100 " : "21 420 "));
}

TEST_CASE("lock order: a waiter's owner can ask the data nodes about the waits, and end its own") {
  Stock w;
  client::Transaction holder = w.holder_of(2), x = w.holder_of(4);
  int answers = 0;
  const client::WaitPolicy policy{.keeps_waiting = [&](Time) {
    CHECK(client::LockWaits(*w.a.cluster).is_complete());
    return ++answers < 8;
  }};
  x.set_wait_policy(&policy);
  w.add(x, 2, Lock::exclusive);
  CHECK(x.execute().error == Error::lock_wait_timeout);
  CHECK(answers == 8);
  holder.abort();
  CHECK(w.locks() == "....W.......");
}

TEST_CASE("lock order: a deadlock ends the smaller transaction, unless that is spared or has many locks") {
  Stock w;
  const client::WaitPolicy policy{.is_spared = GENERATE(false, true),
                                  .lock_weight = GENERATE(as<std::uint16_t>{}, 0, 2)};
  const bool survives = policy.is_spared || policy.lock_weight != 0;
  for (std::uint64_t k = 4; k < 20; k += 2) {  // in one fragment, and in two
    client::Transaction small = w.holder_of(2), large = w.holder_of(k);
    small.set_wait_policy(&policy);
    REQUIRE_FALSE(large.write(w.table, {{Value::of_uint(k), Value::of_int(1)}}));
    REQUIRE_FALSE(large.execute());
    w.add(large, 2, Lock::exclusive);
    REQUIRE_FALSE(large.send_ahead());
    w.add(small, k, Lock::exclusive);
    CHECK(small.execute().error == (survives ? Error::ok : Error::deadlock));
    CHECK(large.await().error == (survives ? Error::deadlock : Error::ok));
  }
}

TEST_CASE("lock order: a request that times out or fails leaves no lock behind that operation") {
  Stock w;
  client::Transaction other = w.holder_of(2), x = w.begin();
  x.set_lock_wait(50 * kMillisecond);
  for (std::uint64_t k = 1; k < 100; k++) w.add(x, k, Lock::shared);
  CHECK(x.execute().error == Error::lock_wait_timeout);
  CHECK(w.locks() == ".rW.........");
  REQUIRE(x.mark());
  for (const std::uint64_t k : {3u, 4u, 5u, 7u, 9u, 11u})
    REQUIRE_FALSE(x.insert(w.table, {{Value::of_uint(k), Value::of_int(1)}}));
  CHECK(x.execute().error == Error::row_exists);
  CHECK(w.locks() == ".rWW........");
  REQUIRE_FALSE(x.commit());
  CHECK(w.b("SELECT count(*) FROM t") == "21 ");
}

TEST_CASE("lock order: a list of ranges ends at its first conflict") {
  Stock w;
  std::vector<client::RangeOptions> ranges(4);
  for (std::uint64_t i = 0; i < ranges.size(); i++)
    set_range(*w.table.orders().back(), {}, client::IndexBound{Value::of_int(static_cast<int>(3 * i))},
              client::IndexBound{Value::of_int(static_cast<int>(3 * i + 2))}, &ranges[i]);
  client::Transaction other = w.holder_of(4), x = w.begin();
  REQUIRE(x.lock_range(w.table, ranges[3], Lock::shared, client::Wait::wait));
  const auto locked = x.lock_ranges_until_conflict(w.table, ranges, Lock::exclusive);
  CHECK(std::ranges::count(*locked, std::optional<std::uint64_t>()) == 3);
  CHECK(w.locks() == "W.W.W.....r.");
  for (const int n : {1, 3, 5, 7, 9, 11}) {
    client::Transaction writer = w.a.cluster->begin({Isolation::read_committed, 50 * kMillisecond});
    REQUIRE_FALSE(writer.insert(w.table, {{Value::of_uint(101), Value::of_int(n)}}));
    CHECK(writer.execute().error == (n < 3 || n > 8 ? Error::lock_wait_timeout : Error::ok));
  }
}

TEST_CASE("unlock: it cancels one read, and leaves written rows and the locks of others alone") {
  Stock w;
  client::Transaction other = w.holder_of(10), x = w.begin();
  w.add(other, 6, Lock::shared);
  REQUIRE_FALSE(other.execute());
  for (const std::uint64_t k : {0u, 1u, 2u, 2u, 3u, 3u, 4u, 6u, 8u}) w.add(x, k, Lock::shared);
  const client::Mark mark = *x.mark();
  for (std::uint64_t k = 12; k <= 40; k += 2) REQUIRE_FALSE(x.remove(w.table, {{Value::of_uint(k)}}));
  REQUIRE_FALSE(x.remove(w.table, {{Value::of_uint(4)}}));
  REQUIRE_FALSE(x.execute());
  for (const char* left : {"..rrW.r...W.", "....W.r...W.", "....W.r...W."}) {
    for (std::uint64_t k = 0; k < 12; k++) w.add(x, k, Lock::shared, wire::kUnlock);
    REQUIRE_FALSE(x.execute());
    CHECK(w.locks() == left);
  }
  REQUIRE_FALSE(x.roll_back(mark));
  REQUIRE_FALSE(x.commit());
  CHECK(w.b("SELECT count(*) FROM t") == "21 ");
}

TEST_CASE("unlock: a lock that was upgraded becomes shared again") {
  Stock w;
  client::Transaction x = w.begin();
  for (const std::uint64_t k : {0u, 1u, 2u, 3u, 4u}) w.add(x, k, Lock::shared);
  for (const std::uint64_t k : {0u, 1u, 2u, 2u, 3u, 3u, 4u, 6u, 7u}) w.add(x, k, Lock::exclusive);
  for (const std::uint64_t k : {6u, 7u}) w.add(x, k, Lock::shared);
  REQUIRE_FALSE(x.remove(w.table, {{Value::of_uint(4)}}));
  REQUIRE_FALSE(x.execute());
  for (const char* left : {"rrWWW.rr....", "rrrrW.rr....", "rrrrW.rr...."}) {
    for (std::uint64_t k = 0; k < 12; k++) w.add(x, k, Lock::exclusive, wire::kUnlock);
    REQUIRE_FALSE(x.execute());
    CHECK(w.locks() == left);
  }
}

TEST_CASE("own writes: a read of the first row does not fetch all that the transaction has changed") {
  Stock w(4000);
  const auto read_twice = [&](const std::string& query) {
    const std::string first = w.a(query);
    std::size_t requests = 0;
    w.run.world.network().on_send = [&](auto, auto, std::uint16_t type) {
      if (static_cast<wire::Type>(type) == wire::Type::range) requests++;
    };
    CHECK(w.a(query) == first);
    w.run.world.network().on_send = nullptr;
    return std::pair(first, requests);
  };
  const std::string lock = GENERATE("", " FOR UPDATE");
  const std::string lowest = "SELECT k FROM t ORDER BY k LIMIT 1" + lock;
  const std::string highest = "SELECT k FROM t ORDER BY k DESC LIMIT 1" + lock;
  REQUIRE(
      w.a("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ; BEGIN; UPDATE t SET n = 1 WHERE k = 2000").empty());
  const std::size_t usual = read_twice(lowest).second;
  const auto expect = [&](const std::string& query, const std::string& row) {
    const auto [found, requests] = read_twice(query);
    CHECK(found == row);
    CHECK(requests <= 2 * usual);
  };
  REQUIRE(w.a("SAVEPOINT s; UPDATE t SET n = 1 WHERE k < 1800").empty());
  expect(lowest, "0 ");
  REQUIRE(w.a("DELETE FROM t WHERE k < 1800 OR k > 2200").empty());
  expect(lowest, "1800 ");
  expect(highest, "2200 ");
  REQUIRE(w.a("INSERT INTO t VALUES (7, 7)").empty());
  expect(lowest, "7 ");
  REQUIRE(w.a("ROLLBACK TO s").empty());
  expect(lowest, "0 ");
  expect(highest, "4000 ");
}
