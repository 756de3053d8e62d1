// A library for LD_PRELOAD that makes the operating system fail, in tests with real processes. NDB_SHIM names a
// directory; each file in it is a fault that is on while the file is there. Its content is part of the path of the
// files concerned.
//
//   fsync    fsync() and fdatasync() fail with EIO; each call is noted in the file `fsync.calls`
//   slow     fsync() and fdatasync() take half a second longer
//   full     pwrite() fails with ENOSPC
//   hold     pwrite() waits until the file is gone
//   scarce   statvfs() finds 1 MiB free, on any path
//   names    a look-up of a host name takes five seconds, as if the first name server were down
//   twice    a host name has two addresses: 127.0.0.2, then 127.0.0.1
//   clock    the time of day (CLOCK_REALTIME) lies ten days back
//   date     the time of day stands still, at the time of this file's last modification
//   resumed  the host was suspended for an hour: CLOCK_BOOTTIME has gone on, and CLOCK_MONOTONIC has not
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <dlfcn.h>
#include <fcntl.h>
#include <netdb.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace {

void take_date(timespec* t) {
  const char* dir = std::getenv("NDB_SHIM");
  if (dir == nullptr) return;
  char path[512];
  std::snprintf(path, sizeof path, "%s/date", dir);
  const int error = errno;
  if (struct stat file{}; ::stat(path, &file) == 0) *t = file.st_mtim;
  errno = error;
}

// True: the fault is on for this file. Uses system calls only, so that it does not meet itself.
bool fault(const char* name, int fd) {
  const char* dir = std::getenv("NDB_SHIM");
  if (dir == nullptr) return false;
  char path[512], part[256] = "", target[512] = "";
  std::snprintf(path, sizeof path, "%s/%s", dir, name);
  const int f = static_cast<int>(::syscall(SYS_openat, AT_FDCWD, path, O_RDONLY | O_CLOEXEC, 0));
  if (f < 0) return false;
  const long n = ::syscall(SYS_read, f, part, sizeof part - 1);
  ::syscall(SYS_close, f);
  while (n > 0 && std::strlen(part) > 0 && part[std::strlen(part) - 1] == '\n') part[std::strlen(part) - 1] = '\0';
  if (fd < 0) return true;
  char link[64];
  std::snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (::readlink(link, target, sizeof target - 1) < 0) return false;
  return std::strstr(target, part) != nullptr;
}

void note(const char* what, int fd) {
  char path[512], line[600], target[512] = "";
  std::snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
  if (::readlink(path, target, sizeof target - 1) < 0) return;
  std::snprintf(path, sizeof path, "%s/%s", std::getenv("NDB_SHIM"), "fsync.calls");
  const int f = ::open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  const int n = std::snprintf(line, sizeof line, "%s %s\n", what, target);
  if (f >= 0) [[maybe_unused]]
    auto w = ::write(f, line, static_cast<std::size_t>(n));
  if (f >= 0) ::close(f);
}

int failing_sync(const char* what, int fd, long number) {
  if (fault("slow", fd)) ::usleep(500'000);
  if (!fault("fsync", fd)) return static_cast<int>(::syscall(number, fd));
  note(what, fd);
  errno = EIO;
  return -1;
}

ssize_t maybe_full(int fd, const void* bytes, std::size_t n, off_t offset) {
  while (fault("hold", fd)) {
    const timespec pause{0, 10'000'000};
    ::syscall(SYS_nanosleep, &pause, nullptr);
  }
  if (!fault("full", fd)) return ::syscall(SYS_pwrite64, fd, bytes, n, offset);
  errno = ENOSPC;
  return -1;
}

}  // namespace

extern "C" {

int getaddrinfo(const char* host, const char* service, const addrinfo* hints, addrinfo** found) {
  static const auto real = reinterpret_cast<decltype(&getaddrinfo)>(::dlsym(RTLD_NEXT, "getaddrinfo"));
  if (fault("names", -1)) ::sleep(5);
  if (!fault("twice", -1)) return real(host, service, hints, found);
  const int error = real("127.0.0.2", service, hints, found);
  return error != 0 ? error : real("127.0.0.1", service, hints, &(*found)->ai_next);
}
int statvfs(const char* path, struct statvfs* s) noexcept {
  static const auto real = reinterpret_cast<decltype(&statvfs)>(::dlsym(RTLD_NEXT, "statvfs"));
  const int r = real(path, s);
  if (r == 0 && fault("scarce", -1)) s->f_bfree = s->f_bavail = (1U << 20) / s->f_frsize;
  return r;
}
int fsync(int fd) { return failing_sync("fsync", fd, SYS_fsync); }
int fdatasync(int fd) { return failing_sync("fdatasync", fd, SYS_fdatasync); }
ssize_t pwrite(int fd, const void* bytes, std::size_t n, off_t offset) { return maybe_full(fd, bytes, n, offset); }
ssize_t pwrite64(int fd, const void* bytes, std::size_t n, off_t offset) { return maybe_full(fd, bytes, n, offset); }
int clock_gettime(clockid_t clock, struct timespec* t) noexcept {
  const int r = static_cast<int>(::syscall(SYS_clock_gettime, clock, t));
  if (r == 0 && clock == CLOCK_REALTIME && fault("clock", -1)) t->tv_sec -= 10 * 86400;
  if (r == 0 && clock == CLOCK_BOOTTIME && fault("resumed", -1)) t->tv_sec += 3600;
  if (r == 0 && clock == CLOCK_REALTIME) take_date(t);
  return r;
}
time_t time(time_t* to) noexcept {
  timespec t{};
  ::syscall(SYS_clock_gettime, CLOCK_REALTIME, &t);
  take_date(&t);
  if (to != nullptr) *to = t.tv_sec;
  return t.tv_sec;
}
}
