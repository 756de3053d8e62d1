#include "config/spelling.h"

#include <vector>

#include "base/text.h"

namespace ndb::config {
namespace {

bool is_same_path(std::string_view a, std::string_view b) {
  if (a.empty() || b.empty()) return a == b;
  const auto names_in = [](std::string_view path) {
    std::vector<std::string_view> names = split_words(path, "/");
    std::erase(names, std::string_view("."));
    return names;
  };
  return a.starts_with('/') == b.starts_with('/') && names_in(a) == names_in(b);
}

}  // namespace

bool same_value(std::string_view parameter, std::string_view a, std::string_view b) {
  if (a == b) return true;
  if (parameter.starts_with("HostName")) return same_name(a, b);
  const bool is_path = parameter.ends_with("DataDir") || parameter.starts_with("FileSystemPath");
  return is_path && is_same_path(a, b);
}

}  // namespace ndb::config
