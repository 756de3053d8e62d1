#include "owner.h"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>

#include "os/files.h"

namespace ndb::cert {

namespace {

constexpr unsigned kOwnerPatience_s = 300;
constexpr std::size_t kOutcomeBytesMax = 4096;  // a pipe holds that much without a reader

Failure become_owner_of(const std::string& directory) {
  struct stat status {};
  if (::chdir(directory.c_str()) != 0 || ::stat(".", &status) != 0) return os::os_failure("enter", directory, errno);
  if (::geteuid() != 0) return {};
  if (status.st_uid == 0) {
    if ((status.st_mode & (S_IWGRP | S_IWOTH)) == 0) return {};
    return {Error::os_failed, "it belongs to root, and others may write to it; give it to the certificate's user"};
  }
  const passwd* account = ::getpwuid(status.st_uid);
  const gid_t group = account != nullptr ? account->pw_gid : status.st_gid;
  const int grouped = account != nullptr ? ::initgroups(account->pw_name, group) : ::setgroups(0, nullptr);
  if (grouped != 0 || ::setgid(group) != 0 || ::setuid(status.st_uid) != 0)
    return os::os_failure("become the owner of", directory, errno);
  return {};
}

[[noreturn]] void be_child(const std::string& directory, const std::function<Result<std::string>()>& work, int out) {
  (void)std::signal(SIGALRM, SIG_DFL);
  ::alarm(kOwnerPatience_s);
  const Failure refusal = become_owner_of(directory);
  ::prctl(PR_SET_DUMPABLE, 0);  // it reads a private key
  const Result<std::string> outcome = refusal ? Result<std::string>(refusal) : work();
  const std::string text = outcome ? *outcome : outcome.failure().sentence();
  const Failure lost = os::write_all(out, Bytes(text).substr(0, kOutcomeBytesMax), "a pipe");
  ::_exit(outcome && !lost ? EXIT_SUCCESS : EXIT_FAILURE);
}

// The owner can stop the child, and so its alarm, but must not hold up the directories of others.
bool has_succeeded(pid_t child) {
  int status = 0;
  while (::waitpid(child, &status, WUNTRACED) == child && WIFSTOPPED(status)) ::kill(child, SIGKILL);
  return WIFEXITED(status) && WEXITSTATUS(status) == EXIT_SUCCESS;
}

}  // namespace

Result<std::string> run_as_owner(const std::string& directory, const std::function<Result<std::string>()>& work) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC | O_NONBLOCK) != 0) return os::os_failure("make a pipe for", directory, errno);
  const os::Fd in(ends[0]);
  const os::Fd out(ends[1]);
  (void)std::signal(SIGCHLD, SIG_DFL);  // if the caller ignores it, no status is kept
  const pid_t child = ::fork();
  if (child < 0) return os::os_failure("start a process for", directory, errno);
  if (child == 0) be_child(directory, work, out.get());
  const bool is_done = has_succeeded(child);
  std::string text(kOutcomeBytesMax, '\0');
  text.resize(static_cast<std::size_t>(std::max<ssize_t>(0, ::read(in.get(), text.data(), text.size()))));
  if (is_done) return text;
  return {Error::tls_failed, text.empty() ? "its process was ended" : text};
}

}  // namespace ndb::cert
