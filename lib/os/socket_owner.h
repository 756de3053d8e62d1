// Which user has opened a TCP socket of this network namespace. A server asks about the other end of a connection over
// loopback, so the caller needs to send no proof.
#pragma once
#include <sys/types.h>

#include <optional>

#include "os/resolver.h"

namespace ndb::os {

struct SocketOwner {
  // False: no process holds the socket, or it is not connected. The kernel may then name root, so `user` means nothing.
  bool is_held = false;
  uid_t user = 0;
};

// The socket that is bound to `local` and connected to `remote`. An IPv4 address inside IPv6 counts as IPv4.
// Nothing: there is no such socket, or the system does not tell.
//
// One exact look-up through sock_diag(7), which does not wait.
std::optional<SocketOwner> find_socket_owner(const SocketAddress& local, const SocketAddress& remote);
// The same from /proc/net, for emulators and kernels without sock_diag. It is slow: it lists all sockets.
std::optional<SocketOwner> search_socket_owner(const SocketAddress& local, const SocketAddress& remote);

}  // namespace ndb::os
