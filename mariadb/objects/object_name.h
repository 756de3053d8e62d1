// The names of shared objects, from MariaDB's strings.
#pragma once
#include "server.h"

#include "objects/name.h"

namespace ndb::mariadb {

inline ObjectName object_name(std::string_view kind, const LEX_CSTRING& database, const LEX_CSTRING& name) {
  return {std::string(kind), std::string(view_of(database)), std::string(view_of(name))};
}

}  // namespace ndb::mariadb
