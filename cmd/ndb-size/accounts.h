// The accounts and roles that some databases need. A dump of the databases has none of them.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "connector/session.h"
#include "stored_objects.h"

namespace ndb::sizing {

// One phrase each, with the reason. Roles come first, since they must exist before they are granted.
// `objects` are those of the databases. It needs SELECT on mysql.*.
std::vector<std::string> needed_accounts(connector::Session& session, const std::set<std::string>& databases,
                                         const std::vector<StoredObject>& objects);

}  // namespace ndb::sizing
