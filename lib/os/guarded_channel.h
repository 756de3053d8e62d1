// A channel without encryption for a connection that a server has accepted over loopback. Its handshake exchanges no
// bytes: it finds the user who owns the other end, and ends well if os/users.h admits that user. Anybody else gets one
// refusal, and the machine never hears of the connection.
//
// A caller who has closed its socket by then has no user any more, so what it has sent is dropped.
#pragma once
#include "os/channel.h"
#include "os/handshakes.h"

namespace ndb::os {

// `thread` waits for the user database. `refuse` is called in the loop's thread, and returns the bytes for the caller.
std::unique_ptr<Channel> make_guarded_channel(TcpSocket socket, Handshakes& thread,
                                              std::function<std::string(std::string_view sentence)> refuse);

}  // namespace ndb::os
