// The one-way hops for which common operations wait, one after the other. All frames take equally long, so the counts
// are exact. Each is the sum over eight keys, which lie on different nodes. A change that alters one records it here.
#include "blocking_client.h"
#include "client/reads/index_range.h"
#include "handler/row_source.h"
#include "sim/front_end.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

class HopCounter {
 public:
  using Verb = RowStatement::Verb;
  static constexpr std::int64_t kKeys = 8;

  explicit HopCounter(std::uint32_t groups)
      : run_(1, {.groups = groups, .diskless = true}),
        app_(TwoApplications::started(run_)),
        front(*app_.cluster, true) {
    REQUIRE(app_("CREATE TABLE plain (id INT PRIMARY KEY, a INT, n INT, INDEX (a));"
                 "CREATE TABLE users (id INT PRIMARY KEY, a INT UNIQUE, n INT);"
                 "CREATE TABLE posts (id INT PRIMARY KEY, a INT REFERENCES users (id), n INT)")
                .empty());
    for (int id = 1; id <= 100; id++)
      REQUIRE(
          app_(fmt::format("INSERT INTO plain VALUES ({0}, {0} % 10, 1); INSERT INTO users VALUES ({0}, {0}, 1)", id))
              .empty());
    sim::NetworkSettings& network = run_.world.network().settings;
    network.delay_least = network.delay_most = kHop;
    network.spike_chance = network.split_chance = 0;
  }

  // The client polls, and so adds a few milliseconds, which the division drops.
  std::int64_t hops_of(const std::function<void(std::int64_t key)>& operation) {
    std::int64_t hops = 0;
    for (std::int64_t key = 1; key <= kKeys; key++) {
      run_.world.run_for(8 * kHop);
      count_from_here();
      operation(key);
      hops += (run_.world.now() - began_) / kHop;
      front.roll_back();
      front.x.read_view().end_snapshot();
    }
    return hops;
  }
  void count_from_here() { began_ = run_.world.now(); }

  void write(const char* table, Verb verb, std::vector<RowStatement::Row> rows, bool commits = true) {
    const RowStatement statement{.verb = verb, .rows = std::move(rows), .column = 2, .step = 1};
    REQUIRE(*front.run(*app_.cluster->known_table(table), statement, commits) ==
            fmt::format("{} rows", statement.rows.size()));
  }
  void update_all_fragments() {
    std::vector<RowStatement::Row> rows;
    for (std::int64_t id = 51; id <= 82; id++) rows.push_back({id});
    write("plain", Verb::update, rows, false);
  }
  void read_row(std::int64_t id, client::Lock lock) {
    const client::Table table = *app_.cluster->known_table("plain");
    handler::RowSource rows(front.x, table, {.lock = lock});
    store::KeyBuffer buffer;
    REQUIRE(!rows.by_key(table.shape().key_of(image_of(table, {id}), buffer)));
    REQUIRE(!rows.at_end());
  }
  void read_range(std::int64_t value, client::Lock lock) {
    const client::Table table = *app_.cluster->known_table("plain");
    client::ScanOptions options;
    client::set_range(*table.orders().back(), {{store::Value::of_int(value)}}, {}, {}, &options.range.emplace());
    handler::RowSource rows(front.x, table, {.lock = lock, .to_end = true});
    REQUIRE(!rows.scan(options));
    while (!rows.at_end()) REQUIRE(!rows.next());
  }

 private:
  static constexpr Time kHop = 20 * kMillisecond;
  ClusterRun run_;
  Application app_;
  Time began_ = 0;

 public:
  FrontEnd front;
};

TEST_CASE("common operations wait for their recorded hops") {
  using client::Lock;
  using Verb = RowStatement::Verb;
  const std::uint32_t groups = GENERATE(1u, 3u);
  HopCounter c(groups);
  const auto takes = [&](const char* name, int in_one_group, int in_three, const auto& operation) {
    CAPTURE(name, groups);
    CHECK(c.hops_of(operation) == (groups == 1 ? in_one_group : in_three));
  };
  takes("first read of a snapshot", 16, 16, [&](auto key) { c.read_row(key, Lock::none); });
  takes("range in a new snapshot", 16, 16, [&](auto key) { c.read_range(key, Lock::none); });
  takes("locking range", 32, 32, [&](auto key) { c.read_range(key, Lock::exclusive); });
  takes("insert", 32, 32, [&](auto key) { c.write("plain", Verb::insert, {{1000 + key, 99, 1}}); });
  takes("insert with a unique key", 48, 62, [&](auto key) { c.write("users", Verb::insert, {{1000 + key, -key, 1}}); });
  takes("insert with a foreign key", 64, 74, [&](auto key) { c.write("posts", Verb::insert, {{1000 + key, key, 1}}); });
  takes("upsert by a unique key", 84, 104, [&](auto key) { c.write("users", Verb::upsert, {{2000 + key, key, 1}}); });
  takes("delete of a parent", 118, 140, [&](auto key) { c.write("users", Verb::remove, {{1000 + key}}); });
  takes("lock in a new fragment", 16, 16, [&](auto key) {
    c.read_row(50, Lock::exclusive);
    c.count_from_here();
    c.read_row(key, Lock::exclusive);
  });
  takes("further lock in a fragment", 16, 16, [&](auto key) {
    c.update_all_fragments();
    c.count_from_here();
    c.read_row(key, Lock::exclusive);
  });
  takes("commit of all fragments", 48, 64, [&](auto) {
    c.update_all_fragments();
    c.count_from_here();
    REQUIRE(!c.front.commit());
  });
}

}  // namespace
