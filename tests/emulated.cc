// Part of the unit tests under QEMU, which takes time for each page of a reserved range. This refuses large ranges as a
// limit on addresses would, so engine::Memory takes a smaller one.
#include <sys/mman.h>

#include <cerrno>

extern "C" void* mmap(void* address, size_t bytes, int access, int flags, int fd, off_t offset) noexcept {
  constexpr size_t kReservedMax = size_t{3} << 29;
  if (access != PROT_NONE || bytes <= kReservedMax) return mmap64(address, bytes, access, flags, fd, offset);
  errno = ENOMEM;
  return MAP_FAILED;
}
