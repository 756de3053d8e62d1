// The interface between a machine and the world: its events and its effects.
//
// A machine is a function from an event to effects: step(now, event, outbox) runs to its end, never waits, does no I/O,
// reads no clock and starts no thread. lib/os carries the effects out for real, lib/sim does it in virtual time with
// faults. Links are byte pipes between processes. A link speaks frames (lib/wire/frame.h) or, on the management port,
// text; a text link may be upgraded to frames once, by the machine that reads the text.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/work.h"
#include "env/identity.h"
#include "env/use.h"

namespace ndb::env {

// Assigned by the environment, small, dense, reused only after the machine has seen link_down. 0 is never a real link:
// machines use it for messages to themselves.
using LinkId = std::uint32_t;
inline constexpr LinkId kSelf = 0;

enum class EventKind : std::uint8_t {
  start,      // first event, once
  link_up,    // `link` is open; tag = that of the connect, or of the listener (mostly 0); data = peer's address text
  link_down,  // `link` is gone: closed by the peer, by an error, or by close(); no event of it follows
  no_link,    // connect() with this tag failed; `refused`: the host is there, but the port refuses connections
  frame,      // data = payload of one frame that passed its checks: a run of messages; epoch = the sender's
  text,       // data = bytes that arrived on a text link, in order, cut anywhere
  timer,      // now >= the time asked for by wake_at
  stored,     // an asynchronous order to a store (metadata, redo, checkpoint) ended: tag, status 0 = durable
  stop,       // the operator asks the process to shut down (SIGTERM)
  parcel,     // from the part with the number `tag`, or from the machine that the part belongs to; see Part
  crowded,    // all links are in use, and `tag` new connections wait: the machine closes as many dispensable links
              // if it can
};

// An object that a machine and its parts pass to each other. It has one owner at a time.
struct Parcel {
  virtual ~Parcel() = default;
  // To a part: frame links that move from the machine to the part. From the step with this parcel on, the part owns
  // them: it receives their frames and their link_down, but no link_up, and what it writes on them is sent directly.
  // The machine receives no more events of them; their numbers stay in use until the part has seen link_down.
  std::vector<LinkId> links;
};

struct Event {
  EventKind kind = EventKind::timer;
  LinkId link = 0;
  std::uint64_t tag = 0;
  Bytes data;  // valid during the step only; link_down and no_link: why TLS failed, if it did
  Epoch epoch = 0;
  int status = 0;
  bool refused = false;                       // no_link
  bool text = false;                          // link_up: the link speaks text
  std::unique_ptr<Parcel>* parcel = nullptr;  // the machine may take it
};

enum class Severity : std::uint8_t { debug, info, warning, error, critical, alert };
constexpr std::string_view severity_name(Severity s) noexcept {
  constexpr std::string_view names[] = {"DEBUG", "INFO", "WARNING", "ERROR", "CRITICAL", "ALERT"};
  return names[static_cast<std::size_t>(s)];
}

// Effects, collected during a step; the environment carries them out after it. Buffers keep their memory between steps.
class Outbox {
 public:
  // Bytes to send on a link, appended to what this step has written already: one send per link and step. On a frame
  // link: whole messages only (wire::begin_message/end_message); the environment adds the frame header.
  Writer& link(LinkId id) {
    if (id >= out_.size()) out_.resize(id + 1);
    Writer& w = out_[id].bytes;
    if (!out_[id].touched) {
      out_[id].touched = true;
      touched_.push_back(id);
      lend(w);
    }
    return w;
  }
  // Until it closes, this link's output leaves before that of the others: more work waits for its answers.
  void send_first(LinkId id) { slot(id).urgent = true; }
  // Bytes written in this step and in earlier ones that the peer's socket has not taken yet.
  std::size_t backlog(LinkId id) const { return id < out_.size() ? out_[id].unsent + out_[id].bytes.size() : 0; }

  // Of the link's peer. Null: the cluster has no certificates, and everybody may do everything.
  std::shared_ptr<const Identity> identity(LinkId id) const { return id < out_.size() ? out_[id].identity : nullptr; }
  std::int64_t certificate_expires_s = 0;  // of this process; 0: it has none
  std::int64_t certificate_lifetime_s = 0;
  std::uint32_t revocations_read = 0;  // how often its lists of revoked certificates have changed
  std::uint64_t handshakes_failed = 0;
  std::string tls_trouble;  // the last of them, in words
  Time tls_trouble_at = 0;

