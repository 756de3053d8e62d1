// The rows for many values of a key or an index, in a few round trips. It reads committed rows, and takes no locks.
//
//   Lookups orders(*cluster, t, {.way = Access::ordered, .index = 0});
//   for (const Value& customer : customers) orders.encode({&customer, 1}, &keys.emplace_back());
//   auto found = orders.find(keys);
//
// It is a shortcut that may leave a key unanswered: the key has too many rows, another client is changing its row, or
// the cluster is in a failover or between two phases of a reorganisation. The owner then reads that key in the ordinary
// way, which waits, repeats and reports errors. An answer is always whole: it has the rows that such a read would have
// returned, those of each fragment as of one moment.
#pragma once
#include <optional>

#include "client/cluster.h"
#include "client/constraints/directory.h"

namespace ndb::client {

struct Access {
  enum Way : std::uint8_t { primary, unique, ordered };
  Way way = primary;
  std::size_t index = 0;  // in meta::Table::unique or ::ordered
  // As in ScanOptions. Only an ordered index uses them; a key returns its whole row.
  std::string filter{};
  std::vector<std::uint16_t> columns{};
  bool uses_directory = true;
};

class Lookups {
 public:
  using Rows = std::optional<std::string>;  // each u32 bytes and image, in no order; nothing = unanswered

  // The cluster has to outlive it.
  Lookups(Cluster& cluster, Table table, Access access)
      : cluster_(&cluster), table_(std::move(table)), access_(std::move(access)) {}
  const Access& access() const { return access_; }

  // Values for all columns of a key, or for the first ones of an ordered index. False: no row has them.
  bool encode(Values values, std::string* key) const;
  Result<std::vector<Rows>> find(std::span<const std::string> keys, Snapshot* snapshot = nullptr) const;

 private:
  Result<std::vector<std::string>> read(const Table& t, std::span<const std::string> keys, Snapshot* snapshot) const;
  Result<std::vector<Rows>> by_unique_index(std::span<const std::string> keys, Snapshot* snapshot) const;
  Result<std::vector<Rows>> by_ordered_index(std::span<const std::string> keys, const Snapshot* snapshot) const;
  using Homes = std::vector<std::optional<Buckets>>;  // by key; empty, or nothing: its rows may be anywhere
  Result<Homes> locate(std::span<const std::string> keys, const Snapshot* snapshot) const;

  Cluster* cluster_;
  Table table_;
  Access access_;
};

}  // namespace ndb::client
