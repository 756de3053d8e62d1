// A management server as a source of ndbinfo.
#pragma once
#include <memory>

#include "admin/client.h"
#include "info/management.h"

namespace ndb::admin {

// The tool must outlive it.
std::unique_ptr<info::Management> info_source(Client& tool);

}  // namespace ndb::admin
