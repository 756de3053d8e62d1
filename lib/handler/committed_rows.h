// Reads without locks: the rows as they are committed now, or those of a snapshot. Cheap to copy. A copy keeps its
// snapshot open, so a scan that outlives its transaction still ends at the moment at which it began.
#pragma once
#include <memory>

#include "client/reads/lookups.h"
#include "client/side_table.h"
#include "client/reads/snapshot.h"

namespace ndb::handler {

// Shows the images of the rows that a statement will probably read next, until `each` returns false.
using EachImage = std::function<bool(Bytes image)>;
using NextImages = std::function<void(const EachImage& each)>;

class CommittedRows {
 public:
  CommittedRows() = default;  // REQUIRES: another one is assigned before it is used
  CommittedRows(client::Cluster& cluster, std::shared_ptr<client::Snapshot> snapshot)
      : cluster_(&cluster), snapshot_(std::move(snapshot)) {}

  Result<bool> read(const client::Table& t, Bytes key, std::string* image) const {
    return snapshot_ ? snapshot_->read_key(t, key, image) : cluster_->read(t, key, image);
  }
  void expect(const client::Table& t, Bytes key) const {  // for a later read()
    if (snapshot_) snapshot_->expect(t, key);
  }
  Result<bool> read_unique(const client::Table& t, std::size_t index, client::Values values, std::string* image) const {
    return snapshot_ ? snapshot_->read_unique(t, index, values, image) : cluster_->read_unique(t, index, values, image);
  }
  // An image for each key, empty if there is no such row; in as few round trips as their size allows.
  Result<std::vector<std::string>> read_keys(const client::Table& t, std::span<const std::string> keys) const {
    return snapshot_ ? snapshot_->read_keys(t, keys) : cluster_->read_keys(t, keys);
  }
  Result<std::vector<client::Lookups::Rows>> look_up(const client::Lookups& lookups,
                                                     std::span<const std::string> keys) const {
    return lookups.find(keys, snapshot_.get());
  }
  Result<std::uint64_t> count(const client::Table& t) const {
    return snapshot_ ? snapshot_->count(t) : cluster_->count_fragments(t);
  }
  Result<client::Scan> scan(const client::Table& t, const client::ScanOptions& options = {}) const {
    return snapshot_ ? snapshot_->scan(t, options) : cluster_->scan_fragments(t, options);
  }
  // A TEXT or BLOB value of one of these rows, in pieces.
  Failure read_value(const client::Table& t, const store::Value& value, const std::function<void(Bytes)>& take) const {
    return snapshot_ ? snapshot_->read_value(t, value, take) : client::SideTable(*cluster_, t).read(value, take);
  }

 private:
  client::Cluster* cluster_ = nullptr;
  std::shared_ptr<client::Snapshot> snapshot_;
};

}  // namespace ndb::handler
