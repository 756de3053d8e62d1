// Paths and host names keep the spelling of their file, so they cannot be compared as strings.
#pragma once
#include <string_view>

namespace ndb::config {

// Of two canonical values. A path may differ in "." and in slashes, but not in "..", which follows symbolic links.
bool same_value(std::string_view parameter, std::string_view a, std::string_view b);

}  // namespace ndb::config
