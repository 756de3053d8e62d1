// The order in which backups were made. Their ids do not tell it: callers may choose them, often from a clock that
// wraps.
#pragma once
#include <vector>

#include "meta/catalog.h"
#include "meta/features.h"

namespace ndb::meta {

std::vector<const Backup*> backups_by_age(const Catalog& c);  // the oldest first

}  // namespace ndb::meta
