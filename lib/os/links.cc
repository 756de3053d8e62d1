#include <algorithm>
#include <map>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "base/text.h"
#include "os/guarded_channel.h"
#include "os/loop_impl.h"

namespace ndb::os {
namespace {

constexpr std::size_t kPiecesSent = 16;  // of a backlog, at once

// A frame is one step of its receiver, so only a single message may make it large.
bool overfull(Bytes payload) {
  if (payload.size() <= limits::kReceiveBytes) return false;
  wire::Message m;
  bool damaged = false;
  return wire::next_message(payload, &m, &damaged) && !payload.empty();
}

// A peer that disappears without closing is detected within a minute or so, and so is one that accepts no more data.
constexpr int kProbeAfter_s = 60, kProbeEvery_s = 10, kProbes = 3, kStuck_ms = 90000;

void set_option(int fd, int level, int option, int value) { ::setsockopt(fd, level, option, &value, sizeof value); }

}  // namespace

// --- the beginning

std::unique_ptr<Channel> Loop::Impl::channel_for(TcpSocket socket, const std::string& dialled, bool text,
                                                 EncodeRefusal refusal) {
  const bool accepted = dialled.empty();
  if (options.make_channel) return options.make_channel(std::move(socket), accepted);
  if (credentials) {
    return make_tls_channel(std::move(socket), {credentials->current(), text, dialled, accepted ? &handshakes : nullptr,
                                                options.answer_stranger});
  }
  if (refusal == nullptr) return std::make_unique<PlainChannel>(std::move(socket));
  return make_guarded_channel(std::move(socket), handshakes, [this, refusal](std::string_view sentence) {
    warn_sometimes(std::string(sentence));
    return refusal(sentence);
  });
}

void Loop::Impl::adopt(TcpSocket socket, const std::string& dialled, bool text, std::string peer, std::uint64_t tag,
                       EncodeRefusal refusal) {
  const int fd = socket.fd();
  set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1);
  set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
  set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, kProbeAfter_s);
  set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, kProbeEvery_s);
  set_option(fd, IPPROTO_TCP, TCP_KEEPCNT, kProbes);
  set_option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, kStuck_ms);
  auto l = std::make_unique<Link>(channel_for(std::move(socket), dialled, text, refusal));
  l->accepted = dialled.empty();
  l->text = text;
  l->peer = std::move(peer);
  l->tag = tag;
  l->greeting = true;
  attach(*l);
  Link& link = *l;
  put(greeting, std::move(l), limits::kConnectTimeout);
  greet(link);
}

void Loop::Impl::greet(Link& l) {
  const Io io = l.channel->handshake();
  if (io == Io::done && !(loaded && l.channel->revoked(*loaded))) {
    l.greeting = false;
    announce(take(greeting, l));
  } else if (io == Io::blocked) {
    note_deadline(l.deadline);
    await_output(l);
  } else {
    refuse(l);
  }
}

void Loop::Impl::refuse(Link& l) {
  if (!l.accepted) due.push_back({env::EventKind::no_link, 0, l.tag, false, l.channel->trouble});
  if (!l.channel->trouble.empty()) {
    outbox.handshakes_failed++;
    outbox.tls_trouble = fmt::format("no TLS with {}: {}", l.peer, l.channel->trouble);
    outbox.tls_trouble_at = monotonic_now();
    warn_sometimes(outbox.tls_trouble);
  }
  bury(take(greeting, l));
}

void Loop::Impl::announce(std::unique_ptr<Link> owned) {
  Link& l = *owned;
  if (free_ids.empty()) {
    l.id = static_cast<env::LinkId>(links.size());
    links.emplace_back();
  } else {
    l.id = free_ids.top();
    free_ids.pop();
  }
  env::Outbox::Out& slot = outbox.slot(l.id);
  outbox.give_back(slot.bytes);
  slot.unsent = 0;
  slot.urgent = false;
  slot.use = {};
  slot.identity = l.channel->identity;
  links[l.id] = std::move(owned);
  ++link_count;
  note_buffered(l, limits::kReceiveBytes);
  env::Event e;
  e.kind = env::EventKind::link_up;
  e.link = l.id;
  e.tag = l.tag;
  e.data = l.peer;
  e.text = l.text;
  deliver(e);
}

void Loop::Impl::take_over(std::unique_ptr<Link> owned) {
  Link& l = *owned;
  if (l.id >= links.size()) links.resize(l.id + 1);
  NDB_CHECK(links[l.id] == nullptr);
  outbox.slot(l.id).bytes.clear();
  outbox.slot(l.id).urgent = false;
  outbox.slot(l.id).use = {};
  outbox.slot(l.id).unsent = l.unsent();
  l.channel->socket.enter(reactor);
  attach(l);
  links[l.id] = std::move(owned);
  ++link_count;
  await_output(l);
}

