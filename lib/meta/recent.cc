#include "meta/recent.h"

#include <algorithm>

#include "meta/features.h"
#include "meta/joined_columns.h"
#include "meta/keys.h"
#include "meta/names.h"
#include "meta/word_table.h"

namespace ndb::meta {

namespace {

std::vector<std::string> parents_and_children(const Table& t) {
  std::vector<std::string> names = t.alteration.target ? parents_and_children(*t.alteration.target) : t.children;
  if (t.alteration.target) names.insert(names.end(), t.children.begin(), t.children.end());
  for (const ForeignKey& key : t.foreign) names.push_back(key.parent);
  return names;
}

std::uint8_t own_level_of(const Table& t) {
  if (has_format_of_level_12(t)) return kLevelWithWideScales;
  if (std::ranges::any_of(t.foreign, [&](const ForeignKey& key) { return is_numbered(t, key); }))
    return kLevelWithNumberedKeys;
  if (has_latest_format(t)) return kLevelWithManyIndexes;
  if (has_newest_format(t)) return kLevelWithGlobalIndexes;
  if (has_details(t) || has_long_keys(t)) return kLevelWithDetails;
  const bool long_side = t.side != 0 && t.name.size() + kSideSuffix.size() > limits::kNameBytesMax;
  if (long_side || !too_long_before_databases(t).empty()) return kLevelWithDatabases;
  return 0;
}

bool any_version_has_format_of_level_12(const Table& t) {
  if (t.alteration.target && any_version_has_format_of_level_12(*t.alteration.target)) return true;
  return has_format_of_level_12(t) || (t.former && any_version_has_format_of_level_12(*t.former));
}

}  // namespace

std::uint8_t level_needed_by(const Table& t) {
  std::uint8_t level = own_level_of(t);
  if (t.alteration.target) level = std::max(level, level_needed_by(*t.alteration.target));
  if (t.former) level = std::max(level, level_needed_by(*t.former));
  return level;
}

bool is_recent(const Table& t) { return level_needed_by(t) >= kLevelWithDetails; }
bool is_newest(const Table& t) { return level_needed_by(t) >= kLevelWithGlobalIndexes; }
bool is_latest(const Table& t) { return level_needed_by(t) >= kLevelWithManyIndexes; }

bool uses_unicode_14(const Table& t) {
  return follows_unicode_14(t.collation) || std::ranges::any_of(t.columns, follows_unicode_14, &Column::collation);
}

bool has_format_of_level_12(const Table& t) {
  return std::ranges::any_of(t.columns, [](const Column& c) { return c.scale > limits::kShortScaleMax; });
}

Tables::Tier tier_of(const Table& t) {
  const std::uint8_t level = level_needed_by(t);
  if (level < kLevelWithDetails) return 0;
  // A numbered key needs level 12 too, but release 1.3 can read it.
  const std::uint8_t format = any_version_has_format_of_level_12(t) ? level : std::min(level, kLevelWithManyIndexes);
  return static_cast<Tables::Tier>(format - kLevelWithDetails + 1);
}

bool has_latest_format(const Table& t) {
  if (t.unique.size() > limits::kFewUniqueIndexes || t.ordered.size() > limits::kFewOrderedIndexes) return true;
  if (stop_word_bytes(t) != 0) return true;
  return is_sensitive(t.collation) || std::ranges::any_of(t.columns, is_sensitive, &Column::collation);
}

bool has_newest_format(const Table& t) {
  if (has_latest_format(t)) return true;
  return uses_unicode_14(t) || !t.fulltext.empty() || t.has_global_index() ||
         std::ranges::any_of(t.foreign, &ForeignKey::to_index);
}

bool RecentTables::any() const { return tables_.any_from(tier_); }

RecentTables RecentTables::next_tier() const {
  NDB_CHECK(tier_ + 1 < Tables::kTiers);
  if (newest_ != nullptr) return *newest_;
  return {tables_, static_cast<Tier>(tier_ + 1)};
}

Tables::Tier RecentTables::tier_of(TableId id) const {
  const Tier higher = newest_ != nullptr ? newest_->tier_of(id) : 0;
  return higher == 0 && contains(id) ? tier_ : higher;
}

RecentTables::RecentTables(Tables tables) : RecentTables(std::move(tables), 1) {}

RecentTables::RecentTables(Tables tables, Tier tier) : tables_(std::move(tables)), tier_(tier) {
  if (!any()) return;
  if (tables_.any_from(static_cast<Tier>(tier + 1))) newest_ = std::make_shared<RecentTables>(next_tier());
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
  if (!same_tables(other)) return false;
  return (!newest_ && !other.newest_) || next_tier().agrees_with(other.next_tier());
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
