// The inside of os::Loop, in four files: loop.cc (rounds, steps, effects, posts, signals), parts.cc (threads of the
// machine's parts), links.cc (input and output of a link, and its end), dial.cc (accepting and connecting). Included by
// these and part_thread.h only.
//
// Life of a link: adopt() makes its channel; until the handshake is done, it is in `greeting` and has no number. Life
// of its number: announce() gives it out; end() takes the link off it and queues link_down; run_due() steps
// the machine with link_down and only then frees the number. A link that went to a part (give_parcels, take_over) has
// its end() and its link_down in the loop of the part's thread, which then gives the number back. Life of a link's
// socket: end() closes it, or, when bytes that were written before are still unsent, or the peer might still be
// sending, moves the Link to `lingering`, which sends, throws away what comes, and closes at the peer's end of file or
// at a deadline. (A close() with unread input would send a reset, which may overtake the last bytes.) A link may end
// in the middle of its own input: such objects stay in `graveyard` until the round is over.
#pragma once
#include <atomic>
#include <deque>
#include <mutex>
#include <queue>
#include <sys/uio.h>
#include <vector>

#include "base/check.h"
#include "env/limits.h"
#include "os/channel.h"
#include "os/log_sink.h"
#include "os/loop.h"
#include "os/reactor.h"
#include "os/resolver.h"
#include "os/source_address.h"
#include "os/step_watch.h"
#include "os/tls_channel.h"
#include "wire/frame.h"

namespace ndb::os {

struct Listener {
  Acceptor acceptor;
  bool text;
  std::uint64_t tag;
  EncodeRefusal refusal;  // null: it admits every user
};

// A connect() under way: looking up (no socket yet), or trying addresses[next - 1].
struct Dial {
  explicit Dial(env::Outbox::Connect c) : wish(std::move(c)) {}
  env::Outbox::Connect wish;
  TcpSocket socket;
  std::uint64_t number = 0;  // by which the resolver's answer finds it
  std::vector<SocketAddress> addresses;
  std::size_t next = 0;
  bool all_refused = true;  // so far
  bool exhausted = false;   // all addresses tried
  Time deadline = 0;        // of the look-up, or of this address
  bool looking_up() const { return next == 0 && !exhausted; }
};

inline constexpr Time kLongRound = 2 * kMillisecond;  // env::Outbox::long_round

// Bytes that a socket has not accepted yet, in pieces: a long backlog is never moved.
class Backlog {
 public:
  std::size_t size() const { return bytes_; }
  void add(Bytes b);
  std::size_t front(iovec* v, std::size_t most) const;  // the first pieces; how many
  void drop(std::size_t n);                             // that many bytes were sent

 private:
  std::vector<Writer> pieces_;  // from `first_` on, and there from `at_` on
  std::size_t first_ = 0, at_ = 0, bytes_ = 0;
};

struct Link {
  explicit Link(std::unique_ptr<Channel> c) : channel(std::move(c)) {}
  std::unique_ptr<Channel> channel;
  env::LinkId id = 0;  // 0: greeting or lingering
  bool text = false;   // else frames
  bool dead = false;   // in the graveyard
  bool greeting = false;
  bool accepted = false;
  bool input_ended = false;  // the peer has closed its direction
  std::uint64_t tag = 0;     // of the connect()
  std::string peer;
  Writer in;               // the start of an unfinished frame
  Backlog pending;         // sealed
  Time deadline = kNever;  // of greeting and lingering
  std::size_t place = 0;   // its index in `greeting` or `lingering`
  std::size_t unsent() const { return pending.size(); }
  bool has_output() const { return unsent() > 0 || channel->holds_output(); }
};

struct Loop::Impl {
  // `upstream`: this is the loop of a part's thread.
  Impl(env::Machine& m, const LoopOptions& o, PartThread* upstream = nullptr);
  ~Impl();

  // --- loop.cc
  bool round(Time max_wait);
  void wait(Time until, Time max_wait);
  void deliver(const env::Event& event);  // a step, its effects, and the events that follow from it
  void run_due();
  void step_once(const env::Event& event);
  void timed_step(env::Machine& m, Time now, const env::Event& event, env::Outbox& out);
  void carry_out();  // all effects but the sending, which happens at the end of the round
  void apply_upgrade(const env::Outbox::Upgrade& u);
  bool flush_urgent();
  void flush_touched();
  void run_until_idle();  // flush, follow-up events, flush .. until nothing is left
  void run_posted();
  void deliver_stored(std::uint64_t tag, int status);
  void start_parts();
  void step_parts();  // in this thread, until none has anything more to do
  void deliver_parcel(std::size_t part, std::unique_ptr<env::Parcel> parcel);
  void give_parcels();  // parcels from the steps to the parts
  std::unique_ptr<Link> give_away(env::LinkId id);
  void number_back(env::LinkId id);  // of a link that belonged to a part
  void take_parcels();               // parcels from the parts to the machine
  void expire(Time now);
  void note_deadline(Time t) { next_deadline = t < next_deadline ? t : next_deadline; }
  void drain_before_exit();
  void post(std::function<void()> f, std::uint64_t tag, int status);
  void bury(std::unique_ptr<Link> link);
  void warn_sometimes(const std::string& text);  // at most one such line a second

