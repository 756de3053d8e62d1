// The thread that runs the ObjectSharer, in a session of its own that has all privileges and writes no log.
//
// A change of objects ends with a new version of the catalog. A statement that sees a new version waits until the
// thread has looked at the objects, so these follow the lease of the dictionary, and cost no round trip otherwise.
#pragma once
#include "server.h"

#include <condition_variable>
#include <thread>

#include "object_sharer.h"

namespace ndb::mariadb {

class ObjectThread {
 public:
  void start();  // before MariaDB loads its events; the work begins when the server is ready
  void stop();

  void catch_up();  // with the dictionary's catalog
  Result<bool> push(
      const ObjectReport& report);  // true: it has changed the cluster's objects, and all data nodes say so
  bool run(const std::function<void(ObjectSharer&)>& work);  // false: the thread does not run
  std::uint64_t overwritten_accounts() const { return overwritten_accounts_; }

 private:
  void serve();
  void work_in(THD* thd, ObjectSharer& sharer, const std::function<void(ObjectSharer&)>& work, ulong lock_wait_s);
  void pull(ObjectSharer& sharer);

  struct Request {
    const std::function<void(ObjectSharer&)>* work;
    bool is_done = false;
  };
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<Request*> requests_;  // taking them must allocate nothing
  bool is_running_ = false;
  std::atomic<Version> checked_{0};
  std::atomic<bool> is_idle_{false};  // there are no shared objects and no triggers
  std::atomic<std::uint64_t> overwritten_accounts_{0};
  std::string trouble_;
  std::thread thread_;
};

ObjectThread& object_thread();

}  // namespace ndb::mariadb
