#include "os/tls_channel.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "os/certificate.h"
#include "os/resolver.h"
#include "os/files.h"

namespace ndb::os {

namespace {

constexpr std::size_t kSealedTogether = std::size_t{256} << 10;
constexpr char kHandshakeRecord = 0x16;

// One connection as OpenSSL sees it: no socket, only bytes. During a handshake it may be with another thread.
struct TlsSession {
  std::shared_ptr<const Credentials::Loaded> credentials;
  std::string dialled, address;
  std::shared_ptr<SSL> ssl;
  Bytes in;
  std::string held, out;   // `held`: input that OpenSSL has not taken yet
  Io state = Io::blocked;  // of the handshake
  std::string trouble;

  void begin();
  void shake();
  Io outcome(int result);
  int judge(X509* peer) const;
};

const BIO_METHOD* session_bytes() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* m = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "ndb");
    BIO_meth_set_read_ex(m, [](BIO* b, char* to, std::size_t most, std::size_t* n) {
      Bytes& in = static_cast<TlsSession*>(BIO_get_data(b))->in;
      in.empty() ? BIO_set_retry_read(b) : BIO_clear_retry_flags(b);
      in.remove_prefix(*n = in.copy(to, most));
      return *n > 0 ? 1 : 0;
    });
    BIO_meth_set_write_ex(m, [](BIO* b, const char* from, std::size_t bytes, std::size_t* n) {
      static_cast<TlsSession*>(BIO_get_data(b))->out.append(from, *n = bytes);
      return 1;
    });
    BIO_meth_set_ctrl(m, [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return m;
  }();
  return method;
}

// What OpenSSL's own checks leave open. A server must be a node, at the host that was dialled. A caller whose
// certificate has addresses must come from one of them.
int TlsSession::judge(X509* peer) const {
  if (identity_of(peer).role < (dialled.empty() ? env::Role::monitor : env::Role::node))
    return X509_V_ERR_INVALID_PURPOSE;
  const Hosts hosts = hosts_of(peer);
  if (std::ranges::count(hosts.addresses, address) > 0 ||
      (hosts.addresses.empty() && (dialled.empty() || hosts.names.empty())))
    return X509_V_OK;
  const bool loopback = address.starts_with("127.") || address == "::1";  // stands for all addresses of this computer
  if (loopback && std::ranges::any_of(hosts.addresses, is_local_host)) return X509_V_OK;
  const bool named =
      !dialled.empty() && X509_check_host(peer, dialled.c_str(), 0, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, nullptr) == 1;
  return named ? X509_V_OK : X509_V_ERR_HOSTNAME_MISMATCH;
}

int verify_peer(int good, X509_STORE_CTX* chain) {
  const auto* ssl = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx()));
  const auto& session = *static_cast<TlsSession*>(SSL_get_app_data(ssl));
  if (good == 0) return 0;
  X509* certificate = X509_STORE_CTX_get_current_cert(chain);
  const int error = is_revoked(session.credentials->revoked, certificate) ? X509_V_ERR_CERT_REVOKED
                    : X509_STORE_CTX_get_error_depth(chain) == 0          ? session.judge(certificate)
                                                                          : X509_V_OK;
  X509_STORE_CTX_set_error(chain, error);
  return error == X509_V_OK;
}

void TlsSession::begin() {
  ssl.reset(SSL_new(credentials->context.get()), SSL_free);
  BIO* bytes = BIO_new(session_bytes());
  BIO_set_data(bytes, this);
  SSL_set_bio(ssl.get(), bytes, bytes);
  SSL_set_app_data(ssl.get(), this);
  SSL_set_verify(ssl.get(), SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, verify_peer);
  dialled.empty() ? SSL_set_accept_state(ssl.get()) : SSL_set_connect_state(ssl.get());
}

