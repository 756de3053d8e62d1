#include "os/files.h"

#include <algorithm>
#include <arpa/inet.h>
#include <chrono>
#include <climits>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <fcntl.h>
#include <filesystem>
#include <netinet/in.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/text.h"
#include "base/times.h"
#include "os/resolver.h"
#include "os/sandbox.h"

namespace ndb::os {
namespace {

// 0, or errno.
int write_fully(int fd, Bytes b) {
  while (!b.empty()) {
    ssize_t n = ::write(fd, b.data(), b.size());
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return errno;
    b.remove_prefix(static_cast<std::size_t>(n));
  }
  return 0;
}

std::int64_t clock_ns(clockid_t id) {
  timespec t{};
  ::clock_gettime(id, &t);
  return std::int64_t{t.tv_sec} * 1000000000 + t.tv_nsec;
}

}  // namespace

void Fd::reset() noexcept {
  if (fd_ >= 0) ::close(fd_);
  fd_ = -1;
}

Failure os_failure(std::string_view what, std::string_view subject, int error) {
  std::string s = "cannot " + std::string(what);
  if (!subject.empty()) s += " '" + std::string(subject) + "'";
  const std::string advice = sandbox_advice(std::string(subject), error);
  return {Error::os_failed, s + ": " + std::strerror(error) + (advice.empty() ? "" : "; " + advice)};
}

Result<std::string> read_file(const std::string& path, std::size_t bytes_max) {
  Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd) return os_failure("open", path, errno);
  const auto too_large = [&] {
    Failure f = os_failure("read", path, EFBIG);
    f.text += "; the limit is " + std::to_string(bytes_max) + " bytes";
    return f;
  };
  std::string content;
  if (struct stat s{}; ::fstat(fd.get(), &s) == 0 && S_ISREG(s.st_mode)) {
    if (static_cast<std::size_t>(s.st_size) > bytes_max) return too_large();
    content.reserve(static_cast<std::size_t>(s.st_size));
  }
  char buffer[65536];
  while (true) {
    ssize_t n = ::read(fd.get(), buffer, sizeof buffer);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return os_failure("read", path, errno);
    if (n == 0) return content;
    if (content.size() + static_cast<std::size_t>(n) > bytes_max) return too_large();
    content.append(buffer, static_cast<std::size_t>(n));
  }
}

Failure write_file_atomically(const std::string& path, Bytes content, unsigned mode) {
  std::string temporary = fmt::format("{}.new.{}", path, ::getpid());
  if (std::filesystem::path(temporary).filename().native().size() > NAME_MAX)
    temporary = fmt::format("{}/{:x}.new.{}", parent_of(path), std::hash<std::string>()(path), ::getpid());
  Fd fd(::open(temporary.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode));
  if (!fd) return os_failure("create", temporary, errno);
  int e = write_fully(fd.get(), content);
  if (e == 0 && ::fsync(fd.get()) != 0) e = errno;
  if (e == 0 && ::close(fd.release()) != 0) e = errno;
  if (e != 0) {
    ::unlink(temporary.c_str());
    return os_failure("write", temporary, e);
  }
  if (::rename(temporary.c_str(), path.c_str()) != 0) {
    e = errno;
    ::unlink(temporary.c_str());
    return os_failure("replace", path, e);
  }
  return sync_directory(parent_of(path));
}

Failure append_file(const std::string& path, Bytes content) {
  Fd fd(::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644));
  if (!fd) return os_failure("open", path, errno);
  if (int e = write_fully(fd.get(), content); e != 0) return os_failure("append to", path, e);
  return {};
}

Failure write_all(int fd, Bytes content, const std::string& path) {
  const int e = write_fully(fd, content);
  return e == 0 ? Failure{} : os_failure("write", path, e);
}

Failure make_directories(const std::string& path) {
  std::filesystem::path part;
  // create_directories() would neither sync the parents nor limit the permissions.
  for (const std::filesystem::path& name : std::filesystem::path(path)) {
    part /= name;
    if (::mkdir(part.c_str(), 0755) == 0) {
      (void)sync_directory(parent_of(part));  // fails in a parent that may be written but not read
      continue;
    }
    int e = errno;
    if (is_directory(part)) continue;
    return os_failure("create the directory", part.native(), e == EEXIST ? ENOTDIR : e);
  }
  return {};
}

Failure sync_directory(const std::string& path) {
  Fd fd(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!fd) return os_failure("open the directory", path, errno);
  if (::fsync(fd.get()) != 0) return os_failure("sync the directory", path, errno);
  return {};
}

Failure remove_file(const std::string& path) {
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) return os_failure("remove", path, errno);
  return {};
}

std::string parent_of(const std::string& path) {
  const std::filesystem::path parent = std::filesystem::path(path).parent_path();
  return parent.empty() ? "." : parent;
}

bool exists(const std::string& path) {
  std::error_code unknown;
  return std::filesystem::exists(path, unknown);
}

bool is_directory(const std::string& path) {
  std::error_code unknown;
  return std::filesystem::is_directory(path, unknown);
}

Result<std::vector<std::string>> list_directory(const std::string& path) {
  std::error_code error;
  std::filesystem::directory_iterator entry(path, error);
  if (error) return os_failure("open the directory", path, error.value());
  std::vector<std::string> names;
  for (; entry != std::default_sentinel; entry.increment(error)) names.push_back(entry->path().filename());
  if (error) return os_failure("read the directory", path, error.value());
  std::ranges::sort(names);
  return names;
}

Result<std::uint64_t> free_bytes(const std::string& path) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(path, error);
  if (error) return os_failure("ask for the free space of", path, error.value());
  return ::geteuid() == 0 ? space.free : space.available;
}

