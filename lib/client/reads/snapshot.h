// A read-only transaction that sees one moment of the whole cluster, in all tables.
//
//   auto snapshot = cluster->snapshot();
//   auto scan = snapshot->scan(accounts);     // the sum is right, whatever money moves meanwhile
//
// It contains every transaction that was acknowledged before snapshot() was called, and each other one whole or not at
// all. It takes no locks, and no writer waits for it. Data nodes keep the old version of each row that changes while it
// is open, so close it when it has served.
//
// A call never answers from another moment. When the moment is gone, it fails with a temporary error, and the work has
// to begin again in a new snapshot:
//
//   snapshot_too_old         the old versions have outgrown the free DataMemory
//   snapshot_interrupted     all members of a node group have restarted, or this client had no contact for 10 s
//   snapshot_table_changed   the table or index is newer, or was dropped, truncated or rebuilt
//
// One thread at a time may use a Snapshot. It has to outlive its scans.
#pragma once
#include <functional>
#include <memory>
#include <span>
#include <string>

#include "client/cluster.h"

namespace ndb::client {

class Snapshots;

class Snapshot {
 public:
  Snapshot() = default;  // a closed one
  Snapshot(Snapshot&& other) noexcept { *this = std::move(other); }
  Snapshot& operator=(Snapshot&& other) noexcept;
  ~Snapshot() { close(); }

  // One row: true and its image, or false: there was no such row.
  Result<bool> read(const Table& t, Values key, std::string* image);
  Result<bool> read_key(const Table& t, Bytes key, std::string* image);  // `key`: encoded
  // By the values of a unique index, in its order; none of them null.
  Result<bool> read_unique(const Table& t, std::size_t index, Values values, std::string* image);
  // Many rows, from all nodes at once: an image for each encoded key, empty if there was no such row.
  Result<std::vector<std::string>> read_keys(const Table& t, std::span<const std::string> keys);
  // Says that a later read_key() will probably ask for this row. It is then fetched along with the next other key.
  void expect(const Table& t, Bytes key);
  Result<Scan> scan(const Table& t, ScanOptions options = {});
  Result<std::uint64_t> count(const Table& t, std::string filter = {});
  // A TEXT or BLOB value of one of its rows, in pieces (side_table.h).
  Failure read_value(const Table& t, const Value& value, const std::function<void(Bytes piece)>& take);

  Failure fix();  // chooses the moment of one from Cluster::snapshot_on_demand(), as its first read would
  // It holds the transactions up to this epoch: a feed that begins after it delivers exactly the others.
  Epoch epoch() const { return epoch_; }  // 0: it is not fixed yet
  bool open() const { return core_ != nullptr; }
  void close();  // later calls fail with txn_aborted

 private:
  friend class Cluster;
  friend class Lookups;
  // Returns read(). The first one does not wait until the moment is certain, and is repeated if it turns out another.
  template <class Read>
  auto read_early(const Read& read) -> decltype(read()) {
    if (Failure f = await_moment(true)) return f;
    for (;;) {
      const std::uint64_t number = number_;
      auto result = read();
      if (Failure f = await_moment(true)) return f;
      if (number == number_) return result;
    }
  }
  Failure await_moment(bool takes_proposal);  // or, with that, a proposal that is new
  struct Expected {
    TableId table = 0;
    SnapshotKey key;
    ReadId read = 0;           // 0: it has not been asked for
    std::uint64_t number = 0;  // of the moment of that read
  };
  Result<std::vector<std::string>> read_once(const Table& t, std::span<const std::string> keys);
  ReadId begin_read(Snapshots& all, TableId table, std::vector<SnapshotKey> keys);

  std::shared_ptr<detail::Core> core_;
  std::vector<Expected> expected_;
  SnapshotId id_ = 0;
  std::uint64_t number_ = 0;
  Epoch epoch_ = 0;
};

}  // namespace ndb::client
