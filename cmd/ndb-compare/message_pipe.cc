#include "message_pipe.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

namespace ndb::compare {

std::pair<os::Fd, os::Fd> MessagePipe::make_ends() {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
    throw std::system_error(errno, std::generic_category(), "cannot make a pair of sockets");
  return {os::Fd(ends[0]), os::Fd(ends[1])};
}

bool MessagePipe::send(Bytes message) {
  Writer framed;
  framed.bytes32(message);
  for (Bytes rest = framed.view(); !rest.empty();) {
    const ssize_t sent = TEMP_FAILURE_RETRY(::send(end_.get(), rest.data(), rest.size(), MSG_NOSIGNAL));
    if (sent < 0) return false;
    rest.remove_prefix(static_cast<std::size_t>(sent));
  }
  return true;
}

bool MessagePipe::await(std::chrono::seconds patience) {
  pollfd readable{end_.get(), POLLIN, 0};
  const timespec limit{patience.count(), 0};
  return TEMP_FAILURE_RETRY(::ppoll(&readable, 1, &limit, nullptr)) != 0;
}

std::optional<std::string> MessagePipe::receive() {
  char length[sizeof(std::uint32_t)];
  if (!read(length, sizeof length)) return std::nullopt;
  std::string message(load<std::uint32_t>(length), '\0');
  if (!read(message.data(), message.size())) return std::nullopt;
  return message;
}

bool MessagePipe::read(char* into, std::size_t bytes) {
  for (std::size_t done = 0; done < bytes;) {
    const ssize_t got = TEMP_FAILURE_RETRY(::recv(end_.get(), into + done, bytes - done, 0));
    if (got <= 0) return false;
    done += static_cast<std::size_t>(got);
  }
  return true;
}

}  // namespace ndb::compare
