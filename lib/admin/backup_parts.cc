#include "admin/backup_parts.h"

#include <utility>

#include "base/text.h"
#include "client/links/calls.h"

namespace ndb::admin {
namespace {

Failure open_part_anywhere(const meta::Catalog& catalog, RemotePart* part) {
  const NodeId id = part->part().node;
  const meta::Node* writer = catalog.node(id);
  const bool has_left = writer == nullptr || writer->disabled || writer->type != meta::NodeType::data;
  const bool runs = !has_left && writer->state != meta::NodeState::down;
  std::vector<NodeId> nodes = nodes_with_backups(catalog);
  std::erase(nodes, id);
  if (runs) nodes.insert(nodes.begin(), id);
  Failure failure = part->open_at_any(std::move(nodes));
  if (!failure || runs) return failure;
  if (!has_left) return {Error::not_ready, fmt::format("cannot read {}: node {} is down", part->name(), id)};
  return {Error::no_such_node,
          fmt::format("node {} wrote a part of backup {} and has left the cluster", id, part->part().backup)};
}

}  // namespace

std::vector<NodeId> nodes_with_backups(const meta::Catalog& catalog) {
  std::vector<NodeId> nodes;
  for (const auto& [id, node] : catalog.nodes) {
    if (node.type == meta::NodeType::data && node.state == meta::NodeState::in_sync) nodes.push_back(id);
  }
  return nodes;
}

WorkerId worker_for(const meta::Catalog& catalog, NodeId node, const feed::PartName& part) {
  const meta::Node* holder = catalog.node(node);
  if (holder == nullptr || holder->workers == 0) return 0;
  return static_cast<WorkerId>(part.worker % holder->workers);
}

Result<std::string> RemotePart::fetch(std::uint64_t offset) {
  Writer w;
  w.u64(offset);
  w.u32(limits::kFileReadBytes);
  w.u64(name_.backup);
  w.u8(name_.worker);
  if (node_ != name_.node) w.u16(name_.node);
  const WorkerId worker = worker_for(*cluster_.catalog(), node_, name_);
  const auto answer =
      cluster_.call({node_, worker, wire::Type::backup_read, std::string(w.view()), limits::kClientDeadline});
  if (!answer)
    return {answer.error(), fmt::format("cannot read {} from node {}: {}", name(), node_, answer.failure().sentence())};
  Reader r(*answer);
  size_ = r.u64();
  if (r.left() == 0) return {Error::bad_message, name() + " is cut off"};
  return std::string(r.raw(r.left()));
}

Result<Bytes> RemotePart::read(std::uint64_t offset, std::size_t n) {
  window_.erase(0, offset < window_at_ ? SIZE_MAX : offset - window_at_);
  window_at_ = offset;
  while (window_.size() < n) {
    const auto more = fetch(offset + window_.size());
    if (!more) return more.failure();
    window_ += *more;
  }
  return Bytes(window_).substr(0, n);
}

Failure RemotePart::open(NodeId node) {
  node_ = node;
  window_.clear();
  if (Failure f = fetch(0).failure(); f || node == name_.node) return f;
  const auto found = feed::PartReader(*this).identify();
  if (!found || found->node == name_.node) return found.failure();
  return {Error::bad_message, fmt::format("node {} has another part under the name {}", node, name())};
}

Failure RemotePart::open_at_any(std::vector<NodeId> nodes) {
  Failure first_failure;
  NodeId first_with_file = 0;
  for (auto node = nodes.begin(); node != nodes.end(); ++node) {
    if (Failure failure = open(*node)) {
      if (!first_failure) first_failure = std::move(failure);
      continue;
    }
    if (feed::PartReader(*this).written_ms()) {
      damaged_at_ = first_with_file;
      untried_.assign(node + 1, nodes.end());
      return {};
    }
    if (first_with_file == 0) first_with_file = *node;
  }
  if (first_with_file != 0) return open(first_with_file);  // its reader says what is wrong with it
  return first_failure ? first_failure : Failure{Error::not_ready, "no data node is in sync"};
}

bool RemotePart::has_copy() {
  const auto holds_it = [&](NodeId node) {
    RemotePart copy(cluster_, name_);
    return !copy.open(node) && copy.size() == size_;
  };
  untried_.erase(untried_.begin(), std::ranges::find_if(untried_, holds_it));
  return !untried_.empty();
}

bool RemotePart::turn_to_copy() {
  if (!has_copy()) return false;
  damaged_at_ = std::exchange(node_, untried_.front());
  untried_.erase(untried_.begin());
  window_.clear();
  return true;
}

Failure find_parts(client::Cluster& cluster, const BackupRow& backup, RemoteParts* parts, NodeId only_at) {
  const auto catalog = cluster.catalog();
  std::vector<NodeId> writers = backup.nodes;
  std::uint64_t found = 0;
  Failure missing;
  parts->clear();
  for (WorkerId w = 0; w < limits::kWorkersMax && found < backup.bytes; w++) {
    for (const NodeId id : std::exchange(writers, {})) {
      RemotePart part(cluster, {backup.id, 0, id, w});
      if (Failure f = only_at != 0 ? part.open(only_at) : open_part_anywhere(*catalog, &part)) {
        if (w == 0) return f;
        if (const meta::Node* node = catalog->node(id); node != nullptr && w < node->workers && !missing) missing = f;
        continue;
      }
      found += part.size();
      parts->push_back(std::move(part));
      writers.push_back(id);
    }
  }
  if (found == backup.bytes) return {};
  if (missing) return missing;
  return {Error::verify_failed,
          fmt::format("the parts of backup {} have {} bytes instead of {}: one is missing or damaged", backup.id, found,
                      backup.bytes)};
}

}  // namespace ndb::admin
