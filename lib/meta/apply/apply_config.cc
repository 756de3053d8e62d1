// Configuration changes: what the log itself must guarantee. The proposer checks whether values are in range.
#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "meta/numbering.h"
#include "meta/old_levels.h"

namespace ndb::meta::rules {
namespace {

Failure illegal(std::string text) { return {Error::illegal_change, std::move(text)}; }

Failure check_image(const StoredConfig& image) {
  if (image.replicas < 1 || image.replicas > limits::kReplicasMax) {
    return illegal(fmt::format("NoOfReplicas is {}; it takes 1 to {}", image.replicas, limits::kReplicasMax));
  }
  NodeId last = 0;
  for (const ConfigNode& n : image.nodes) {
    if (n.id == 0 || n.id > limits::kNodeIdMax) return illegal(fmt::format("node id {} is out of range", n.id));
    if (n.id == last) return illegal(fmt::format("node {} is there twice", n.id));
    if (n.id < last) return illegal("the nodes are not in the order of their ids");
    if (n.type == NodeType::data && n.id > limits::kDataNodeIdMax) {
      return illegal(fmt::format("data node {}: the ids of data nodes end at {}", n.id, limits::kDataNodeIdMax));
    }
    if (n.has_group_wish && n.wished_group != kNoGroup && n.wished_group >= limits::kGroupsMax) {
      return illegal(fmt::format("node {}: NodeGroup={} is neither 0 to {} nor {}", n.id, n.wished_group,
                                 limits::kGroupsMax - 1, kNoGroup));
    }
    last = n.id;
  }
  return {};
}

const ConfigNode* find(const StoredConfig& image, NodeId id) {
  for (const ConfigNode& n : image.nodes) {
    if (n.id == id) return &n;
  }
  return nullptr;
}

Failure check_gone(const Catalog& c, const Node& n) {
  if (n.state != NodeState::down) {
    return illegal(
        fmt::format("node {} is missing in the new configuration but is {}; stop it first", n.id, name_of(n.state)));
  }
  if (n.group != kNoGroup && c.feature_level >= kLevelWithMemberChanges && c.group(n.group)->members.size() > 1) {
    return illegal(fmt::format(
        "node {0} is missing in the new configuration but belongs to node group {1}; use 'ndb-nodegroup remove {1} "
        "--node={0}' first, or drop the group",
        n.id, n.group));
  }
  if (n.group != kNoGroup) {
    return illegal(
        fmt::format("node {} is missing in the new configuration but belongs to node group {}{}", n.id, n.group,
                    holds_fragments(c, n.group) ? ", which holds data; move the tables off the group and drop it first"
                                                : "; drop the group first"));
  }
  if (c.single_user == n.id) {
    return illegal(fmt::format(
        "node {} is missing in the new configuration but is the single user; leave single user mode first", n.id));
  }
  return {};
}

Failure check_against(const Catalog& c, const StoredConfig& image) {
  if (image.name != c.name) {
    return illegal(fmt::format(
        "the name of the cluster may not change: it is \"{}\", the new configuration says \"{}\"", c.name, image.name));
  }
  if (c.started && image.replicas != c.replicas && c.feature_level < kLevelWithMemberChanges) {
    return illegal(
        fmt::format("NoOfReplicas may not change once the cluster has started: it is {}, the new configuration says {}",
                    c.replicas, image.replicas));
  }
  for (const auto& [id, n] : c.nodes) {
    const ConfigNode* next = find(image, id);
    if (next == nullptr) {
      if (auto f = check_gone(c, n)) return f;
      continue;
    }
    if (next->type != n.type) {
      if (c.feature_level >= kLevelWithChosenIds && !check_gone(c, n)) continue;
      return illegal(fmt::format("node {} may not change from {} node to {} node; take a new node id", id,
                                 name_of(n.type), name_of(next->type)));
    }
    const ConfigNode* old = find(*c.config(), id);
    if (c.feature_level >= kLevelWithStrictJobs && old != nullptr && old->disabled) continue;  // see take_over()
    if (next->disabled && !n.disabled && n.state != NodeState::down) {
      return illegal(fmt::format("node {} is {} and cannot be disabled; stop it first", id, name_of(n.state)));
    }
    if (next->disabled && c.single_user == id) {
      return illegal(
          fmt::format("node {} is the single user and cannot be disabled; leave single user mode first", id));
    }
  }
  return {};
}

// Takes over the nodes of the new configuration. A node changed by `SetNodeEnabled` stays so until the configuration
// itself changes that setting.
void take_over(Catalog& c, const StoredConfig& image, const StoredConfig* before) {
  std::erase_if(c.nodes, [&](const auto& entry) {
    const ConfigNode* next = find(image, entry.first);
    return next == nullptr || next->type != entry.second.type;
  });
  for (const ConfigNode& from : image.nodes) {
    const bool known = c.nodes.contains(from.id);
    Node& n = c.nodes[from.id];
    const ConfigNode* old = before == nullptr ? nullptr : find(*before, from.id);
    n.id = from.id;
    n.type = from.type;
    if (n.host != from.host) n.outages.clear();
    n.host = from.host;
    if (!known || old == nullptr || old->disabled != from.disabled) n.disabled = from.disabled;
    n.no_group_wish = from.has_group_wish && from.wished_group == kNoGroup;
    n.wished_group = from.has_group_wish ? from.wished_group : kNoGroup;
  }
}

}  // namespace

CommandResult run(Change& change, const ChangeConfig& x) {
  Catalog& c = change.c;
  if (x.expect_generation != c.generation) {
    return refuse(Error::generation_moved, fmt::format("the configuration is at generation {}, the change was made "
                                                       "from generation {}; look at the difference and repeat",
                                                       c.generation, x.expect_generation));
  }
  if (x.generation.image == nullptr) return refuse(Error::illegal_change, "the change carries no configuration");
  const StoredConfig& image = *x.generation.image;
  if (auto f = check_image(image)) return refuse(std::move(f));
  const StoredConfig* before = c.config();
  if (c.generation == 0) {
    if (x.cluster_id == 0) return refuse(Error::illegal_change, "the first configuration needs a cluster id");
  } else {
    if (auto f = check_against(c, image)) return refuse(std::move(f));
    if (before != nullptr && *before == image) {
      return nothing_to_do(fmt::format("generation {} is the same configuration", c.generation), {c.generation});
    }
  }
  if (c.generation == 0) {
    c.cluster_id = x.cluster_id;
    c.feature_level = x.feature_level;
    c.name = image.name;
  }
  if (!c.started) c.replicas = image.replicas;
  const std::shared_ptr<const StoredConfig> old = before == nullptr ? nullptr : c.generation_of(c.generation)->image;
  take_over(c, image, old.get());
  const Numbering numbering = numbering_of(c);
  Generation g = x.generation;
  g.number = ++c.generation;
  c.generations.put(static_cast<std::uint32_t>(g.number), std::make_shared<const Generation>(std::move(g)));
  while (c.generations.size() > limits::kGenerationsKept) c.generations.erase((*c.generations.begin()).first);
  if (c.feature_level >= kLevelWithNumberingSteps && numbering_of(c) != numbering) change.view();  // clients look
  change.changed();
  return done({c.generation});
}

}  // namespace ndb::meta::rules