  // --- links.cc
  Link* find(env::LinkId id) { return id < links.size() ? links[id].get() : nullptr; }
  bool full() const { return link_count + greeting.size() + lingering.size() >= outbox.links_max; }
  void count_places();  // for links, when all files are open
  void make_room();     // the machine may close links for newcomers
  // The socket is connected. `dialled`: the host that this side has called; empty: the peer has called.
  void adopt(TcpSocket socket, const std::string& dialled, bool text, std::string peer, std::uint64_t tag,
             EncodeRefusal refusal = nullptr);
  std::unique_ptr<Channel> channel_for(TcpSocket socket, const std::string& dialled, bool text, EncodeRefusal refusal);
  void follow_credentials(Time now);
  void greet(Link& l);                         // as far as the channel's handshake gets
  void refuse(Link& l);                        // its handshake has failed
  void announce(std::unique_ptr<Link> link);   // it is up
  void take_over(std::unique_ptr<Link> link);  // from the machine that we are a part of
  void attach(Link& l);
  void on_ready(Link& l, Ready what);
  void await_output(Link& l);  // if there is something to send
  void receive(Link& l);
  bool received(Link& l, Moved m);
  void process(Link& l, Bytes input);        // whole frames, or text, to the machine; keeps the rest
  Bytes process_text(Link& l, Bytes input);  // returns what follows an upgrade
  void receive_big(Link& l, std::size_t frame_bytes);
  void note_buffered(const Link& l, std::size_t bytes);
  void enforce_quotas();  // of certificates: their links, and the bytes that these hold
  void flush_link(env::LinkId id);
  bool build_frames(Link& l, Bytes payload);  // headers and iov; false: the link was ended
  void send_iov(Link& l, std::size_t total);
  Io send_some(Link& l);  // of what is pending
  void send_pending(Link& l);
  enum class Why : std::uint8_t { asked, peer_ended, broken };
  void end(Link& l, Why why);
  void on_lingering(Link& l, Ready what);
  std::unique_ptr<Link> take(std::vector<std::unique_ptr<Link>>& from, Link& l);
  void put(std::vector<std::unique_ptr<Link>>& into, std::unique_ptr<Link> link, Time patience);

  // --- dial.cc
  Result<std::uint16_t> listen(const std::string& host, std::uint16_t port, bool text, std::uint64_t tag,
                               EncodeRefusal refusal);
  void on_listener(Listener& l);
  void connect(env::Outbox::Connect wish);
  void try_next(Dial& d);
  void on_dial(Dial& d, int error);
  std::unique_ptr<Dial> take(Dial& d);
  void end_look_up(Dial& d);
  void on_silence(Dial& d);
  void give_up(Dial& d);
  void answer(std::uint64_t number, std::vector<SocketAddress> found);

  static thread_local Impl* of_this_thread;  // that has begun the last round
  env::Machine& machine;
  StepWatch step_watch;
  env::Outbox outbox;
  LogSink log;
  Reactor reactor;
  Fd spare;  // closed for a moment when the process has no descriptor left, to turn a caller away
  bool started = false;
  bool in_round = false;
  bool exited = false;
  bool crowded = false;  // during make_room()
  std::size_t upgrade_consumed = SIZE_MAX;
  Time next_deadline = kNever;
  Time last_warning = -kSecond;
  bool new_round = true;  // no step of this round has begun; then: of env::Outbox::input_since
  Time unix_offset = 0;   // as of this round
  Time round_began = 0, stepped_until = 0, input_since = 0, flushed_at = 0;
  Loop::Counts counts;

  std::vector<std::unique_ptr<Link>> links;  // by id; 0 is unused
  std::priority_queue<env::LinkId, std::vector<env::LinkId>, std::greater<>> free_ids;
  std::size_t link_count = 0;
  // link_down and no_link events caused by effects, to be delivered after the step.
  struct Due {
    env::EventKind kind;
    env::LinkId link;
    std::uint64_t tag;
    bool refused;
    std::string trouble{};
  };
  std::deque<Due> due;
  std::vector<std::unique_ptr<Link>> greeting;
  std::vector<std::unique_ptr<Link>> lingering;
  std::vector<std::unique_ptr<Listener>> listeners;
  std::vector<std::unique_ptr<Dial>> dials;
  std::vector<std::unique_ptr<Link>> graveyard;
  std::uint64_t dial_number = 0;

  std::unique_ptr<char[]> scratch;  // 2 x kReceiveBytes: the kept start of a frame, then the bytes of one receive
  std::vector<iovec> iov;
  std::vector<char> headers;

  struct Posted {
    std::function<void()> f;  // empty: a stored event
    std::uint64_t tag;
    int status;
  };
  std::mutex posted_mutex;
  std::vector<Posted> posted;
  std::vector<Posted> posted_now;

  PartThread* const upstream;
  const LoopOptions options;
  const SourceAddresses sources{options.bind_addresses};
  std::vector<std::unique_ptr<PartThread>> parts;  // of the machine, from its start to its exit
  std::vector<env::Outbox> part_outboxes;          // of parts without threads

  const std::shared_ptr<Credentials> credentials = Credentials::of_process();
  std::shared_ptr<const Credentials::Loaded> loaded;
  Time next_credentials = 0;
  std::size_t buffered = 0;  // for restricted peers, since enforce_quotas()
  Handshakes handshakes{[this](Handshakes::Task task) { post(std::move(task), 0, 0); }};
  std::unique_ptr<Resolver> resolver;  // made when a name is first asked for; last, so that it goes first
};

}  // namespace ndb::os
