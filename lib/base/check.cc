#include "base/check.h"

#include <execinfo.h>

#include <array>
#include <cstdio>
#include <cstdlib>

namespace ndb {
// A program that has to outlive a failed check defines it, and throws.
[[gnu::weak, gnu::visibility("hidden")]] void on_failed_check(const char* file, int line, const char* condition);

// std::stacktrace would need a library that the users of libndb.a do not link.
static void print_stack_trace() {
  std::array<void*, 64> frames{};
  const int count = ::backtrace(frames.data(), static_cast<int>(frames.size()));
  ::backtrace_symbols_fd(frames.data(), count, ::fileno(stderr));
}

void check_failed(const char* file, int line, const char* condition) {
  std::fprintf(stderr, "%s:%d: check failed: %s\n", file, line, condition);
  std::fflush(stderr);
  print_stack_trace();
  if (&on_failed_check != nullptr) on_failed_check(file, line, condition);
  std::abort();
}
}  // namespace ndb
