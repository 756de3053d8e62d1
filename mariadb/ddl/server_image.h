// MariaDB's own definition of a table, its .frm image, as the catalog keeps it (meta/server_image.h).
#pragma once
#include "server.h"

#include "meta/table.h"

namespace ndb::mariadb {

struct ServerImage {
  std::string frm;      // empty: none is current
  std::string version;  // of the image, but another one while an index is being built; without one, of the definition
};

ServerImage current_image(const meta::Table& t);
std::string version_during_build(std::string version);
// The value of server_image that gives this definition the image of `form`. `before`: the table as it is now, or null.
Result<std::string> stored_image(const meta::Table& definition, TABLE& form, const meta::Table* before);

}  // namespace ndb::mariadb
