#include "client/links/routing.h"

#include <algorithm>

#include "base/check.h"
#include "store/row.h"

namespace ndb::client {

namespace {
bool all_down(const meta::Catalog& c, GroupId id) {
  const meta::Group* g = c.group(id);
  return g != nullptr && std::all_of(g->members.begin(), g->members.end(), [&](NodeId n) {
           const meta::Node* node = c.node(n);
           return node == nullptr || node->state == meta::NodeState::down;
         });
}
}  // namespace

std::uint32_t Routing::row_bytes_max(TableId table) const {
  std::uint32_t& bytes = routes(table)->row_bytes_max;
  if (bytes == 0) bytes = store::RowShape::make(*catalog_->table(table))->image_bytes_max();
  return bytes;
}

meta::TriggerEvents Routing::triggers_to_obey(TableId table) const {
  return obeys_triggers_ ? catalog_->triggered.of(table).events : meta::TriggerEvents{0};
}

const Routing::TableRoutes* Routing::look_up(TableId id) const {
  last_table_ = id;
  if (const auto known = tables_.find(id); known != tables_.end()) return last_ = &known->second;
  last_ = nullptr;
  const meta::Catalog& c = *catalog_;
  const meta::Table* table = c.table(id);
  if (table == nullptr) return nullptr;
  const meta::Distribution& d = table->distribution;
  TableRoutes t;
  t.map = past_commit_point(d.phase) && !d.next.empty() ? d.next : d.map;
  if (t.map.size() != limits::kBuckets) return nullptr;
  t.view = d.view;
  t.rules = table->has_rules() || triggers_to_obey(id) != 0;
  t.insert_rules = table->has_insert_rules() || (triggers_to_obey(id) & meta::kOnInsert) != 0;
  t.rules_view = table->rules_view;
  std::vector<bool> has_buckets(d.groups.size());
  for (const FragmentId f : t.map) {
    if (f >= has_buckets.size()) return nullptr;  // an invalid catalog
    has_buckets[f] = true;
  }
  for (FragmentId f = 0; f < d.groups.size(); f++) {
    Route r{.node = c.primary({id, f}), .fragment = f};
    if (const meta::Node* n = c.node(r.node)) r.worker = c.worker(*n, f);
    r.lost = r.node == 0 && all_down(c, d.groups[f]);
    t.primaries.push_back(r);
    if (has_buckets[f]) t.scanned.push_back(f);
  }
  return last_ = &(tables_[id] = std::move(t));
}

}  // namespace ndb::client
