// Only MariaDB can compute the digests of a row (mariadb/digest.h), so rows from elsewhere must bring theirs.
#pragma once
#include "meta/server_image.h"

namespace ndb::schema {

inline Failure check_digests(const meta::Table& from, const meta::Table& to) {
  for (const meta::Column& column : to.columns) {
    if (!is_digest(column) || from.column(column.name) >= 0) continue;
    return {Error::server_rule,
            "table '" + to.name + "' has a key that only MariaDB can compute, and the rows lack it"};
  }
  return {};
}

}  // namespace ndb::schema
