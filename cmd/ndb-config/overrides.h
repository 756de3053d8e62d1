// Running nodes that do not follow a change of the configuration, because they have a value of their own.
#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cli/tool.h"
#include "config/diff.h"

namespace ndb::cli {

struct Overrides {
  std::set<std::string> kept;                       // parameters whose former value stays, after `set --stored`
  std::map<std::string, std::vector<NodeId>> live;  // parameters with another value from `set --live`, and where
};

// Asks the nodes only if a change concerns a parameter that can be live.
Result<Overrides> read_overrides(Tool& tool, const std::vector<config::Change>& changes);

}  // namespace ndb::cli
