// What only RonDB and earlier releases of NDB accept in a configuration. None of it means anything here, so it draws a
// warning and is left out of the Config. A misspelt name is still an error. Inside lib/config only.
#pragma once
#include <string>
#include <string_view>

#include "config/parameters.h"

namespace ndb::config {

// Why this line of a section is ignored; empty: it is not.
std::string why_ignored(Kind kind, bool is_default, std::string_view name, std::string_view value);
std::string why_section_ignored(std::string_view name);

}  // namespace ndb::config
