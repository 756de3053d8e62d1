// What a node says about its data files: the reports of its workers as one.
#pragma once
#include "node/workers.h"
#include "wire/disk_report.h"

namespace ndb::node {

wire::DiskReport disk_report_of(const Workers& workers);

}  // namespace ndb::node
