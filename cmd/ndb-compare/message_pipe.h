// Whole messages in both directions between two processes.
#pragma once
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "os/files.h"

namespace ndb::compare {

class MessagePipe {
 public:
  static std::pair<os::Fd, os::Fd> make_ends();
  MessagePipe() = default;
  explicit MessagePipe(os::Fd end) : end_(std::move(end)) {}

  bool send(Bytes message);  // false: the other end is closed
  // False: the time has passed without a message, and the other end is still open.
  bool await(std::chrono::seconds patience);
  std::optional<std::string> receive();  // nothing: the other end is closed
  void close() { end_.reset(); }

 private:
  bool read(char* into, std::size_t bytes);

  os::Fd end_;
};

}  // namespace ndb::compare
