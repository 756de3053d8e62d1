// A library for LD_PRELOAD that makes one allocation of the storage engine fail. NDB_NO_MEMORY names a file with the
// words KIND COUNT BYTES: of the allocations of that kind and of at least so many bytes, that with this number fails,
// and the file is then removed. KIND is `new`, which throws, or `realloc`, whose failure trips an NDB_CHECK.
#include <atomic>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <new>
#include <unistd.h>

namespace {

std::atomic<std::uintptr_t> code_begin{0}, code_end{0};  // of the engine
std::atomic<unsigned long> counted{0};

int find_engine(dl_phdr_info* library, std::size_t, void*) {
  if (std::strstr(library->dlpi_name, "ha_ndb.so") == nullptr) return 0;
  for (int i = 0; i < library->dlpi_phnum; i++) {
    const auto& segment = library->dlpi_phdr[i];
    if (segment.p_type != PT_LOAD || (segment.p_flags & PF_X) == 0) continue;
    code_begin = library->dlpi_addr + segment.p_vaddr;
    code_end = code_begin + segment.p_memsz;
  }
  return 1;
}

bool fails(const char* kind, std::size_t bytes, void* caller) {
  static const char* const path = std::getenv("NDB_NO_MEMORY");
  if (path == nullptr) return false;
  if (code_end == 0 && ::access(path, F_OK) == 0) ::dl_iterate_phdr(find_engine, nullptr);
  const auto at = reinterpret_cast<std::uintptr_t>(caller);
  if (at < code_begin || at >= code_end) return false;
  char text[64] = "", wanted[16] = "";
  const int file = ::open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return counted = 0, false;
  const bool read = ::read(file, text, sizeof text - 1) > 0;
  ::close(file);
  unsigned long count = 0, least = 0;
  // NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion)
  if (!read || std::sscanf(text, "%15s %lu %lu", wanted, &count, &least) != 3) return false;
  return std::strcmp(kind, wanted) == 0 && bytes >= least && ++counted >= count && ::unlink(path) == 0;
}

}  // namespace

// The library's own operator delete calls free().
void* operator new(std::size_t bytes) {  // NOLINT(misc-new-delete-overloads, cert-dcl54-cpp)
  void* memory = fails("new", bytes, __builtin_return_address(0)) ? nullptr : std::malloc(bytes == 0 ? 1 : bytes);
  if (memory == nullptr) throw std::bad_alloc();
  return memory;
}

extern "C" void* realloc(void* old, std::size_t bytes) noexcept {  // NOLINT(readability-inconsistent-*)
  static const auto real = reinterpret_cast<void* (*)(void*, std::size_t)>(::dlsym(RTLD_NEXT, "realloc"));
  return fails("realloc", bytes, __builtin_return_address(0)) ? nullptr : real(old, bytes);
}
