// What clients read of a management server's answers, however the bytes are cut.
#include <catch2/catch.hpp>

#include "env/limits.h"
#include "text/answer.h"

using namespace ndb;
using namespace ndb::text;

namespace {

// Fed byte by byte: nothing may come before the last byte.
Answer read_bytewise(const std::string& bytes) {
  std::string input;
  Answer a;
  for (std::size_t i = 0; i + 1 < bytes.size(); ++i) {
    input += bytes[i];
    REQUIRE(read_answer(&input, &a) == GotAnswer::nothing);
  }
  input += bytes.back();
  REQUIRE(read_answer(&input, &a) == GotAnswer::whole);
  CHECK(input.empty());
  return a;
}

GotAnswer read(std::string input) {
  Answer a;
  return read_answer(&input, &a);
}

}  // namespace

TEST_CASE("an answer has a header, values and a bulk") {
  const Answer a = read_bytewise("node status\r\nnodes:  2 \nnode.1.type: NDB\n\n");
  CHECK(a.header == "node status");
  CHECK(a.value("nodes") == "2");
  CHECK(a.value("node.1.type") == "NDB");
  CHECK(a.value("node.2.type").empty());
  const Answer text = read_bytewise("r reply\nresult: Ok\nContent-Length: 5\n\na\n\nb\n\n");
  CHECK(text.ok());
  CHECK(text.bulk == "a\n\nb\n");
  const Answer encoded =
      read_bytewise("r reply\nresult: Ok\nContent-Length: 5\nContent-Transfer-Encoding: base64\n\nTkRC\n\n");
  CHECK(encoded.bulk == "NDB");
}

TEST_CASE("the events behind an answer belong to it") {
  const std::string events = "log event reply\ntype=50\n\nlog event reply\ntype=62\n\n";
  CHECK(read_bytewise("dump events reply\nresult: Ok\nevents: 2\n\n" + events).bulk == events);
  CHECK(read_bytewise("dump events reply\nresult: Ok\nevents: 0\n\n").bulk.empty());
}

TEST_CASE("a refusal is an error of the table, or words alone") {
  const Answer numbered = read_bytewise("ndb drop table reply\nresult: 723-no table 'x-y'\n\n");
  CHECK(!numbered.ok());
  CHECK(numbered.failure().error == Error::no_such_table);
  CHECK(numbered.failure().text == "no table 'x-y'");
  const Answer complaint = read_bytewise("result: Unknown command, 'x'\n\n");
  CHECK(complaint.header.empty());
  CHECK(complaint.failure().error == Error::internal);
  CHECK(complaint.failure().text == "Unknown command, 'x'");
  CHECK(!read_bytewise("version\nid: 525320\n\n").failure());
}

TEST_CASE("of two answers in one piece, the second one stays") {
  std::string input = "a reply\nresult: Ok\n\nb reply\nresult: Ok\n\n";
  Answer a;
  REQUIRE(read_answer(&input, &a) == GotAnswer::whole);
  CHECK(a.header == "a reply");
  CHECK(input == "b reply\nresult: Ok\n\n");
}

TEST_CASE("what cannot be an answer is refused, not awaited") {
  CHECK(read("r\nContent-Length: -1\n\n") == GotAnswer::malformed);
  CHECK(read("r\nContent-Length: 99999999999999999999\n\n") == GotAnswer::malformed);
  CHECK(read("r\nContent-Length: " + std::to_string(limits::kFrameBytesMax + 1) + "\n\n") == GotAnswer::malformed);
  CHECK(read("r\nContent-Length: 2\nContent-Transfer-Encoding: base64\n\n%%\n") == GotAnswer::malformed);
  CHECK(read("dump events reply\nevents: many\n\n") == GotAnswer::malformed);
  CHECK(read(std::string(limits::kFrameBytesMax + 1, 'x')) == GotAnswer::malformed);
}

TEST_CASE("a request is its command, its keys, and an announced bulk") {
  CHECK(write_request("get version", {}) == "get version\n\n");
  CHECK(write_request("ndb create table", {{"dry_run", "1"}}, "{}") ==
        "ndb create table\ndry_run: 1\nContent-Length: 2\n\n{}\n");
}
