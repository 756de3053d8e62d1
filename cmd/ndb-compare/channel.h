// A replica's connection to a primary, and positions in the primary's binary log.
#pragma once
#include <compare>
#include <optional>

#include "sides.h"

namespace ndb::compare {

struct LogPosition {
  std::int64_t file_number = 0;
  std::int64_t offset = 0;
  std::string file;

  static LogPosition in(const std::string& file, const std::string& offset);
  std::string text() const { return fmt::format("{}:{}", file, offset); }
  auto operator<=>(const LogPosition&) const = default;
};

struct Channel {
  std::string name;
  bool is_running = false;
  bool has_until_condition = false;
  bool uses_gtids = false;
  LogPosition applied;
  std::string error;  // of a thread that has stopped
};

inline constexpr char kShowChannels[] = "SHOW ALL SLAVES STATUS";
// In the answer to that statement.
std::optional<Channel> find_channel(const Rows& channels, const std::string& primary_id);

}  // namespace ndb::compare
