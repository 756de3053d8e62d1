#include "meta/tables.h"

#include <algorithm>

#include "base/hash.h"
#include "meta/listed.h"
#include "meta/names.h"
#include "meta/ties.h"
#include "meta/word_table.h"
#include "base/work.h"

namespace ndb::meta {

namespace {

constexpr std::size_t kMapsKept = 16;  // different bucket maps of the last tables: most tables have one of a few

// Some bits of a hash: a few names share each number when there are limits::kTablesMax tables.
std::uint32_t place_of(std::string_view name) {
  return static_cast<std::uint32_t>(block_hash(lowered(std::string(name)))) & 0x7fff;
}

// Of its one or two names.
std::vector<std::uint32_t> places_of(const Table& t) {
  std::vector<std::uint32_t> places{place_of(t.name)};
  if (!t.local_name.empty() && place_of(full_name(t)) != places[0]) places.push_back(place_of(full_name(t)));
  return places;
}

std::size_t text_bytes_of(const Table& t) {
  constexpr std::size_t kColumnBytes = 16;  // besides its texts
  std::size_t bytes = t.former ? text_bytes_of(*t.former) : 0;
  for (const Column& c : t.columns) {
    bytes += kColumnBytes + c.name.size() + (c.default_value ? c.default_value->size() : 0) +
             (c.old_rows ? c.old_rows->size() : 0) + c.comment.size();
    for (const std::string& member : c.members) bytes += sizeof(std::uint32_t) + member.size();
  }
  for (const Check& c : t.checks) bytes += c.expression.size();
  return bytes + t.comment.size() + t.server_image.size() + t.server_rule.size() + stop_word_bytes(t);
}

bool lacks_a_parent(const Table& t) {
  return std::ranges::any_of(t.foreign, &ForeignKey::unchecked) ||
         (t.alteration.target && lacks_a_parent(*t.alteration.target));
}

// Groups of the fragments that hold more than copies of a reorganisation before its commit point.
std::size_t counting_fragments(const Distribution& d) {
  return d.next.empty() || past_commit_point(d.phase) ? d.groups.size() : old_fragments(d);
}

}  // namespace

const Table* Tables::find(std::string_view name) const {
  const std::vector<TableId>* ids = by_name_.find(place_of(name));
  if (ids == nullptr) return nullptr;
  for (const TableId id : *ids) {
    const Table* t = find(id);
    if (is_called(*t, name)) return t;
  }
  return nullptr;
}

Tables::Tables(std::vector<Table> ascending) {
  std::vector<std::pair<std::uint32_t, Pointer>> by_id;
  std::vector<std::pair<std::uint32_t, TableId>> places;
  std::vector<std::pair<std::uint32_t, Outline>> outlines;
  outlines.reserve(ascending.size());
  by_id.reserve(ascending.size());
  places.reserve(ascending.size());
  for (Table& t : ascending) {
    share_maps(&t);
    count(t, true);
    for (const std::uint32_t place : places_of(t)) places.emplace_back(place, t.id);
    outlines.emplace_back(t.id, outline_of(t));
    by_id.emplace_back(t.id, std::make_shared<const Table>(std::move(t)));
  }
  std::sort(places.begin(), places.end());
  std::vector<std::pair<std::uint32_t, std::vector<TableId>>> by_name;
  for (const auto& [place, id] : places) {
    if (by_name.empty() || by_name.back().first != place) by_name.push_back({place, {}});
    by_name.back().second.push_back(id);
  }
  by_id_ = Map(std::move(by_id));
  by_name_ = SharedMap<std::vector<TableId>>(std::move(by_name));
  outlines_ = SharedMap<Outline>(std::move(outlines));
}

Tables::Outline Tables::outline_of(const Table& t) {
  const Distribution& d = t.distribution;
  if (!last_groups_ || *last_groups_ != d.groups) last_groups_ = std::make_shared<const std::vector<GroupId>>(d.groups);
  return {last_groups_, t.purpose, t.balance, d.phase != Phase::none, t.fully_replicated};
}

void Tables::share_maps(Table* t) {
  for (BucketMap* map : {&t->distribution.map, &t->distribution.next}) {
    if (map->empty()) continue;
    auto known = std::find(maps_.begin(), maps_.end(), *map);
    if (known == maps_.end()) {
      if (maps_.size() == kMapsKept) maps_.pop_back();
      known = maps_.insert(maps_.begin(), *map);
    }
    *map = *known;
  }
}

void Tables::put(Table t) {
  settle_index_ids(&t);
  share_maps(&t);
  put(std::make_shared<const Table>(std::move(t)));
}

void Tables::put(Pointer t) {
  work::add(kTableUnits);
  const TableId id = t->id;
  const Table* before = find(id);
  if (before != nullptr) count(*before, false);
  count(*t, true);
  if (before == nullptr || !same_place(*before, *t)) {
    if (before != nullptr) forget_name(*before);
    for (const std::uint32_t place : places_of(*t)) {
      const std::vector<TableId>* others = by_name_.find(place);
      std::vector<TableId> ids = others == nullptr ? std::vector<TableId>{} : *others;
      ids.push_back(id);
      by_name_.put(place, std::move(ids));
    }
  }
  outlines_.put(id, outline_of(*t));
  by_id_.put(id, std::move(t));
}

void Tables::erase(TableId id) {
  const Table* t = find(id);
  if (t == nullptr) return;
  count(*t, false);
  forget_name(*t);
  outlines_.erase(id);
  by_id_.erase(id);
}

void Tables::forget_name(const Table& t) {
  for (const std::uint32_t place : places_of(t)) {
    std::vector<TableId> ids = *by_name_.find(place);
    std::erase(ids, t.id);
    if (ids.empty())
      by_name_.erase(place);
    else
      by_name_.put(place, std::move(ids));
  }
}

void Tables::count(const Table& t, bool more) {
  text_bytes_ += more ? text_bytes_of(t) : 0 - text_bytes_of(t);
  if (t.ties == Ties::converting || !std::ranges::all_of(t.ordered, &OrderedIndex::ready)) {
    if (more)
      with_new_indexes_.insert(t.id);
    else
      with_new_indexes_.erase(t.id);
  }
  if (t.disk.pass != 0) more ? void(with_storage_passes_.insert(t.id)) : void(with_storage_passes_.erase(t.id));
  if (lacks_a_parent(t)) more ? void(without_parents_.insert(t.id)) : void(without_parents_.erase(t.id));
  const std::vector<GroupId>& groups = t.distribution.groups;
  const std::size_t counting = counting_fragments(t.distribution);
  for (std::size_t f = 0; f < groups.size(); f++) {
    if (groups[f] == kNoGroup) continue;
    Use& use = uses_[groups[f]];
    const std::int64_t one = more ? 1 : -1;
    use.fragments += one;
    use.counting += f < counting ? one : 0;
    use.copies += t.purpose == Purpose::copy ? one : 0;
    if (use.fragments == 0) uses_.erase(groups[f]);
  }
}

std::size_t Tables::differences(const Tables& other) const {
  std::size_t n = 0;
  by_id_.differences(other.by_id_, [&](TableId, const Pointer*, const Pointer*) { n++; });
  return n;
}

Tables::Use Tables::use(GroupId group) const {
  const auto found = uses_.find(group);
  return found == uses_.end() ? Use{} : found->second;
}

}  // namespace ndb::meta