bool is_full(int error) { return error == ENOSPC || error == EDQUOT; }

int reserve_space(int fd, std::uint64_t bytes) {
  struct stat s {};
  if (::fstat(fd, &s) != 0) return errno;
  const std::uint64_t held = static_cast<std::uint64_t>(s.st_blocks) * 512;
  if (static_cast<std::uint64_t>(s.st_size) >= bytes && held >= bytes) return 0;
  // Where the file system lacks fallocate, the C library writes one byte into each block, which O_DIRECT refuses.
  const int flags = ::fcntl(fd, F_GETFL);
  const bool direct = flags >= 0 && (flags & O_DIRECT) != 0;
  if (direct) (void)::fcntl(fd, F_SETFL, flags & ~O_DIRECT);
  int e;
  do e = ::posix_fallocate(fd, 0, static_cast<off_t>(bytes));
  while (e == EINTR);
  if (direct) (void)::fcntl(fd, F_SETFL, flags);
  return e;
}

FilePlace::FilePlace(std::string path) : path_(std::move(path)) {
  struct stat s {};
  if (::stat(path_.c_str(), &s) != 0) return;
  device_ = s.st_dev;
  inode_ = s.st_ino;
}

Failure FilePlace::check() const {
  if (inode_ == 0) return {};
  struct stat s {};
  if (::stat(path_.c_str(), &s) != 0) {
    if (errno == ENOENT || errno == ENOTDIR)
      return {Error::os_failed, "'" + path_ + "' was deleted while it was in use"};
    return os_failure("find", path_, errno);
  }
  if (s.st_dev == device_ && s.st_ino == inode_) return {};
  return {Error::os_failed, "'" + path_ + "' was replaced while it was in use"};
}

namespace {
LockHolder read_holder(int fd) {
  char text[4096] = "";
  const ssize_t n = ::pread(fd, text, sizeof text, 0);
  const std::string all(text, n > 0 ? static_cast<std::size_t>(n) : 0);
  const std::size_t end = std::min(all.find('\n'), all.size());
  std::string process = all.substr(0, end);
  if (process.empty() || process.find_first_not_of("0123456789") != std::string::npos) process = "(unknown)";
  return {std::move(process), all.substr(std::min(end + 1, all.size()))};
}

Failure held(int fd, const std::string& path) {
  return {Error::in_use,
          "'" + path + "' is held by process " + read_holder(fd).process + ": another one runs on this directory"};
}
}  // namespace

std::optional<LockHolder> lock_holder(const std::string& path) {
  Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd || ::flock(fd.get(), LOCK_SH | LOCK_NB) == 0 || errno != EWOULDBLOCK) return std::nullopt;
  return read_holder(fd.get());
}

bool lock_name(const std::string& name, Fd* held) {
  *held = Fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  name.copy(address.sun_path + 1, sizeof address.sun_path - 1);  // in the abstract namespace
  return ::bind(held->get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 || errno != EADDRINUSE;
}

Result<Fd> lock_file(const std::string& path, std::string_view about) {
  Fd fd(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644));
  if (!fd) return os_failure("open the lock", path, errno);
  if (::flock(fd.get(), LOCK_EX | LOCK_NB) != 0) {
    int e = errno;
    return e != EWOULDBLOCK ? os_failure("lock", path, e) : held(fd.get(), path);
  }
  const std::string text = fmt::format("{}\n{}", ::getpid(), about);
  if (::ftruncate(fd.get(), 0) != 0) return os_failure("write", path, errno);
  if (int e = write_fully(fd.get(), text); e != 0) return os_failure("write", path, e);
  return fd;
}

Failure check_unlocked(const std::string& path) {
  Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd) return errno == ENOENT ? Failure{} : os_failure("open the lock", path, errno);
  if (::flock(fd.get(), LOCK_SH | LOCK_NB) == 0) return {};
  int e = errno;
  return e != EWOULDBLOCK ? os_failure("lock", path, e) : held(fd.get(), path);
}

Time monotonic_now() { return clock_ns(CLOCK_BOOTTIME); }
std::int64_t unix_now_ns() { return clock_ns(CLOCK_REALTIME); }

std::string utc_text(std::int64_t unix_ns) {
  const std::chrono::nanoseconds time(unix_ns);
  const auto seconds = std::chrono::floor<std::chrono::seconds>(time);
  return fmt::format("{}.{:06}", date_time_text(seconds.count()), (time - seconds) / std::chrono::microseconds(1));
}

// std::chrono::current_zone() ignores TZ.
std::string local_text(std::int64_t unix_ns, bool exact) {
  const time_t t = unix_ns / kSecond;
  tm parts{};
  ::localtime_r(&t, &parts);
  if (!exact) return date_time_text(t + parts.tm_gmtoff);
  const std::chrono::hh_mm_ss offset{std::chrono::seconds(parts.tm_gmtoff)};
  return fmt::format("{} {}{:02}{:02}", utc_text(unix_ns + parts.tm_gmtoff * kSecond), offset.is_negative() ? '-' : '+',
                     offset.hours().count(), offset.minutes().count());
}

std::uint64_t random_seed() {
  std::uint64_t seed = 0;
  ssize_t n = -1;
  do {
    n = ::getrandom(&seed, sizeof seed, 0);
  } while (n < 0 && errno == EINTR);
  NDB_CHECK(n == sizeof seed);
  return seed;
}

std::string host_name() {
  char name[256] = "";
  if (::gethostname(name, sizeof name - 1) != 0) return "localhost";
  return name;
}

bool is_local_host(const std::string& host) {
  if (host.empty() || host == "localhost" || host == host_name()) return true;
  auto found = look_up(host, 0);
  return found && is_own(*found, own_addresses());
}

}  // namespace ndb::os
