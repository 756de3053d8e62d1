// The findings (view/findings.h) about tablespaces and data files.
#pragma once
#include "view/findings.h"

namespace ndb::view {

void add_disk_findings(const DiskData& disk, std::vector<Finding>* found);

}  // namespace ndb::view
