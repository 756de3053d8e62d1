#include "load/text_source.h"

#include <poll.h>
#include <unistd.h>

#include <cerrno>

#include "base/text.h"
#include "os/files.h"

namespace ndb::loading {

TextSource::TextSource(int fd, std::string name, const TextEncoding& encoding, Assumptions* assumed,
                       std::function<Failure()> before_read)
    : fd_(fd), name_(std::move(name)), assumed_(assumed), before_read_(std::move(before_read)), decoder_(encoding) {}

Failure TextSource::in_file(const Failure& f) const {
  return f ? Failure{f.error, fmt::format("cannot read '{}': {}", name_, f.sentence())} : f;
}

bool TextSource::pauses(int ms) const {
  pollfd input{fd_, POLLIN, 0};
  return unread_.empty() && drained_ && ::poll(&input, 1, ms) == 0;
}

Failure TextSource::read_file(std::string* out) {
  if (Failure f = before_read_ ? before_read_() : Failure{}) return f;
  const std::size_t held = out->size();
  out->resize(held + kPieceBytes);
  const ssize_t n = ::read(fd_, out->data() + held, kPieceBytes);
  const int error = errno;
  out->resize(held + static_cast<std::size_t>(std::max<ssize_t>(n, 0)));
  if (n < 0 && error != EINTR) return os::os_failure("read", name_, error);
  file_ended_ = n == 0;
  bytes_ += out->size() - held;
  return {};
}

Failure TextSource::unpack(std::string* out) {
  if (unread_.empty() && drained_) {
    packed_.clear();
    if (Failure f = read_file(&packed_)) return f;
    unread_ = packed_;
  }
  const std::size_t held = out->size();
  if (Failure f = decompressor_->unpack(&unread_, kPieceBytes, out)) return in_file(f);
  drained_ = out->size() - held < kPieceBytes;
  unpacked_ += out->size() - held;
  if (unpacked_ > kExpansionFreeBytes && unpacked_ / kExpansionMax > bytes_ - unread_.size()) {
    return in_file({Error::bad_message,
                    fmt::format("it unpacks to more than {} MiB and more than {} times its size, which is the limit; "
                                "if you trust it, unpack it first",
                                kExpansionFreeBytes >> 20, kExpansionMax)});
  }
  ended_ = file_ended_ && drained_;
  if (!ended_ || decompressor_->complete()) return {};
  return in_file({Error::bad_message, fmt::format("its {} data ends too early", decompressor_->name())});
}

Failure TextSource::read(std::string* text) {
  const std::size_t held = text->size();
  if (decompressor_) {
    if (Failure f = unpack(text)) return f;
  } else {
    if (Failure f = read_file(text)) return f;
    while (!begun_ && !file_ended_ && text->size() - held < kEncodingBytes && text->find('\n', held) == Bytes::npos) {
      if (Failure f = read_file(text)) return f;
    }
    ended_ = file_ended_;
    if (!begun_) decompressor_ = Decompressor::make(Bytes(*text).substr(held));
    if (decompressor_) {
      assumed_->add(decompressor_->name());
      unread_ = packed_ = text->substr(held);
      text->resize(held);
      return {};
    }
  }
  if (!begun_ && text->size() > held) {
    begun_ = true;
    const Bytes start = Bytes(*text).substr(held);
    const std::string advice = Decompressor::make(start) ? "it is compressed twice" : advice_for_binary_file(start);
    if (!advice.empty()) return in_file({Error::bad_message, advice});
  }
  return in_file(decoder_.decode(text, held, ended_, assumed_));
}

}  // namespace ndb::loading
