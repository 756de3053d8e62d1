// The spills of a FileDisk. Its thread copies a piece at a time, so that neither redo nor checkpoints wait for long.
#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <unistd.h>

#include "disk/file_disk_impl.h"

namespace ndb::os {

void FileDisk::spill(std::uint64_t first, std::uint64_t spare, std::uint64_t tag) {
  NDB_CHECK(impl_->started && first + layout().data_bytes() <= impl_->end);
  impl_->order({.kind = Impl::Order::Kind::spill, .id = first, .tag = tag, .spare = spare});
}

void FileDisk::remove_spill(std::uint64_t first) {
  NDB_CHECK(impl_->started);
  impl_->order({.kind = Impl::Order::Kind::remove_spill, .id = first});
}

// The log will be written anew from `end` on, so copies of what was there must not come back after a crash.
Failure FileDisk::Impl::remove_spills_beyond(std::uint64_t position, const std::vector<std::uint64_t>& spills) {
  if (spills.empty() || spills.back() + options.layout.data_bytes() <= position) return {};
  for (const std::uint64_t first : spills) {
    if (first + options.layout.data_bytes() <= position) continue;
    if (Failure f = remove_file(spill_path(first))) return f;
  }
  return sync_directory(options.directory);
}

// errno; 0 = the files are open.
int FileDisk::Impl::begin_spill(const Order& o) {
  const auto free = free_bytes(options.directory);
  if (!free || *free < o.spare + options.layout.file_bytes) return ENOSPC;
  spill_from = Fd(::open(redo_path(options.layout.file_of(o.id)).c_str(), O_RDONLY | O_CLOEXEC));
  if (!spill_from) return errno;
  spill_to = Fd(::open((spill_path(o.id) + kUnfinished).c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0644));
  if (!spill_to) return errno;
  if (int e = reserve_space(spill_to.get(), options.layout.file_bytes); e != 0) return e;
  DirectAppender::use(spill_to.get());
  return 0;
}

// errno; 0 = the next piece is copied. After the last one, the spill is in place.
int FileDisk::Impl::copy_piece(Order& o) {
  const store::RedoLayout& l = options.layout;
  if (headers[l.file_of(o.id)].first != o.id) return ENOSPC;  // a checkpoint has freed it, and the ring reuses it
  if (int e = o.copied == 0 ? begin_spill(o) : 0; e != 0) return e;
  const std::string to = spill_path(o.id);
  const auto wanted = std::min<std::size_t>(DirectAppender::kBufferBytes, l.file_bytes - o.copied);
  const auto piece = read_piece(key.get(), spill_from.get(), redo_path(l.file_of(o.id)), o.copied, wanted, &spilling);
  if (!piece || piece->empty()) return EIO;
  if (int e = spill_out.append(spill_to.get(), o.copied, *piece, key.get(), to); e != 0) return e;
  o.copied += piece->size();
  if (o.copied < l.file_bytes) return 0;
  return ::fsync(spill_to.get()) == 0 && ::rename((to + kUnfinished).c_str(), to.c_str()) == 0 ? 0 : errno;
}

// The status for its tag, or nothing if more remains to be copied.
std::optional<int> FileDisk::Impl::continue_spill(Order& o) {
  const int e = broken ? EIO : copy_piece(o);
  if (e == 0 && o.copied < options.layout.file_bytes) return std::nullopt;
  spill_from.reset();
  spill_to.reset();
  const std::string to = spill_path(o.id);
  Failure f = e == 0       ? sync_directory(options.directory)
              : is_full(e) ? remove_file(to + kUnfinished)
                           : os_failure("copy the redo log to", to + kUnfinished, e);
  if (f) fail(std::move(f));
  if (e == 0) kept[to] = FilePlace(to);
  return broken ? 1 : e == 0 ? 0 : kNoRoom;
}

}  // namespace ndb::os
