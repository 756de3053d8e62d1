// ndb.toml in the working directory: the settings of the tools. No part of it is ignored, because a tool would then
// turn to the default port, where another cluster may listen.
#pragma once
#include <map>
#include <string>

#include "base/errors.h"

namespace ndb::admin {

inline constexpr const char* kSettingsFile = "ndb.toml";
inline constexpr std::size_t kSettingsBytesMax = std::size_t{1} << 20;

using Settings = std::map<std::string, std::string>;
Result<Settings> parse_settings(std::string_view file);
Result<Settings> read_settings();  // none, if there is no such file

}  // namespace ndb::admin
