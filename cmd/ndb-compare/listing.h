// Reads the definitions of objects from a server. They are in no snapshot.
#pragma once
#include <set>

#include "definition.h"
#include "sides.h"

namespace ndb::compare {

struct Listing {
  Definitions definitions;
  std::set<ObjectName> lost;  // the tables and views that went while it was made
};

// Only a table that keeps changing is young in the result.
Listing read_listing(Session& session, const std::vector<std::string>& databases);
std::optional<Definition> read_definition(Session& session, const ObjectName& name);

}  // namespace ndb::compare
