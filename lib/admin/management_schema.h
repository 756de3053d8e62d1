// CREATE TABLE and DROP TABLE, by way of a management server.
#pragma once
#include <memory>

#include "admin/client.h"
#include "client/schema.h"

namespace ndb::admin {

// The tool must outlive it.
std::unique_ptr<client::Schema> management_schema(Client& tool);

}  // namespace ndb::admin
