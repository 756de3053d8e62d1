// Standard output for hundreds of megabytes a second.
//
// A pipe gets large pieces by reference, with vmsplice(2), which saves both ends a third of their work. The pipe's
// reader may pass such references on, so the memory of a piece is never written again: a full page is given back to the
// system, and a fresh one takes its place. That pays only with huge pages.
#pragma once
#include <cstddef>

#include "base/bytes.h"

namespace ndb::changes {

class Output {
 public:
  static constexpr std::size_t kPageBytes = std::size_t{2} << 20;

  Output();
  ~Output();
  Output(const Output&) = delete;
  Output& operator=(const Output&) = delete;

  // Where so many bytes may be written; end_at() says how many were. REQUIRES: bytes <= kPageBytes.
  char* room(std::size_t bytes) {
    if (static_cast<std::size_t>(page_ + kPageBytes - end_) < bytes) renew();
    return end_;
  }
  void end_at(char* end) { end_ = end; }
  void put(Bytes text);

  void flush();  // a failure shows in ferror(stdout); nothing is written after one
  void flush_if_large() {
    if (end_ - begin_ >= kPieceBytes) flush();
  }

 private:
  static constexpr std::ptrdiff_t kPieceBytes = 128 << 10;
  void renew();

  char* mapping_;
  char* page_;
  char *begin_, *end_;  // of what is not flushed; the pipe may still refer to the bytes before
  bool splices_;
};

}  // namespace ndb::changes
