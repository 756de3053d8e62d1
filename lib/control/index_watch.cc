#include "control/index_watch.h"

#include <algorithm>

#include "meta/new_fragments.h"

namespace ndb::control {

// Whether all data nodes that are up have reached this version, and none names the table in its heartbeats.
static bool is_finished_everywhere(const meta::Catalog& c, const Leader& leader, TableId table, Version version) {
  return std::all_of(c.nodes.begin(), c.nodes.end(), [&](const auto& n) {
    const auto& [id, node] = n;
    if (node.type != meta::NodeType::data || node.state == meta::NodeState::down) return true;
    const Leader::Report* r = leader.report(id);
    if (r == nullptr || r->last.incarnation != node.incarnation || r->last.version < version) return false;
    const std::vector<TableId>& unfinished = r->last.indexing;
    const bool too_many = !unfinished.empty() && unfinished.front() == 0;
    return !too_many && !std::binary_search(unfinished.begin(), unfinished.end(), table);
  });
}

bool has_ready_copies(const meta::Catalog& c, const Leader& leader, const std::vector<TableId>& tables, View view) {
  if (c.feature_level < meta::kLevelWithBulkMoves) return true;
  return std::ranges::all_of(
      tables, [&](TableId id) { return is_finished_everywhere(c, leader, meta::unready_copies_of(id), view); });
}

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
    if (!is_finished_everywhere(*catalog, leader, id, created)) continue;
    meta::Command c;
    c.body = meta::IndexesReady{id, created};
    asked_ = member.propose(now, std::move(c));
    return;
  }
}

}  // namespace ndb::control