void Loop::Impl::follow_credentials(Time now) {
  next_credentials = now + kSecond / 2;
  const auto before = std::exchange(loaded, credentials->current());
  outbox.certificate_expires_s = loaded->own.expires_s;
  outbox.certificate_lifetime_s = loaded->own.lifetime_s;
  if (loaded == before) return;
  if (before && before->revocations != loaded->revocations) outbox.revocations_read++;
  if (before && upstream == nullptr) {
    log.add(loaded->trouble ? env::Severity::warning : env::Severity::info,
            loaded->trouble ? "could not use all files of its certificate: " + loaded->trouble.sentence()
                            : "has read its certificates again");
  }
  for (const auto& l : links) {
    if (!l || !l->channel->revoked(*loaded)) continue;
    log.add(env::Severity::warning, fmt::format("closed the connection with {}: certificate '{}' is revoked", l->peer,
                                                l->channel->identity->name));
    end(*l, Why::broken);
  }
}

// --- quotas

void Loop::Impl::note_buffered(const Link& l, std::size_t bytes) {
  if (l.channel->identity && l.channel->identity->restricted()) buffered += bytes;
}

// A certificate below the role operator may use half of the links, and kBufferedBytesMax for unfinished frames and
// unread answers. Beyond that, its links that hold most are closed.
void Loop::Impl::enforce_quotas() {
  buffered = 0;
  struct Use {
    std::vector<Link*> links;
    std::size_t bytes = 0;
  };
  const auto held = [](const Link* l) { return l->in.size() + l->unsent(); };
  std::map<std::string_view, Use> uses;
  for (const auto& l : links) {
    if (!l || !l->channel->identity || !l->channel->identity->restricted()) continue;
    Use& use = uses[l->channel->identity->name];
    use.links.push_back(l.get());
    use.bytes += held(l.get());
  }
  for (auto& [name, use] : uses) {
    const auto over = [&, &u = use] {
      return u.bytes > limits::kBufferedBytesMax || u.links.size() > outbox.links_max / 2;
    };
    if (!over()) continue;
    warn_sometimes(fmt::format("closing connections of certificate '{}': it has {}, which hold {} bytes", name,
                               use.links.size(), use.bytes));
    std::ranges::stable_sort(use.links, {}, held);
    for (; over(); use.links.pop_back()) {
      use.bytes -= held(use.links.back());
      end(*use.links.back(), Why::broken);
    }
  }
}

// --- readiness

void Loop::Impl::attach(Link& l) {
  l.channel->socket.on_ready([this, &l](Ready what) {
    if (!exited) on_ready(l, what);
  });
}

void Loop::Impl::on_ready(Link& l, Ready what) {
  if (l.greeting) {
    greet(l);
  } else if (l.id == 0) {
    on_lingering(l, what);
  } else if (what == Ready::output) {
    send_pending(l);
    run_due();
  } else if (!outbox.hold_input) {
    receive(l);
  }
}

void Loop::Impl::await_output(Link& l) {
  if (l.has_output()) l.channel->socket.await_output();
}

// --- in

// One receive. The start of an unfinished frame, if any, is put before it, unless it is a long one: that grows in the
// link's own buffer, as its bytes arrive (a header alone does not cause an allocation of 64 MiB).
void Loop::Impl::receive(Link& l) {
  std::size_t before = l.in.size();
  if (before >= wire::kFrameHeaderBytes) {
    std::size_t whole = wire::kFrameHeaderBytes + load<std::uint32_t>(l.in.data() + 4);
    if (const auto& who = l.channel->identity; who && who->restricted() && whole > limits::kClientFrameBytesMax) {
      warn_sometimes(fmt::format("closed the connection with {}: certificate '{}' may not send a message of {} bytes",
                                 l.peer, who->name, whole));
      end(l, Why::broken);
      return run_due();
    }
    if (whole > limits::kReceiveBytes) {
      receive_big(l, whole);
      return;
    }
  }
  NDB_CHECK(before <= limits::kReceiveBytes);
  if (before > 0) std::memcpy(scratch.get(), l.in.data(), before);
  const Moved m = l.channel->receive(scratch.get() + before, limits::kReceiveBytes);
  if (!received(l, m)) return;
  outbox.give_back(l.in);
  process(l, Bytes(scratch.get(), before + m.bytes));
}

