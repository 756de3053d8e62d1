// The changes of a transaction, up to 32 MiB, which only grow until they are cleared. A copy shares their memory and
// keeps the bytes that it was made with, so a checkpoint or a fill can take them at once and read them over many steps.
#pragma once
#include <atomic>
#include <memory>
#include <utility>

#include "base/bytes.h"
#include "env/limits.h"

namespace ndb::store {

// Before n bytes are appended. Changes that outgrow a mebibyte move to where they can stay: a later move would take
// longer than a step may, and unused pages cost nothing.
inline void make_room_for_changes(Writer& changes, std::size_t n) {
  const std::size_t size = changes.size();
  if (size + n <= limits::kPooledBytesMax / 2 || changes.capacity() >= limits::kRedoUnderWayMax) [[likely]]
    return;
  changes.extend(limits::kRedoUnderWayMax - size);
  changes.truncate(size);
}

class SharedBuffer {
 public:
  Bytes view() const { return size_ == 0 ? Bytes() : bytes_->view().substr(0, size_); }
  std::size_t size() const { return size_; }
  // REQUIRES: no copy has been appended to.
  void append(Bytes more) {
    if (bytes_ == nullptr) bytes_ = std::make_shared<Writer>();
    NDB_CHECK(size_ == bytes_->size());
    make_room_for_changes(*bytes_, more.size());
    bytes_->raw(more);
    size_ += more.size();
  }
  void clear() {
    constexpr std::size_t kKept = 4096;  // for reuse
    size_ = 0;
    unshared() != nullptr && bytes_->capacity() <= kKept ? bytes_->clear() : bytes_.reset();
  }
  // The memory, to be taken before clear(); null if a copy needs it.
  Writer* unshared() {
    if (bytes_.use_count() != 1) return nullptr;
    std::atomic_thread_fence(std::memory_order_acquire);  // use_count() does not order another thread's last reads
    return bytes_.get();
  }

 private:
  std::shared_ptr<Writer> bytes_;
  std::size_t size_ = 0;
};

}  // namespace ndb::store
