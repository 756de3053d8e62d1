// Changes of tablespaces and log file groups, by way of a management server.
#pragma once
#include <functional>

#include "admin/client.h"
#include "meta/tablespaces.h"

namespace ndb::admin {

// Returns the version of the catalog in which the change is visible. The nodes then create or empty the file.
Result<Version> start_disk_change(Client& tool, const meta::ChangeDiskObjects& change);
// The same, but returns when every node that serves has done so. Fails if one cannot create the file.
Result<Version> change_disk_objects(Client& tool, const meta::ChangeDiskObjects& change,
                                    const std::function<bool()>& interrupted = {});

}  // namespace ndb::admin
