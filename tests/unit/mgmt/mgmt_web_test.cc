// The pages of a management server: what they show, and callers that misbehave.
#include "unit/mgmt/mgmt_server_world.h"

using namespace ndb;
using namespace ndb::test;
using Catch::Matchers::Contains;
using Catch::Matchers::StartsWith;

namespace {

struct Browsers : Started {
  env::LinkId browser() {
    env::Event e = event(env::EventKind::link_up, next_link, "10.0.0.9:50000");
    e.text = true;
    e.tag = mgmt::kWebTag;
    step(e);
    return next_link++;
  }
  std::string send(env::LinkId link, const std::string& text) {
    received[link].clear();
    step(event(env::EventKind::text, link, text));
    return received[link];
  }
  std::string get(const std::string& path, const std::string& headers = {}) {
    return send(browser(), "GET " + path + " HTTP/1.1\r\n" + headers + "\r\n");
  }
  void report(NodeId id, std::uint64_t reads, Time each) {
    wire::Statistics s;
    s.incarnation = beating[id];
    s.sent_ns = static_cast<std::uint64_t>(now);
    s.reads = reads;
    s.writes = 7;
    s.client_links = 3;
    for (std::uint64_t i = 0; i < reads; i++) s.read_time.add(each);
    message(links[id], wire::Type::statistics, s);
  }
};

std::string body_of(const std::string& answer) {
  const std::size_t at = answer.find("\r\n\r\n");
  REQUIRE(at != std::string::npos);
  CHECK_THAT(answer, Contains("\r\nContent-Length: " + std::to_string(answer.size() - at - 4) + "\r\n"));
  return answer.substr(at + 4);
}

}  // namespace

TEST_CASE("the metrics of the whole cluster, in both formats") {
  Browsers w;
  w.memory_used[2] = 5 << 20;
  w.report(1, 1000, 3 * kMicrosecond);
  w.run(kSecond);
  const std::string answer = w.get("/metrics");
  CHECK_THAT(answer, StartsWith("HTTP/1.1 200 OK\r\nContent-Type: text/plain; version=0.0.4; charset=utf-8\r\n"));
  const std::string text = body_of(answer);
  CHECK_THAT(text, Contains("\nndb_serving 1\n"));
  CHECK_THAT(text, Contains("\nndb_node_up{node=\"2\",type=\"data\",host=\"127.0.0.1\"} 1\n"));
  CHECK_THAT(text, Contains("\nndb_node_memory_bytes{node=\"2\"} 5242880\n"));
  CHECK_THAT(text, Contains("# TYPE ndb_node_rows_read_total counter\nndb_node_rows_read_total{node=\"1\"} 1000\n"));
  CHECK_THAT(text, Contains("_bucket{node=\"1\",kind=\"read\",le=\"2e-06\"} 0\n"));
  CHECK_THAT(text, Contains("_bucket{node=\"1\",kind=\"read\",le=\"4e-06\"} 1000\n"));
  CHECK_THAT(text, Contains("_bucket{node=\"1\",kind=\"read\",le=\"+Inf\"} 1000\n"));
  CHECK_THAT(text, Contains("_sum{node=\"1\",kind=\"read\"} 0.003\n"));
  CHECK_THAT(text, !Contains("ndb_node_rows_read_total{node=\"2\"}"));  // it has not said
  const std::string open = body_of(w.get("/metrics", "Accept: application/openmetrics-text;q=0.9\r\n"));
  CHECK_THAT(open, Contains("# TYPE ndb_node_rows_read counter\nndb_node_rows_read_total{node=\"1\"} 1000\n"));
  CHECK_THAT(open, Contains("# UNIT ndb_node_memory_bytes bytes\n"));
  CHECK(open.ends_with("\n# EOF\n"));
  CHECK_THAT(bulk_of(w.ask("ndb metrics\n\n")), Contains("\nndb_node_rows_read_total{node=\"1\"} 1000\n"));
  CHECK(bulk_of(w.ask("ndb metrics\nopenmetrics: 1\n\n")).ends_with("# EOF\n\n"));
}

TEST_CASE("a node that has restarted counts from its own beginning") {
  Browsers w;
  w.report(1, 1000, kMillisecond);
  w.beating[1]++;  // the heartbeats are another process's by now
  w.run(kSecond);
  CHECK_THAT(body_of(w.get("/metrics")), !Contains("ndb_node_rows_read_total{node=\"1\"}"));
}

TEST_CASE("whoever reaches the pages can change nothing") {
  Browsers w;
  const Version before = w.catalog()->version;
  const env::LinkId link = w.browser();
  CHECK_THAT(w.send(link, "stop all\nabort: 1\n\n"), StartsWith("HTTP/1.1 400 "));
  CHECK(w.closed.count(link) == 1);
  CHECK_THAT(w.send(w.browser(), "POST / HTTP/1.1\r\n\r\n"), StartsWith("HTTP/1.1 405 "));
  CHECK_THAT(w.get("/etc/passwd"), StartsWith("HTTP/1.1 404 "));
  CHECK_THAT(w.send(w.browser(), std::string(100000, 'x')), StartsWith("HTTP/1.1 431 "));
  CHECK(w.catalog()->version == before);
  CHECK(w.ask("check connection\n\n") == "check connection reply\nresult: Ok\n\n");
}

TEST_CASE("a slow reader gets the next page when it has taken the one before") {
  Browsers w;
  const env::LinkId link = w.browser();
  const std::string request = "GET /metrics HTTP/1.1\r\n\r\n";
  CHECK_THAT(w.send(link, request + request), StartsWith("HTTP/1.1 200 "));
  w.out.slot(link).unsent = 1000;
  CHECK(w.send(link, request).empty());
  w.run(kSecond);
  CHECK(w.received[link].empty());
  w.out.slot(link).unsent = 0;
  w.run(200 * kMillisecond);
  CHECK_THAT(w.received[link], StartsWith("HTTP/1.1 200 "));
  CHECK(w.closed.count(link) == 0);
}

TEST_CASE("a connection that asks for one page is closed when the page has left, an idle one after a minute") {
  Browsers w;
  const env::LinkId once = w.browser(), idle = w.browser();
  w.send(once, "GET / HTTP/1.0\r\n\r\n");
  w.out.slot(once).unsent = 10;
  w.run(kSecond);
  CHECK(w.closed.count(once) == 0);
  w.out.slot(once).unsent = 0;
  w.run(100 * kMillisecond);
  CHECK(w.closed.count(once) == 1);
  CHECK(w.closed.count(idle) == 0);
  w.run(limits::kWebIdle);
  CHECK(w.closed.count(idle) == 1);
}

TEST_CASE("many connections take each other's place, never that of an operator") {
  Browsers w;
  const env::LinkId session = w.open();
  std::vector<env::LinkId> links;
  for (std::size_t i = 0; i < limits::kWebLinksMax + 20; i++) {
    links.push_back(w.browser());
    w.run(kMillisecond);
  }
  for (std::size_t i = 0; i < links.size(); i++) {
    INFO(i);
    CHECK(w.closed.count(links[i]) == (i < 20 ? 1 : 0));
  }
  CHECK(w.say(session, "check connection\n\n") == "check connection reply\nresult: Ok\n\n");
}
