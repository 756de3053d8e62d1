#include "client/reads/moment.h"

#include "base/check.h"
#include "wire/snapshot.h"

namespace ndb::client {

// Rows on disk stay with their primaries, so that the replicas' caches hold different ones.
Route Moment::choose_replica(TableId table, FragmentId fragment, Company company) const {
  const meta::Catalog& c = routing->catalog();
  const Route primary = routing->fragment(table, fragment);
  if (is_proposed || !uses_backups || primary.node == 0) return primary;
  if (company == Company::apart && (local.test(primary.node) || local.none())) return primary;
  const meta::Table& definition = *c.table(table);
  if (definition.disk.any()) return primary;
  const std::vector<NodeId>& members = c.group(definition.distribution.groups[fragment])->members;
  constexpr std::uint64_t kSpread = 0x9e3779b97f4a7c15;  // successive snapshots choose different members
  const std::size_t first = (epoch * kSpread >> 32) % members.size();
  NodeId chosen = 0;
  for (std::size_t i = 0; i < members.size(); i++) {
    const NodeId id = members[(first + i) % members.size()];
    if (c.node(id)->state != meta::NodeState::in_sync) continue;
    if (chosen == 0 || (local.test(id) && !local.test(chosen))) chosen = id;
  }
  if (company == Company::apart && !local.test(chosen)) return primary;
  return {chosen, c.worker(*c.node(chosen), fragment), fragment};
}

Route Moment::route(const meta::Catalog& now, TableId table, FragmentId fragment, Company company) const {
  NDB_CHECK(routing->knows(table));
  const meta::Catalog& then = routing->catalog();
  if (now.view == then.view) {
    const Route chosen = choose_replica(table, fragment, company);
    if (first_node == 0) first_node = chosen.node;
    return chosen;
  }
  const auto has_held_it = [&](NodeId id) {
    const meta::Node *was = then.node(id), *is = now.node(id);
    return was != nullptr && is != nullptr && was->state == meta::NodeState::in_sync && is->state == was->state &&
           is->incarnation == was->incarnation && is->group == was->group;
  };
  const GroupId id = then.table(table)->distribution.groups[fragment];
  const meta::Group* group = now.group(id);
  if (group == nullptr) return {.fragment = fragment, .lost = true};
  NodeId node = now.primary(id, FragmentRef{table, fragment});
  if (!has_held_it(node)) {
    const auto other = std::ranges::find_if(group->members, has_held_it);
    const bool has_heir = node != 0 && group->restarted <= then.view;
    if (other == group->members.end() && !has_heir) return {.fragment = fragment, .lost = true};
    if (other != group->members.end()) node = *other;
  }
  return {node, now.worker(*now.node(node), fragment), fragment};
}

void Moment::put_name(Writer& request) const {
  request.u64(view());
  request.u64(epoch | wire::kKeptSnapshot);
}

}  // namespace ndb::client
