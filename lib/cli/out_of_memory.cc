#include "cli/out_of_memory.h"

#include <cxxabi.h>
#include <unistd.h>

#include <cstdio>
#include <exception>
#include <new>
#include <typeinfo>

#include "cli/exit.h"

namespace ndb::cli {

// A new-handler would also end the callers that can do without their memory.
void report_lack_of_memory(const char* program) {
  static const char* const name = program;
  static const std::terminate_handler usual = std::get_terminate();
  std::set_terminate([] {
    const std::type_info* thrown = abi::__cxa_current_exception_type();
    if (thrown == nullptr || *thrown != typeid(std::bad_alloc)) usual();
    std::fflush(stdout);
    std::fprintf(stderr, "%s: out of memory; the input needs more than this process may use\n", name);
    ::_exit(kExitRefused);
  });
}

}  // namespace ndb::cli
