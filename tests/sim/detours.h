// Marks and failing statements, for any workload. On the way to some of an actor's requests, or between such a request
// and its commit, a detour writes the same rows in other ways and undoes all that. The actor's model stays as it is, so
// whatever a detour leaves behind, or takes away, breaks the workload's own laws.
#pragma once
#include <deque>
#include <map>

#include "cluster_run.h"
#include "meta/features.h"

namespace ndb::simtest {

class Detours {
 public:
  // `wanted`: in every second run, some requests get a detour.
  explicit Detours(sim::World& world, bool wanted = true) : world_(world), prng_(world.seed() ^ 0x6d61726b73u) {
    share_ = wanted && prng_.chance(0.5) ? 0.3 : 0;
  }

  // In place of ClientMachine::send().
  void send(client::ClientMachine& m, client::Handle h, std::uint8_t flags) {
    if (share_ == 0) return m.send(h, flags);
    Trip trip{.real = operations_of(m.collected(h)), .flags = flags};
    const auto writes = [](const Operation& o) { return o.head.kind >= wire::Op::insert; };
    if (trip.real.empty() || !std::ranges::all_of(trip.real, writes)) return m.send(h, flags);
    trip.view = m.catalog()->view;
    if (std::exchange(view_, trip.view) != trip.view) earlier_.clear();  // their images may not fit any more
    for (const Operation& o : trip.real) {
      if (o.head.kind != wire::Op::remove) earlier_[{+o.head.table, o.key}].push_back(o);
    }
    if (!prng_.chance(share_)) return m.send(h, flags);
    trip.left = prng_.between(1, 4);
    trip.real_first = (flags & wire::kCommit) != 0 && prng_.chance(0.5);
    Trip& t = trips_[h] = std::move(trip);
    if (t.real_first) return m.send(h, prng_.chance(0.5) ? wire::kWithSteps : 0);
    m.take_back(h, 0);
    go_on(m, h, t);
  }

  // The answer that the actor gets; null: it was one to a detour.
  const client::RequestResult* answered(const client::RequestResult& r, client::ClientMachine& m) {
    const auto found = trips_.find(r.handle);
    if (found == trips_.end()) return &r;
    Trip& t = found->second;
    if (r.state == wire::TxnState::open && t.must_fail && !r.undone) world_.fail("a row was inserted twice");
    if (r.state == wire::TxnState::open && !(r.undone && t.marks.empty())) {
      go_on(m, r.handle, t);
      return nullptr;
    }
    // The actor's own request has failed, or the transaction has. A detour's own errors mean nothing to it.
    ended_ = r;
    ended_.state = wire::TxnState::aborted;
    if (!t.marks.empty()) ended_.error = Error::node_failure;
    trips_.erase(found);
    return &ended_;
  }

  void lost() { trips_.clear(); }

 private:
  struct Operation {
    wire::Operation head;
    std::string key, payload;
  };
  struct Trip {
    std::vector<Operation> real;
    std::uint8_t flags = 0;
    View view = 0;
    bool real_first = false, must_fail = false;
    std::uint64_t left = 0;              // statements
    std::vector<std::uint32_t> marks{};  // one before each statement
  };

  static std::vector<Operation> operations_of(Bytes request) {
    std::vector<Operation> all;
    for (Reader r(request); r.left() > 0;) {
      const auto head = r.get<wire::Operation>();
      all.push_back({head, std::string(r.raw(head.key_bytes)), std::string(r.raw(head.payload_bytes))});
    }
    return all;
  }
  static void add(client::ClientMachine& m, client::Handle h, const Operation& o, wire::Op kind) {
    m.add(h, kind, o.head.table, o.head.hash, o.key, kind == wire::Op::remove ? Bytes() : o.payload, o.head.flags);
  }

  void go_on(client::ClientMachine& m, client::Handle h, Trip& t) {
    if (t.left-- == 0) {
      m.roll_back(h, t.marks.front());
      for (const Operation& o : t.real_first ? std::vector<Operation>() : t.real) add(m, h, o, o.head.kind);
      m.send(h, t.flags);
      trips_.erase(h);
      return;
    }
    if (!t.marks.empty() && prng_.chance(0.3)) {
      t.marks.resize(1 + prng_.below(t.marks.size()));
      m.roll_back(h, t.marks.back());
    }
    t.marks.push_back(m.requests(h));
    t.must_fail = false;
    // The first operation names the transaction's anchor, so it is about the same row as the actor's.
    for (std::size_t i = 0; i < t.real.size(); i++) {
      if (i == 0 || prng_.chance(0.7)) t.must_fail = add_other_write(m, h, t, t.real[i]) || t.must_fail;
    }
    m.send(h, wire::kWithSteps);
  }

  // True: it cannot succeed.
  bool add_other_write(client::ClientMachine& m, client::Handle h, const Trip& t, const Operation& real) {
    constexpr std::size_t kRemembered = 4;
    std::deque<Operation>& known = earlier_[{+real.head.table, real.key}];
    while (known.size() > kRemembered) known.pop_front();
    if (known.empty() || t.view != view_ || prng_.chance(0.25)) return add(m, h, real, wire::Op::remove), false;
    const Operation& other = known[prng_.below(known.size())];
    if (other.head.kind == wire::Op::update) return add(m, h, other, wire::Op::update), false;
    add(m, h, other, wire::Op::write);
    const bool fails = prng_.chance(0.25);
    if (fails) add(m, h, other, wire::Op::insert);
    return fails;
  }

  sim::World& world_;
  Prng prng_;
  double share_ = 0;
  View view_ = 0;
  std::map<std::pair<TableId, std::string>, std::deque<Operation>> earlier_;  // the last writes of each row
  std::map<client::Handle, Trip> trips_;
  client::RequestResult ended_;
};

}  // namespace ndb::simtest
