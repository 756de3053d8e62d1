// The two formats of a report. Each text ends with a line end.
#pragma once
#include <string>

#include "report.h"

namespace ndb::sizing {

std::string as_table(const Report& report);
std::string as_json(const Report& report);

}  // namespace ndb::sizing
