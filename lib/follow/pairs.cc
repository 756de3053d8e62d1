#include "follow/pairs.h"

#include <algorithm>

#include "follow/merge.h"

namespace ndb::follow {

namespace {

constexpr std::pair<const char*, std::uint64_t Pair::*> kMembers[] = {
    {"local", &Pair::local},       {"columns", &Pair::columns}, {"creating", &Pair::creating},
    {"identity", &Pair::identity}, {"agreed", &Pair::agreed},   {"emptied", &Pair::emptied},
    {"settled", &Pair::settled}};

bool is_version_of(const meta::Table* t, std::uint64_t version) {
  while (t != nullptr && t->id != version) t = t->former.get();
  return t != nullptr;
}

}  // namespace

meta::TableState History::present() const { return events.empty() ? by_names(*table) : events.back()->after; }

const meta::SchemaEvent* History::own_change(std::uint64_t after) const {
  const auto found = std::ranges::find_if(events, [&](const meta::SchemaEvent* e) {
    return e->number > after && e->origin.cluster != source && e->before && e->after && !e->implied &&
           (e->rebuilds() || !same_content(by_names(*e->before.table), by_names(*e->after.table)));
  });
  return found == events.end() ? nullptr : *found;
}

const meta::SchemaEvent* History::own_truncation(std::uint64_t after) const {
  const auto found = std::ranges::find_if(events, [&](const meta::SchemaEvent* e) {
    return e->number > after && e->origin.cluster != source && e->truncates();
  });
  return found == events.end() ? nullptr : *found;
}

std::vector<std::pair<meta::TableState, meta::TableState>> History::steps(TableId version) const {
  std::vector<std::pair<meta::TableState, meta::TableState>> all;
  for (const meta::SchemaEvent* e : events) {
    if (e->replaces() && (!all.empty() || e->before->id == version)) all.emplace_back(e->before, e->after);
  }
  if (!all.empty() || !is_version_of(table, version)) return all;
  for (const meta::Table* t = table; t->id != version; t = t->former.get())
    all.insert(all.begin(), {by_names(*t->former), by_names(*t)});
  return all;
}

// Release 1.0.1 has only the rows with names. It keeps the id here in time_ms, and the number of columns in durable.
Pairs::Pairs(Target& target) : target_(target) {
  for (const auto& [name, member] : kMembers) {
    for (const StatusRow& row : target.status.of(target.section(name))) {
      if (std::int64_t id = 0; parse_number(row.table, &id)) all_[static_cast<TableId>(id)].*member = row.number;
    }
  }
  for (const StatusRow& row : target.status.of(hex(target.source))) {
    const auto id = static_cast<TableId>(row.number);
    if (all_.contains(id)) all_[id].name = row.table;
    if (id == 0 || all_.contains(id)) continue;
    const meta::Table* named = target.catalog->table(row.table);
    const bool by_id = is_version_of(named, row.time_ms) ||
                       ((named == nullptr || target.options.two_way) && history(row.time_ms).table != nullptr);
    const std::uint64_t local = by_id ? row.time_ms : named != nullptr ? named->id : UINT32_MAX;
    if (const meta::Table* t = history(local).table) erase(claim_on(*t));
    put(id, {row.table, local, target.options.two_way ? 0 : row.durable});
  }
}

void Pairs::put(TableId source, const Pair& pair) {
  const std::string name = Status::stored_name(pair.name), old = Status::stored_name(all_[source].name);
  const std::string cluster = hex(target_.source);
  if (name != old && !old.empty() && target_.status.number(cluster, old) == source) target_.status.erase(cluster, old);
  if (!name.empty()) target_.status.note(cluster, name, source);
  for (const auto& [section, member] : kMembers)
    target_.status.note(target_.section(section), std::to_string(source), pair.*member);
  all_[source] = pair;
}

void Pairs::erase(TableId source) {
  put(source, {});
  all_.erase(source);
}

History Pairs::history(std::uint64_t local) const {
  History h{nullptr, {}, target_.source};
  const meta::Catalog& c = *target_.catalog;
  if (target_.journal != nullptr) {
    const auto end = std::ranges::upper_bound(*target_.journal, c.version, {}, &meta::SchemaEvent::version);
    for (auto e = target_.journal->begin(); e != end; ++e) {
      if (e->replaces() && e->before->id == local) local = e->after->id;
    }
    std::uint64_t id = local;
    for (auto e = std::make_reverse_iterator(end); e != target_.journal->rend(); ++e) {
      if (!e->after || e->after->id != id) continue;
      h.events.push_back(&*e);
      id = e->before ? e->before->id : 0;
    }
    std::ranges::reverse(h.events);
  }
  h.table = local < c.next_table ? c.table(static_cast<TableId>(local)) : nullptr;
  if (h.table != nullptr && h.table->owner == 0) return h;
  h.table = nullptr;
  for (const auto& [id, t] : c.tables) {
    if (t->owner == 0 && is_version_of(t.get(), local)) return history(id);
  }
  return h;
}

History Pairs::history(const Pair& pair) const {
  History h = history(pair.local);
  const meta::Table* named = h.table == nullptr && h.events.empty() ? target_.catalog->table(pair.name) : nullptr;
  return named != nullptr && named->owner == 0 && claim_on(*named) == 0 ? history(named->id) : h;
}

TableId Pairs::claim_on(const meta::Table& local) const {
  const History h = history(local.id);
  for (const auto& [source, pair] : all_) {
    const auto ends_it = [&, id = pair.local](const meta::SchemaEvent* e) { return e->before && e->before->id == id; };
    if (is_version_of(&local, pair.local) || std::ranges::any_of(h.events, ends_it)) return source;
  }
  return 0;
}

}  // namespace ndb::follow
