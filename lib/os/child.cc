#include "os/child.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <filesystem>

#include "base/text.h"

namespace ndb::os {
namespace {

// 0, or errno. The child gets back the signals that this process holds or ignores.
int spawn(std::vector<std::string> words, const posix_spawn_file_actions_t* actions, short flags, pid_t* process) {
  std::vector<char*> argv;
  argv.reserve(words.size() + 1);
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  sigset_t none, ignored;
  ::sigemptyset(&none);
  ::sigemptyset(&ignored);
  ::sigaddset(&ignored, SIGPIPE);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setsigmask(&attributes, &none);
  ::posix_spawnattr_setsigdefault(&attributes, &ignored);
  ::posix_spawnattr_setflags(&attributes, static_cast<short>(flags | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF));
  const int error = ::posix_spawnp(process, argv[0], actions, &attributes, argv.data(), environ);
  ::posix_spawnattr_destroy(&attributes);
  return error;
}

std::string find_tool(const std::string& name) {
  const std::string beside = beside_this_program(name);
  return !name.starts_with('/') && ::access(beside.c_str(), X_OK) == 0 ? beside : name;
}

std::string content_of(const Fd& file) {
  std::string text(static_cast<std::size_t>(std::max<off_t>(::lseek(file.get(), 0, SEEK_END), 0)), '\0');
  text.resize(static_cast<std::size_t>(std::max<ssize_t>(::pread(file.get(), text.data(), text.size(), 0), 0)));
  return text;
}

}  // namespace

std::string beside_this_program(const std::string& name) {
  std::error_code unknown;
  const std::filesystem::path program = std::filesystem::read_symlink("/proc/self/exe", unknown);
  return parent_of(unknown ? "/usr/bin/ndb-sandbox" : program.string()) + "/" + name;
}

Result<Child> Child::tool(std::vector<std::string> words, const std::string& directory) {
  return detached(std::move(words), directory, Fd());
}

Result<Child> Child::server(std::vector<std::string> words, const std::string& directory, const std::string& pid_file) {
  const auto lock = lock_file(pid_file);
  if (!lock) return lock.failure();
  auto child = detached(std::move(words), directory, *lock);
  if (!child) return child;
  const std::string line = fmt::format("{}\n", child->process_);
  if (::ftruncate(lock->get(), 0) == 0 && ::pwrite(lock->get(), line.data(), line.size(), 0) > 0) return child;
  const Failure failure = os_failure("write", pid_file, errno);
  child->signal(SIGKILL);
  return failure;
}

Result<Child> Child::with_kept_output(const std::string& name) {
  Child child;
  child.name_ = name;
  child.output_ = Fd(::memfd_create("output", MFD_CLOEXEC));
  child.errors_ = Fd(::memfd_create("errors", MFD_CLOEXEC));
  if (!child.output_ || !child.errors_) return os_failure("run", child.name_, errno);
  return child;
}

Result<Child> Child::fed(std::vector<std::string> words, Fd* input) {
  auto child = with_kept_output(words.front());
  if (!child) return child;
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) return os_failure("run", child->name_, errno);
  *input = Fd(ends[0]);
  const Fd other_end(ends[1]);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, other_end.get(), STDIN_FILENO);
  ::posix_spawn_file_actions_adddup2(&actions, child->output_.get(), STDOUT_FILENO);
  ::posix_spawn_file_actions_adddup2(&actions, child->errors_.get(), STDERR_FILENO);
  ::posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
  const int error = spawn(std::move(words), &actions, 0, &child->process_);
  ::posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return os_failure("run", child->name_, error);
  return child;
}

Result<Child> Child::detached(std::vector<std::string> words, const std::string& directory, const Fd& kept) {
  auto prepared = with_kept_output(words.front());
  if (!prepared) return prepared;
  Child child = std::move(*prepared);
  words.front() = find_tool(child.name_);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  ::posix_spawn_file_actions_adddup2(&actions, child.output_.get(), STDOUT_FILENO);
  ::posix_spawn_file_actions_adddup2(&actions, child.errors_.get(), STDERR_FILENO);
  if (kept) ::posix_spawn_file_actions_adddup2(&actions, kept.get(), STDERR_FILENO + 1);
  ::posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + (kept ? 2 : 1));
  ::posix_spawn_file_actions_addchdir_np(&actions, directory.c_str());
  const int error = spawn(std::move(words), &actions, POSIX_SPAWN_SETSID, &child.process_);
  ::posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return os_failure("run", child.name_, error);
  return child;
}

Result<Child> Child::command(std::vector<std::string> words, int* error) {
  Child child;
  child.name_ = words.front();
  *error = spawn(std::move(words), nullptr, 0, &child.process_);
  if (*error != 0) return os_failure("run", child.name_, *error);
  return child;
}

std::optional<int> Child::status() {
  int raw = 0;
  if (!status_ && ::waitpid(process_, &raw, WNOHANG) == process_)
    status_ = WIFSIGNALED(raw) ? 128 + WTERMSIG(raw) : WEXITSTATUS(raw);
  return status_;
}

void Child::signal(int number) {
  if (!status()) ::kill(process_, number);
}

void Child::signal_group(int number) {
  if (!status()) ::kill(-process_, number);
}

std::string Child::output() const { return content_of(output_); }
std::string Child::errors() const { return content_of(errors_); }

Failure Child::failure() {
  if (status() == 0) return {};
  const std::string text = errors();
  const std::vector<std::string_view> lines = split_words(text, "\n");
  if (lines.empty()) return {Error::os_failed, fmt::format("{} ended with status {}", name_, status().value_or(0))};
  const auto cause = std::ranges::find_if(lines, [](std::string_view l) { return l.find(": error") != l.npos; });
  return {Error::os_failed, std::string(cause == lines.end() ? lines.back() : *cause)};
}

std::optional<pid_t> holder_of(const std::string& pid_file) {
  const auto holder = lock_holder(pid_file);
  std::int64_t process = 0;
  if (!holder || !parse_number(holder->process, &process) || process <= 1) return std::nullopt;
  return static_cast<pid_t>(process);
}

bool has_ended(pid_t process) {
  const auto status = read_file(fmt::format("/proc/{}/status", process));
  if (!status) return true;
  // A zombie's other threads may still hold its files.
  return status->find("\nState:\tZ") != std::string::npos && status->find("\nThreads:\t1\n") != std::string::npos;
}

}  // namespace ndb::os
