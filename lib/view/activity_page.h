// The parts of the status page that show clients and their load.
#pragma once
#include "view/html.h"
#include "view/status.h"

namespace ndb::view {

void add_waiting(Html& page, const Activity& activity);
void add_traffic(Html& page, const Load& load);
void add_long_running(Html& page, Activity activity);
void add_sql_servers(Html& page, const ClusterStatus& status);

}  // namespace ndb::view
