// The names of admin/connect.h under the path and the namespace that release 1.0 documents.
#pragma once
#include "admin/connect.h"

namespace ndb::cli {
using admin::client_options;
using admin::connect_cluster;
using admin::ConnectString;
using admin::find_connectstring;
using admin::kManagementPort;
using admin::loop_host;
using admin::Management;
using admin::parse_connectstring;
}  // namespace ndb::cli
