#include "invoke.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

#include "os/child.h"
#include "os/waiting.h"

namespace ndb::cli {

Result<int> run_invocation(const admin::converge::Invocation& command, const std::function<bool()>& is_in_vain) {
  constexpr int kNotFound = 127, kSignalled = 128;
  std::vector<std::string> words = command.words;
  if (std::string beside = os::beside_this_program(words[0]); os::exists(beside)) words[0] = std::move(beside);
  std::vector<char*> argv;
  argv.reserve(words.size() + 1);
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);

  const os::Fd input(::memfd_create("input", MFD_CLOEXEC)), nowhere(::open("/dev/null", O_WRONLY | O_CLOEXEC));
  if (!input || !nowhere) return os::os_failure("run", words[0], errno);
  if (Failure f = os::write_all(input.get(), command.input, words[0])) return f;
  ::lseek(input.get(), 0, SEEK_SET);

  const pid_t parent = ::getpid(), child = ::fork();  // posix_spawn() cannot tie a child to its parent
  if (child < 0) return os::os_failure("run", words[0], errno);
  if (child == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGTERM);
    ::signal(SIGPIPE, SIG_DFL);
    ::dup2(input.get(), STDIN_FILENO);
    ::dup2(command.input.empty() ? STDERR_FILENO : nowhere.get(), STDOUT_FILENO);  // `apply` would advise other steps
    if (::getppid() == parent) ::execvp(argv[0], argv.data());
    ::_exit(kNotFound);
  }
  int status = 0;
  constexpr Time kAskEvery = 2 * kSecond;
  for (Time asked = os::monotonic_now();; os::Waiting::sleep(20 * kMillisecond)) {
    const pid_t ended = ::waitpid(child, &status, WNOHANG);
    if (ended < 0) return os::os_failure("wait for", words[0], errno);
    if (ended == child) break;
    if (os::monotonic_now() - asked < kAskEvery) continue;
    if (is_in_vain()) ::kill(child, SIGTERM);
    asked = os::monotonic_now();
  }
  return WIFSIGNALED(status) ? kSignalled + WTERMSIG(status) : WEXITSTATUS(status);
}

}  // namespace ndb::cli
