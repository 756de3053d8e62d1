#include "base/check.h"

#include <cstdio>
#include <cstdlib>

namespace ndb {
// A program that has to outlive a failed check defines it, and throws.
[[gnu::weak, gnu::visibility("hidden")]] void on_failed_check(const char* file, int line, const char* condition);

void check_failed(const char* file, int line, const char* condition) {
  std::fprintf(stderr, "%s:%d: check failed: %s\n", file, line, condition);
  std::fflush(stderr);
  if (&on_failed_check != nullptr) on_failed_check(file, line, condition);
  std::abort();
}
}  // namespace ndb
