#include "sandbox/directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/text.h"
#include "env/limits.h"
#include "os/daemon.h"
#include "os/private_files.h"
#include "sandbox/sql_servers.h"

namespace ndb::sandbox {
namespace {

constexpr const char* kMarker = ".ndb-sandbox";
constexpr std::size_t kMarkerBytesMax = std::size_t{1} << 20;

// 7 for ndb_7.pid, ndb_7_fs and ndb_7_out.log; 0 for the name of no server's file.
NodeId server_of(std::string_view name) {
  if (!name.starts_with("ndb_")) return 0;
  name.remove_prefix(4);
  std::int64_t id = 0;
  return parse_number(name.substr(0, name.find_first_of("._")), &id) && id > 0 && id < 256 ? static_cast<NodeId>(id)
                                                                                           : 0;
}

// A server that restarts itself keeps its process, but holds its pid file again only when it has its configuration.
std::optional<pid_t> restarting_server(const std::string& pid_file, const std::string& directory) {
  const std::string text = os::read_file(pid_file, kMarkerBytesMax).value_or();
  std::int64_t process = 0;
  if (!parse_number(text.substr(0, text.find('\n')), &process) || process <= 1) return std::nullopt;
  std::error_code gone;
  const bool is_here = std::filesystem::read_symlink(fmt::format("/proc/{}/cwd", process), gone) == directory;
  const std::string program = std::filesystem::read_symlink(fmt::format("/proc/{}/exe", process), gone).filename();
  if (!is_here || !(program.starts_with("ndb-node") || program.starts_with("ndb-mgmd"))) return std::nullopt;
  return static_cast<pid_t>(process);
}

bool belongs_to_sandbox(std::string_view name) {
  return server_of(name) != 0 || name == Directory::kConfiguration || name == Directory::kProposal ||
         name == Directory::kPort || name == SqlServers::kFolder || name == "BACKUP";
}

}  // namespace

Directory::Directory(const std::string& path) {
  std::error_code unknown;
  path_ = std::filesystem::weakly_canonical(std::filesystem::absolute(path, unknown), unknown);
  if (unknown) path_ = path;
  while (path_.size() > 1 && path_.ends_with('/')) path_.pop_back();
}

std::string Directory::data_dir() const { return fits_configuration(path_) ? path_ : "."; }  // the servers run in it

Result<os::Fd> Directory::lock() const {
  os::Fd directory(::open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory) return os::os_failure("open", path_, errno);
  if (::flock(directory.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    return Failure{Error::in_use, fmt::format("another ndb-sandbox is at work in '{}'", path_)};
  return directory;
}

bool Directory::holds_sandbox() const { return os::exists(file(kMarker)); }

Failure Directory::check_access() const {
  if (!holds_sandbox() || ::access(file(kMarker).c_str(), R_OK) == 0) return {};
  return {Error::os_failed, fmt::format("the sandbox in '{}' belongs to another user; run this as that user", path_)};
}

Failure Directory::make(const Shape& completed) {
  const auto names = os::list_directory(path_);
  if (!names) return names.failure();
  if (!names->empty()) {
    return {Error::in_use,
            fmt::format("'{}' holds other files, such as '{}'; give --dir an empty directory", path_, names->front())};
  }
  std::string marker = data_dir() + "\n";
  for (const std::string& option : completed.options()) marker += option + "\n";
  if (Failure f = os::write_file_atomically(file(kMarker), marker, kFileMode)) return f;
  return os::write_file_atomically(file(kConfiguration), completed.configuration(data_dir()), kFileMode);
}

Failure Directory::make_private() const {
  if (Failure f = os::make_private(file(kMarker))) return f;
  return os::make_private(file(kConfiguration));
}

Failure Directory::check(const Shape& given) const {
  const auto marker = os::read_file(file(kMarker), kMarkerBytesMax);
  if (!marker) return marker.failure();
  const std::vector<std::string_view> lines = split_words(*marker, "\n");
  if (!lines.empty() && lines.front() != "." && lines.front() != path_) {
    return {Error::illegal_change,
            fmt::format("this sandbox was made in '{}', and its servers would use the files there; move it back",
                        lines.front())};
  }
  for (const std::string& option : given.options()) {
    if (std::ranges::find(lines, option) != lines.end()) continue;
    return {Error::illegal_change,
            fmt::format("the sandbox in '{}' was not made with {}; change it with 'ndb-sandbox add' or 'ndb-config "
                        "set', or destroy it first",
                        path_, option)};
  }
  return {};
}

Failure Directory::remove() const {
  const auto names = os::list_directory(path_);
  if (!names) return names.failure();
  std::error_code error;
  for (const std::string& name : *names) {
    if (belongs_to_sandbox(name)) std::filesystem::remove_all(file(name), error);
    if (error) return os::os_failure("remove", file(name), error.value());
  }
  if (Failure f = os::remove_file(file(kMarker))) return f;
  std::filesystem::remove(path_, error);
  return {};
}

std::map<NodeId, pid_t> Directory::servers() const {
  std::map<NodeId, pid_t> running;
  const auto names = os::list_directory(path_);
  if (!names) return running;
  for (const std::string& name : *names) {
    if (server_of(name) == 0 || !name.ends_with(".pid")) continue;
    std::optional<pid_t> process = os::holder_of(file(name));
    if (!process) process = restarting_server(file(name), path_);
    if (process) running[server_of(name)] = *process;
  }
  return running;
}

std::vector<NodeId> Directory::nodes_with_files() const {
  std::vector<NodeId> nodes;
  for (NodeId id = 1; id <= limits::kDataNodeIdMax; id++) {
    if (os::exists(file(fmt::format("ndb_{}_fs", id)))) nodes.push_back(id);
  }
  return nodes;
}

Result<std::string> Directory::connectstring() const {
  const auto port = os::read_file(file(kPort), 16);
  if (!port) return port.failure();
  std::int64_t number = 0;
  if (!parse_number(trim(*port), &number)) return Failure{Error::os_failed, "'" + file(kPort) + "' holds no port"};
  return fmt::format("localhost:{}", number);
}

std::string Directory::last_words(NodeId server) const {
  const auto log = os::read_file(os::out_path(path_, server));
  const std::vector<std::string_view> lines = split_words(log ? std::string_view(*log) : std::string_view(), "\n");
  return lines.empty() ? "its log is empty" : std::string(lines.back());
}

}  // namespace ndb::sandbox
