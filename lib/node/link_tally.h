// Adds up the use of a machine's links by the nodes at their other ends.
#pragma once
#include "env/machine.h"
#include "wire/activity.h"

namespace ndb::node {

inline wire::PeerLinks& tally_link(env::Outbox& out, env::LinkId link, NodeId node, std::vector<wire::PeerLinks>* all) {
  const auto known = std::ranges::find(*all, node, &wire::PeerLinks::node);
  wire::PeerLinks& links = known != all->end() ? *known : all->emplace_back();
  links.node = node;
  links.total.add(out.slot(link).use);
  links.backlog_bytes = std::max<std::uint64_t>(links.backlog_bytes, out.slot(link).unsent);
  return links;
}

}  // namespace ndb::node
