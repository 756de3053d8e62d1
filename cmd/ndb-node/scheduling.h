// How the system schedules the thread that serves, for as long as an object of this class lives. Both measures are
// hints: on a system that refuses one, the node goes on without it.
//
//  * The thread asks for short time slices, as its steps are short. A client that it wakes then rarely interrupts it
//    before it has sent the rest of a round's output. Linux obeys this from version 6.12 on.
//  * Data nodes that share a host divide its processors. Otherwise Linux tends to wake each node on the processor of
//    its peer, so that they run in turn while another processor idles.
#pragma once
#include <sched.h>

#include <cstddef>
#include <optional>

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

 private:
  std::optional<cpu_set_t> all_processors_;  // if it has given some of them up
};

}  // namespace ndb::node_program
