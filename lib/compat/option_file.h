// MySQL's option files (my.cnf): groups of `name` and `name = value` lines, with !include and !includedir.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/errors.h"

namespace ndb::compat {

// For all files of one program together.
inline constexpr std::size_t kOptionBytesMax = 1 << 20;
inline constexpr std::size_t kOptionFilesMax = 256;
inline constexpr std::size_t kIncludeDepthMax = 10;

// \n, \t, \r, \b, \s (a blank), \\ and quotes behind a backslash become their characters. Other backslashes stay.
std::string unescape_option(std::string_view text);

class OptionSource {
 public:
  virtual ~OptionSource() = default;
  // Nothing: there is no such file, or it must not be used. A failure: it is longer than kOptionBytesMax.
  virtual Result<std::optional<std::string>> read(const std::string& path) = 0;
  virtual Result<std::vector<std::string>> list(const std::string& directory) = 0;  // sorted names
};

class OptionFiles {
 public:
  OptionFiles(OptionSource& source, std::vector<std::string> groups) : source_(source), groups_(std::move(groups)) {}

  // Adds the options of the groups. A failure names the file and the line.
  Failure read(const std::string& path, bool must_exist);
  const std::vector<std::string>& words() const { return words_; }  // "--name" or "--name=value", in order

 private:
  enum class Place { before_groups, other_group, own_group };
  Failure read_file(const std::string& path, bool must_exist, std::size_t depth);
  Failure read_line(std::string_view line, Place* place);
  Failure include(std::string_view directive, const std::string& where, std::size_t depth);

  OptionSource& source_;
  std::vector<std::string> groups_, words_;
  std::size_t bytes_ = 0, files_ = 0;
};

}  // namespace ndb::compat
