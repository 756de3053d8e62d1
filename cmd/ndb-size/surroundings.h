// What some databases use outside themselves, and what uses them. A dump of them leaves it behind.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "connector/session.h"

namespace ndb::sizing {

struct Surroundings {
  std::vector<std::string> stays_behind;
  std::vector<std::string> unchecked;  // what the account may not see
};

Surroundings read_surroundings(connector::Session& session, const std::set<std::string>& databases);

}  // namespace ndb::sizing
