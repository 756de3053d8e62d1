// What a management server remembers of the data nodes' work.
#include <catch2/catch.hpp>

#include "mgmt/monitor.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::mgmt;
using meta::Phase;

namespace {

struct Watching {
  meta::test::Story s = meta::test::small_cluster(6);
  control::Driver driver;
  env::Outbox out;
  Monitor monitor;
  Time now = 100 * kSecond;
  wire::Statistics node;

  Watching() { node.incarnation = 1; }
  void run(Time t) {
    for (const Time end = now + t; now < end; now += 50 * kMillisecond) monitor.step(now, 1000, s.c, driver, out);
  }
  // So many reads since the last call, each of which took so long.
  void report(std::uint64_t reads, Time each) {
    node.sent_ns = static_cast<std::uint64_t>(now);
    node.reads += reads;
    for (std::uint64_t i = 0; i < reads; i++) node.read_time.add(each);
    Writer w;
    encode(w, node);
    monitor.on_statistics(now, 1, w.view());
  }
  void copied(std::uint64_t rows) {
    reorg::JobReport r;
    r.job = 1;
    r.node = 1;
    r.incarnation = s.c.node(1)->incarnation;
    r.phase = Phase::copying;
    r.view = s.c.tables.find("t")->distribution.view;
    r.fragments.push_back({{s.c.tables.find("t")->id, 0}, false, 0, Error::ok, rows, 50});
    driver.on_report(r);
  }
};

}  // namespace

TEST_CASE("the work of the last second, and that of the whole cluster") {
  Watching w;
  w.report(1000, kMillisecond);
  CHECK(w.monitor.node(1)->lately.seconds == 0);  // nothing to compare it with
  w.now += 2 * kSecond;
  w.report(500, 3 * kMicrosecond);
  const Monitor::Lately& lately = w.monitor.node(1)->lately;
  CHECK(lately.per_second(lately.reads) == 250);
  CHECK(lately.read_time.total() == 500);
  w.run(kSecond);
  REQUIRE(!w.monitor.samples().empty());
  CHECK(w.monitor.samples().back().reads_per_s == 250);
  CHECK(w.monitor.samples().back().read_p99_us <= 4);
  w.run(10 * kSecond);  // it says nothing more
  CHECK(w.monitor.samples().back().reads_per_s == 0);
  w.node = {};
  w.node.incarnation = 2;
  w.report(3, kMillisecond);
  CHECK(w.monitor.node(1)->lately.seconds == 0);
}

TEST_CASE("garbage changes nothing") {
  Monitor m;
  for (const std::string& body :
       {std::string(), std::string("\x07\0\0\0abcdefg", 11), std::string("\xff\xff\xff\xff", 4)})
    m.on_statistics(1, 1, body);
  CHECK(m.node(1) == nullptr);
}

TEST_CASE("a job's record: its phases, its rows, and no more samples than allowed") {
  Watching w;
  w.s.ok(w.s.create("t"));
  w.s.ok(meta::CreateGroups{{{3, 4}}});
  meta::StartReorg start = w.s.reorganise("t");
  start.rows_to_move = 100000;
  w.s.ok(start);
  w.run(kSecond);
  CHECK(w.monitor.progress(w.s.c.jobs.at(1), w.driver, w.s.c).known);
  w.s.ok(meta::AdvanceReorg{1, Phase::doubling, 0});
  w.run(500 * kMillisecond);
  w.s.ok(meta::AdvanceReorg{1, Phase::copying, 0});
  for (int i = 0; i <= 100; i++) {
    w.copied(static_cast<std::uint64_t>(i) * 100);
    w.run(100 * kMillisecond);
  }
  const Progress p = w.monitor.progress(w.s.c.jobs.at(1), w.driver, w.s.c);
  CHECK(p.rows_moved == 10000);
  CHECK((p.rows_per_s > 900 && p.rows_per_s < 1100));
  CHECK((p.seconds_left > 80 && p.seconds_left < 100));
  w.run(300 * kSecond);
  const Monitor::JobRecord& record = *w.monitor.job(1);
  CHECK(record.samples.size() <= limits::kJobSamplesKept);
  CHECK(record.samples.size() >= limits::kJobSamplesKept / 4);
  CHECK(record.samples.back().rows_moved == 10000);
  CHECK(record.ended == 0);
  w.s.ok(meta::AbortReorg{1, Error::cancelled, "enough"});
  w.run(kSecond);
  CHECK(record.ended != 0);
  CHECK(record.spent[static_cast<int>(Phase::prepare)] >= 950 * kMillisecond);
  CHECK(record.spent[static_cast<int>(Phase::doubling)] <= 600 * kMillisecond);
  CHECK(record.spent[static_cast<int>(Phase::copying)] >= 300 * kSecond);
  CHECK_FALSE(w.monitor.progress(w.s.c.jobs.at(1), w.driver, w.s.c).known);
}

TEST_CASE("reads that take no measurable time have a 99th percentile, which outlasts a pause") {
  Watching w;
  w.report(0, 0);
  w.now += kSecond;
  w.report(100, 0);
  w.run(kSecond);
  CHECK(w.monitor.samples().back().read_p99_us == 1);
  w.report(0, 0);
  CHECK(w.monitor.node(1)->load(w.now).read_p99_us == 1);
  w.run(10 * kSecond);
  w.report(0, 0);
  CHECK(w.monitor.node(1)->load(w.now).read_p99_us == 0);
}

TEST_CASE("a node that reads only in transactions gives the time of their requests") {
  Watching w;
  w.report(0, 0);
  w.now += kSecond;
  w.node.reads += 10;
  w.node.transaction_time.add(100 * kMicrosecond);
  w.report(0, 0);
  const Seen::Load load = w.monitor.node(1)->load(w.now);
  CHECK((load.read_p99_us >= 64 && load.read_p99_us == load.transaction_p99_us));
}

TEST_CASE("a job counts the rows of a lot once, whichever phases the server sees") {
  Watching w;
  w.s.ok(w.s.create("t"));
  for (std::uint32_t i = 0; i < limits::kLotTables; i++) w.s.ok(w.s.create("u" + std::to_string(i)));
  w.s.ok(meta::CreateGroups{{{3, 4}}});
  meta::StartReorg start;
  start.rows_to_move = 1000;
  w.s.ok(start);
  const auto moved = [&] {
    w.run(50 * kMillisecond);
    const meta::Job& job = w.s.c.jobs.at(1);
    return figures_of(job, w.monitor.progress(job, w.driver, w.s.c)).rows_moved;
  };
  for (const Phase phase : {Phase::doubling, Phase::copying}) w.s.ok(meta::AdvanceReorg{1, phase, 0});
  w.copied(300);
  CHECK(moved() == 300);
  w.copied(400);
  CHECK(moved() == 400);
  w.s.ok(meta::AdvanceReorg{1, Phase::deciding, 0});
  CHECK(moved() == 400);
  for (const Phase phase : {Phase::switched, Phase::settling, Phase::cleaning}) w.s.ok(meta::AdvanceReorg{1, phase, 0});
  w.s.ok(meta::AdvanceReorg{1, Phase::none, 400});
  w.s.ok(meta::ContinueReorg{1});
  w.s.ok(meta::AdvanceReorg{1, Phase::doubling, 0});
  CHECK(moved() == 400);
}
