#include "disk/noted_end.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/hash.h"

namespace ndb::os {
namespace {

struct EndNote {
  std::uint64_t position = 0, hash = 0;
};

EndNote note_of(std::uint64_t position) {
  return {position, block_hash({reinterpret_cast<const char*>(&position), sizeof position})};
}

}  // namespace

std::uint64_t NotedEnd::read() const {
  const Fd file(::open(path_.c_str(), O_RDONLY | O_CLOEXEC));
  EndNote note;
  if (!file || ::pread(file.get(), &note, sizeof note, 0) != sizeof note) return 0;
  return note.hash == note_of(note.position).hash ? note.position : 0;
}

void NotedEnd::write(std::uint64_t position) {
  if (!file_) file_ = Fd(::open(path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
  const EndNote note = note_of(position);
  if (file_ && ::pwrite(file_.get(), &note, sizeof note, 0) != sizeof note) file_.reset();
}

bool NotedEnd::write_again() {
  write(read());
  return file_ && ::fdatasync(file_.get()) == 0;
}

Failure NotedEnd::remove() {
  file_.reset();
  if (Failure failure = remove_file(path_)) return failure;
  return sync_directory(directory_);
}

}  // namespace ndb::os
