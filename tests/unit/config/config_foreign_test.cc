// Configurations that were written for RonDB or an earlier NDB, and files as editors save them.
#include <catch2/catch.hpp>

#include "config/config.h"
#include "config/plain_text.h"

using namespace ndb;
using namespace ndb::config;

namespace {

constexpr const char* kOthers = "[ndb_mgmd]\nNodeId=65\nHostName=m\n[mysqld]\nNodeId=67\n";

std::string pair_with(const std::string& defaults) {
  return "[ndbd default]\n" + defaults + "[ndbd]\nHostName=a\n[ndbd]\nHostName=b\n" + kOthers;
}

std::string said_about(const ParseResult& r) {
  std::string out;
  for (const Problem& p : r.problems) out += problem_line(p) + "\n";
  return out;
}

Config saved_as(const std::string& file) {
  const auto text = plain_text(file);
  REQUIRE(text.ok());
  const ParseResult r = parse_any(*text);
  CHECK(said_about(r).find("error") == std::string::npos);
  return r.config;
}

std::string with_each(std::string text, const std::string& from, const std::string& to) {
  for (std::size_t at = 0; (at = text.find(from, at)) != std::string::npos; at += to.size())
    text.replace(at, from.size(), to);
  return text;
}

}  // namespace

TEST_CASE("what only RonDB or an earlier NDB knows draws one warning and changes nothing") {
  const std::string line = GENERATE("TotalMemoryConfig=3.5G", "schemamemory=200M", "UseOnlyIPv4=1", "DataMemory=0",
                                    "DiskCheckpointSpeedInRestart=100M", "[tcp default]\nPortNumber=2202",
                                    "[sci]\nNodeId1=1\nHost1SciId0=8");
  const ParseResult r = parse_ini(pair_with(line + "\n"));
  CAPTURE(line, said_about(r));
  REQUIRE(r.problems.size() == 1);
  CHECK(r.ok());
  CHECK(r.config == parse_ini(pair_with("")).config);
}

TEST_CASE("RonDB's parameters count only in their sections and their spelling") {
  CHECK_FALSE(parse_ini(pair_with("TotalMemoryConfg=3G\n")).ok());
  CHECK_FALSE(parse_ini(pair_with("") + "SchemaMemory=1G\n").ok());
  CHECK_FALSE(parse_ini(pair_with("DataMemory=1\n")).ok());
}

TEST_CASE("inactive nodes fill the groups that need them, and their hosts are placeholders") {
  std::string text = "[ndbd default]\nNoOfReplicas=3\nServerPort=11860\n";
  for (int id = 1; id <= 6; id++)
    text += id % 3 == 0 ? "[ndbd]\nNodeActive=0\n" : "[ndbd]\nHostName=h" + std::to_string(id) + "\n";
  const ParseResult r = parse_ini(text + kOthers);
  CHECK(said_about(r).empty());
  for (NodeId id = 1; id <= 6; id++) CHECK(r.config.find(id)->group == (id - 1u) / 3);
  CHECK(is_placeholder_host(r.config, "localhost"));
  CHECK_FALSE(is_placeholder_host(r.config, "h1"));
  CHECK_FALSE(parse_ini(with_each(text, "NodeActive=0", "NodeActive=1") + kOthers).ok());
}

TEST_CASE("a configuration means the same however it is saved") {
  const Config meant = parse_ini(pair_with("DataDir=/var/lib/ndb\nDataMemory=1G\n")).config;
  const std::string text = GENERATE_REF(print_ini(meant), print_toml(meant));
  CHECK(*plain_text(text) == text);
  CHECK(saved_as("\xef\xbb\xbf" + text) == meant);
  CHECK(saved_as(with_each(text, "\n", "\r\n") + "\x1a") == meant);
  CHECK(saved_as(with_each(text, "\n", "\r")) == meant);
  CHECK(saved_as(with_each(with_each(text, "=", "\u00a0=\u202f"), "\n", "\u00a0\n\u200b")) == meant);
  CHECK(saved_as(with_each(text, "\n", " ; it's \"so\"\n")) == meant);
  CHECK(saved_as(with_each(text, "\n", "\t# why\n;DataMemory=2G\n")) == meant);
  CHECK(saved_as(with_each(with_each(text, "= \"", "= \u201c"), "\"\n", "\u201d\n")) == meant);
  std::string wide = "\xff\xfe";
  for (const char c : with_each(text, "\n", "\r\n")) wide += std::string{c, '\0'};
  CHECK(saved_as(wide) == meant);
}

TEST_CASE("quoted values and lists keep their blanks and semicolons") {
  const std::string text = GENERATE("DataDir=\"/a\u00a0b ; c\"\n", "DataDir=/a;b\n", "# caf\xe9\n",
                                    "InitialTablespace=name=ts ; extent_size=8M; data.dat:1G\n");
  CHECK(*plain_text(text) == text);
}

TEST_CASE("a file that is no text is refused with its line") {
  CHECK(plain_text(std::string("[ndbd]\nab\0c", 11)).failure().sentence().starts_with("line 2 "));
  CHECK(plain_text(std::string("\xff\xfe\n\0\x00\xd8x\0", 8)).failure().sentence().starts_with("line 2 "));
}
