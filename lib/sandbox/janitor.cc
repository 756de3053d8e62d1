#include "sandbox/janitor.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "sandbox/sandbox.h"

namespace ndb::sandbox {
namespace {

[[noreturn]] void watch(int pipe, const std::string& directory) {
  ::setsid();  // a test runner kills a whole process group
  ::dup2(pipe, STDIN_FILENO);
  const int nothing = ::open("/dev/null", O_WRONLY);
  ::dup2(nothing, STDOUT_FILENO);
  ::dup2(nothing, STDERR_FILENO);
  ::closefrom(STDERR_FILENO + 1);
  Interruption held;
  char never = 0;
  while (::read(STDIN_FILENO, &never, 1) < 0 && errno == EINTR) continue;
  held.await(kSecond);  // servers that were starting have written their process ids by then
  (void)Sandbox({directory, {}}, held).destroy();
  ::rmdir(directory.c_str());
  ::_exit(0);
}

}  // namespace

Janitor::Janitor(const std::string& directory) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return;
  const os::Fd watched(ends[0]);
  alive_ = os::Fd(ends[1]);
  process_ = ::fork();
  if (process_ == 0) watch(watched.get(), directory);
}

Janitor::~Janitor() {
  if (process_ <= 0) return;
  ::kill(process_, SIGKILL);
  ::waitpid(process_, nullptr, 0);
}

}  // namespace ndb::sandbox
