// The options that describe the files, as they were given, and what they mean together.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "load/layout.h"

namespace ndb::tool {

struct FileArguments {
  using Word = std::optional<std::string>;
  Word delimiter, quote, null, fields_terminated_by, fields_enclosed_by, fields_escaped_by, lines_terminated_by;
  std::string input_format, dialect, comment, binary, columns, decimal, date_order, time_zone, repeated_headers;
  std::vector<std::string> ignored, renamed;
};

// Returns a sentence when an option is wrong, or when some do not fit together.
std::string interpret_file_arguments(const FileArguments& given, loading::FileOptions* o);

}  // namespace ndb::tool