Io TlsSession::outcome(int result) {
  const int error = SSL_get_error(ssl.get(), result);
  if (error == SSL_ERROR_NONE) return Io::done;
  if (error == SSL_ERROR_WANT_READ) return Io::blocked;
  if (error == SSL_ERROR_ZERO_RETURN) return Io::ended;
  const long verdict = SSL_get_verify_result(ssl.get());
  const int alert = ERR_GET_REASON(ERR_peek_error()) - SSL_AD_REASON_OFFSET;
  const char* reason = ERR_reason_error_string(ERR_peek_error());
  trouble = verdict != X509_V_OK
                ? fmt::format("its certificate is not accepted: {}", X509_verify_cert_error_string(verdict))
            : alert > 0 && alert < 256 ? fmt::format("it does not accept certificate '{}': {}", credentials->own.name,
                                                     SSL_alert_desc_string_long(alert))
            : reason != nullptr        ? reason
                                       : "a protocol error";
  ERR_clear_error();
  return Io::broken;
}

void TlsSession::shake() {
  if (!ssl) begin();
  ERR_clear_error();
  in = held;
  state = outcome(SSL_do_handshake(ssl.get()));
  held = std::string(in);
}

class TlsChannel final : public Channel {
 public:
  TlsChannel(TcpSocket s, TlsOptions o) : Channel(std::move(s)), options_(std::move(o)), in_clear_(options_.text) {
    session_->credentials = options_.credentials;
    session_->dialled = options_.dialled;
    session_->address = host_text(socket.peer());
    if (in_clear_ && options_.handshakes == nullptr) unsent_ = "start tls\n\n";
  }

  Io handshake() override;
  Moved receive(char* to, std::size_t most) override;
  Moved send(std::span<const iovec> bytes) override;
  void end_output() override {
    SSL_shutdown(session_->ssl.get());
    ERR_clear_error();
    flush();
    socket.end_output();
  }
  bool holds_output() const override { return !unsent_.empty(); }
  bool revoked(const Credentials::Loaded& now) const override {
    return identity && is_revoked(now.revoked, SSL_get0_peer_certificate(session_->ssl.get()));
  }

 private:
  Io gather();
  Io talk_in_clear();
  Io compute();
  Io flush();
  Io fail(std::string why) {
    trouble = std::move(why);
    return Io::broken;
  }

  const TlsOptions options_;
  const std::shared_ptr<TlsSession> session_ = std::make_shared<TlsSession>();
  std::shared_ptr<TlsChannel*> away_;  // not null: the session is with the thread of handshakes
  bool in_clear_;
  int turns_ = 0;
  std::size_t taken_ = 0;  // by the handshake
  std::string arrived_, unsent_;
};

Io TlsChannel::flush() {
  if (!away_) unsent_.empty() ? unsent_.swap(session_->out) : void(unsent_ += std::exchange(session_->out, {}));
  if (unsent_.empty()) return Io::done;
  const Moved m = socket.send({{{unsent_.data(), unsent_.size()}}});
  if (unsent_.erase(0, m.bytes).empty()) std::string().swap(unsent_);  // an idle link holds no buffer
  return m.io;
}

// Reads what the handshake may need. More than that may be the first requests, which wait in the socket.
Io TlsChannel::gather() {
  char bytes[limits::kHandshakeBytesMax];
  if (taken_ == sizeof bytes) return arrived_.empty() || in_clear_ ? fail("its handshake is too long") : Io::done;
  const Moved m = socket.receive(bytes, sizeof bytes - taken_);
  arrived_.append(bytes, m.bytes);
  taken_ += m.bytes;
  return m.io == Io::ended ? Io::broken : m.io;
}

Io TlsChannel::talk_in_clear() {
  if (arrived_.starts_with(kHandshakeRecord)) in_clear_ = false;
  std::erase_if(arrived_, [&](char c) { return in_clear_ && c == '\r'; });
  for (std::size_t end; in_clear_ && (end = arrived_.find("\n\n")) != std::string::npos; arrived_.erase(0, end + 2)) {
    const std::string command = arrived_.substr(0, arrived_.find('\n'));
    if (options_.handshakes == nullptr) {
      if (arrived_.find("result: Ok\n") > end) return fail("it has no certificate, and this program has one");
      in_clear_ = false;
    } else if (command == "start tls") {
      unsent_ += "start tls reply\nresult: Ok\n\n";
      in_clear_ = false;
    } else {
      const std::string answer = options_.answer_stranger ? options_.answer_stranger(command) : "";
      unsent_ += answer.empty() ? "Authorization failed\nError: Requires TLS Client Certificate\n\n" : answer;
    }
  }
  return Io::done;
}

