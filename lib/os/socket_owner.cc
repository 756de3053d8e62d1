#include "os/socket_owner.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <cstring>
#include <sstream>

#include "base/text.h"
#include "os/files.h"

namespace ndb::os {
namespace {

// An address as IPv6 has it, in the network's byte order.
struct MappedAddress {
  std::array<std::uint32_t, 4> words{};
  std::uint16_t port = 0;

  explicit MappedAddress(const SocketAddress& address) : port(htons(port_of(address))) {
    if (address.family() == AF_INET6) {
      std::memcpy(words.data(), &reinterpret_cast<const sockaddr_in6*>(address.get())->sin6_addr, sizeof words);
    } else {
      words = {0, 0, htonl(0xffff), reinterpret_cast<const sockaddr_in*>(address.get())->sin_addr.s_addr};
    }
  }
  bool is_ipv4() const { return words[0] == 0 && words[1] == 0 && words[2] == htonl(0xffff); }
  std::string as_in_tcp() const { return fmt::format("{:08X}:{:04X}", words[3], ntohs(port)); }
  std::string as_in_tcp6() const {
    return fmt::format("{:08X}{:08X}{:08X}{}", words[0], words[1], words[2], as_in_tcp());
  }
};

// A closed socket lingers without an inode. If the connection is gone, a look-up finds whoever listens on its port.
SocketOwner owner_in_state(unsigned state, std::uint64_t inode, uid_t user) {
  const bool is_connected = state == TCP_ESTABLISHED || state == TCP_FIN_WAIT1 || state == TCP_FIN_WAIT2;
  return {.is_held = is_connected && inode != 0, .user = user};
}

// The columns: number, local, remote, state, queues, timer, retransmissions, user, timeouts, inode.
std::optional<SocketOwner> search_socket_list(const char* path, const std::string& local, const std::string& remote) {
  const Result<std::string> list = read_file(path);
  if (!list) return std::nullopt;
  const std::string ends = fmt::format(": {} {} ", local, remote);
  const std::size_t at = list->find(ends);
  if (at == std::string::npos) return std::nullopt;
  const std::size_t rest = at + ends.size();
  std::istringstream columns(list->substr(rest, list->find('\n', rest) - rest));
  unsigned state = 0;
  uid_t user = 0;
  std::uint64_t inode = 0;
  std::string skipped;
  columns >> std::hex >> state >> skipped >> skipped >> skipped >> std::dec >> user >> skipped >> inode;
  return owner_in_state(state, inode, user);
}

}  // namespace

std::optional<SocketOwner> find_socket_owner(const SocketAddress& local, const SocketAddress& remote) {
  struct {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } request{};
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  request.body.sdiag_protocol = IPPROTO_TCP;
  inet_diag_sockid& id = request.body.id;
  const MappedAddress source(local);
  const MappedAddress destination(remote);
  if (source.is_ipv4()) {
    request.body.sdiag_family = AF_INET;
    id.idiag_src[0] = source.words[3];
    id.idiag_dst[0] = destination.words[3];
  } else {
    request.body.sdiag_family = AF_INET6;
    std::memcpy(id.idiag_src, source.words.data(), sizeof id.idiag_src);
    std::memcpy(id.idiag_dst, destination.words.data(), sizeof id.idiag_dst);
  }
  id.idiag_sport = source.port;
  id.idiag_dport = destination.port;
  id.idiag_cookie[0] = INET_DIAG_NOCOOKIE;
  id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;

  // The kernel answers within send(). Only privileged processes may write to such a socket.
  const Fd kernel(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG));
  if (!kernel) return std::nullopt;
  if (::send(kernel.get(), &request, sizeof request, 0) < 0) return std::nullopt;
  struct {
    nlmsghdr header;
    inet_diag_msg body;
  } answer{};  // the attributes behind it are cut off
  if (::recv(kernel.get(), &answer, sizeof answer, 0) != static_cast<ssize_t>(sizeof answer)) return std::nullopt;
  if (answer.header.nlmsg_type != SOCK_DIAG_BY_FAMILY) return std::nullopt;
  return owner_in_state(answer.body.idiag_state, answer.body.idiag_inode, answer.body.idiag_uid);
}

std::optional<SocketOwner> search_socket_owner(const SocketAddress& local, const SocketAddress& remote) {
  const MappedAddress source(local);
  const MappedAddress destination(remote);
  if (source.is_ipv4()) {
    if (const auto owner = search_socket_list("/proc/net/tcp", source.as_in_tcp(), destination.as_in_tcp()))
      return owner;
  }
  return search_socket_list("/proc/net/tcp6", source.as_in_tcp6(), destination.as_in_tcp6());
}

}  // namespace ndb::os
