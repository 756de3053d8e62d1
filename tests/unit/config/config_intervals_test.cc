// The defaults of the heartbeat intervals, by feature level.
#include <catch2/catch.hpp>

#include "config/diff.h"
#include "config/image.h"
#include "config/intervals.h"

using namespace ndb;

namespace {

meta::StoredConfig image_with_lines(const std::string& lines) {
  const std::string text =
      "[ndbd default]\nNoOfReplicas=1\n" + lines + "[ndbd]\nNodeId=1\n[ndb_mgmd]\nNodeId=9\n[api]\n";
  return config::to_image(config::parse_running(text).config, text, "c");
}

// In milliseconds: of data nodes, and of clients.
std::pair<Time, Time> intervals_at(std::uint8_t level, const meta::StoredConfig& image) {
  config::Settings settings;
  for (const auto& [name, value] : image.nodes[0].values) settings.set(name, value);
  config::take_intervals(image, image.nodes[0], level, &settings);
  return {settings.heartbeat_interval / kMillisecond, settings.client_interval / kMillisecond};
}

}  // namespace

TEST_CASE("intervals: the defaults are shorter from level 13, also in a generation that release 1.4 has stored") {
  using Intervals = std::pair<Time, Time>;
  const auto [lines, below, from] = GENERATE(table<std::string, Intervals, Intervals>({
      {"", {1500, 1500}, {500, 750}},
      {"# HeartbeatIntervalDbDb=1500\n", {1500, 1500}, {500, 750}},
      {"HeartbeatIntervalDbDb=1500\n", {1500, 1500}, {1500, 750}},
      {"HeartbeatIntervalDbDb=500\nheartbeatintervaldbapi=1500\n", {500, 1500}, {500, 1500}},
  }));
  meta::StoredConfig image = image_with_lines(lines);
  if (GENERATE(false, true)) {
    for (const std::string_view name : config::kHeartbeatIntervals) image.nodes[0].values.emplace(name, "1500");
  }
  CHECK(intervals_at(12, image) == below);
  CHECK(intervals_at(13, image) == from);
}

TEST_CASE("intervals: a stored generation leaves their defaults to each program") {
  const meta::StoredConfig image = image_with_lines("");
  for (const std::string_view name : config::kHeartbeatIntervals)
    CHECK_FALSE(image.nodes[0].values.contains(std::string(name)));
}

TEST_CASE("intervals: below level 13 the long defaults are shown, and a short value is a change") {
  meta::Catalog catalog;
  catalog.feature_level = GENERATE(as<std::uint8_t>(), 12, 13);
  const bool is_old = catalog.feature_level == 12;
  const config::Config present = config::config_in(catalog, image_with_lines(""));
  CHECK(config::effective(present, present.nodes[0], "HeartbeatIntervalDbDb") == (is_old ? "1500" : "500"));
  const auto differs = [&](const std::string& lines) {
    return !config::diff(present, config::from_image(image_with_lines(lines)).config).empty();
  };
  CHECK_FALSE(differs(""));
  CHECK(differs("HeartbeatIntervalDbDb=500\n") == is_old);
}
