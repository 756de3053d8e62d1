// Invariants that the look-ups of Catalog and their callers rely on. A decoded catalog is checked before it is used.
#pragma once
#include "meta/catalog.h"

namespace ndb::meta {

bool nodes_hold(const Catalog& c);                   // nodes and node groups refer to each other
bool table_holds(const Catalog& c, const Table& t);  // its groups, its indexes and their tables exist
bool rest_holds(const Catalog& c);                   // nodes_hold, and jobs fit their tables

}  // namespace ndb::meta
