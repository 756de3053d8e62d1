#include "blocking_thread.h"

#include <stdexcept>

#include "client/host.h"

namespace ndb::simtest {
namespace {

constexpr std::size_t kThreadStackBytes = std::size_t{1} << 20;
BlockingThread* entering_thread = nullptr;  // makecontext passes no pointer

}  // namespace

class BlockingThread::Process final : public env::Machine {
 public:
  explicit Process(BlockingThread& thread) : thread_(thread) {}

  void step(Time now, const env::Event& e, env::Outbox& out) override {
    if (e.kind == env::EventKind::start) thread_.begin_life();
    if (!thread_.run_.world.paused(thread_.owner_)) thread_.resume();
    if (thread_.client_ != nullptr) thread_.client_->step(now, e, out);
    out.wake_at(now + thread_.poll_);
  }

 private:
  BlockingThread& thread_;
};

class BlockingThread::Host final : public client::Host {
 public:
  Host(BlockingThread& thread, env::Machine& client) : thread_(thread) { thread.client_ = &client; }
  ~Host() override { thread_.client_ = nullptr; }
  Time now() override { return thread_.run_.world.local_time(thread_.process_) / thread_.slowness_; }
  void pump(Time) override { thread_.yield(); }
  void kick() override {}
  void post(std::function<void()> f) override { f(); }

 private:
  BlockingThread& thread_;
};

BlockingThread::BlockingThread(ClusterRun& run, sim::ProcessId owner, std::function<void()> body)
    : run_(run), owner_(owner), body_(std::move(body)), stack_(kThreadStackBytes) {
  const std::string name = fmt::format("thread{}", run.world.processes());
  const auto make = [this](const sim::StartInfo&) { return std::make_unique<Process>(*this); };
  process_ = run.world.add({.name = name, .host = name, .make = make});
}

void BlockingThread::start() {
  is_killed_ = false;
  run_.world.after(0, [this] { run_.world.start(process_); });
}

void BlockingThread::kill() {
  unwind();
  run_.world.after(0, [this] { run_.world.kill(process_, false); });
}

std::shared_ptr<client::Cluster> BlockingThread::connect() {
  client::ClientOptions options;
  options.session = options.seed = run_.prng.next() | 1;
  options.slots = 64;
  options.deadline = kClientLimit;
  options.management.push_back({"m1", 1186});
  const auto make_host = [this](env::Machine& client) {
    dynamic_cast<client::ClientMachine&>(client).heartbeats().enable();
    return std::make_unique<Host>(*this, client);
  };
  const auto cluster = client::Cluster::connect(options, make_host, 3600 * kSecond);
  if (!cluster) throw std::runtime_error(cluster.failure().sentence());
  return *cluster;
}

void BlockingThread::yield() {
  if (!is_killed_) swapcontext(&inside_, &outside_);
  if (is_killed_) throw std::runtime_error("the thread is killed");
}

void BlockingThread::enter() {
  BlockingThread& thread = *entering_thread;
  try {
    thread.body_();
  } catch (const std::exception& fault) {
    if (!thread.is_killed_) thread.run_.world.fail(fault.what());
  }
  thread.is_alive_ = false;
}

void BlockingThread::begin_life() {
  NDB_CHECK(!is_alive_);
  getcontext(&inside_);
  inside_.uc_stack.ss_sp = stack_.data();
  inside_.uc_stack.ss_size = stack_.size();
  inside_.uc_link = &outside_;
  makecontext(&inside_, enter, 0);
  is_alive_ = !is_killed_;
  entering_thread = this;
  resume();
}

void BlockingThread::resume() {
  if (is_alive_) swapcontext(&outside_, &inside_);
}

void BlockingThread::unwind() {
  is_killed_ = true;
  resume();
}

}  // namespace ndb::simtest
