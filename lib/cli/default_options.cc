#include "cli/default_options.h"

#include <cstdlib>

#include "cli/options_on_disk.h"

namespace ndb::cli {
namespace {

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value != nullptr ? value : "";
}

std::vector<OptionPath> option_paths(bool unasked, const compat::Arguments& given) {
  if (given.flag("no-defaults")) return {};
  if (const auto only = given.value("defaults-file")) return {{*only, true}};
  std::vector<OptionPath> paths;
  if (unasked) paths = {{"/etc/my.cnf"}, {"/etc/mysql/my.cnf"}, {"/usr/local/mysql/etc/my.cnf"}};
  if (unasked && !variable("MYSQL_HOME").empty()) paths.push_back({variable("MYSQL_HOME") + "/my.cnf"});
  if (const auto extra = given.value("defaults-extra-file")) paths.push_back({*extra, true});
  if (unasked && !variable("HOME").empty()) paths.push_back({variable("HOME") + "/.my.cnf"});
  return paths;
}

}  // namespace

Result<std::vector<std::string>> default_options(const std::string& name, const compat::ProgramName& program,
                                                 bool unasked, const compat::Arguments& given) {
  const std::string suffix = given.text("defaults-group-suffix", variable("MYSQL_GROUP_SUFFIX"));
  std::vector<std::string> groups;
  for (const std::string& group : {std::string("mysql_cluster"), std::string(program.group)}) {
    if (!group.empty()) groups.insert(groups.end(), {group, group + suffix});
  }
  return read_option_files(name, std::move(groups), option_paths(unasked, given));
}

}  // namespace ndb::cli
