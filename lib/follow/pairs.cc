#include "follow/pairs.h"

namespace ndb::follow {

bool has_version(const meta::Table* t, std::uint64_t version) {
  while (t != nullptr && t->id != version) t = t->former.get();
  return t != nullptr;
}

// Release 1.0.1 has only the rows with names. It keeps the id here in time_ms, and the number of columns in durable.
Pairs::Pairs(Target& target) : target_(target) {
  for (const StatusRow& row : target.status.of(target.section("local"))) {
    if (std::int64_t id = 0; parse_number(row.table, &id))
      all_[static_cast<TableId>(id)] = {"", row.number, target.number("columns", row.table)};
  }
  for (const StatusRow& row : target.status.of(hex(target.source.cluster))) {
    const auto id = static_cast<TableId>(row.number);
    if (all_.contains(id)) all_[id].name = row.table;
    if (id == 0 || all_.contains(id)) continue;
    const meta::Table *named = target.catalog->table(row.table), *noted = with_version(row.time_ms);
    const bool by_id = noted != nullptr && (noted == named || named == nullptr || target.options.two_way);
    if (const meta::Table* t = by_id ? noted : named) erase(claim_on(*t));
    const std::uint64_t local = by_id ? row.time_ms : named != nullptr ? named->id : UINT32_MAX;
    put(id, {row.table, local, target.options.two_way ? 0 : row.durable});
  }
}

void Pairs::put(TableId source, const Pair& pair) {
  const std::string name = Status::stored_name(pair.name), old = Status::stored_name(all_[source].name);
  const std::string cluster = hex(target_.source.cluster);
  if (name != old && !old.empty() && target_.status.number(cluster, old) == source) target_.status.erase(cluster, old);
  if (!name.empty()) target_.status.note(cluster, name, source);
  target_.note("local", std::to_string(source), pair.local);
  target_.note("columns", std::to_string(source), pair.columns);
  all_[source] = pair;
}

void Pairs::erase(TableId source) {
  put(source, {});
  all_.erase(source);
}

const meta::Table* Pairs::with_version(std::uint64_t version) const {
  const meta::Catalog& c = *target_.catalog;
  const meta::Table* same = version < c.next_table ? c.table(static_cast<TableId>(version)) : nullptr;
  if (same != nullptr && same->owner == 0) return same;
  for (const auto& [id, t] : c.tables) {
    if (t->owner == 0 && has_version(t.get(), version)) return t.get();
  }
  return nullptr;
}

const meta::Table* Pairs::table_of(TableId source) const {
  if (!all_.contains(source)) return nullptr;
  const Pair& pair = all_.at(source);
  if (const meta::Table* t = with_version(pair.local)) return t;
  const meta::Table* named = target_.catalog->table(pair.name);
  return named != nullptr && named->owner == 0 && claim_on(*named) == 0 ? named : nullptr;
}

TableId Pairs::claim_on(const meta::Table& local) const {
  const auto found = std::ranges::find_if(all_, [&](const auto& p) { return has_version(&local, p.second.local); });
  return found == all_.end() ? 0 : found->first;
}

}  // namespace ndb::follow
