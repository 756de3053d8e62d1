#include "disk/read_ahead.h"

#include <fcntl.h>

#include "disk/direct_file.h"
#include "os/file_key.h"
#include "os/files.h"

namespace ndb::os {

namespace {
constexpr std::size_t kAheadPieceBytes = std::size_t{2} << 20;
constexpr std::uint64_t kPiecesAhead = 8;
}  // namespace

bool ReadAhead::ready(const std::string& path, std::uint64_t offset, std::size_t bytes) {
  const std::uint64_t last = (offset + bytes) / kAheadPieceBytes;
  bool all = true;
  const std::lock_guard lock(mutex_);
  for (Piece piece{path, offset / kAheadPieceBytes}; piece.second <= last + kPiecesAhead; piece.second++) {
    const auto [known, fresh] = read_.try_emplace(piece, false);
    all = all && (known->second || piece.second > last);
    if (!fresh) continue;
    wanted_.push_back(piece);
    changed_.notify_one();
  }
  return all;
}

void ReadAhead::work(std::stop_token stop) {
  std::string buffer;
  std::unique_lock lock(mutex_);
  while (changed_.wait(lock, stop, [&] { return !wanted_.empty(); }) && !stop.stop_requested()) {
    const Piece piece = std::move(wanted_.front());
    wanted_.pop_front();
    lock.unlock();
    const std::uint64_t offset = piece.second * kAheadPieceBytes;
    const Fd file(::open(piece.first.c_str(), O_RDONLY | O_CLOEXEC));
    if (file && hole_at(file.get(), offset, kAheadPieceBytes) < kAheadPieceBytes) {
      ::posix_fadvise(file.get(), 0, 0, POSIX_FADV_RANDOM);  // or the kernel would continue on the machine's thread
      (void)read_piece(nullptr, file.get(), piece.first, offset, kAheadPieceBytes,
                       &buffer);  // the reader reports errors
    }
    lock.lock();
    read_[piece] = true;
  }
}

}  // namespace ndb::os
