// A channel with mutual TLS 1.3. On the management port the client may first say `start tls` in the clear, as NDB's
// programs do; a stranger gets no further than that dialogue, and the machine never hears of it.
#pragma once
#include "os/channel.h"
#include "os/credentials.h"
#include "os/handshakes.h"

namespace ndb::os {

struct TlsOptions {
  std::shared_ptr<const Credentials::Loaded> credentials;
  bool text = false;
  std::string dialled;                                                   // the host that this side has called
  Handshakes* handshakes = nullptr;                                      // not null: the peer has called
  std::function<std::string(std::string_view command)> answer_stranger;  // empty: it needs TLS
};

std::unique_ptr<Channel> make_tls_channel(TcpSocket socket, TlsOptions options);

}  // namespace ndb::os
