// Checks that stay on in production. A check states what the code guarantees. Input never trips one: it gets an Error.
// A failed check prints its place, its condition and a stack trace to stderr, and aborts. In a server of others, it
// throws (check.cc). `addr2line -Cfe PROGRAM OFFSET` names the function of a line "PROGRAM(+OFFSET)".
#pragma once

namespace ndb {
[[noreturn]] void check_failed(const char* file, int line, const char* condition);
}  // namespace ndb

#define NDB_CHECK(condition)                               \
  do {                                                     \
    if (__builtin_expect(!(condition), 0)) {               \
      ::ndb::check_failed(__FILE__, __LINE__, #condition); \
    }                                                      \
  } while (false)
