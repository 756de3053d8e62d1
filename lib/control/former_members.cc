#include "control/former_members.h"

namespace ndb::control {

namespace {
// It was removed from its group, or the group was dropped.
bool is_former_member(const meta::Catalog& c, const meta::Node& n) {
  if (n.type != meta::NodeType::data || n.group != kNoGroup) return false;
  const auto names_node = [&](const meta::Tenure& t) { return std::ranges::count(t.members, n.id) != 0; };
  return n.removed || std::ranges::any_of(c.history.tenures, names_node);
}
}  // namespace

// A new leader cannot tell when the nodes left, so it waits once for all of them.
void FormerMembers::step(const Member& member, const Leader& leader) {
  if (!member.leading()) {
    *this = {};
    return;
  }
  const auto c = member.catalog();
  if (std::exchange(view_, c->view) != c->view) follow_view(*c);
  if (!barrier_) return;
  const auto is_served = [&](const auto& group) { return c->primary(group.first, 0) != 0; };
  epochs_can_end_ = !has_lost_group(*c) && std::ranges::any_of(c->groups, is_served);
  barrier_->look(*c, leader);
  if (barrier_->is_reached()) barrier_.reset();
}

void FormerMembers::follow_view(const meta::Catalog& c) {
  for (const auto& [id, n] : c.nodes) {
    if (!is_former_member(c, n)) {
      nodes_.erase(id);
    } else if (nodes_.insert(id).second) {
      barrier_.emplace(c.view);
    }
  }
}

}  // namespace ndb::control
