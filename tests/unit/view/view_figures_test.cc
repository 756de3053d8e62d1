// The figures that all views share, and how the views fit their room.
#include <catch2/catch.hpp>

#include "view/chart.h"
#include "view/figures.h"
#include "view/letters.h"
#include "view/status_page.h"
#include "view/top.h"

using namespace ndb;
using namespace ndb::view;
using Catch::Matchers::Contains;

namespace {

// Node 2 has died; the server still has its last report.
ClusterStatus status_after_a_failure() {
  const auto status = parse_status(R"({"cluster":"shop","started":true,"leader":10,"node":10,"nodes":[
{"id":1,"type":"data","host":"a","state":"in_sync","connected":true,"group":0,"rows":12345678901,"memory_used":9,
"memory_total":9,"reads_per_s":12345678,"writes_per_s":1234567,"read_p99_us":999,"transaction_p99_us":999000},
{"id":2,"type":"data","host":"b","state":"down","connected":false,"group":0,"rows":777,"reads_per_s":777},
{"id":10,"type":"mgm","host":"m1","connected":true},{"id":11,"type":"mgm","host":"m2","connected":false}],
"groups":[{"id":0,"members":[1,2]}]})");
  REQUIRE(status);
  return *status;
}

Job job_of_one_lot() {
  const auto job = parse_job(R"({"id":1,"kind":"reorganise","state":"running","phase":"copying","tables":5,
"tables_moved":0,"percent":22,"rows_moved":1346,"rows_to_move":6117,"rows_per_s":973,"seconds_left":5})");
  REQUIRE(job);
  return *job;
}

std::string in_one_text(const std::vector<std::string>& lines) {
  std::string text;
  for (const std::string& line : lines) text += line + "\n";
  return text;
}

}  // namespace

TEST_CASE("all views give a job the percent of the server, also before its first table is done") {
  const Job job = job_of_one_lot();
  const ClusterStatus status = status_after_a_failure();
  CHECK(job_progress_line(job) == "5 tables: copying 22%, 1,346 of 6,117 rows, 973 rows/s, 5.0 s left");
  CHECK_THAT(findings(status, {job}).back().sentence, Contains("copying, 22 %"));
  CHECK_THAT(in_one_text(top_lines({status, {job}, {}, {}, {}}, 80, 24, false)), Contains("22 %  copying"));
}

TEST_CASE("a job is measured by its rows, else by its tables, and is not complete while it runs") {
  CHECK(share_as_percent(job_share(29, 100, 0, 5)) == 29);
  CHECK(share_as_percent(job_share(0, 0, 32, 80)) == 40);
  CHECK(share_as_percent(job_share(120, 100, 0, 1)) == 99);
  CHECK(share_as_percent(job_share(0, 0, 0, 0)) == 0);
}

TEST_CASE("top loses nothing in 80 columns") {
  TopView view{status_after_a_failure(), {job_of_one_lot()}, {}, std::vector<std::uint64_t>(59, 0), {}};
  view.reads.push_back(5);
  view.jobs[0].rows_per_s = 1234567;
  view.jobs[0].seconds_left = 800;
  const std::vector<std::string> lines = top_lines(view, 80, 24, false);
  for (const std::string& line : lines) CHECK(letters(line) <= 80);
  const std::string text = in_one_text(lines);
  CHECK_THAT(text, !Contains("…"));
  CHECK_THAT(text, Contains("   1      0  12,345k 1,234,567    999 µs    999 ms 100 %    12,345M  in_sync\n"));
  CHECK_THAT(text, Contains("-  down\n"));
  CHECK_THAT(text, Contains("starts it\n"));
  CHECK_THAT(text, Contains("left\n"));
  CHECK_THAT(text, Contains("▁█\n"));
}

TEST_CASE("lines break at blanks, and within a word only if they must") {
  CHECK(wrapped("ab cd efg", 5) == std::vector<std::string>{"ab cd", "  efg"});
  CHECK(wrapped("äääääää", 5) == std::vector<std::string>{"äääää", "  ää"});
  CHECK(shortened("äääääää", 3) == "ää…");
}

TEST_CASE("the status page marks what is down, and counts none of its rows") {
  StatusPage p;
  p.status = status_after_a_failure();
  const std::string page = status_page(p);
  CHECK_THAT(page, Contains("12,345,678,901 rows, "));
  CHECK_THAT(page, !Contains(">777"));
  CHECK_THAT(page,
             Contains(R"(>b<td data-name="Group" class="critical n">0<td data-name="State" class="critical">down)"));
  CHECK_THAT(page, Contains(R"(>m2<td data-name="State" class="critical">down)"));
  CHECK_THAT(page, Contains(R"(>m1<td data-name="State">runs, leader)"));
}

TEST_CASE("the status page stays small with thousands of tables, and names stay text") {
  StatusPage p;
  p.now_s = 1000;
  for (std::uint64_t i = 0; i < 5000; i++) p.tables.push_back({"<script>" + std::to_string(i), i, i * 1024});
  p.events.assign(1000, {700, Severity::warning, 2, "<script>" + std::string(100000, 'x')});
  p.backups = *JsonValue::parse(R"({"backups":[{"id":2,"state":"failed","detail":"<script>"},
{"id":1,"state":"done","percent":100,"rows":4321,"bytes":2048,"started_s":990}]})");
  const std::string page = status_page(p);
  CHECK(page.size() < 20000);
  CHECK_THAT(page, !Contains("<script>"));
  CHECK(page.find("&lt;script&gt;4999<") < page.find("&lt;script&gt;4950<"));
  CHECK_THAT(page, Contains("&lt;script&gt;4950<") && !Contains("&lt;script&gt;4949<"));
  CHECK_THAT(page, Contains(">4,999<") && Contains(">4.9 MiB") && Contains("the largest 50 of 5,000 tables"));
  CHECK_THAT(page, Contains("failed: &lt;script&gt;") && Contains(">10 s ago<") && Contains(">4,321<"));
  CHECK_THAT(page, Contains(">5 min ago<"));
}

TEST_CASE("the bars of the map lie below the names, however long those are") {
  ClusterMap map;
  map.groups = {{0, {1, 2}}};
  map.rows = {{{std::string(64, 'W'), "b"}, {{0, 3840}}, {{0, 3840}}}};
  const std::string svg = map_svg(map, false);
  const auto y_from = [&](std::size_t at) { return std::stod(svg.substr(svg.find(" y=\"", at) + 4)); };
  CHECK(y_from(svg.rfind("<text", svg.find("WWW"))) + 4 <= y_from(svg.find("<rect")));
  CHECK_THAT(svg, Contains("W… and 1 more"));
}

TEST_CASE("a moment without requests is no point on a curve of latencies") {
  const Chart chart{"waits", Chart::Unit::microseconds, {{"reads", {100, 0, 100}}}};
  CHECK_THAT(charts_svg({0, 1, 2}, {chart}), Contains(R"(points="0,134 700,134")"));
}
