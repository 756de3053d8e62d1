// The text of a file or a pipe, piece by piece: unpacked if it is compressed, and converted to UTF-8.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "load/decompressor.h"
#include "load/text_decoder.h"

namespace ndb::loading {

inline constexpr std::size_t kPieceBytes = std::size_t{1} << 20;
// Beyond kExpansionFreeBytes of text, a compressed file may grow by this factor at most.
inline constexpr std::uint64_t kExpansionMax = 500;
inline constexpr std::uint64_t kExpansionFreeBytes = std::uint64_t{64} << 20;

class TextSource {
 public:
  // REQUIRES: `fd` stays open, and `assumed` outlives the source. `before_read` is called before a read that may block.
  TextSource(int fd, std::string name, const TextEncoding& encoding, Assumptions* assumed,
             std::function<Failure()> before_read = {});
  // Appends the next piece, which may be empty.
  Failure read(std::string* text);
  bool ended() const { return ended_; }
  bool pauses(int ms) const;  // nothing arrives within this time
  bool uses_charset() const { return decoder_.uses_charset(); }
  bool wide() const { return decoder_.wide(); }
  std::uint64_t bytes() const { return bytes_; }  // of the file, so far

 private:
  Failure read_file(std::string* out);
  Failure unpack(std::string* out);
  Failure in_file(const Failure& f) const;

  int fd_;
  std::string name_;
  Assumptions* assumed_;
  std::function<Failure()> before_read_;
  TextDecoder decoder_;
  std::unique_ptr<Decompressor> decompressor_;
  std::string packed_;
  Bytes unread_;  // of packed_
  std::uint64_t bytes_ = 0, unpacked_ = 0;
  bool begun_ = false;   // whether it is compressed is known
  bool drained_ = true;  // the decompressor holds nothing back
  bool file_ended_ = false, ended_ = false;
};

}  // namespace ndb::loading
