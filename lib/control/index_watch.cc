#include "control/index_watch.h"

#include <algorithm>

namespace ndb::control {

namespace {

// Whether all data nodes that are up have the ordered indexes of this table that were created up to this version.
bool built_everywhere(const meta::Catalog& c, const Leader& leader, TableId table, Version created) {
  return std::all_of(c.nodes.begin(), c.nodes.end(), [&](const auto& n) {
    const auto& [id, node] = n;
    if (node.type != meta::NodeType::data || node.state == meta::NodeState::down) return true;
    const Leader::Report* r = leader.report(id);
    if (r == nullptr || r->last.incarnation != node.incarnation || r->last.version < created) return false;
    const std::vector<TableId>& unfinished = r->last.indexing;
    const bool too_many = !unfinished.empty() && unfinished.front() == 0;
    return !too_many && !std::binary_search(unfinished.begin(), unfinished.end(), table);
  });
}

}  // namespace

void IndexWatch::step(Time now, Member& member, const Leader& leader) {
  if (!member.leading() || !leader.leading()) return;
  const auto catalog = member.catalog();
  const std::set<TableId>& tables = catalog->tables.with_new_indexes();
  if (tables.empty() || (!asked_.none() && member.proposing(asked_))) return;
  for (const TableId id : tables) {
    Version created = catalog->table(id)->ties == meta::Ties::converting ? catalog->view : 0;
    for (const meta::OrderedIndex& i : catalog->table(id)->ordered) {
      if (!i.ready) created = std::max(created, i.created());
    }
    if (!built_everywhere(*catalog, leader, id, created)) continue;
    meta::Command c;
    c.body = meta::IndexesReady{id, created};
    asked_ = member.propose(now, std::move(c));
    return;
  }
}

}  // namespace ndb::control
