// This server as a member of the cluster (lib/servers/README.md). One thread runs its agent over a connection of its
// own, so no statement can delay a renewal.
#pragma once
#include "client/host.h"
#include "server.h"

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "client/cluster.h"
#include "servers/agent.h"

namespace ndb::mariadb {

class Membership {
 public:
  void start();  // if the cluster answers, it returns when the server has its number
  void stop();   // gives the lease back

  void note_catalog();  // the dictionary has a new one

  // False before the first contact, and in a server that runs with --bootstrap.
  bool is_active() const { return is_active_; }
  meta::LeaseId lease() const { return lease_; }
  std::uint16_t number() const { return number_; }
  // No change has returned that this server does not know of. It is always true unless is_active().
  bool is_current() const;
  Failure await_current(THD* thd);  // at most ten seconds for each statement
  Failure await_duty(THD* thd);     // until it has carried out the rounds that it has heard of
  NodeId unreachable_node() const { return unreachable_node_; }
  bool ends_waits_of(const THD& thd) const;      // the server is cut off from a data node, or long without a lease
  std::string trouble() const;                   // why it cannot serve the cluster's tables; empty: it can
  void note_object_trouble(std::string clause);  // "lacks .."; empty = none. It reaches `ndb-mgm why`

  // An agent is replaced with its cluster, and after a fault. Its claims are then lost.
  using AgentPointer = std::shared_ptr<servers::Agent>;
  AgentPointer agent() const;  // null: there is none
  // Only these two may use an agent.
  void change(const std::function<void()>& work);
  bool wait(Time most, const std::function<bool()>& condition);

 private:
  class Machine;
  void run();
  void serve();
  void show_state();  // REQUIRES: mutex_ is held
  std::string own_trouble() const;

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  AgentPointer agent_;
  client::Host* host_ = nullptr;
  std::string object_trouble_;
  Time stop_at_ = kNever;
  std::atomic<bool> is_started_{false}, is_active_{false}, has_long_lapse_{false};
  std::atomic<meta::LeaseId> lease_{0};
  std::atomic<std::uint16_t> number_{0};
  std::atomic<Time> serves_until_{0}, lapse_{0};
  std::atomic<NodeId> unreachable_node_{0};
  std::thread thread_;
};

Membership& membership();

}  // namespace ndb::mariadb
