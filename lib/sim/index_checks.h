// In the quiet, every ordered index of a replica is complete, and it names each of its rows once, in order (I9).
#pragma once
#include <string>

#include "engine/fragment.h"

namespace ndb::sim {

// Empty, or what is wrong.
std::string broken_index(const store::Fragment& rows);

}  // namespace ndb::sim
