// A file that is older than the cluster's configuration takes back what was changed since. No file says how old it is,
// so a change counts as undoing when it restores a value that an earlier generation had.
#pragma once
#include "config/diff.h"
#include "meta/catalog.h"

namespace ndb::config {

// The generation that has replaced the value which this change of the present one restores; nullptr = none.
const meta::Generation* generation_undone(const meta::Catalog& catalog, const Change& change);

// A sentence for each parameter. Generations with this `message` are earlier versions of the same file, and are left
// out.
std::vector<std::string> undone_changes(const meta::Catalog& catalog, const std::vector<Change>& changes,
                                        std::string_view message = {});

}  // namespace ndb::config
