// A misused Result fails a check, and a failed check says where.
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <csignal>
#include <functional>

#include "base/errors.h"

using namespace ndb;

namespace {

// What a process that does this prints before it aborts. Empty: it does not abort.
std::string last_words_of(const std::function<void()>& action) {
  int ends[2];
  REQUIRE(::pipe(ends) == 0);
  const pid_t child = ::fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    const rlimit no_core{};
    ::setrlimit(RLIMIT_CORE, &no_core);
    std::signal(SIGABRT, SIG_DFL);
    ::dup2(ends[1], STDERR_FILENO);
    action();
    ::_exit(0);
  }
  ::close(ends[1]);
  std::string words;
  for (char c = 0; ::read(ends[0], &c, 1) == 1;) words += c;
  ::close(ends[0]);
  int status = 0;
  REQUIRE(::waitpid(child, &status, 0) == child);
  return WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT ? words : std::string();
}

bool fails_a_check(const std::function<void()>& action) { return last_words_of(action).contains("check failed"); }

}  // namespace

TEST_CASE("the value of a failure cannot be read") {
  Result<std::string> failed = Error::timed_out;
  const Result<std::string>& constant = failed;
  CHECK(fails_a_check([&] { (void)*failed; }));
  CHECK(fails_a_check([&] { (void)*constant; }));
  CHECK(fails_a_check([&] { (void)failed->size(); }));
  CHECK(fails_a_check([&] { (void)constant->size(); }));
  CHECK(failed.value_or("other") == "other");
  CHECK(failed.error() == Error::timed_out);
}

TEST_CASE("a failure cannot be made from no error") {
  CHECK(fails_a_check([] { (void)Result<int>(Failure{}); }));
  CHECK(fails_a_check([] { (void)Result<int>(Error::ok, "text"); }));
}

TEST_CASE("a success has a value, and no failure") {
  const Result<std::string> done = std::string("value");
  CHECK(*done == "value");
  CHECK(done->size() == 5);
  CHECK_FALSE(done.failure());
  CHECK_FALSE(fails_a_check([&] { (void)*done; }));
}

TEST_CASE("a failed check prints its place and a stack trace") {
  const std::string words = last_words_of([] { NDB_CHECK(::getpid() == 0); });
  CHECK(words.contains("base_result_test.cc:"));
  CHECK(words.contains("[0x"));
  CHECK(std::ranges::count(words, '\n') > 2);
}
