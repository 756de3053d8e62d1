// The lines in which two texts differ.
#pragma once
#include "definition.h"

namespace ndb::compare {

// As diff(1) marks them: "< " for the first text, "> " for the second. An element may hold several lines.
Lines changed_lines(const Lines& first, const Lines& second);

}  // namespace ndb::compare