Io TlsChannel::compute() {
  session_->held += std::exchange(arrived_, {});
  if (options_.handshakes == nullptr) return session_->shake(), Io::done;
  away_ = std::make_shared<TlsChannel*>(this);
  const auto task = [session = std::weak_ptr(session_), channel = std::weak_ptr(away_), thread = options_.handshakes] {
    if (const auto alive = session.lock()) alive->shake();
    thread->post([channel] {
      const auto alive = channel.lock();
      if (!alive) return;
      (*alive)->away_.reset();
      (*alive)->socket.call_again();
    });
  };
  return options_.handshakes->submit(session_->address, turns_++ == 1, task)
             ? Io::done
             : fail("too many handshakes from its host");
}

Io TlsChannel::handshake() {
  if (!options_.credentials->context) return fail(options_.credentials->trouble.sentence());
  if (!away_ && session_->state == Io::blocked) {
    if (gather() == Io::broken || talk_in_clear() == Io::broken) return Io::broken;
    if (!in_clear_ && (!arrived_.empty() || options_.handshakes == nullptr) && compute() == Io::broken)
      return Io::broken;
  }
  const Io sent = flush();
  if (away_) return socket.call_later(), Io::blocked;
  if (sent == Io::broken || session_->state == Io::broken || session_->state == Io::ended)
    return fail(session_->trouble);
  if (session_->state == Io::blocked || holds_output()) return Io::blocked;
  X509* shown = SSL_get0_peer_certificate(session_->ssl.get());
  env::Identity peer = identity_of(shown);
  peer.certificate = der_of(shown);
  identity = std::make_shared<env::Identity>(std::move(peer));
  socket.call_again();
  return Io::done;
}

Moved TlsChannel::receive(char* to, std::size_t most) {
  thread_local std::vector<char> sealed(limits::kReceiveBytes);
  TlsSession& s = *session_;
  s.in = s.held;
  if (s.in.empty() && SSL_pending(s.ssl.get()) == 0) {
    const Moved m = socket.receive(sealed.data(), sealed.size());
    if (m.io != Io::done) return m;
    s.in = {sealed.data(), m.bytes};
  }
  std::size_t total = 0;
  Io io = Io::done;
  for (std::size_t n = 0; io == Io::done && total < most && (!s.in.empty() || SSL_pending(s.ssl.get()) > 0);
       total += std::exchange(n, 0)) {
    io = s.outcome(SSL_read_ex(s.ssl.get(), to + total, most - total, &n));
  }
  std::string(s.in).swap(s.held);
  if (io == Io::broken) return {fail(s.trouble), 0};
  if (!s.held.empty() || total == most) socket.call_again();
  return {total > 0 ? Io::done : io, total};
}

Moved TlsChannel::send(std::span<const iovec> bytes) {
  thread_local std::string plain;
  if (const Io io = flush(); holds_output()) return {io, 0};
  plain.clear();
  for (const iovec& v : bytes)
    plain.append(static_cast<const char*>(v.iov_base), std::min(v.iov_len, kSealedTogether - plain.size()));
  if (plain.empty()) return {};
  session_->out.reserve(plain.size() + plain.size() / 256 + 64);
  std::size_t n = 0;
  if (SSL_write_ex(session_->ssl.get(), plain.data(), plain.size(), &n) == 1 && flush() != Io::broken)
    return {Io::done, n};
  char alert;  // the peer may have said why
  ERR_clear_error();
  receive(&alert, 1);
  return {Io::broken, 0};
}

}  // namespace

std::unique_ptr<Channel> make_tls_channel(TcpSocket socket, TlsOptions options) {
  return std::make_unique<TlsChannel>(std::move(socket), std::move(options));
}

}  // namespace ndb::os
