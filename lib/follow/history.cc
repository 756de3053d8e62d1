#include "follow/history.h"

namespace ndb::follow {

void Histories::update(const meta::Catalog& catalog, client::JournalReader& reader) {
  for (meta::SchemaEvent& e : std::exchange(reader.events(), {})) {
    if (e.before) tables_.erase(e.before.identity.table);
    if (e.after) tables_[e.after.identity.table] = e.after;
    if (e.after && !begun_) reader.identities()[e.after->id] = e.after.identity;
    journal_.push_back(std::move(e));
  }
  while (!journal_.empty() && journal_.front().number < reader.page().first) journal_.pop_front();
  if (std::exchange(begun_, true)) return;
  for (const auto& [id, t] : catalog.tables) {
    const meta::TableIdentity identity = reader.identities().try_emplace(id, identity_by_names(*t)).first->second;
    if (t->owner == 0) tables_[identity.table] = {meta::Definition(*t), identity};
  }
}

History Histories::of(const meta::Table& t) const {
  const auto found = std::ranges::find(tables_, t.id, [](const auto& table) { return table.second->id; });
  return found == tables_.end() ? History{} : of(found->first);
}

History Histories::of(std::uint64_t identity) const {
  History h{tables_.contains(identity) ? tables_.at(identity) : TableState{}};
  for (auto e = journal_.rbegin(); e != journal_.rend(); ++e) {
    const std::uint64_t last = (e->after ? e->after : e->before).identity.table;
    if (last != identity && h.events.empty() && e->before && e->before.identity.table == identity) return of(last);
    if (last != identity || (!e->before && !e->after)) continue;
    h.events.insert(h.events.begin(), &*e);
    if (!e->before) break;
    identity = e->before.identity.table;
  }
  return h;
}

}  // namespace ndb::follow
