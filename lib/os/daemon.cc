#include "os/daemon.h"

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/text.h"
#include "os/file_key.h"
#include "os/waiting.h"

namespace ndb::os {
namespace {

constexpr std::size_t kWordBytes = 6;             // before the sentence
constexpr const char* kMark = "NDB_DAEMON_PID";   // set by exec_again to the process that is a daemon already
constexpr const char* kPipe = "NDB_DAEMON_PIPE";  // ... and to the descriptor on which its caller waits

void redirect(int from, int to) {
  if (from >= 0) ::dup2(from, to);
}

bool marked() {
  const bool own = is_started_again();
  ::unsetenv(kMark);
  return own;
}

// The pipe that the previous image left open.
Fd inherited_pipe() {
  const char* number = std::getenv(kPipe);
  const int fd = number != nullptr ? std::atoi(number) : -1;
  ::unsetenv(kPipe);
  if (fd < 0 || ::fcntl(fd, F_SETFD, FD_CLOEXEC) != 0) return {};
  return Fd(fd);
}

}  // namespace

std::string pid_path(const std::string& directory, NodeId id) { return fmt::format("{}/ndb_{}.pid", directory, id); }

std::string out_path(const std::string& directory, NodeId id) {
  return fmt::format("{}/ndb_{}_out.log", directory, id);
}

// The result on the pipe: i32 status, u16 number of the failure, its sentence up to the end. No result at all: the
// server died.
void Daemon::hear(int fd, int child) {
  std::string word;
  char buffer[512];
  while (true) {
    pollfd result{fd, POLLIN, 0};
    while (::poll(&result, 1, Waiting::kLookEvery / kMillisecond) == 0) Waiting::look();
    ssize_t n = ::read(fd, buffer, sizeof buffer);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) break;
    word.append(buffer, static_cast<std::size_t>(n));
  }
  const bool said = word.size() >= kWordBytes;
  if (said) {
    status_ = load<std::int32_t>(word.data());
    failure_ = {static_cast<Error>(load<std::uint16_t>(word.data() + 4)), word.substr(kWordBytes)};
    if (status_ == 0) return;
  }
  int ended = 0;  // wait until the failed server has ended and its files are free for a new start
  while (::waitpid(child, &ended, 0) < 0 && errno == EINTR) {
  }
  if (said) return;
  const int status = WIFEXITED(ended) ? WEXITSTATUS(ended) : 0;
  status_ = status != 0 ? status : 1;
  failure_ = {Error::os_failed,
              WIFSIGNALED(ended) ? fmt::format("the server was ended by signal {} before it was ready", WTERMSIG(ended))
                                 : fmt::format("the server ended with status {} before it was ready", status)};
}

Daemon::~Daemon() {
  if (pid_lock_) ::unlink(pid_path_.c_str());
}

void Daemon::say(int status, const Failure& failure) {
  if (!pipe_) return;
  std::string word(kWordBytes, '\0');
  save<std::int32_t>(word.data(), status);
  save<std::uint16_t>(word.data() + 4, static_cast<std::uint16_t>(failure.error));
  word += failure.text;
  [[maybe_unused]] auto n = ::write(pipe_.get(), word.data(), word.size());
  pipe_.reset();
}

void Daemon::detach() {
  if (!pipe_) return;
  std::fflush(stdout);
  std::fflush(stderr);
  Fd null(::open("/dev/null", O_RDWR | O_CLOEXEC));
  Fd out(::open(out_path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644));
  redirect(null.get(), STDIN_FILENO);
  redirect(out ? out.get() : null.get(), STDOUT_FILENO);
  redirect(out ? out.get() : null.get(), STDERR_FILENO);
}

void Daemon::ready(const std::string& text) { say(0, {Error::ok, text}); }

bool Daemon::failed(int status, const Failure& failure) {
  const bool told = static_cast<bool>(pipe_);
  say(status, {failure.error, failure.sentence()});
  return told;
}

Result<Daemon> daemonise(const DaemonOptions& options) {
  Daemon d;
  d.out_path_ = options.out_path;
  d.pid_path_ = options.pid_path;
  const bool again = marked();
  d.pipe_ = inherited_pipe();
  if (!options.foreground && !again) {
    {
      // Checked here already, for a clear answer; created and locked later. A refused start leaves nothing behind.
      if (Failure f = check_unlocked(options.pid_path)) return f;
      for (const std::string& path : {options.pid_path, options.out_path}) {
        const std::string place = exists(path) ? path : parent_of(path);
        if (::access(place.c_str(), W_OK) != 0) return os_failure("open", path, errno);
      }
    }
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC) != 0) return os_failure("make a pipe", "", errno);
    Fd reading(ends[0]);
    Fd writing(ends[1]);
    std::fflush(stdout);
    std::fflush(stderr);
    pid_t child = ::fork();
    if (child < 0) return os_failure("start a process", "", errno);
    if (child > 0) {
      writing.reset();
      d.caller_ = true;
      d.server_ = child;
      // A server that has to wait for others says so itself, two seconds after its own start.
      const Waiting waiting(options.awaited, -kSecond);
      d.hear(reading.get(), child);
      return d;
    }
    ::setsid();
    ::signal(SIGPIPE, SIG_IGN);
    ::signal(SIGHUP, SIG_IGN);
    d.pipe_ = std::move(writing);
  }
  auto lock = lock_file(options.pid_path);
  if (!lock) {
    if (!d.pipe_) return lock.failure();
    d.say(1, lock.failure());
    ::_exit(1);
  }
  d.pid_lock_ = std::move(*lock);
  return d;
}

bool is_started_again() {
  const char* mark = std::getenv(kMark);
  return mark != nullptr && std::to_string(::getpid()) == mark;
}

Failure exec_again(char* const argv[], const Daemon& daemon) {
  ::setenv(kMark, std::to_string(::getpid()).c_str(), 1);
  if (daemon.pipe_ && ::fcntl(daemon.pipe_.get(), F_SETFD, 0) == 0) {
    ::setenv(kPipe, std::to_string(daemon.pipe_.get()).c_str(), 1);
  }
  FileKey::bequeath();
  ::execvp(argv[0], argv);
  ::execv("/proc/self/exe", argv);
  int e = errno;
  ::unsetenv(kMark);
  ::unsetenv(kPipe);
  return os_failure("start again", argv[0], e);
}

unsigned forks() {
  static unsigned count = 0;
  [[maybe_unused]] static const int counting = ::pthread_atfork(nullptr, nullptr, [] { count++; });
  return count;
}

}  // namespace ndb::os
