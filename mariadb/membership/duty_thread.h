// Carries out the registrar's rounds: it applies the changes of others, and then holds their locks.
#pragma once
#include "server.h"

#include "membership.h"

namespace ndb::mariadb {

class ProxyLocks;

class DutyThread {
 public:
  void start();
  void stop();

 private:
  void run();
  Time carry_out(THD* thd, ProxyLocks& proxies);  // returns how long it may rest
  bool apply(THD* thd);

  Membership::AgentPointer agent_;
  servers::Round duty_;
  std::uint64_t applied_ = 0, applied_objects_ = 0;  // of a duty
  std::optional<std::vector<servers::Blocker>> reported_;
  std::atomic<bool> is_running_{false};
  std::thread thread_;
};

DutyThread& duty_thread();

}  // namespace ndb::mariadb
