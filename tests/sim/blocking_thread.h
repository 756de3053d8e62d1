// A thread of a simulated program that uses the blocking API, beside others that do. It has a stack and a connection of
// its own, and runs inside the steps of that connection's process, so the world stays deterministic.
#pragma once
#include <ucontext.h>

#include "client/cluster.h"
#include "cluster_run.h"

namespace ndb::simtest {

class BlockingThread {
 public:
  // It stands still while `owner` does. The body never returns: an exception unwinds it when the thread is killed.
  BlockingThread(ClusterRun& run, sim::ProcessId owner, std::function<void()> body);
  BlockingThread(const BlockingThread&) = delete;
  BlockingThread& operator=(const BlockingThread&) = delete;
  ~BlockingThread() { unwind(); }

  sim::ProcessId process() const { return process_; }
  void start();  // from the beginning of the body
  void kill();
  void poll_every(Time period) { poll_ = period; }
  void slow_clock_down(Time factor) { slowness_ = factor; }  // that of the blocking API only

  // ---- for the body
  std::shared_ptr<client::Cluster> connect();  // once in each life
  void yield();

 private:
  class Process;
  class Host;
  static void enter();
  void begin_life();
  void resume();
  void unwind();

  ClusterRun& run_;
  const sim::ProcessId owner_;
  const std::function<void()> body_;
  sim::ProcessId process_ = 0;
  std::vector<char> stack_;
  ucontext_t inside_{}, outside_{};
  env::Machine* client_ = nullptr;
  Time poll_ = 4 * kMillisecond, slowness_ = 1;
  bool is_alive_ = false, is_killed_ = false;
};

}  // namespace ndb::simtest
