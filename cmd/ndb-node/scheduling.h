// How the system schedules the thread that serves, for as long as an object of this class lives. Both measures are
// hints: on a system that refuses one, the node goes on without it.
//
//  * The thread asks for short time slices, as its steps are short. A client that it wakes then rarely interrupts it
//    before it has sent the rest of a round's output. Linux obeys this from version 6.12 on.
//  * Data nodes that share a host divide its processors. Otherwise Linux tends to wake each node on the processor of
//    its peer, so that they run in turn while another processor idles. A node that works in few large steps uses all
//    processors meanwhile: tied to its own, it would keep interrupting a client that computes there.
#pragma once
#include <sched.h>

#include <cstddef>
#include <optional>

#include "base/ids.h"

namespace ndb::node_program {

struct HostShare {
  std::size_t place = 0;  // of this node among the data nodes of its host
  std::size_t nodes = 1;
};

class Scheduling {
 public:
  explicit Scheduling(HostShare share);
  ~Scheduling();
  Scheduling(const Scheduling&) = delete;
  Scheduling& operator=(const Scheduling&) = delete;

  void stepped(Time now) {
    steps_++;
    if (now >= counted_since_ + kCountedFor) review(now);
  }

 private:
  static constexpr Time kCountedFor = 20 * kMillisecond;
  void review(Time now);

  std::optional<cpu_set_t> all_processors_;  // if it has a share of them
  cpu_set_t own_processors_{};
  bool keeps_to_own_ = true;
  Time counted_since_ = 0;
  std::uint64_t steps_ = 0, units_before_ = 0;  // of work (base/work.h)
};

}  // namespace ndb::node_program
