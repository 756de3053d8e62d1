// Typed settings: the table's defaults, a node's values, and what is refused.
#include <catch2/catch.hpp>

#include "config/settings.h"
#include "env/limits.h"

using namespace ndb;
using namespace ndb::config;

namespace {

Settings of(const std::string& text, NodeId id) {
  const ParseResult r = parse_any(text);
  REQUIRE(r.ok());
  return settings_of(r.config, *r.config.find(id));
}

}  // namespace

TEST_CASE("settings without a configuration are the table's defaults") {
  const Settings s;
  CHECK(s.host == "localhost");
  CHECK(s.data_dir == ".");
  CHECK(s.replicas == 2);
  CHECK(s.workers() == 1);
  CHECK(s.data_memory == std::uint64_t{98} << 20);
  CHECK(s.lock_wait == 1200 * kMillisecond);
  CHECK(s.inactive == kNever);
  CHECK(4 * s.heartbeat_interval == 2 * kSecond);
  CHECK(s.start_partial == 30 * kSecond);
  CHECK(s.start_partitioned == kNever);
  CHECK(s.log_levels.size() == 11);
  CHECK(s.log_levels.at(262) == 7);
}

TEST_CASE("settings of a node: its own values before its section's defaults before the table's") {
  const std::string text =
      "[ndbd default]\nNoOfReplicas=1\nDataMemory=1G\nDataDir=/d\nStartPartitionedTimeout=5\n"
      "[ndb_mgmd]\nNodeId=9\nHostName=m\n[mysqld]\nNodeId=10\n"
      "[ndbd]\nNodeId=1\nHostName=a\nDataMemory=2G\nThreadConfig=ldm={count=4}\nTransactionInactiveTimeout=7\n"
      "[ndbd]\nNodeId=2\nHostName=b\nMaxNoOfExecutionThreads=4\nFileSystemPath=/f\nLogLevelSchema=0\n";
  const Settings a = of(text, 1), b = of(text, 2);
  CHECK(a.host == "a");
  CHECK(a.data_memory == std::uint64_t{2} << 30);
  CHECK(a.workers() == 4);
  CHECK(a.inactive == 7 * kMillisecond);
  CHECK(a.file_system_path == "/d");
  CHECK(a.backup_dir == "/d");
  CHECK(b.data_memory == std::uint64_t{1} << 30);
  CHECK(b.workers() == 2);
  CHECK(b.file_system_path == "/f");
  CHECK(b.start_partitioned == 5 * kMillisecond);
  CHECK(b.log_levels.at(262) == 0);
}

TEST_CASE("a value that the table does not allow changes nothing") {
  Settings s;
  s.set("TimeBetweenEpochs", "50");
  for (const char* bad : {"", "x", "-1", "32001"}) s.set("TimeBetweenEpochs", bad);
  CHECK(s.between_epochs == 50 * kMillisecond);
  s.set("timebetweenepochs", "0");
  CHECK(s.between_epochs == 0);
  s.set("NoSuchParameter", "1");
}

TEST_CASE("ThreadConfig counts the workers of its ldm items only") {
  const auto [text, workers] = GENERATE(table<const char*, int>(
      {{"ldm={cpubind=1},tc={count=4}", 1}, {"LDM={count=4}", 4}, {"ldm={count=2},ldm={count=2}", 4}, {"ldm,ldm", 2}}));
  Settings s;
  s.set("ThreadConfig", text);
  CHECK(s.workers() == workers);
}
