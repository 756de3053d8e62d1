// Which option files a program reads, and what they say (compat/option_file.h has their syntax).
#pragma once
#include <string>
#include <vector>

#include "compat/arguments.h"

namespace ndb::cli {

// The options of the program's groups, as words of a command line. `given` says which files to read; `unasked`: also
// MySQL's standard ones. Warnings go to standard error under `name`.
Result<std::vector<std::string>> default_options(const std::string& name, const compat::ProgramName& program,
                                                 bool unasked, const compat::Arguments& given);

}  // namespace ndb::cli
