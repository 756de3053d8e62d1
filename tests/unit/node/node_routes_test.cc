// The routes of two workers on different nodes, with the two links between them played by the test.
#include <catch2/catch.hpp>
#include <deque>
#include <functional>
#include <set>

#include "base/prng.h"
#include "node/routes.h"

namespace {

using namespace ndb;

// One worker. It sends numbers in ascending order, and notes those that it is given.
struct RouteEnd {
  static constexpr env::LinkId kNodes = 1;
  RouteEnd(NodeId self, NodeId other) : peer(other), ours(static_cast<WorkerId>(self)), routes(self, ours) {
    routes.begin(0, out);
    routes.node_up(peer, kNodes);
  }

  NodeId peer;
  WorkerId ours, theirs = static_cast<WorkerId>(peer);
  env::Outbox out;
  node::Routes routes;
  std::map<env::LinkId, std::deque<std::string>> sent;  // frames under way; an empty one ends the link
  std::set<env::LinkId> open;
  std::uint32_t written = 0;
  std::vector<std::uint32_t> got;
  std::vector<NodeId> confused;

  void step(Time now, const std::function<void()>& event) {
    routes.begin(now, out);
    event();
    routes.sort(0);
    for (const env::LinkId link : std::exchange(out.touched(), {})) {
      if (!out.slot(link).bytes.empty()) sent[link].emplace_back(out.slot(link).bytes.view());
      out.slot(link) = {};
    }
    std::vector<node::WorkerLink> ended;
    if (routes.has_news()) routes.take_news(&ended, &confused);
    for (const env::LinkId link : std::exchange(out.closes, {})) step(now, [&] { down(link); });
  }
  void adopt(env::LinkId link) {
    open.insert(link);
    routes.adopt({peer, ours, theirs, link, link});
  }
  void down(env::LinkId link) {
    if (open.erase(link) == 0) return;
    routes.link_down(link);
    sent[link].emplace_back();
  }
  void write(std::size_t padding) {
    Writer& w = out.link(kNodes);
    const std::size_t at = wire::begin_message(w, wire::Type::stream, theirs, ours);
    w.u32(written++);
    w.raw(std::string(padding, '.'));
    wire::end_message(w, at);
  }
  void read(env::LinkId link, Bytes frame) {
    if (link != kNodes && !open.contains(link)) return;
    if (frame.empty()) return down(link);
    bool damaged = false;
    for (wire::Message m; wire::next_message(frame, &m, &damaged);) {
      if (routes.admits(m, link, peer)) got.push_back(load<std::uint32_t>(m.body.data()));
    }
  }
};

struct RoutePair {
  RouteEnd ends[2] = {{1, 2}, {2, 1}};
  Time now = kSecond;

  bool deliver(int from, env::LinkId link) {
    std::deque<std::string>& frames = ends[from].sent[link];
    if (frames.empty()) return false;
    const std::string frame = std::move(frames.front());
    frames.pop_front();
    ends[1 - from].step(now, [&] { ends[1 - from].read(link, frame); });
    return true;
  }
  // Delivers all that is under way on the links up to this one.
  void settle(env::LinkId last) {
    for (bool more = true; std::exchange(more, false);) {
      for (env::LinkId link = 1; link <= last; link++) more = deliver(0, link) || deliver(1, link) || more;
    }
  }
  void pass(Time time) {
    now += time;
    for (RouteEnd& e : ends) {
      if (now >= e.routes.wake()) e.step(now, [] {});
    }
  }
  void connect(env::LinkId link) {
    for (RouteEnd& e : ends) e.step(now, [&] { e.adopt(link); });
    settle(link);
  }
  void write(int from, std::size_t padding = 0) {
    ends[from].step(now, [&] { ends[from].write(padding); });
  }
  bool all_arrived_in_order() const {
    for (int i = 0; i < 2; i++) {
      if (ends[i].got.size() != ends[1 - i].written || !ends[i].confused.empty()) return false;
      for (std::size_t k = 0; k < ends[i].got.size(); k++) {
        if (ends[i].got[k] != k) return false;
      }
    }
    return true;
  }
};

std::string route_state(wire::WorkerLinkState::Kind kind, std::uint64_t position) {
  Writer w;
  wire::put_fixed(w, wire::Type::worker_link_state, 2, 1, wire::WorkerLinkState{2, position, kind});
  return std::string(w.view());
}

}  // namespace

