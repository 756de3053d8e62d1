// What the classes of a data node share during a step. Only Node changes it.
#pragma once
#include <memory>

#include "control/plane.h"
#include "node/options.h"
#include "node/workers.h"

namespace ndb::node {

struct Context {
  const NodeOptions& options;
  control::Plane& plane;
  Workers& workers;
  std::shared_ptr<const meta::Catalog> catalog;
  Time now = 0;
  env::Outbox* out = nullptr;
  std::uint32_t incarnation = 0;

  bool admitted() const { return incarnation != 0; }
  const meta::Node* self() const { return catalog->node(options.node); }
  bool in_sync() const {
    const meta::Node* n = self();
    return n != nullptr && admitted() && n->incarnation == incarnation && n->state == meta::NodeState::in_sync;
  }
  // A node in sync that this one has no link to; 0 = none. Serving beside it would hold up transactions (PeerWatch).
  NodeId out_of_reach() const {
    for (const auto& [id, n] : catalog->nodes) {
      const bool serves = n.state == meta::NodeState::in_sync && n.group != kNoGroup && id != options.node;
      if (serves && plane.peers().link_of(id) == 0 && holds_fragments(*catalog, n.group)) return id;
    }
    return 0;
  }
  // The catalog version that all workers have reached, and the oldest view of an open transaction.
  Version version() const { return lowest(&Status::version, catalog->version); }
  View oldest_open() const { return lowest(&Status::oldest_open, catalog->view); }

 private:
  std::uint64_t lowest(std::uint64_t Status::*member, std::uint64_t value) const {
    if (!admitted()) return value;
    for (const WorkerProxy& w : workers) value = std::min(value, w.status.*member);
    return value;
  }
};

}  // namespace ndb::node
