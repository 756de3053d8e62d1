#include <cerrno>
#include <csignal>
#include <ctime>
#include <fcntl.h>

#include "os/io_thread.h"
#include "os/part_thread.h"
#include "os/watchdog.h"

namespace ndb::os {
namespace {

constexpr Time kExitFlush = kSecond;  // an ending process gives its peers this long to take the last bytes
constexpr std::size_t kFlushEarly = limits::kReceiveBytes / 2;  // so that the peer can start on a long answer

}  // namespace

Loop::Impl::Impl(env::Machine& m, const LoopOptions& o, PartThread* up)
    : machine(m),
      log(o.log_path, o.log_name, o.log_from, o.log_times),
      spare(::open("/dev/null", O_RDONLY | O_CLOEXEC)),
      links(1),
      scratch(std::make_unique_for_overwrite<char[]>(2 * limits::kReceiveBytes)),
      upstream(up),
      options(o) {
  started = upstream != nullptr;
}

Loop::Impl::~Impl() {
  exited = true;  // nothing more is delivered
  parts.clear();
  resolver.reset();
  reactor.give_back_signals();
}

void Loop::Impl::bury(std::unique_ptr<Link> link) {
  link->dead = true;
  link->channel->socket.close();
  graveyard.push_back(std::move(link));
}

void Loop::Impl::warn_sometimes(const std::string& text) {
  Time t = monotonic_now();
  if (t - last_warning < kSecond) return;
  last_warning = t;
  log.add(env::Severity::warning, text);
}

// --- one round

thread_local Loop::Impl* Loop::Impl::of_this_thread = nullptr;

bool Loop::Impl::round(Time max_wait) {
  NDB_CHECK(!in_round);
  if (exited) return false;
  of_this_thread = this;
  in_round = true;
  new_round = true;
  if (!started) {
    started = true;
    env::Event e;
    e.kind = env::EventKind::start;
    if (!listeners.empty()) count_places();
    deliver(e);
    start_parts();
    run_until_idle();
  }
  if (!exited) {
    Time until = outbox.wake < next_deadline ? outbox.wake : next_deadline;
    for (const env::Outbox& o : part_outboxes) until = o.wake < until ? o.wake : until;
    wait(until, upstream == nullptr || upstream->may_sleep() ? max_wait : 0);
    // While the peers work on what they have got, the frames for the others can grow.
    if (flush_urgent() && !outbox.long_round && !exited) wait(0, 0);
    if (upstream != nullptr) upstream->take_in();
  }
  Time t = monotonic_now();
  if (credentials && !exited && t >= next_credentials) follow_credentials(t);
  if (!exited && buffered > limits::kBufferedBytesMax / 16) {
    enforce_quotas();
    run_due();
  }
  if (!exited && t >= next_deadline) expire(t);
  if (!exited && t >= outbox.wake) {
    env::Event e;
    e.kind = env::EventKind::timer;
    deliver(e);
  }
  flush_urgent();
  run_until_idle();
  exited ? log.drain() : log.flush();
  if (exited) {
    parts.clear();
    drain_before_exit();
  }
  graveyard.clear();
  ++counts.rounds;
  in_round = false;
  return !exited;
}

void Loop::Impl::wait(Time until, Time max_wait) {
  Time sleep = max_wait;
  if (until != kNever) {
    Time left = until - monotonic_now();
    if (left < 0) left = 0;
    if (left < sleep) sleep = left;
  }
  if (!reactor.turn(sleep, !outbox.hold_input)) return;
  run_posted();
  take_parcels();
}

// --- steps and effects

void Loop::Impl::deliver(const env::Event& event) {
  step_once(event);
  run_due();
}

void Loop::Impl::run_due() {
  while (!due.empty() && !exited) {
    Due d = due.front();
    due.pop_front();
    env::Event e;
    e.kind = d.kind;
    e.link = d.link;
    e.tag = d.tag;
    e.refused = d.refused;
    e.data = d.trouble;
    step_once(e);
    if (d.kind == env::EventKind::link_down) {
      outbox.give_back(outbox.slot(d.link).bytes);
      if (upstream != nullptr)
        upstream->number_back(d.link);
      else
        free_ids.push(d.link);
    }
  }
}

void Loop::Impl::step_once(const env::Event& event) {
  timed_step(machine, monotonic_now(), event, outbox);
  carry_out();
}

void Loop::Impl::timed_step(env::Machine& m, Time now, const env::Event& event, env::Outbox& out) {
  if (std::exchange(new_round, false)) {
    constexpr Time kAwake = 20 * kMicrosecond;  // between two steps of a thread that has not slept in between
    input_since = now - stepped_until < kAwake ? round_began : now;
    round_began = flushed_at = now;
    step_watch.count_round();
    unix_offset = unix_now_ns() - now;
  }
  out.input_since = input_since;
  out.round_began = round_began;
  out.long_round = event.kind != env::EventKind::timer && now - round_began > kLongRound;
  out.unix_offset = unix_offset;
  out.thread = &step_watch.use();
  out.begin_step();
  step_watch.begin(now);
  m.step(now, event, out);
  std::string text;
  stepped_until = monotonic_now();
  const bool worth_a_line = step_watch.end(stepped_until, &out.longest_step, &text);
  if (worth_a_line && !options.log_name.empty()) log.add(env::Severity::info, text);  // of servers only
}

void Loop::Impl::carry_out() {
  for (auto& [severity, text] : outbox.logs) log.add(severity, text);
  outbox.logs.clear();
  for (const auto& u : outbox.upgrades) apply_upgrade(u);
  outbox.upgrades.clear();
  for (auto& c : outbox.connects) connect(std::move(c));
  outbox.connects.clear();
  for (env::LinkId id : outbox.closes) {
    if (Link* l = find(id)) {
      flush_link(id);
      if (find(id) == l) end(*l, Why::asked);
    }
  }
  outbox.closes.clear();
  const bool overdue = stepped_until - flushed_at > 5 * kLongRound;  // a heartbeat may be among it
  if (overdue) flushed_at = stepped_until;
  for (env::LinkId id : outbox.touched()) {
    if (overdue || outbox.slot(id).bytes.size() >= kFlushEarly) flush_link(id);
  }
  if (outbox.exit_wanted) exited = true;
}

void Loop::Impl::apply_upgrade(const env::Outbox::Upgrade& u) {
  Link* l = find(u.link);
  if (l == nullptr || !l->text) return;
  flush_link(u.link);
  if (find(u.link) != l) return;
  l->text = false;
  upgrade_consumed = u.consumed;
}

// True: it has sent something, and other links have output, too.
bool Loop::Impl::flush_urgent() {
  bool sent = false, others = false;
  for (env::LinkId id : outbox.touched()) {
    const env::Outbox::Out& slot = outbox.slot(id);
    if (slot.bytes.empty()) continue;
    (slot.urgent ? sent : others) = true;
    if (slot.urgent) flush_link(id);
  }
  run_due();
  return sent && others;
}

void Loop::Impl::flush_touched() {
  auto& touched = outbox.touched();
  for (env::LinkId id : touched) {
    outbox.slot(id).touched = false;
    flush_link(id);
  }
  touched.clear();
}

void Loop::Impl::run_until_idle() {
  step_parts();
  flush_touched();
  while (!due.empty() && !exited) {
    run_due();
    step_parts();
    flush_touched();
  }
  give_parcels();
  if (upstream != nullptr) upstream->give_out();
}

// --- from other threads

void Loop::Impl::post(std::function<void()> f, std::uint64_t tag, int status) {
  {
    std::lock_guard lock(posted_mutex);
    posted.push_back({std::move(f), tag, status});
  }
  reactor.wake();
}

void Loop::Impl::run_posted() {
  {
    std::lock_guard lock(posted_mutex);
    posted_now.swap(posted);
  }
  for (Posted& p : posted_now) {
    if (exited) break;
    if (p.f) {
      p.f();
      carry_out();
      run_due();
    } else {
      deliver_stored(p.tag, p.status);
    }
  }
  posted_now.clear();
}

void Loop::Impl::deliver_stored(std::uint64_t tag, int status) {
  env::Event e;
  e.kind = env::EventKind::stored;
  e.tag = tag;
  e.status = status;
  if (!exited) deliver(e);
}

// --- time

void Loop::Impl::expire(Time now) {
  next_deadline = kNever;
  for (std::size_t i = dials.size(); i-- > 0;) {
    if (dials[i]->deadline <= now) {
      on_silence(*dials[i]);
    } else {
      note_deadline(dials[i]->deadline);
    }
  }
  for (std::size_t i = greeting.size(); i-- > 0;) {
    if (greeting[i]->deadline <= now) {
      refuse(*greeting[i]);
    } else {
      note_deadline(greeting[i]->deadline);
    }
  }
  for (std::size_t i = lingering.size(); i-- > 0;) {
    if (lingering[i]->deadline <= now) {
      bury(take(lingering, *lingering[i]));
    } else {
      note_deadline(lingering[i]->deadline);
    }
  }
  run_due();
}

// The output of the last step is worth waiting for: it says how things ended.
void Loop::Impl::drain_before_exit() {
  Time deadline = monotonic_now() + kExitFlush;
  while (monotonic_now() < deadline) {
    bool left = false;
    auto look = [&](std::vector<std::unique_ptr<Link>>& all) {
      for (auto& l : all) {
        if (!l || l->dead || !l->has_output()) continue;
        l->dead = send_some(*l) == Io::broken;
        left = left || (!l->dead && l->has_output());
      }
    };
    look(links);
    look(lingering);
    if (!left) break;
    timespec pause{0, 1000000};
    ::nanosleep(&pause, nullptr);
  }
}

// --- the public face

Loop::Loop(env::Machine& machine, LoopOptions options) : impl_(std::make_unique<Impl>(machine, options)) {
  if (options.log_thread) impl_->log.write_on(std::make_shared<IoThread>(*this, "log"));
}
Loop::~Loop() = default;

Result<std::uint16_t> Loop::listen(const std::string& host, std::uint16_t port, bool text, std::uint64_t tag,
                                   EncodeRefusal refusal) {
  return impl_->listen(host, port, text, tag, refusal);
}

int Loop::run() {
  Watchdog watchdog;
  while (impl_->round(watchdog.feed())) {
  }
  return exit_status();
}

bool Loop::run_once(Time max_wait) { return impl_->round(max_wait); }
int Loop::exit_status() const { return impl_->outbox.exit_status; }
void Loop::post(std::function<void()> f) {
  NDB_CHECK(f);
  impl_->post(std::move(f), 0, 0);
}
void Loop::deliver_stored(std::uint64_t tag, int status) { impl_->post({}, tag, status); }
void Loop::watch_in_this_thread(int fd, std::uint64_t tag) {
  Impl* loop = Impl::of_this_thread;
  NDB_CHECK(loop != nullptr && loop->in_round);
  loop->reactor.watch(fd, [loop, tag] { loop->deliver_stored(tag, 0); });
}
void Loop::wake() { impl_->reactor.wake(); }

void Loop::stop_on_signals() {
  ::signal(SIGPIPE, SIG_IGN);
  impl_->reactor.take_signals([i = impl_.get()] {
    if (i->exited) return false;
    env::Event stop;
    stop.kind = env::EventKind::stop;
    i->deliver(stop);
    return true;
  });
}

bool Loop::give_back_signals() { return impl_->reactor.give_back_signals(); }

void Loop::step(const env::Event& event) {
  if (impl_->exited) return;
  impl_->deliver(event);
  if (impl_->in_round) return;  // the round sends
  impl_->run_until_idle();
  impl_->log.drain();
  if (!impl_->exited) return;
  impl_->parts.clear();
  impl_->drain_before_exit();
}

void Loop::send_only() {
  impl_->flush_touched();
  for (const auto& link : impl_->links) {
    for (std::uint64_t before = UINT64_MAX; link && link->has_output() && before != impl_->counts.bytes_out;) {
      before = impl_->counts.bytes_out;
      impl_->send_pending(*link);
    }
  }
  if (!impl_->due.empty()) wake();
}

env::Outbox& Loop::outbox() { return impl_->outbox; }
Time Loop::now() { return monotonic_now(); }

const std::string& Loop::complaint() const { return impl_->log.complaint(); }

void Loop::log(env::Severity severity, std::string_view text) {
  impl_->log.add(severity, text);
  if (!impl_->in_round) impl_->log.drain();
}

Loop::Counts Loop::counts() const {
  Counts c = impl_->counts;
  c.links = impl_->link_count;
  return c;
}

}  // namespace ndb::os