TEST_CASE("messages take the workers' link once both have it, and an idle link needs no timer") {
  RoutePair p;
  p.write(0);
  p.connect(2);
  p.write(0);
  CHECK(p.ends[0].sent[RouteEnd::kNodes].empty());
  CHECK(p.ends[0].sent[2].size() == 1);
  for (int i = 0; i < 3; i++) {
    p.settle(2);
    p.pass(limits::kWorkerLinkLook);
  }
  CHECK(p.all_arrived_in_order());
  for (const RouteEnd& e : p.ends) {
    CHECK(e.routes.direct() == 1);
    CHECK(e.routes.wake() == kNever);
  }
}

TEST_CASE("a workers' link that hangs is given up at both ends, and its messages take the nodes' link") {
  RoutePair p;
  p.connect(2);
  p.write(0);
  for (Time t = 0; t < limits::kWorkerLinkPatience; t += limits::kWorkerLinkLook) {
    CHECK(p.ends[0].routes.direct() == 1);
    p.pass(limits::kWorkerLinkLook);
  }
  p.settle(RouteEnd::kNodes);
  CHECK(p.all_arrived_in_order());
  CHECK(p.ends[0].routes.direct() == 0);
  CHECK(p.ends[1].routes.direct() == 0);
}

TEST_CASE("unconfirmed messages count as the backlog of the nodes' link") {
  RoutePair p;
  p.connect(2);
  RouteEnd& e = p.ends[0];
  e.write(limits::kFrameBytesFull);
  e.routes.sort(0);
  CHECK(e.out.backlog(RouteEnd::kNodes) > limits::kFrameBytesFull);
}

TEST_CASE("every message arrives once and in order, whenever workers' links come, break and hang") {
  const auto seed = GENERATE(range(1, 101));
  Prng prng(static_cast<std::uint64_t>(seed));
  RoutePair p;
  env::LinkId newest[2] = {RouteEnd::kNodes, RouteEnd::kNodes};
  for (int i = 0; i < 1000; i++) {
    const int side = static_cast<int>(prng.below(2));
    RouteEnd& e = p.ends[side];
    const std::uint64_t what = prng.below(100);
    if (what < 25) {
      p.write(side, prng.chance(0.05) ? limits::kWorkerLinkConfirmBytes / 2 : 0);
    } else if (what < 60) {
      p.deliver(side, RouteEnd::kNodes);
    } else if (what < 90) {
      p.deliver(side, std::max<env::LinkId>(2, newest[side] - (prng.chance(0.2) ? 1 : 0)));
    } else if (what < 95) {
      p.pass(prng.chance(0.1) ? limits::kWorkerLinkPatience : limits::kWorkerLinkLook);
    } else if (what == 95) {
      e.step(p.now, [&] { e.down(newest[side]); });
    } else if (newest[side] < newest[1 - side] || (newest[side] == newest[1 - side] && what == 96)) {
      e.step(p.now, [&] { e.adopt(++newest[side]); });
    }
  }
  p.pass(limits::kWorkerLinkPatience);
  p.settle(RouteEnd::kNodes);
  INFO("seed " << seed);
  CHECK(p.all_arrived_in_order());
}

TEST_CASE("a position that cannot be right costs the link on which it came") {
  using Kind = wire::WorkerLinkState::Kind;
  RoutePair p;
  p.connect(2);
  RouteEnd& e = p.ends[1];
  SECTION("of the workers") {
    const Kind kind = GENERATE(Kind::received, Kind::continues, Kind::holds);
    e.step(p.now, [&] { e.read(2, route_state(kind, 99)); });
    CHECK(e.open.empty());
    p.write(0);
    p.write(1);
    p.settle(2);
    CHECK(p.all_arrived_in_order());
  }
  SECTION("of the nodes") {
    e.step(p.now, [&] { e.read(RouteEnd::kNodes, route_state(Kind::lost, 99)); });
    CHECK(e.confused == std::vector<NodeId>{1});
  }
}