  struct Connect {
    std::uint64_t tag;
    std::string host;
    std::uint16_t port;
    bool text;  // the link starts as a text link
  };
  void connect(std::uint64_t tag, std::string host, std::uint16_t port, bool text = false) {
    connects.push_back({tag, std::move(host), port, text});
  }
  void close(LinkId id) { closes.push_back(id); }  // after what was written in this step has been sent
  // Turns a text link into a frame link, once. What this step and earlier ones wrote on the link is the last text that
  // goes out; what later steps write is frames. Called while handling a `text` event of this link, `consumed` says how
  // many bytes of that event's data are text: the rest, and all input that follows, is read as frames.
  void upgrade(LinkId id, std::size_t consumed = SIZE_MAX) { upgrades.push_back({id, consumed}); }
  // The earliest time of this step counts; the environment clears it when the next step begins.
  void wake_at(Time t) {
    if (t < wake) wake = t;
  }
  void log(Severity s, std::string text) { logs.emplace_back(s, std::move(text)); }
  void exit(int status) {  // the process ends after the effects of this step
    exit_status = status;
    exit_wanted = true;
  }

  // Milliseconds since 1970: to label things for people, never to decide.
  std::uint64_t unix_ms(Time now) const { return static_cast<std::uint64_t>((now + unix_offset) / kMillisecond); }

  // --- the environment's side
  struct Out {
    Writer bytes;
    std::size_t unsent = 0;  // kept up to date by the environment
    bool touched = false;
    bool urgent = false;
    std::shared_ptr<const Identity> identity;
    LinkUse use;
  };
  Out& slot(LinkId id) {
    if (id >= out_.size()) out_.resize(id + 1);
    return out_[id];
  }
  std::vector<LinkId>& touched() { return touched_; }
  // Buffers are shared, so that an idle link holds none.
  void lend(Writer& w) {
    if (w.capacity() != 0 || spare_.empty()) return;
    w = std::move(spare_.back());
    spare_.pop_back();
  }
  void give_back(Writer& w) {
    w.clear();
    if (w.capacity() == 0) return;
    Writer buffer = std::move(w);
    if (buffer.capacity() <= kSpareBytesMax && spare_.size() < kSparesMax) spare_.push_back(std::move(buffer));
  }
  void begin_step() { wake = kNever; }
  std::size_t links_max = SIZE_MAX;   // so many can be open at the same time
  work::StepTime longest_step;        // of the last minute or two; an environment with a clock sets it
  const ThreadUse* thread = nullptr;  // the same
  ThreadUse thread_use() const { return thread != nullptr ? *thread : ThreadUse{}; }
  // The input of this step has been waiting since then at most: what came while the thread was busy is as old as the
  // round of steps before. 0 = it has not waited.
  Time input_since = 0;
  // The environment has been delivering input for milliseconds, and has more. Work that nobody waits for is left to a
  // timer, which comes when all that input has been delivered.
  bool long_round = false;
  Time round_began = 0;  // when it last looked for input; 0 = just now
  Time unix_offset = 0;  // nanoseconds since 1970 = now + this
  // Too much input waits for a part: the environment reads no link until a step resets this.
  bool hold_input = false;
  Epoch epoch = 0;  // put into every frame header by the environment
  std::vector<Connect> connects;
  std::vector<LinkId> closes;
  struct Upgrade {
    LinkId link;
    std::size_t consumed;
  };
  std::vector<Upgrade> upgrades;
  std::vector<std::pair<Severity, std::string>> logs;
  Time wake = kNever;
  bool exit_wanted = false;
  int exit_status = 0;

 private:
  static constexpr std::size_t kSpareBytesMax = std::size_t{128} << 10;
  static constexpr std::size_t kSparesMax = 64;
  std::vector<Out> out_;
  std::vector<LinkId> touched_;
  std::vector<Writer> spare_;
};

class Part;

class Machine {
 public:
  virtual ~Machine() = default;
  virtual void step(Time now, const Event& event, Outbox& out) = 0;
  // Known when the machine has been made, the same for its whole life. Most machines have none.
  virtual std::size_t parts() const { return 0; }
  virtual Part* part(std::size_t) { return nullptr; }
  // A parcel for a part from the steps since the last call; nullptr = none, or the part is still busy.
  virtual std::unique_ptr<Parcel> parcel_for(std::size_t) { return nullptr; }
};

// A piece of a machine that can be stepped in a thread of its own. It shares nothing with its machine or with other
// parts, except what parcels carry. Its events are parcels, the events of links that came with them, and timers; there
// is no start event. What it writes on links that are not its own must be passed on in its parcels before the step
// ends. Parcels of one direction arrive in order.
class Part : public Machine {
 public:
  // A parcel for the machine from the steps since the last call; nullptr = none. Called after each step, or after a
  // few.
  virtual std::unique_ptr<Parcel> parcel() = 0;
};

}  // namespace ndb::env
