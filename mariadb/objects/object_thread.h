// The thread that runs the ObjectCache, in a background session.
//
// The cluster tells each member of a change, and the thread pulls it before the member acknowledges. If that fails or
// takes too long, the doubt is recorded instead (standing.h). So statements wait for the thread only if they change
// objects themselves.
#pragma once
#include "server.h"

#include <condition_variable>
#include <list>
#include <thread>

#include "event_runner.h"
#include "objects/cache.h"
#include "objects/pull_queue.h"
#include "standing.h"

namespace ndb::mariadb {

class ObjectThread {
 public:
  using Work = std::function<void(ObjectCache&)>;  // it owns its data, since it may outlast its caller

  void start();        // the work begins when the server is ready
  void begin_early();  // ... or when init_file or a replica needs it
  void stop();

  // After the dictionary has adopted a catalog. It does not block. Without `reads_stores`, only tables have changed.
  std::uint64_t request_pull(bool reads_stores);
  // True: that pull is done, or all that it concerns is refused until it is.
  bool settle(std::uint64_t ticket, Time most);

  // The wait is bounded, and KILL ends it. The work then runs later. REQUIRES: the session has locked no system table.
  Failure run(THD* thd, Work work);
  void post(Work work);
  // As run(), but work that has not begun by then never does.
  template <class T>
  Result<T> ask(THD* thd, const std::function<Result<T>(ObjectCache&)>& work) {
    const auto answer = std::make_shared<Result<T>>(Failure{Error::os_failed, "the engine has had a fault"});
    const auto is_taken = std::make_shared<std::atomic<bool>>(false);
    const Failure failure = run(thd, [=](ObjectCache& cache) {
      if (!is_taken->exchange(true)) *answer = work(cache);
    });
    if (!failure) return *answer;
    if (!is_taken->exchange(true)) return failure;
    return Failure{Error::outcome_unknown, "check whether the change has been made: " + failure.sentence()};
  }
  bool may_have_triggers(const meta::Catalog& catalog) const;

 private:
  void serve();
  bool await_server();
  void pull_requested(ObjectCache& cache);
  void tell_of_trouble(const std::string& trouble);
  std::uint64_t enqueue(Work work);  // 0: the thread does not run

  std::mutex mutex_;
  std::condition_variable changed_;
  std::list<Work> queue_;
  std::uint64_t queued_ = 0, worked_ = 0;
  PullQueue pulls_;
  bool is_running_ = false, begins_early_ = false;
  std::atomic<bool> has_triggers_{false};
  Time trouble_since_ = kNever;
  std::string told_trouble_;
  std::thread thread_;
};

ObjectThread& object_thread();

}  // namespace ndb::mariadb
