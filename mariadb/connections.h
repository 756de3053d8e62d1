// The server's connections to the cluster. A thread makes them, makes them again if another cluster takes the place of
// the first or an exception has broken one (guard.h), and keeps the dictionary current.
//
// A connection has room for a bounded number of transactions, scans and snapshots, so the pool grows with the sessions
// (limits::kSessionsPerClient). A session keeps its connection, which owns its table locks. The pool never shrinks.
#pragma once
#include "client/context.h"
#include "server.h"

#include <array>
#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <thread>
#include <unordered_map>
#include <vector>

#include "client/cluster.h"

namespace ndb::mariadb {

class Connections {
 public:
  using Pool = std::vector<std::shared_ptr<client::Cluster>>;

  void start();  // returns when it is connected, or after ndb_wait_connected
  void stop();

  // The session's connection. The first call chooses the one with the fewest sessions, or adds one. It never waits.
  Result<std::shared_ptr<client::Cluster>> assign(const THD* session);
  void release(const THD* session);
  // The connection that is assigned to the session, or else the first one, which also serves definitions and
  // AUTO_INCREMENT blocks. unreachable says why there is none.
  Result<std::shared_ptr<client::Cluster>> get(const THD* session = nullptr) const;
  Pool all() const;
  std::size_t size() const { return size_; }
  std::map<std::uint64_t, std::uint64_t> transaction_users() const;  // of all, as client::LockWaits::users_of()
  std::uint64_t generation() const { return generation_; }           // changes when a connection is replaced
  // False while the cluster is not connected, or does not answer. trouble() then says why.
  bool in_contact() const { return in_contact_; }
  std::string trouble() const;

 private:
  static constexpr std::size_t kConnectionsMax = 64;  // data nodes remember the outcomes of a bounded number of clients

  std::size_t choose_connection();  // REQUIRES: mutex_ is held, and the pool is not empty
  void run();
  void keep_contact();
  void connect();
  bool replace_broken();
  void note_contact(const std::string& trouble);
  bool pause(Time time);  // false: the server stops

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  Pool pool_;
  std::unordered_map<const THD*, std::size_t> assigned_;   // indexes into pool_
  std::array<std::uint32_t, kConnectionsMax> sessions_{};  // of each connection
  std::string trouble_ = "the server has not connected yet";
  bool stopping_ = false;
  decltype(meta::Catalog::cluster_id) cluster_id_{};  // of the pool; only the thread uses it
  std::atomic<bool> in_contact_{false};
  std::atomic<std::uint64_t> generation_{0};
  std::atomic<std::size_t> size_{0};
  std::thread thread_;
};

Connections& connections();

std::string connectstring_with_node_id();  // and with the management servers that the cluster has gained
// Such a connection starts with the other's catalog, so it needs no management server and does not wait.
client::ClientOptions options_for_clone(const client::Cluster& other);
Result<std::shared_ptr<client::Cluster>> private_connection();  // outside the pool, for a thread of the engine

}  // namespace ndb::mariadb
