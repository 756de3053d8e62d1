// The defaults of HeartbeatIntervalDbDb and HeartbeatIntervalDbApi depend on the cluster's feature level, so that all
// of its programs agree on them.
#pragma once
#include <array>
#include <cstdint>
#include <string_view>

#include "config/config.h"
#include "config/settings.h"
#include "meta/catalog.h"

namespace ndb::config {

inline constexpr std::uint8_t kLevelWithShortLeases = 13;
inline constexpr std::array<std::string_view, 2> kHeartbeatIntervals = {"HeartbeatIntervalDbDb",
                                                                        "HeartbeatIntervalDbApi"};
inline constexpr std::string_view kIntervalOfLowerLevels = "1500";

// A stored configuration, with the defaults of the cluster's present level.
Config config_in(const meta::Catalog& catalog, const meta::StoredConfig& image);

// Sets both intervals as they apply to this node of a stored configuration.
void take_intervals(const meta::StoredConfig& image, const meta::ConfigNode& node, std::uint8_t level,
                    Settings* settings);

}  // namespace ndb::config
