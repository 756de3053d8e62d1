// The changes of a column's type that the cluster makes exactly as MariaDB's copy would. Each kind on this list is
// compared with InnoDB by tests/engine/conversions.py; any other one takes the copy.
#pragma once
#include "server.h"

namespace ndb::mariadb {

enum class Conversion : std::uint8_t {
  none,        // the type stays, or only admits further values
  widens,      // every value fits
  may_refuse,  // a value that does not fit fails the change, as in a strict sql_mode
  needs_copy,
};

Conversion conversion_of(const Field& from, const Field& to, sql_mode_t mode);

}  // namespace ndb::mariadb
