// Reserving space on a file system that lacks fallocate.
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <array>
#include <catch2/catch.hpp>
#include <cerrno>
#include <cstddef>
#include <thread>

#include "os/files.h"
#include "unit/os/os_world.h"

using namespace ndb;
using namespace ndb::os;

namespace {

// For the calling thread. The C library makes this call directly, so no function can stand in for it.
bool lose_fallocate() {
  std::array<sock_filter, 4> code{{BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
                                   BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fallocate, 0, 1),
                                   BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EOPNOTSUPP),
                                   BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)}};
  const sock_fprog program{code.size(), code.data()};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

}  // namespace

TEST_CASE("space is reserved for a file with O_DIRECT where the file system lacks fallocate") {
  constexpr std::int64_t kBytes = 100'001;
  const TemporaryDirectory directory;
  const Fd fd(::open((directory / "file").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644));
  REQUIRE(fd);
  (void)::fcntl(fd.get(), F_SETFL, O_DIRECT);
  const int flags = ::fcntl(fd.get(), F_GETFL);
  int error = -1;
  std::thread([&] { error = lose_fallocate() ? reserve_space(fd.get(), kBytes) : -1; }).join();
  REQUIRE(error == 0);
  struct stat s {};
  REQUIRE(::fstat(fd.get(), &s) == 0);
  CHECK(s.st_size == kBytes);
  CHECK(::fcntl(fd.get(), F_GETFL) == flags);
}
