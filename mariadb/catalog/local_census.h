// Counts the tables of other engines and the local objects in the shared databases, for `ndb-mgm check`.
#pragma once
#include "server.h"

#include <atomic>
#include <mutex>

#include "base/ids.h"

namespace ndb::mariadb {

class LocalCensus {
 public:
  void outdate() { is_outdated_ = true; }  // a statement or the cluster may have changed tables or databases
  void tend();                             // often, from one thread; it reads the folders if that is due
  std::string notice(const std::string& server) const;  // a sentence; empty: the server has none

 private:
  std::atomic<bool> is_outdated_{true};
  Time next_count_ = 0;
  mutable std::mutex mutex_;
  std::size_t count_ = 0, object_count_ = 0;
  std::string examples_, object_examples_;
};

LocalCensus& local_census();

}  // namespace ndb::mariadb
