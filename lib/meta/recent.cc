#include "meta/recent.h"

#include <algorithm>

#include "meta/keys.h"
#include "meta/names.h"

namespace ndb::meta {

namespace {

std::vector<std::string> parents_and_children(const Table& t) {
  std::vector<std::string> names = t.alteration.target ? parents_and_children(*t.alteration.target) : t.children;
  if (t.alteration.target) names.insert(names.end(), t.children.begin(), t.children.end());
  for (const ForeignKey& key : t.foreign) names.push_back(key.parent);
  return names;
}

}  // namespace

bool is_recent(const Table& t) {
  const bool long_side = t.side != 0 && t.name.size() + kSideSuffix.size() > limits::kNameBytesMax;
  return has_details(t) || has_long_keys(t) || long_side || !too_long_before_databases(t).empty() ||
         (t.alteration.target && is_recent(*t.alteration.target)) || (t.former && is_recent(*t.former));
}

bool uses_unicode_14(const Table& t) {
  return follows_unicode_14(t.collation) || std::ranges::any_of(t.columns, follows_unicode_14, &Column::collation);
}

bool has_newest_format(const Table& t) {
  return uses_unicode_14(t) || !t.fulltext.empty() || t.has_global_index() ||
         std::ranges::any_of(t.foreign, &ForeignKey::to_index);
}

bool is_newest(const Table& t) {
  return has_newest_format(t) || (t.alteration.target && is_newest(*t.alteration.target)) ||
         (t.former && is_newest(*t.former));
}

RecentTables::RecentTables(Tables tables) : RecentTables(std::move(tables), false) {
  if (tables_.any_newest()) newest_.reset(new RecentTables(tables_, true));
}

RecentTables::RecentTables(Tables tables, bool only_newest) : tables_(std::move(tables)), only_newest_(only_newest) {
  if (!any()) return;
  std::set<TableId> seen;
  for (const auto& [id, outline] : tables_.outlines()) {  // a hidden table may be the last one to leave the disk
    if (!counts(outline) || outline.purpose == Purpose::user || outline.purpose == Purpose::retired) continue;
    if (const TableId owner = tables_.find(id)->owner; !contains_itself(owner)) connected_.insert(owner);
  }
  for (const auto& [id, outline] : tables_.outlines()) {
    if (outline.related && !contains_itself(id) && seen.insert(id).second) look_around(id, &seen);
  }
}

// Walks along the foreign keys up to the first recent tables.
void RecentTables::look_around(TableId first, std::set<TableId>* seen) {
  std::vector<TableId> reached{first};
  bool recent = false;
  for (std::size_t i = 0; i < reached.size(); i++) {
    for (const std::string& name : parents_and_children(*tables_.find(reached[i]))) {
      const Table* other = tables_.find(name);
      if (other == nullptr) continue;
      if (contains_itself(other->id))
        recent = true;
      else if (seen->insert(other->id).second)
        reached.push_back(other->id);
    }
  }
  if (recent) connected_.insert(reached.begin(), reached.end());
}

bool RecentTables::contains_itself(TableId id) const {
  const Tables::Outline* t = tables_.outlines().find(id);
  return t != nullptr && (counts(*t) || connected_.contains(id));
}

bool RecentTables::contains(TableId id) const {
  const Table* t = any() ? tables_.find(id) : nullptr;
  return t != nullptr && (contains_itself(id) || contains_itself(t->owner));
}

bool RecentTables::agrees_with(const RecentTables& other) const {
  const auto newest_of = [](const RecentTables& r) { return r.newest_ ? *r.newest_ : RecentTables(r.tables_, true); };
  return same_tables(other) && ((!newest_ && !other.newest_) || newest_of(*this).same_tables(newest_of(other)));
}

bool RecentTables::same_tables(const RecentTables& other) const {
  const auto differs = [&](TableId id) {
    return tables_.find(id) != nullptr && other.tables_.find(id) != nullptr && contains(id) != other.contains(id);
  };
  bool any_differs = std::ranges::any_of(connected_, differs) || std::ranges::any_of(other.connected_, differs);
  if (any() || other.any()) {
    tables_.map().differences(other.tables_.map(),
                              [&](TableId id, const auto*, const auto*) { any_differs = any_differs || differs(id); });
  }
  return !any_differs;
}

}  // namespace ndb::meta
