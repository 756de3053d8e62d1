// Only an SQL server can run a trigger, so the other clients refuse a write that would fire one (meta/triggers.h).
// Cascades fire none, and neither do restores, replicated rows and the passes of alterations.
#pragma once
#include "client/constraints/write_plan.h"
#include "client/links/routing.h"

namespace ndb::client {

// `operations`: the owner's, as in a request.
Failure check_triggers(const Routing& routing, Intent intent, Bytes operations);

}  // namespace ndb::client
