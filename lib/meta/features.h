// The feature levels. A cluster uses only what its level allows, so servers of the previous release can run in it until
// an operator raises the level. A program serves the last two levels, and replays the log of all (meta/old_levels.h).
#pragma once
#include <cstdint>
#include <string_view>

namespace ndb::meta {

inline constexpr std::uint8_t kLevelWithCopiedParts = 13;  // of backups: wire::Type::backup_write

inline constexpr std::uint8_t kLevelWithRenewal = 13;  // os/successor.h

inline constexpr std::uint8_t kLevelWithOutages = 13;       // Node::outages, Node::last_generation
inline constexpr std::uint8_t kLevelWithReplacements = 13;  // of members that run, or that have missed a restart

inline constexpr std::uint8_t kLevelWithAutomaticDirectories = 13;  // OrderedIndex::automatic

inline constexpr std::uint8_t kNewestLevel = 13;

// No lower level is served, and no peer that knows only lower ones gets past the hello (control/level_gate.h).
inline constexpr std::uint8_t kOldestServedLevel = kNewestLevel - 1;
inline constexpr std::string_view kOldestServedRelease = "1.4";  // the first that knows that level

}  // namespace ndb::meta
