#include "cli/options_on_disk.h"

#include <sys/stat.h>
#include <unistd.h>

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

}  // namespace

Result<std::vector<std::string>> read_option_files(const std::string& tool, std::vector<std::string> groups,
                                                   const std::vector<OptionPath>& paths) {
  OptionsOnDisk disk(tool);
  compat::OptionFiles files(disk, std::move(groups));
  for (const auto& [path, must_exist] : paths) {
    if (Failure f = files.read(path, must_exist)) return f;
  }
  return files.words();
}

}  // namespace ndb::cli
