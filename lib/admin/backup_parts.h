// Reads the parts of a backup from the data nodes: from those that wrote them, or from others that have a copy or see
// the same directory.
#pragma once
#include <deque>

#include "admin/backup_list.h"
#include "client/cluster.h"
#include "feed/part.h"
#include "meta/catalog.h"

namespace ndb::admin {

class RemotePart final : public feed::PartSource {
 public:
  RemotePart(client::Cluster& cluster, const feed::PartName& name) : cluster_(cluster), name_(name) {}
  Failure open(NodeId node);  // the one that is asked for it from now on
  // At the first of them that has it, preferably whole. The failure is that of the first.
  Failure open_at_any(std::vector<NodeId> nodes);

  const feed::PartName& part() const { return name_; }
  NodeId node() const { return node_; }
  NodeId damaged_at() const { return damaged_at_; }  // a node that it has turned away from; 0 = none
  std::string path() const { return feed::directory_of(name_.backup) + "/" + feed::file_of(name_); }
  std::string name() const override { return "'" + path() + "'"; }
  std::uint64_t size() const override { return size_; }
  Result<Bytes> read(std::uint64_t offset, std::size_t n) override;
  bool turn_to_copy() override;
  bool has_copy();  // that it could turn to

 private:
  Result<std::string> fetch(std::uint64_t offset);

  client::Cluster& cluster_;
  const feed::PartName name_;
  NodeId node_ = 0, damaged_at_ = 0;
  std::vector<NodeId> untried_;
  std::uint64_t size_ = 0, window_at_ = 0;
  std::string window_;
};

using RemoteParts = std::deque<RemotePart>;

std::vector<NodeId> nodes_with_backups(const meta::Catalog& catalog);  // the data nodes that are in sync
WorkerId worker_for(const meta::Catalog& catalog, NodeId node, const feed::PartName& part);  // that has its file
// The writers may have had other numbers of workers then, so it looks for parts until they have the backup's size.
// `only_at`: the one node that is asked; 0 = any.
Failure find_parts(client::Cluster& cluster, const BackupRow& backup, RemoteParts* parts, NodeId only_at = 0);

}  // namespace ndb::admin
