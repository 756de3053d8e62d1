#include "import_record.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include "base/hash.h"
#include "base/text.h"

namespace ndb::tool {

namespace {

constexpr std::size_t kNameParts = 4;  // cluster, id of the table, hash of its name, a random number

// Services often have no home that they may write to.
Result<std::string> state_directory() {
  const char* state = std::getenv("XDG_STATE_HOME");
  if (state != nullptr && *state != '\0') return std::string(state);
  const char* home = std::getenv("HOME");
  if (home != nullptr && ::access(home, W_OK) == 0) return std::string(home) + "/.local/state";
  const std::string own = fmt::format("/var/tmp/ndb-{}", ::geteuid());
  if (::mkdir(own.c_str(), S_IRWXU) != 0 && errno != EEXIST) return os::os_failure("create", own, errno);
  struct stat status {};
  if (::lstat(own.c_str(), &status) != 0) return os::os_failure("read", own, errno);
  if (!S_ISDIR(status.st_mode) || status.st_uid != ::geteuid()) return os::os_failure("use", own, EACCES);
  return own;
}

}  // namespace

Result<std::string> ImportRecord::open_directory() {
  const auto state = state_directory();
  if (!state) return state.failure();
  std::string directory = *state + "/ndb/imports";
  if (Failure f = os::make_directories(directory)) return f;
  return directory;
}

ImportRecord::ImportRecord(std::string directory, std::uint64_t cluster_id, const meta::Table& table)
    : directory_(std::move(directory)),
      cluster_(fmt::format("{:x}", cluster_id)),
      table_id_(std::to_string(table.id)),
      table_name_(fmt::format("{:x}", block_hash(lowered(table.name)))) {}

Result<std::vector<std::string>> ImportRecord::abandoned() const {
  std::vector<std::string> paths;
  const auto names = os::list_directory(directory_);
  if (!names) return names.failure();
  for (const std::string& name : *names) {
    const auto parts = split_words(name, "-");
    if (parts.size() != kNameParts || parts[0] != cluster_) continue;
    // A table keeps its id when it is renamed, and its name when it is rebuilt.
    if (parts[1] != table_id_ && parts[2] != table_name_) continue;
    const std::string file = directory_ + "/" + name;
    const Failure locked = os::check_unlocked(file);
    if (locked.error == Error::in_use) continue;
    if (locked) return locked;
    if (os::exists(file)) paths.push_back(file);  // else its import has just succeeded
  }
  return paths;
}

// The file is locked before it gets the name under which others look for it.
Failure ImportRecord::create() {
  const std::uint64_t number = os::random_seed();
  const std::string draft = fmt::format("{}/new-{:x}", directory_, number);
  auto lock = os::lock_file(draft);
  if (!lock) return lock.failure();
  lock_ = std::move(*lock);
  const std::string file = fmt::format("{}/{}-{}-{}-{:x}", directory_, cluster_, table_id_, table_name_, number);
  if (std::rename(draft.c_str(), file.c_str()) != 0) return os::os_failure("create", file, errno);
  path_ = file;
  return os::sync_directory(directory_);
}

Failure ImportRecord::remove() {
  if (path_.empty()) return {};
  return os::remove_file(std::exchange(path_, {}));
}

}  // namespace ndb::tool
