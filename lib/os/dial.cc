#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <sys/resource.h>

#include "base/text.h"
#include "os/loop_impl.h"

namespace ndb::os {
namespace {
constexpr Time kLookUpTimeout = 7 * kSecond;  // the system waits 5 s for a name server before it asks the next one
constexpr Time kLookUpPatience = 200 * kMillisecond;  // if an earlier answer can stand in
constexpr int kPortAttempts = 8;                      // to find one that is free on all addresses
}  // namespace

Result<std::uint16_t> Loop::Impl::listen(const std::string& host, std::uint16_t port, bool text, std::uint64_t tag,
                                         EncodeRefusal refusal) {
  std::vector<SocketAddress> addresses;
  if (host.empty()) {  // every address: one socket for both families, or, without IPv6, for IPv4
    addresses.resize(2);
    parse_address("::", port, &addresses[0]);
    parse_address("0.0.0.0", port, &addresses[1]);
  } else {
    auto found = look_up(host, port);
    if (!found) return found.failure();
    addresses = std::move(*found);
  }
  // If another server had the port on one of the addresses, the two would share the callers of this name.
  std::vector<Acceptor> acceptors;
  int error = 0;
  for (int attempts = port == 0 ? kPortAttempts : 1; attempts > 0 && acceptors.empty(); attempts--) {
    error = 0;
    for (SocketAddress a : addresses) {
      if (!acceptors.empty() && host.empty()) break;
      if (!acceptors.empty()) set_port(&a, port_of(acceptors[0].address()));
      int e = 0;
      Acceptor acceptor(reactor, a, host.empty(), &e);
      if (e == 0) acceptors.push_back(std::move(acceptor));
      if (error == 0 || e == EADDRINUSE) error = e;
    }
    if (error == EADDRINUSE) acceptors.clear();
  }
  for (Acceptor& acceptor : acceptors) {
    listeners.push_back(std::make_unique<Listener>(Listener{std::move(acceptor), text, tag, refusal}));
    listeners.back()->acceptor.on_caller([this, &listener = *listeners.back()] {
      if (!exited) on_listener(listener);
    });
  }
  if (!acceptors.empty()) return port_of(listeners.back()->acceptor.address());
  Failure f = os_failure("listen on", fmt::format("{}:{}", host.empty() ? "*" : host, port), error);
  if (error == EADDRINUSE) f.error = Error::in_use;
  return f;
}

// The hard limit, minus descriptors for temporary files and for our own connections, which need no place.
void Loop::Impl::count_places() {
  constexpr rlim_t kOthers = 2 * limits::kNodeIdMax;
  rlimit r{};
  if (::getrlimit(RLIMIT_NOFILE, &r) != 0) return;
  const auto open = list_directory("/proc/self/fd");
  const rlim_t in_use = kOthers + (open.ok() ? open->size() : 0);
  if (r.rlim_cur < limits::kLinksMax + in_use) {
    r.rlim_cur = std::min<rlim_t>(limits::kLinksMax + in_use, r.rlim_max);
    (void)::setrlimit(RLIMIT_NOFILE, &r);
    (void)::getrlimit(RLIMIT_NOFILE, &r);
  }
  const rlim_t places = r.rlim_cur > in_use ? r.rlim_cur - in_use : 1;
  outbox.links_max = std::min<std::size_t>(places, limits::kLinksMax);
  if (outbox.links_max == limits::kLinksMax) return;
  log.add(env::Severity::warning,
          fmt::format("{} connections can be open at the same time, not {}: this process may open {} files (the hard "
                      "limit; 'ulimit -Hn', LimitNOFILE of a systemd unit)",
                      outbox.links_max, limits::kLinksMax, r.rlim_cur));
}

void Loop::Impl::make_room() {
  // Strangers go first, the oldest ones.
  std::vector<Link*> strangers;
  for (const auto& l : greeting) {
    if (l->accepted) strangers.push_back(l.get());
  }
  if (strangers.size() > 2 * limits::kAcceptsPerRound) {
    std::ranges::nth_element(strangers, strangers.begin() + limits::kAcceptsPerRound, {}, &Link::deadline);
    for (Link* l : std::span(strangers).first(limits::kAcceptsPerRound)) refuse(*l);
    return;
  }
  const std::size_t before = link_count;
  env::Event e;
  e.kind = env::EventKind::crowded;
  e.tag = limits::kAcceptsPerRound;
  crowded = true;
  deliver(e);
  crowded = false;
  if (link_count < before) {
    warn_sometimes(fmt::format("closed {} idle connections for others: {} were open", before - link_count, before));
  }
}

void Loop::Impl::on_listener(Listener& listener) {
  bool asked = false;
  for (std::size_t i = 0; i < limits::kAcceptsPerRound && !exited; ++i) {
    SocketAddress a;
    int error = 0;
    TcpSocket socket = listener.acceptor.accept(&a, &error);
    if (error != 0) {
      if (error != EMFILE && error != ENFILE) return;  // no more callers, or this one is gone
      // Unless the caller is taken from the queue, the listener stays ready for ever.
      spare.reset();
      listener.acceptor.accept(&a, &error).close();
      spare = Fd(::open("/dev/null", O_RDONLY | O_CLOEXEC));
      warn_sometimes("turned a connection away: this process has no file descriptor left");
      return;
    }
    if (full() && !std::exchange(asked, true)) make_room();
    if (full()) {
      warn_sometimes(
          fmt::format("turned a connection from {} away: {} are open, and in use", address_text(a), link_count));
      continue;
    }
    adopt(std::move(socket), {}, listener.text, address_text(a), listener.tag, listener.refusal);
  }
}

// --- connecting

void Loop::Impl::connect(env::Outbox::Connect wish) {
  auto owned = std::make_unique<Dial>(std::move(wish));
  Dial& d = *owned;
  d.number = ++dial_number;
  dials.push_back(std::move(owned));
  SocketAddress a;
  if (parse_address(d.wish.host, d.wish.port, &a)) {
    d.addresses.push_back(a);
    try_next(d);
    return;
  }
  d.deadline = monotonic_now() + (last_found(d.wish.host, 0).empty() ? kLookUpTimeout : kLookUpPatience);
  note_deadline(d.deadline);
  if (!resolver) resolver = std::make_unique<Resolver>();
  resolver->ask(d.wish.host, d.wish.port, d.deadline, [this, number = d.number](std::vector<SocketAddress> found) {
    post([this, number, f = std::move(found)]() mutable { answer(number, std::move(f)); }, 0, 0);
  });
}

void Loop::Impl::answer(std::uint64_t number, std::vector<SocketAddress> found) {
  for (auto& d : dials) {
    if (d->number != number || !d->looking_up()) continue;
    d->addresses = std::move(found);
    return end_look_up(*d);
  }
}

void Loop::Impl::end_look_up(Dial& d) {
  if (d.addresses.empty()) {
    d.all_refused = false;  // an earlier address may be another computer's by now
    d.addresses = last_found(d.wish.host, d.wish.port);
  }
  if (d.addresses.empty()) warn_sometimes("cannot find host '" + d.wish.host + "'");
  sources.sort(d.wish.host, &d.addresses);
  try_next(d);
}

// Its deadline has passed.
void Loop::Impl::on_silence(Dial& d) {
  if (d.exhausted) return give_up(d);
  d.all_refused = false;
  d.looking_up() ? end_look_up(d) : try_next(d);
}

// Starts a connection to the next address; when none is left, no_link comes in the next round (a machine that tries
// again at once must not keep this round from ending).
void Loop::Impl::try_next(Dial& d) {
  if (d.next < d.addresses.size()) {
    const SocketAddress& to = d.addresses[d.next++];
    const auto from =
        sources.choose(d.wish.host, to, credentials ? credentials->current()->addresses : std::vector<std::string>());
    const auto done = [this, &d](int error) {
      if (!exited) on_dial(d, error);
    };
    d.socket = TcpSocket::connect(reactor, to, done, from);
    d.deadline = monotonic_now() + limits::kConnectTimeout / (d.next < d.addresses.size() ? 4 : 1);
    note_deadline(d.deadline);
    return;
  }
  d.socket.close();
  d.exhausted = true;
  d.deadline = 0;
  note_deadline(0);
}

void Loop::Impl::on_dial(Dial& d, int error) {
  const SocketAddress peer = d.socket.peer();
  // A connection to a free port of the system's ephemeral range may connect to itself.
  if (error == 0 && same_address(peer, d.socket.address())) error = ECONNREFUSED;
  if (error != 0) {
    d.all_refused = d.all_refused && error == ECONNREFUSED;
    try_next(d);
    return;
  }
  const std::unique_ptr<Dial> owned = take(d);
  adopt(std::move(d.socket), d.wish.host, d.wish.text, address_text(peer), d.wish.tag);
}

void Loop::Impl::give_up(Dial& d) {
  due.push_back({env::EventKind::no_link, 0, d.wish.tag, d.all_refused});
  take(d);
}

std::unique_ptr<Dial> Loop::Impl::take(Dial& d) {
  const auto at = std::find_if(dials.begin(), dials.end(), [&](const auto& p) { return p.get() == &d; });
  NDB_CHECK(at != dials.end());
  std::unique_ptr<Dial> owned = std::move(*at);
  *at = std::move(dials.back());
  dials.pop_back();
  return owned;
}

}  // namespace ndb::os
