#include <catch2/catch.hpp>

#include "env/limits.h"
#include "mgmt/http.h"

using namespace ndb;
using namespace ndb::mgmt;

namespace {

// "GET /a", "GET /a close", "!400", in order; fed in pieces.
std::vector<std::string> requests_in(std::string_view input, std::size_t piece) {
  HttpReader reader;
  std::vector<std::string> seen;
  for (std::size_t at = 0; at < input.size(); at += piece) {
    reader.feed(input.substr(at, piece));
    HttpRequest r;
    int status = 0;
    for (HttpReader::Got got; (got = reader.next(&r, &status)) != HttpReader::Got::nothing;) {
      seen.push_back(got == HttpReader::Got::broken ? "!" + std::to_string(status)
                                                    : r.method + " " + r.path + (r.close ? " close" : ""));
    }
  }
  return seen;
}

using SeenRequests = std::vector<std::string>;

}  // namespace

TEST_CASE("requests for pages, cut anywhere") {
  const struct {
    std::string input;
    SeenRequests seen;
  } cases[] = {
      {"GET / HTTP/1.1\r\nHost: a\r\n\r\n", {"GET /"}},
      {"GET / HTTP/1.1\n\n", {"!400"}},
      {"\r\n\r\nHEAD /metrics?all=1#x HTTP/1.1\r\nAccept: */*\r\n\r\nGET /b HTTP/1.0\r\n\r\n",
       {"HEAD /metrics", "GET /b close"}},
      {"GET http://host:1/metrics HTTP/1.1\r\nconnection: Close\r\n\r\n", {"GET /metrics close"}},
      {"POST / HTTP/1.1\r\nContent-Length: 3\r\n\r\nabcGET / HTTP/1.1\r\n\r\n", {"!413"}},
      {"POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n", {"!413"}},
      {"GET / HTTP/1.1\r\nContent-Length: 0\r\n\r\n", {"GET /"}},
      {"GET / HTTP/2\r\n\r\n", {"!400"}},
      {"get status\n\n", {"!400"}},
      {"GET  metrics HTTP/1.1\r\n\r\n", {"!400"}},
      {"GET / HTTP/1.1\r\nno colon\r\n\r\n", {"!400"}},
      {"GET / HTTP/1.1\r\nA: " + std::string(limits::kWebRequestBytesMax, 'x'), {"!431"}},
      {std::string(3 * limits::kWebRequestBytesMax, 'x'), {"!431"}},
      {"GET / HTTP/1.1\r\nHost: a\r\n", {}},
  };
  for (const auto& c : cases) {
    for (const std::size_t piece : {std::size_t{1}, std::size_t{7}, c.input.size()}) {
      INFO(c.input.substr(0, 80) << " in pieces of " << piece);
      CHECK(requests_in(c.input, piece) == c.seen);
    }
  }
}

TEST_CASE("an answer says how long it is, and has no body for HEAD") {
  const HttpAnswer a{200, "text/plain", "hello\n"};
  const std::string whole = http_bytes(a, false), head = http_bytes(a, true, true);
  CHECK(whole.starts_with("HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: 6\r\n"));
  CHECK(whole.ends_with("\r\n\r\nhello\n"));
  CHECK(head.ends_with("Connection: close\r\n\r\n"));
}
