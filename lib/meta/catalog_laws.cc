#include "meta/catalog_laws.h"

#include <algorithm>

#include "meta/directory_table.h"
#include "meta/members.h"
#include "meta/old_levels.h"
#include "meta/word_table.h"

namespace ndb::meta {

namespace {

bool group_holds(const Catalog& c, const Group& g) {
  if (g.id >= limits::kGroupsMax || g.passages.size() >= g.members.size()) return false;
  NodeId last = 0;
  for (const NodeId id : g.members) {
    const Node* n = c.node(id);
    if (id <= last || n == nullptr || n->group != g.id) return false;
    last = id;
  }
  return true;
}

bool placement_holds(const Catalog& c, const Table& t) {
  const DiskPlacement& d = t.disk;
  if ((d.tablespace == 0) != d.columns.empty() || (d.tablespace != 0 && c.disk.space(d.tablespace) == nullptr))
    return false;
  const auto movable = [&](std::uint16_t n) {
    return n < t.columns.size() && std::ranges::count(t.primary_key, n) == 0;
  };
  return std::ranges::all_of(d.columns, movable) && std::ranges::all_of(d.leaving, movable) &&
         !indexes_disk_column(t, t);
}

// Indexes and their tables refer to each other.
bool indexes_hold(const Catalog& c, const Table& t) {
  for (const UniqueIndex& i : t.unique) {
    const Table* hidden = c.table(i.table);
    if (hidden == nullptr || hidden->owner != t.id || hidden->primary_key.size() != i.columns.size()) return false;
    if (hidden->columns != hidden_table(t, i).columns) return false;
  }
  for (const FullTextIndex& i : t.fulltext) {
    const Table* hidden = c.table(i.table);
    if (hidden == nullptr || !is_word_table(*hidden)) return false;
    if (hidden->columns != word_table(t, i, word_layout(*hidden)).columns) return false;
  }
  for (const OrderedIndex& i : t.ordered) {
    if (!i.has_directory()) continue;
    const Table* hidden = c.table(i.directory);
    if (hidden == nullptr || !is_directory(*hidden) || hidden->columns != directory_table(t, i).columns) return false;
  }
  const auto exists = [&](TableId id) { return c.table(id) != nullptr; };
  if (!std::ranges::all_of(t.hidden(), exists) || !std::ranges::all_of(t.alteration.tables, exists)) return false;
  if (t.owner == 0) return true;
  const Table* of = c.table(t.owner);
  return of != nullptr &&
         (t.purpose == Purpose::retired ||
          std::ranges::count(of->hidden(), t.id) + std::ranges::count(of->alteration.tables, t.id) > 0);
}

}  // namespace

bool table_holds(const Catalog& c, const Table& t) {
  for (const GroupId g : t.distribution.groups) {
    if (g != kNoGroup && c.group(g) == nullptr) return false;
  }
  if (!t.database.empty() && c.databases.find(t.database) == nullptr) return false;
  return t.id != 0 && t.id < c.next_table && indexes_hold(c, t) && placement_holds(c, t);
}

bool nodes_hold(const Catalog& c) {
  if (c.replicas < 1 || c.replicas > limits::kReplicasMax) return false;
  for (const auto& [id, n] : c.nodes) {
    if (id == 0 || (n.group != kNoGroup && (n.type != NodeType::data || c.group(n.group) == nullptr))) return false;
  }
  std::size_t members = 0;
  for (const auto& [id, g] : c.groups) {
    if (!group_holds(c, g)) return false;
    members += g.members.size();
  }
  for (const auto& [id, n] : c.nodes) members -= n.group != kNoGroup ? 1 : 0;
  return members == 0;
}

bool rest_holds(const Catalog& c) {
  if (!nodes_hold(c) || (c.generation != 0 && c.config() == nullptr)) return false;
  if (c.feature_level < kLevelWithMemberChanges && !suits_old_clients(c)) return false;
  for (const auto& [id, b] : c.backup_jobs) {
    const bool key = b.options.recipient.empty() || b.options.recipient.size() == limits::kRecipientBytes;
    if (id >= c.next_backup || !key) return false;
  }
  for (const auto& [id, lock] : c.locks) {
    const Table* exchanged = lock.result ? c.table(lock.altered()->name) : nullptr;
    if (lock.result && (exchanged == nullptr || !c.seals.contains(exchanged->id))) return false;
  }
  for (const auto& [id, change] : c.changes) {
    const Table* t = c.jobs.contains(id) ? c.table(c.jobs.at(id).table) : nullptr;
    if (t == nullptr || !t->alteration.target || t->alteration.target->columns.size() != change->origins.size() ||
        check_change(*t, *change))
      return false;
  }
  if (std::ranges::any_of(c.seals, [&](const auto& s) { return c.table(s.first) == nullptr; })) return false;
  for (const auto& [id, j] : c.jobs) {
    if (id >= c.next_job) return false;
    if (j.alters() && c.table(j.table) == nullptr) return false;
    if (j.alters()) continue;
    if ((j.state != JobState::running || j.tables.empty()) && (j.phase != Phase::none || !j.tables.empty()))
      return false;
    for (const TableId moving : j.tables) {
      const Table* t = c.table(moving);
      if (t == nullptr || t->distribution.phase != j.phase || t->distribution.next.empty()) return false;
    }
  }
  return true;
}

}  // namespace ndb::meta
