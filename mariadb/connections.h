// The server's connections to the cluster. A thread makes them, makes them again if another cluster takes the place of
// the first or an exception has broken one (guard.h), and keeps the dictionary current.
#pragma once
#include "server.h"

#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "client/cluster.h"

namespace ndb::mariadb {

class Connections {
 public:
  using Pool = std::vector<std::shared_ptr<client::Cluster>>;

  void start();  // returns when it is connected, or after ndb_wait_connected
  void stop();

  // The first connection also serves definitions and AUTO_INCREMENT blocks. unreachable says why there is none.
  Result<std::shared_ptr<client::Cluster>> get(std::uint64_t session = 0) const;
  Pool all() const;
  std::uint64_t generation() const { return generation_; }  // changes with the pool
  // False while the cluster is not connected, or does not answer. trouble() then says why.
  bool in_contact() const { return in_contact_; }
  std::string trouble() const;

 private:
  void run();
  void keep_contact();
  void connect();
  bool replace_broken();
  void note_contact(const std::string& trouble);
  bool pause(Time time);  // false: the server stops

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  Pool pool_;
  std::string trouble_ = "the server has not connected yet";
  bool stopping_ = false;
  decltype(meta::Catalog::cluster_id) cluster_id_{};  // of the pool; only the thread uses it
  std::atomic<bool> in_contact_{false};
  std::atomic<std::uint64_t> generation_{0};
  std::atomic<std::size_t> size_{0};
  std::thread thread_;
};

Connections& connections();

}  // namespace ndb::mariadb
