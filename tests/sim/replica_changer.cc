#include "replica_changer.h"

#include <string>
#include <utility>
#include <vector>

#include "meta/members.h"
#include "workload.h"

namespace ndb::simtest {

namespace {
sim::Order member_order(const char* command, GroupId group, NodeId node) {
  sim::Order o;
  o.command = command;
  o.keys = {{"group", std::to_string(group)}, {"node", std::to_string(node)}};
  return o;
}
}  // namespace

ReplicaChanger::ReplicaChanger(sim::World& world, sim::Cluster& cluster)
    : world_(world),
      cluster_(cluster),
      prng_(world.seed() ^ 0x6368616e676572U),
      pause_ms_(prng_.chance(0.3) ? 60 : 600) {}

bool ReplicaChanger::drawn_for(std::uint64_t seed) {
  return draws_replica_changes && Prng(seed ^ 0x7265706c696361U).chance(0.5);
}

void ReplicaChanger::later() {
  world_.after(static_cast<Time>(prng_.between(1, pause_ms_)) * kMillisecond, [this] { give_order(); });
}

void ReplicaChanger::give_order() {
  if (stopped_) return;
  std::optional<sim::Order> order = draw(*cluster_.newest());
  if (!order) return later();
  std::string text = order->command;
  for (const auto& [key, value] : order->keys) text += " " + value;
  world_.remark("order: " + text);
  busy_ = true;
  order->done = [this, text](const text::Answer& answer) {
    world_.remark("answer to " + text + ": " + answer.value("result"));
    changes_ += answer.value("changed") == "1" ? 1 : 0;
    busy_ = false;
    later();
  };
  cluster_.op().order(std::move(*order));
}

std::optional<sim::Order> ReplicaChanger::draw(const meta::Catalog& c) {
  if (c.groups.empty()) return std::nullopt;
  if (prng_.chance(0.1)) return new_goal(c);
  const meta::Group& g = std::next(c.groups.begin(), static_cast<std::ptrdiff_t>(prng_.below(c.groups.size())))->second;
  std::vector<NodeId> candidates;  // adding a leaving member undoes its removal
  for (const auto& [id, n] : c.nodes) {
    const bool leaves = g.passage(id) == meta::Passage::leaving;
    if (n.type == meta::NodeType::data && (n.group == kNoGroup || (leaves && prng_.chance(0.3))))
      candidates.push_back(id);
  }
  if (!candidates.empty() && prng_.chance(g.members.size() == 1 ? 0.9 : 0.55))
    return member_order("ndb add member", g.id, candidates[prng_.below(candidates.size())]);
  return member_order("ndb remove member", g.id, g.members[prng_.below(g.members.size())]);
}

sim::Order ReplicaChanger::new_goal(const meta::Catalog& c) {
  // Without disks, a new group of one would lose its rows with a node that the nemesis has already chosen.
  const std::uint64_t least = cluster_.settings().diskless && cluster_.settings().replicas > 1 ? 2 : 1;
  const std::string name = "NoOfReplicas=";
  sim::Order o;
  o.command = "ndb apply config";
  o.bulk = c.config()->text;
  o.bulk.replace(o.bulk.find(name) + name.size(), 1, std::to_string(prng_.between(least, limits::kReplicasMax)));
  return o;
}

}  // namespace ndb::simtest
