// Judges from the catalog how far a restore could reach. It reads no file, so it knows of damage only after a tool has
// found it (meta/protection.h). Pure.
#pragma once
#include "meta/catalog.h"
#include "view/recovery.h"

namespace ndb::mgmt {

// Completes what the server has seen itself: `archivers`, `backup` and `missing_parts`.
view::Recovery judge_recovery(const meta::Catalog& catalog, std::int64_t now_s, view::Recovery seen);

}  // namespace ndb::mgmt
