// What a tool says when its memory runs out.
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <catch2/catch.hpp>
#include <thread>

#include "base/text.h"
#include "cli/exit.h"
#include "cli/out_of_memory.h"

using namespace ndb;

// A sanitizer reserves terabytes, and ends the program itself.
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__) && !defined(__aarch64__)
TEST_CASE("running out of memory inside fmt gives the usual message") {
  std::array<int, 2> ends{};
  REQUIRE(::pipe(ends.data()) == 0);
  const pid_t child = ::fork();
  if (child == 0) {
    ::dup2(ends[1], STDERR_FILENO);
    cli::report_lack_of_memory("tool");
    std::thread([] {  // where Catch2 catches nothing
      const rlimit limit{.rlim_cur = 1U << 30, .rlim_max = 1U << 30};
      ::setrlimit(RLIMIT_AS, &limit);
      (void)fmt::format("{:2000000000}", "");
    })
        .join();
    ::_exit(0);
  }
  ::close(ends[1]);
  int status = 0;
  REQUIRE(::waitpid(child, &status, 0) == child);
  std::array<char, 200> said{};
  CHECK(::read(ends[0], said.data(), said.size() - 1) > 0);
  ::close(ends[0]);
  CHECK_THAT(said.data(), Catch::Matchers::StartsWith("tool: out of memory"));
  CHECK((WIFEXITED(status) && WEXITSTATUS(status) == cli::kExitRefused));
}
#endif
