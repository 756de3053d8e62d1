// Counts the node's stalls, has it remember the management servers, and reports both (wire/node_health.h).
#pragma once
#include <deque>

#include "node/context.h"
#include "wire/node_health.h"

namespace ndb::node {

class ServerDesk;

class Health {
 public:
  explicit Health(Context& context) : context_(context) {}

  // Ahead of each heartbeat, which a management server awaits before it answers for the cluster.
  void tick(const ServerDesk& desk) {
    if (context_.now >= due_) [[unlikely]]
      step(desk);
  }

 private:
  struct Stall {
    Time ended = 0, lasted = 0;
  };
  void step(const ServerDesk& desk);
  void count_stalls();
  void remember_servers();
  void report(const ServerDesk& desk, bool repeats);

  Context& context_;
  Time due_ = 0, next_second_ = 0;
  Time served_at_ = kNever;  // the last step, if the node was in sync then
  std::deque<Stall> stalls_;
  std::uint64_t generation_ = 0;  // of the remembered servers
  std::string stranded_;
  wire::NodeHealth told_;
  std::vector<env::LinkId> told_links_;
};

}  // namespace ndb::node
