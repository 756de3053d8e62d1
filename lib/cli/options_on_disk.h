// Reads option files from the file system (compat/option_file.h has their syntax).
#pragma once
#include <string>
#include <vector>

#include "base/errors.h"

namespace ndb::cli {

struct OptionPath {
  std::string path;
  bool must_exist = false;
};

// The options of the groups, as words of a command line. Warnings go to standard error under the tool's name.
Result<std::vector<std::string>> read_option_files(const std::string& tool, std::vector<std::string> groups,
                                                   const std::vector<OptionPath>& paths);

}  // namespace ndb::cli
