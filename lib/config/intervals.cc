#include "config/intervals.h"

#include <string>

#include "base/text.h"
#include "config/image.h"
#include "config/raw.h"

namespace ndb::config {
namespace {

bool text_sets(const meta::StoredConfig& image, NodeId id, std::string_view parameter) {
  if (!lowered(image.text).contains("heartbeatinterval")) return false;  // spares the parsing
  const Config config = from_image(image).config;
  const Node* node = config.find(id);
  return node == nullptr || !written_value(config, *node, parameter).empty();
}

}  // namespace

Config config_in(const meta::Catalog& catalog, const meta::StoredConfig& image) {
  Config config = from_image(image).config;
  config.has_long_leases = catalog.feature_level < kLevelWithShortLeases;
  return config;
}

// A generation that release 1.4 has stored holds its default, so only the text tells whether somebody chose that value.
void take_intervals(const meta::StoredConfig& image, const meta::ConfigNode& node, std::uint8_t level,
                    Settings* settings) {
  for (const std::string_view name : kHeartbeatIntervals) {
    const auto stored = node.values.find(std::string(name));
    if (stored != node.values.end() && stored->second != kIntervalOfLowerLevels) continue;
    const bool is_chosen = stored != node.values.end() && text_sets(image, node.id, name);
    const bool is_long = is_chosen || level < kLevelWithShortLeases;
    settings->set(name, is_long ? kIntervalOfLowerLevels : find_parameter(Kind::ndbd, name)->default_value);
  }
}

}  // namespace ndb::config
