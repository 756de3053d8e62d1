// The messages between one worker of this node and one worker of another data node. They take the link of the two
// nodes, or a link of the two workers while there is one, and may change from one to the other at any time.
//
// Promises: as long as the nodes' link is up, each message is delivered once and in order, whatever happens to links of
// the workers. So transactions, streams and moves know of one link to each node only. A Route ends with that link.
//
// A route numbers the bytes of each direction. While it has a link of its own, the sender keeps what the receiver has
// not confirmed. When it changes links, it repeats those messages on the new one, and the receiver skips the ones that
// it has seen.
//
//   worker a                                   worker b
//      │ holds(position p) ── nodes' link ───────▶ │   both have got the link from their nodes
//      │ messages p .. ────── nodes' link ───────▶ │
//      │ ◀─────────────────── own link ─ received(q) │
//      │ continues(q), messages q .. ─ own link ─▶ │
//      │ ◀─────────────────── own link ─ received(r) │
//      │    the link breaks, or b confirms nothing for limits::kWorkerLinkPatience
//      │ lost(r), messages r .. ── nodes' link ──▶ │
#pragma once
#include "env/machine.h"
#include "txn/stream_buffer.h"
#include "wire/worker_links.h"

namespace ndb::node {

// A link between two workers, as one of their nodes sees it.
struct WorkerLink {
  NodeId node = 0;  // the other one
  WorkerId ours = 0, theirs = 0;
  env::LinkId link = 0;
  std::uint64_t serial = 0;
};

class Route {
 public:
  // What the routes of a worker share.
  struct Context {
    Time now = 0;
    env::Outbox* out = nullptr;
    std::vector<WorkerLink> ended;  // links that the worker has given up, for its node
    std::vector<NodeId> confused;   // nodes whose messages do not continue where they left off
    std::uint32_t direct = 0;       // routes that send on their own links
  };

  // What it writes to `relayed` has to go on the nodes' link before any message that is given to send() later.
  Route(Context& context, Writer& relayed, const WorkerLink& ends) : context_(context), relayed_(relayed), own_(ends) {}

  const WorkerLink& own() const { return own_; }  // link 0: it has none
  void adopt(env::LinkId link, std::uint64_t serial);
  void give_up();  // its link, if it has one: closes it and returns to the nodes' link

  void send(Bytes message);  // with its header
  // Whether the worker is to act on a message that has arrived on the nodes' link, or on the route's own.
  bool admits_relayed(const wire::Message& m);
  bool admits_direct(const wire::Message& m);

  std::size_t unconfirmed() const { return kept_.size(); }
  // look() has to be called every limits::kWorkerLinkLook while the route is busy. False: the link hangs.
  bool busy() const { return own_.link != 0 && (!direct_ || kept_.size() != 0 || confirmed_ != received_); }
  bool look();

 private:
  using State = wire::WorkerLinkState;

  void say(Writer& w, State::Kind kind, std::uint64_t position) const;
  void confirm();
  void on_relayed_state(const State& s);
  bool on_direct_state(const State& s);
  bool on_confirmation(std::uint64_t position);
  bool is_next(std::uint64_t* position, const wire::Message& m);

  Context& context_;
  Writer& relayed_;
  WorkerLink own_;
  std::uint64_t held_there_ = 0;  // the serial of the link that the other worker holds; 0 = none

  // sending
  bool direct_ = false;
  std::uint64_t sent_ = 0;
  txn::StreamBuffer kept_;  // the last bytes before sent_
  Time waiting_since_ = 0;  // for a confirmation

  // receiving
  bool numbered_ = false;   // the other worker has named a position
  bool continued_ = false;  // and one on the present link
  std::uint64_t received_ = 0, confirmed_ = 0;
  std::uint64_t relayed_at_ = 0, direct_at_ = 0;  // the position of the next message on each link
};

}  // namespace ndb::node