// False: there is nothing to process.
bool Loop::Impl::received(Link& l, Moved m) {
  ++counts.receives;
  counts.bytes_in += m.bytes;
  outbox.slot(l.id).use.received_bytes += m.bytes;
  if (m.io == Io::ended || m.io == Io::broken) {
    end(l, m.io == Io::ended ? Why::peer_ended : Why::broken);
    run_due();
  }
  return m.io == Io::done;
}

void Loop::Impl::receive_big(Link& l, std::size_t frame_bytes) {
  std::size_t before = l.in.size();
  std::size_t want = std::min(frame_bytes - before, limits::kReceiveBytes);
  const Moved m = l.channel->receive(l.in.extend(want), want);
  l.in.truncate(before + m.bytes);
  note_buffered(l, m.bytes);
  if (!received(l, m) || l.in.size() < frame_bytes) return;
  Writer whole = std::move(l.in);  // a step may end the link; the bytes stay ours
  process(l, whole.view());
}

void Loop::Impl::process(Link& l, Bytes input) {
  const env::LinkId id = l.id;
  if (l.text) input = process_text(l, input);
  while (!input.empty() && !exited && find(id) == &l) {
    wire::FrameHeader h{};
    wire::FrameState state = wire::open_frame(input, &h);
    if (state == wire::FrameState::incomplete) break;
    if (state == wire::FrameState::damaged || overfull(input.substr(wire::kFrameHeaderBytes, h.payload_bytes))) {
      log.add(env::Severity::warning,
              "closed the connection with " + l.peer + ": it sent a damaged frame, or no frame");
      end(l, Why::broken);
      run_due();
      return;
    }
    ++counts.frames_in;
    env::Event e;
    e.kind = env::EventKind::frame;
    e.link = id;
    e.data = input.substr(wire::kFrameHeaderBytes, h.payload_bytes);
    e.epoch = h.epoch;
    deliver(e);
    input.remove_prefix(wire::kFrameHeaderBytes + h.payload_bytes);
  }
  if (exited || find(id) != &l || input.empty()) return;
  outbox.lend(l.in);
  l.in.raw(input);
  note_buffered(l, input.size());
}

Bytes Loop::Impl::process_text(Link& l, Bytes input) {
  upgrade_consumed = SIZE_MAX;
  env::Event e;
  e.kind = env::EventKind::text;
  e.link = l.id;
  e.data = input;
  const env::LinkId id = l.id;
  deliver(e);
  if (find(id) != &l || l.text) return {};
  return input.substr(std::min(upgrade_consumed, input.size()));
}

// --- out

void Loop::Impl::flush_link(env::LinkId id) {
  env::Outbox::Out& slot = outbox.slot(id);
  Link* l = find(id);
  if (l == nullptr || slot.bytes.empty()) {  // gone, or never there: dropped
    outbox.give_back(slot.bytes);
    return;
  }
  iov.clear();
  std::size_t total = slot.bytes.size();
  if (l->text) {
    iov.push_back({slot.bytes.data(), total});
  } else {
    if (!build_frames(*l, slot.bytes.view())) {
      outbox.give_back(slot.bytes);
      return;
    }
    total += headers.size();
  }
  send_iov(*l, total);
  outbox.give_back(slot.bytes);
}

// Cuts the payload into frames of about kReceiveBytes, at message boundaries.
bool Loop::Impl::build_frames(Link& l, Bytes payload) {
  headers.clear();
  std::vector<std::size_t> cuts;  // ends of all frames but the last; empty in the common case
  if (payload.size() > limits::kReceiveBytes) {
    Bytes rest = payload;
    std::size_t begin = 0;
    wire::Message m;
    bool damaged = false;
    while (wire::next_message(rest, &m, &damaged)) {
      std::size_t start = static_cast<std::size_t>(m.body.data() - payload.data()) - wire::kMessageHeaderBytes;
      std::size_t stop = payload.size() - rest.size();
      if (stop - begin > limits::kReceiveBytes && start > begin) {
        cuts.push_back(start);
        begin = start;
      }
    }
    NDB_CHECK(!damaged);  // a machine writes whole messages
  }
  cuts.push_back(payload.size());
  headers.resize(cuts.size() * wire::kFrameHeaderBytes);
  std::size_t begin = 0;
  for (std::size_t i = 0; i < cuts.size(); ++i) {
    Bytes part = payload.substr(begin, cuts[i] - begin);
    if (part.size() > limits::kFrameBytesMax) {
      log.add(env::Severity::error,
              fmt::format("closed the connection with {}: a message of {} bytes was to be sent", l.peer, part.size()));
      end(l, Why::broken);
      return false;
    }
    char* header = headers.data() + i * wire::kFrameHeaderBytes;
    wire::seal_frame(header, part, outbox.epoch);
    iov.push_back({header, wire::kFrameHeaderBytes});
    iov.push_back({const_cast<char*>(part.data()), part.size()});
    begin = cuts[i];
    ++counts.frames_out;
  }
  return true;
}

