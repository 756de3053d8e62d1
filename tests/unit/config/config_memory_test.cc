// Limits that a configuration leaves open: the memory of a node, and the number of tables.
#include <catch2/catch.hpp>

#include "config/diff.h"
#include "config/memory.h"

namespace ndb::config {
namespace {

constexpr std::uint64_t kOneMiB = 1 << 20;

// Nodes 1 and 2 share a host.
Config sized_with(const std::string& defaults) {
  const ParseResult r = parse_ini("[ndbd default]\nNoOfReplicas=1\n" + defaults +
                                  "\n[ndbd]\nHostName=a\n[ndbd]\nHostName=a\n[ndbd]\nHostName=b\n"
                                  "[ndb_mgmd]\nHostName=m\n[mysqld]\n");
  REQUIRE(r.ok());
  return r.config;
}

std::uint64_t mebibytes_with(const std::string& defaults) {
  const Config c = sized_with(defaults);
  return effective_number(c, *c.find(1), "DataMemory") / kOneMiB;
}

Restart restart_between(const std::string& from, const std::string& to) {
  const auto changes = diff(sized_with(from), sized_with(to));
  REQUIRE_FALSE(changes.empty());
  return restart_plan(changes, sized_with(to)).worst;
}

}  // namespace

TEST_CASE("TotalMemoryConfig sizes a node unless the configuration says otherwise") {
  CHECK(mebibytes_with("") == 98);
  CHECK(mebibytes_with("TotalMemoryConfig=3750M") == 2716);
  CHECK(mebibytes_with("TotalMemoryConfig=3750M\nDataMemory=0") == 2716);
  CHECK(mebibytes_with("TotalMemoryConfig=3750M\nTotalMemoryConfig=8G") == 2716);
  CHECK(mebibytes_with("TotalMemoryConfig=3750M\nDiskPageBufferMemory=1088M") == 1948);
  CHECK(mebibytes_with("TotalMemoryConfig=3750M\nDataMemory=30M") == 30);
  CHECK(mebibytes_with("TotalMemoryConfig=3750M\nAutomaticMemoryConfig=false") == 98);
  CHECK(mebibytes_with("TotalMemoryConfig=1M") == 98);
  CHECK(mebibytes_with("TotalMemoryConfig=0") == 98);
}

TEST_CASE("AutomaticMemoryConfig divides a host among its data nodes") {
  const Config c = sized_with("AutomaticMemoryConfig=true");
  CHECK(automatic_data_memory(c, *c.find(1), 8192 * kOneMiB) == 2976 * kOneMiB);
  CHECK(automatic_data_memory(c, *c.find(3), 8192 * kOneMiB) == 6048 * kOneMiB);
  CHECK_FALSE(automatic_data_memory(c, *c.find(3)).has_value());
  CHECK(diff(c, parse_ini(effective_text(c, {})).config).empty());
  const Config plain = sized_with("");
  CHECK_FALSE(automatic_data_memory(plain, *plain.find(3), 8192 * kOneMiB).has_value());
}

TEST_CASE("an automatic size grows at once, and shrinks with a restart") {
  CHECK(restart_between("", "TotalMemoryConfig=2G") == Restart::online);
  CHECK(restart_between("TotalMemoryConfig=2G", "TotalMemoryConfig=3G") == Restart::online);
  CHECK(restart_between("TotalMemoryConfig=3G", "TotalMemoryConfig=2G") == Restart::node);
  CHECK(restart_between("AutomaticMemoryConfig=true", "AutomaticMemoryConfig=true\nDataMemory=98M") == Restart::node);
  CHECK(check_change(sized_with("TotalMemoryConfig=3G"), sized_with("TotalMemoryConfig=2G")).size() == 1);
}

TEST_CASE("stating MaxNoOfTables is a change without a warning") {
  const Config limited = sized_with(GENERATE("MaxNoOfTables=500", "MaxNoOfTables=20320"));
  CHECK(diff(sized_with(""), limited).size() == 3);
  CHECK(check_change(sized_with(""), limited).empty());
}

}  // namespace ndb::config
