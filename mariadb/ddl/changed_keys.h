// The keys of a table's rows that any client changes, by cascades too. They come from the change feed. A thread with a
// connection of its own reads that throughout, because a copy overwrites the redo logs while its session is busy.
#pragma once
#include "server.h"

#include <condition_variable>
#include <mutex>
#include <thread>
#include <unordered_map>

#include "client/cluster.h"

namespace ndb::mariadb {

// What an online copy may spend on each of its sets of keys, and what one entry of such a set takes beside its bytes.
std::uint64_t key_set_bytes_max();
inline constexpr std::uint64_t kKeyEntryBytes = 112;
Failure too_many_keys();

class ChangedKeys {
 public:
  using Keys = std::unordered_map<std::string, std::string>;  // by their identities

  ChangedKeys(client::Table table, Epoch after);
  ChangedKeys(const ChangedKeys&) = delete;
  ChangedKeys& operator=(const ChangedKeys&) = delete;

  // Returns when this epoch is durable, and its keys are known. no_feed, no_read_right: they never will be.
  Failure await(Epoch epoch, const std::function<bool()>& interrupted);
  // All keys that are known. Those with a change after `epoch` also come again.
  Keys take(Epoch epoch);
  std::size_t size() const;  // it lacks the newest changes

 private:
  struct Entry {
    std::string key;
    Epoch epoch = 0;  // of its last change
  };

  Failure follow(const std::stop_token& stop, Epoch after);
  Failure note(const feed::Batch& batch);

  const client::Table table_;
  const std::uint64_t bytes_max_ = key_set_bytes_max();
  mutable std::mutex mutex_;
  std::condition_variable advanced_;
  std::unordered_map<std::string, Entry> entries_;
  std::uint64_t bytes_ = 0;  // of the entries since the last take()
  Epoch reached_ = 0;
  bool is_awaited_ = false;  // the thread has yet to ask for a durable epoch
  Failure failure_;
  std::jthread thread_;
};

}  // namespace ndb::mariadb
