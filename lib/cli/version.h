// The project's version. CMake reads it here.
#pragma once
#include <string_view>

namespace ndb::cli {
inline constexpr std::string_view kToolVersion = "2.0.0";
}  // namespace ndb::cli
