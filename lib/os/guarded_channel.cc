#include "os/guarded_channel.h"

#include <array>

#include "os/socket_owner.h"
#include "os/users.h"

namespace ndb::os {
namespace {

class GuardedChannel final : public Channel {
 public:
  using Refuse = std::function<std::string(std::string_view sentence)>;
  GuardedChannel(TcpSocket accepted, Handshakes& thread, Refuse refuse)
      : Channel(std::move(accepted)), thread_(thread), refuse_(std::move(refuse)) {}

  Io handshake() override;
  Moved receive(char* to, std::size_t most) override { return socket.receive(to, most); }
  Moved send(std::span<const iovec> bytes) override { return bytes.empty() ? Moved{} : socket.send(bytes); }
  void end_output() override { socket.end_output(); }

 private:
  enum class Stage : std::uint8_t { accepted, judging, judged, refused };

  bool is_connected() const { return socket.peer().length != 0; }
  Io identify();
  Io ask_thread(const SocketAddress& caller, std::optional<SocketOwner> found);
  Io conclude();
  Io discard_input();

  Handshakes& thread_;
  const Refuse refuse_;
  Stage stage_ = Stage::accepted;
  std::string refusal_;                    // once it is judged; empty: the caller is admitted
  std::shared_ptr<GuardedChannel*> self_;  // by which the thread's answer finds the channel, if it still exists
};

Io GuardedChannel::handshake() {
  switch (stage_) {
    case Stage::accepted:
      return identify();
    case Stage::judging:
      socket.call_later();
      return Io::blocked;
    case Stage::judged:
      return conclude();
    case Stage::refused:
      return discard_input();
  }
  return Io::broken;
}

Io GuardedChannel::identify() {
  const SocketAddress caller = socket.peer();
  if (caller.length == 0) return Io::broken;
  const std::optional<SocketOwner> owner = find_socket_owner(caller, socket.address());
  if (!owner) return ask_thread(caller, owner);
  if (!owner->is_held) return Io::broken;
  return is_own_user_or_root(owner->user) ? conclude() : ask_thread(caller, owner);
}

// The thread serves users in turn, so a stranger's connections do not pile up before a member's.
Io GuardedChannel::ask_thread(const SocketAddress& caller, std::optional<SocketOwner> found) {
  stage_ = Stage::judging;
  self_ = std::make_shared<GuardedChannel*>(this);
  auto judge = [caller, found, server = socket.address(), self = std::weak_ptr(self_), thread = &thread_] {
    if (self.expired()) return;
    const std::optional<SocketOwner> owner = found ? found : search_socket_owner(caller, server);
    std::optional<uid_t> user;
    if (owner && owner->is_held) user = owner->user;
    thread->post([self, refusal = refusal_of_user(user)] {
      const std::shared_ptr<GuardedChannel*> alive = self.lock();
      if (!alive) return;
      GuardedChannel& channel = **alive;
      channel.stage_ = Stage::judged;
      channel.refusal_ = refusal;
      channel.socket.call_again();
    });
  };
  const std::string queue = found ? std::to_string(found->user) : std::string();
  return thread_.submit(queue, false, std::move(judge)) ? Io::blocked : Io::broken;
}

Io GuardedChannel::conclude() {
  // After a reset, the caller's bytes can still be read, while the socket that was found may be another user's.
  if (!is_connected()) return Io::broken;
  if (refusal_.empty()) return Io::done;
  stage_ = Stage::refused;
  std::string bytes = refuse_(refusal_);
  const iovec whole{.iov_base = bytes.data(), .iov_len = bytes.size()};
  if (socket.send({&whole, 1}).io != Io::done) return Io::broken;  // a new socket has room for it
  socket.end_output();
  return discard_input();
}

// Until the caller closes. Closing with unread input would send a reset, which may overtake the refusal.
Io GuardedChannel::discard_input() {
  std::array<char, limits::kHandshakeBytesMax> input{};
  const Io io = socket.receive(input.data(), input.size()).io;
  return io == Io::done || io == Io::blocked ? Io::blocked : Io::broken;
}

}  // namespace

std::unique_ptr<Channel> make_guarded_channel(TcpSocket socket, Handshakes& thread,
                                              std::function<std::string(std::string_view sentence)> refuse) {
  return std::make_unique<GuardedChannel>(std::move(socket), thread, std::move(refuse));
}

}  // namespace ndb::os
