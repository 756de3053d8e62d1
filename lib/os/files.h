// Small helpers for files, and a few questions to the operating system. All fail with Error::os_failed (or in_use) and
// a sentence that quotes the path and ends with the system's reason.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/errors.h"
#include "base/ids.h"

namespace ndb::os {

// A file descriptor that closes itself.
class Fd {
 public:
  Fd() = default;
  explicit Fd(int fd) : fd_(fd) {}
  Fd(Fd&& o) noexcept : fd_(o.release()) {}
  Fd& operator=(Fd&& o) noexcept {
    if (this != &o) {
      reset();
      fd_ = o.release();
    }
    return *this;
  }
  ~Fd() { reset(); }
  int get() const noexcept { return fd_; }
  explicit operator bool() const noexcept { return fd_ >= 0; }
  int release() noexcept {
    int fd = fd_;
    fd_ = -1;
    return fd;
  }
  void reset() noexcept;

 private:
  int fd_ = -1;
};

// "cannot <what> '<path>': <strerror(error)>"; EACCES, ENOENT, ENOSPC .. in the system's words.
Failure os_failure(std::string_view what, std::string_view subject, int error);

// The whole file. Refuses more than `bytes_max`.
Result<std::string> read_file(const std::string& path, std::size_t bytes_max = std::size_t{1} << 30);
// Atomic replacement: after a crash either the old file or the new one is there. Temporary file beside it, fsync,
// rename, fsync of the directory. A failed fsync is final: the temporary file is removed and the old file stays.
Failure write_file_atomically(const std::string& path, Bytes content, unsigned mode = 0644);
Failure append_file(const std::string& path, Bytes content);  // created if missing; not synced
Failure make_directories(const std::string& path);            // like mkdir -p; fine if it exists
Failure write_all(int fd, Bytes content, const std::string& path);
Failure sync_directory(const std::string& path);
Failure remove_file(const std::string& path);    // fine if it does not exist
std::string parent_of(const std::string& path);  // its directory
bool exists(const std::string& path);
bool is_directory(const std::string& path);
// Names in a directory, sorted, without "." and "..".
Result<std::vector<std::string>> list_directory(const std::string& path);
Result<std::uint64_t> free_bytes(const std::string& path);  // available to this process on the path's file system
// Did a call fail because the disk or the owner's quota is full?
bool is_full(int error);
// Reserves `bytes` bytes for the file, which keeps its content: a full disk cannot take them away. 0, or errno. (File
// systems that never write in place, such as btrfs and ZFS, promise less.)
int reserve_space(int fd, std::uint64_t bytes);

// An open file still accepts writes after it was deleted or replaced, and all of them are lost when the process ends.
// So code that promises durability remembers which file a path led to, and checks again after each sync.
class FilePlace {
 public:
  FilePlace() = default;
  explicit FilePlace(std::string path);  // the path may lead to no file
  // "'<path>' was deleted while it was in use", or replaced.
  Failure check() const;

 private:
  std::string path_;
  std::uint64_t device_ = 0, inode_ = 0;
};

// Holds <path> (created if missing) for this process until the Fd closes, or the process ends. A second process gets
// Error::in_use: "'<path>' is held by process <pid>: another one runs on this directory".
// `about` follows the number of the process in the file, for processes that find it locked.
Result<Fd> lock_file(const std::string& path, std::string_view about = {});
// The same for a name that all users of this host share, without a file. False: another process holds it.
bool lock_name(const std::string& name, Fd* held);
struct LockHolder {
  std::string process;  // its number
  std::string about;
};
std::optional<LockHolder> lock_holder(const std::string& path);  // nothing: the lock is free
// The same check without changing the disk: Error::in_use when a process holds it; fine if it does not exist.
Failure check_unlocked(const std::string& path);

// Nanoseconds; what Loop::now() returns. It goes on while the host is suspended, so that leases run out meanwhile.
Time monotonic_now();
std::int64_t unix_now_ns();  // nanoseconds since 1970, UTC; for logs and file names, never for decisions
std::string utc_text(std::int64_t unix_ns);  // "2026-11-20 19:49:37.123456"
// The same in this computer's zone: "2026-11-20 20:49:37.123456 +0100", or "2026-11-20 20:49:37".
std::string local_text(std::int64_t unix_ns, bool exact);
std::uint64_t random_seed();  // 64 bits of getrandom
std::string host_name();
// Is this name or address one of this computer? (Compared with the addresses of its interfaces; loopback counts.)
bool is_local_host(const std::string& host);

}  // namespace ndb::os
