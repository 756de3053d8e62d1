#include "client/reads/moment.h"

#include "wire/replay.h"
#include "wire/snapshot.h"

namespace ndb::client {

Route Moment::route(const meta::Catalog& now, TableId table, FragmentId fragment) const {
  const meta::Catalog& then = routing->catalog();
  if (now.view == then.view) return routing->fragment(table, fragment);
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
    const bool has_heir = node != 0 && now.feature_level >= wire::kLevelWithReplays && group->restarted <= then.view;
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
