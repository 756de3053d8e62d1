// What recovery reads of a FileDisk.
#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <sys/stat.h>

#include "base/text.h"
#include "disk/file_disk_impl.h"

namespace ndb::os {

using store::RedoLayout;

std::string FileDisk::Impl::path_to_read(std::uint64_t position) const {
  return position < ring_begin ? spill_path(position) : redo_path(options.layout.file_of(position));
}

Result<int> FileDisk::Impl::open_to_read(const std::string& file) {
  if (reading_path != file || !reading) {
    reading = Fd(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
    if (!reading) return os_failure("open", file, errno);
    reading_path = file;
  }
  return reading.get();
}

bool FileDisk::redo_ready(std::uint64_t position) {
  if (!impl_->ahead) return true;
  const RedoLayout& l = impl_->options.layout;
  const auto ready = [&](std::uint64_t at) {
    return impl_->ahead->ready(impl_->path_to_read(at), l.offset_of(at), kReadyBytes);
  };
  return ready(position) && ready(std::max(position, l.first_of(position + kReadyBytes)));
}

bool FileDisk::checkpoint_ready(std::uint64_t id, std::uint64_t offset) {
  return !impl_->ahead || impl_->ahead->ready(impl_->checkpoint_path(id), offset, kReadyBytes);
}

Result<Bytes> FileDisk::read_redo(std::uint64_t position, std::size_t max) {
  const RedoLayout& l = impl_->options.layout;
  const std::uint32_t n = l.file_of(position);
  const std::uint64_t to_end = l.first_of(position) + l.data_bytes() - position;
  const auto wanted = static_cast<std::size_t>(std::min<std::uint64_t>(max, to_end));
  const std::uint64_t offset = l.offset_of(position);
  if (position < impl_->ring_begin) {
    const std::string p = impl_->spill_path(position);
    const auto fd = impl_->open_to_read(p);
    if (!fd) return fd.failure();
    return read_piece(impl_->key.get(), *fd, p, offset, wanted, &impl_->buffer);
  }
  if (!impl_->files[n]) return os_failure("open", impl_->redo_path(n), ENOENT);
  if (const std::size_t empty = hole_at(impl_->files[n].get(), offset, wanted); empty != 0) {
    impl_->buffer.assign(empty, '\0');
    return Bytes(impl_->buffer);
  }
  return read_piece(impl_->key.get(), impl_->files[n].get(), impl_->redo_path(n), offset, wanted, &impl_->buffer);
}

Result<Bytes> FileDisk::read_checkpoint(std::uint64_t id, std::uint64_t offset, std::size_t max) {
  const std::string p = impl_->checkpoint_path(id);
  const auto fd = impl_->open_to_read(p);
  if (!fd) return fd.failure();
  if (impl_->key) max = std::min(max, std::max(checkpoint_bytes(id).value_or(0), offset) - offset);
  return read_piece(impl_->key.get(), *fd, p, offset, max, &impl_->buffer);
}

Result<std::uint64_t> FileDisk::checkpoint_bytes(std::uint64_t id) {
  struct stat s {};
  const std::string p = impl_->checkpoint_path(id);
  if (::stat(p.c_str(), &s) != 0) return os_failure("open", p, errno);
  const auto size = static_cast<std::uint64_t>(s.st_size);
  return impl_->key ? FileKey::plain_size(size) : size;
}

std::string FileDisk::redo_place(std::uint64_t position) const {
  const RedoLayout& l = impl_->options.layout;
  return fmt::format("'{}' at offset {}", impl_->path_to_read(position), l.offset_of(position));
}

std::string FileDisk::checkpoint_place(std::uint64_t id, std::uint64_t offset) const {
  return fmt::format("'{}' at offset {}", impl_->checkpoint_path(id), offset);
}

}  // namespace ndb::os