// Sends the data of iov, or keeps what the socket does not accept.
void Loop::Impl::send_iov(Link& l, std::size_t total) {
  std::size_t taken = 0;
  if (!l.has_output()) {
    const Moved m = l.channel->send(iov);
    ++counts.sends;
    if (m.io == Io::broken) {
      end(l, Why::broken);
      return;
    }
    taken = m.bytes;
    counts.bytes_out += taken;
  } else if (l.unsent() + total > limits::kUnsentBytesMax) {
    log.add(env::Severity::warning,
            fmt::format("closed the connection with {}: it has left {} bytes unread", l.peer, l.unsent()));
    end(l, Why::broken);
    return;
  }
  env::LinkUse& use = outbox.slot(l.id).use;
  use.sent_bytes += total;
  if (taken < total) {
    use.slowdowns += l.unsent() == 0;
    use.overloads += l.unsent() <= limits::kFrameBytesFull && l.unsent() + total - taken > limits::kFrameBytesFull;
    note_buffered(l, total - taken);
    for (const iovec& v : iov) {
      std::size_t skip = std::min(taken, v.iov_len);
      taken -= skip;
      l.pending.add(Bytes(static_cast<const char*>(v.iov_base) + skip, v.iov_len - skip));
    }
  }
  outbox.slot(l.id).unsent = l.unsent();
  await_output(l);
}

Io Loop::Impl::send_some(Link& l) {
  iovec v[kPiecesSent];
  const std::size_t n = l.pending.front(v, kPiecesSent);
  const Moved m = l.channel->send({v, n});
  ++counts.sends;
  counts.bytes_out += m.bytes;
  l.pending.drop(m.bytes);
  return m.io;
}

void Loop::Impl::send_pending(Link& l) {
  if (l.has_output() && send_some(l) == Io::broken) {
    if (l.id == 0) {
      bury(take(lingering, l));
    } else {
      end(l, Why::broken);
    }
    return;
  }
  if (l.id != 0) outbox.slot(l.id).unsent = l.unsent();
  await_output(l);
}

// --- the end

// Takes the link from the machine: link_down becomes due. The socket stays open while it has something to send.
void Loop::Impl::end(Link& l, Why why) {
  const env::LinkId id = l.id;
  if (why == Why::peer_ended) {
    l.input_ended = true;
    flush_link(id);  // the answers of this round's steps
    if (find(id) != &l) return;
  }
  std::unique_ptr<Link> owned = std::move(links[id]);
  --link_count;
  due.push_back({env::EventKind::link_down, id, 0, false, l.channel->trouble});
  outbox.give_back(outbox.slot(id).bytes);
  outbox.slot(id).unsent = 0;
  l.id = 0;
  outbox.give_back(l.in);
  bool nothing_to_wait_for = (l.input_ended || crowded) && !l.has_output();
  if (why == Why::broken || nothing_to_wait_for || lingering.size() >= limits::kLinksMax) {
    bury(std::move(owned));
    return;
  }
  if (!l.has_output()) l.channel->end_output();
  put(lingering, std::move(owned), limits::kCloseFlush);
  note_deadline(l.deadline);
}

void Loop::Impl::on_lingering(Link& l, Ready what) {
  if (what == Ready::output) {
    send_pending(l);
    if (l.dead || l.has_output()) return;
    if (l.input_ended) {
      bury(take(lingering, l));
    } else {
      l.channel->end_output();
    }
    return;
  }
  const Io io = l.channel->receive(scratch.get(), limits::kReceiveBytes).io;
  if (io == Io::done || io == Io::blocked) return;
  l.input_ended = true;
  if (io == Io::broken || !l.has_output()) bury(take(lingering, l));
}

// A link knows its place in the list.
void Loop::Impl::put(std::vector<std::unique_ptr<Link>>& into, std::unique_ptr<Link> link, Time patience) {
  link->deadline = monotonic_now() + patience;
  link->place = into.size();
  into.push_back(std::move(link));
}

std::unique_ptr<Link> Loop::Impl::take(std::vector<std::unique_ptr<Link>>& from, Link& l) {
  NDB_CHECK(from[l.place].get() == &l);
  std::unique_ptr<Link> owned = std::move(from[l.place]);
  if (from.back() != nullptr) {
    from.back()->place = l.place;
    from[l.place] = std::move(from.back());
  }
  from.pop_back();
  return owned;
}

}  // namespace ndb::os
