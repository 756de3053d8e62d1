// What a user asks of a new sandbox, and the configuration that follows from it.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "base/errors.h"
#include "base/ids.h"

namespace ndb::sandbox {

inline constexpr NodeId kServerId = 49;  // of the management server
inline constexpr std::uint64_t kDataNodesMax = kServerId - 1;

struct Shape {
  static constexpr std::uint64_t kNotGiven = UINT64_MAX;
  std::uint64_t nodes = kNotGiven, replicas = kNotGiven;
  std::vector<std::string> settings;  // NAME=VALUE

  // With both numbers and the settings in one spelling; or why no cluster has this shape.
  Result<Shape> completed() const;
  // As options of the command line, without those that were not given.
  std::vector<std::string> options() const;
  // REQUIRES: completed. All servers keep their files in `directory`.
  std::string configuration(const std::string& directory) const;
};

std::string data_node_section(NodeId id);
// Whether config.ini can name this directory.
bool fits_configuration(const std::string& directory);

}  // namespace ndb::sandbox
