#include "cli/default_options.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>

#include "cli/exit.h"
#include "compat/option_file.h"
#include "os/files.h"

namespace ndb::cli {
namespace {

class OptionsOnDisk final : public compat::OptionSource {
 public:
  explicit OptionsOnDisk(std::string program) : program_(std::move(program)) {}

  Result<std::optional<std::string>> read(const std::string& path) override {
    struct stat s {};
    if (::stat(path.c_str(), &s) != 0 || S_ISDIR(s.st_mode) || ::access(path.c_str(), R_OK) != 0)
      return std::optional<std::string>();
    if (S_ISREG(s.st_mode) && (s.st_mode & S_IWOTH) != 0) {
      print_note(program_, "warning: option file '" + path + "' is ignored, because every user may write it");
      return std::optional<std::string>();
    }
    auto text = os::read_file(path, compat::kOptionBytesMax);
    if (!text) return text.failure();
    return std::optional(std::move(*text));
  }

  Result<std::vector<std::string>> list(const std::string& directory) override { return os::list_directory(directory); }

 private:
  std::string program_;
};

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value != nullptr ? value : "";
}

struct OptionPath {
  std::string path;
  bool must_exist = false;
};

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
  OptionsOnDisk disk(name);
  compat::OptionFiles files(disk, std::move(groups));
  for (const auto& [path, must_exist] : option_paths(unasked, given)) {
    if (Failure f = files.read(path, must_exist)) return f;
  }
  return files.words();
}

}  // namespace ndb::cli
