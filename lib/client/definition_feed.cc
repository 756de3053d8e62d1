#include "client/definition_feed.h"

#include <utility>

#include "base/text.h"
#include "meta/names.h"

namespace ndb::client {

namespace {
bool is_apply_status(const meta::TableState& t) { return t && same_name(t->name, meta::kApplyStatus); }
}  // namespace

bool DefinitionFeed::reach(Time now, ClientMachine& m, View view) {
  const bool reached = journal_.reach(now, m, opened_ ? view : std::max(view, m.catalog()->view));
  for (auto& events = journal_.events(); !events.empty(); events.pop_front()) {
    if (!has_releases_ && events.front().only_releases()) continue;
    const meta::SchemaEvent& e = coming_.emplace_back(std::move(events.front()));
    const meta::Table* table = (e.before ? e.before : e.after).table.get();
    if (table == nullptr) continue;
    std::shared_ptr<Fate>& fate = fates_[table->id];
    if (!fate) fate = std::make_shared<Fate>();
    *fate = {e.after, e.number, e.truncates() ? e.number : fate->emptied, std::move(fate->identified)};
    if (e.before && e.after && !e.replaces() && e.before.identity != e.after.identity &&
        e.before->columns.size() == e.after->columns.size())
      fate->identified.insert(fate->identified.begin(), e);
    if (e.after) fates_[e.after->id] = fate;
  }
  return reached;
}

// `version`: a new side table is no older.
void DefinitionFeed::replace(const meta::TableState& from, const meta::TableState& to, Version version) {
  if (const meta::Table* side = to ? tables_.find(to->side) : nullptr) version = side->created;
  if (from) {
    for (const TableId id : {from->id, from->side}) tables_.erase(id);
    journal_.identities().erase(from->id);
  }
  if (!to) return;
  tables_.put(meta::Tables::Pointer(to.table));
  journal_.identities()[to->id] = to.identity;
  if (to->side == 0) return;
  meta::Table side = side_table(*to.table);
  side.id = to->side;
  side.created = std::max(version, to->created);
  tables_.put(std::move(side));
}

void DefinitionFeed::replace(const std::optional<meta::Database>& from, const std::optional<meta::Database>& to) {
  if (from) databases_.erase(from->name);
  if (to) databases_.put(*to);
}

Failure DefinitionFeed::open(const meta::Catalog& now, Epoch position) {
  if (std::exchange(opened_, true)) return {};
  tables_ = now.tables;
  databases_ = now.databases;
  disk_ = now.disk;
  for (; !coming_.empty() && coming_.front().epoch <= position; coming_.pop_front()) {
    const meta::SchemaEvent& e = coming_.front();
    if (e.after && (!e.before || e.replaces())) creations_[e.after->id] = e.epoch;
    if (e.before && (!e.after || e.replaces())) fates_.erase(e.before->id);
  }
  for (auto e = coming_.rbegin(); e != coming_.rend(); ++e) {
    replace(e->after, e->before, 0);
    replace(e->database_after, e->database_before);
  }
  if (Failure f = names_.empty() ? Failure{} : choose()) return f;
  builder_.deliver_all();
  builder_.follow(databases_, std::max(position, begin()));
  builder_.follow(tables_, std::max(position, begin()));
  return {};
}

bool DefinitionFeed::is_named(const meta::Table& t) const {
  return same_name(t.name, meta::kApplyStatus) || std::ranges::any_of(names_, [&](const std::string& name) {
           return is_called(t, name) || (is_copy(t) && same_name(meta::without_copy_suffix(t.name), name));
         });
}

// A table that gets a chosen name later is chosen from the beginning.
Failure DefinitionFeed::choose() {
  for (auto e = coming_.rbegin(); e != coming_.rend(); ++e) {
    if (!e->after || !(is_named(*e->after.table) || chosen_.contains(e->after->id))) continue;
    chosen_.insert({e->after->id, e->before ? e->before->id : 0});
    homes_.insert(e->after->database);
  }
  for (const std::string& name : names_) {
    const auto gets_it = [&](const meta::SchemaEvent& e) { return e.after && is_called(*e.after.table, name); };
    if (tables_.find(name) == nullptr && std::ranges::none_of(coming_, gets_it))
      return {Error::no_such_table, "no such table: '" + name + "'"};
  }
  const meta::Tables all = tables_;
  for (const auto& [id, t] : all) {
    if (t->owner != 0) continue;
    if (is_named(*t)) chosen_.insert(id);
    if (chosen_.contains(id)) homes_.insert(t->database);
    if (!chosen_.contains(id)) replace({meta::Definition(*t)}, {}, 0);
  }
  return {};
}

Epoch DefinitionFeed::last_epoch_like(Epoch first) const {
  if (first <= begin()) return begin();
  const auto next = std::ranges::upper_bound(coming_, first, {}, &meta::SchemaEvent::epoch);
  return next == coming_.end() ? UINT64_MAX : next->epoch - 1;
}

// False: the event is left out.
bool DefinitionFeed::redo(feed::Event* event, Epoch seen) {
  feed::Event& e = *event;
  if (e.storage) return names_.empty();
  if (e.database_before || e.database_after) {
    replace(e.database_before, e.database_after);
    builder_.follow(databases_, seen);
    return names_.empty() || homes_.contains((e.database_after ? e.database_after : e.database_before)->name);
  }
  if (!names_.empty() && !chosen_.contains(e.before ? e.before->id : e.after->id)) {
    if (!e.after || !is_named(*e.after.table)) return false;
    e.existing = static_cast<bool>(std::exchange(e.before, {}));  // it has taken a chosen name, and enters the feed
  }
  if (!names_.empty() && e.after) chosen_.insert(e.after->id);
  replace(e.before, e.after, e.existing ? 0 : e.version);
  builder_.follow(tables_, seen);
  return !is_apply_status(e.before) && !is_apply_status(e.after);
}

feed::Event DefinitionFeed::with_fate(feed::Event e) const {
  e.newest = e.after;
  e.newest_number = e.number;
  const auto fate = e.after ? fates_.find(e.after->id) : fates_.end();
  if (fate == fates_.end() || fate->second->number <= e.number) return e;
  e.newest = fate->second->newest;
  for (const meta::SchemaEvent& later : fate->second->identified) {  // with the identities that it had at this event
    for (std::uint64_t& id : e.newest.identity.columns) {
      const int place = later.number > e.number ? later.after.column(id) : -1;
      if (place >= 0) id = later.before.identity.columns[static_cast<std::size_t>(place)];
    }
  }
  e.newest_number = fate->second->number;
  e.emptied_later = fate->second->emptied > e.number;
  return e;
}

void DefinitionFeed::list_existing(Epoch epoch, std::vector<feed::Event>* events) {
  feed::Event blank;
  blank.existing = true;
  blank.epoch = epoch;
  blank.number = (coming_.empty() ? journal_.page().next : coming_.front().number) - 1;
  std::set<std::string> used;
  for (const auto& [id, t] : tables_) used.insert(lowered(t->tablespace));
  for (const meta::ChangeDiskObjects& x : changes_that_create(disk_)) {
    const bool of_group = x.change >= meta::ChangeDiskObjects::Change::create_logfile_group;
    if (names_.empty() || used.contains(lowered(x.name)) || (of_group && used.size() > used.count("")))
      events->emplace_back(blank).storage = x;
  }
  for (const meta::Database& d : databases_.all()) {
    if (names_.empty() || homes_.contains(d.name)) events->emplace_back(blank).database_after = d;
  }
  for (const auto& [id, t] : tables_) {
    if (t->owner != 0) continue;
    const meta::TableIdentity& stored = journal_.identities()[id];
    feed::Event e = blank;
    e.created = creations_[id];
    e.after = {meta::Definition(*t), stored.columns.size() == t->columns.size() ? stored : identity_by_names(*t)};
    if (!is_apply_status(e.after)) events->push_back(with_fate(std::move(e)));
  }
  creations_.clear();
}

void DefinitionFeed::begin_batch(Epoch first, feed::Batch* batch) {
  batch->events.clear();
  batch->has_events = first > begin();
  for (const bool silently : {true, false}) {
    const Epoch until = silently ? std::max(batch->after, begin()) : first;
    if (!silently && batch->has_events && !std::exchange(listed_, true))
      list_existing(batch->after + 1, &batch->events);
    for (; !coming_.empty() && coming_.front().epoch <= until; coming_.pop_front()) {
      feed::Event e{std::move(coming_.front())};
      if (redo(&e, batch->has_events ? batch->after : begin()) && !silently) batch->events.push_back(with_fate(e));
      if (e.before && (!e.after || e.replaces())) fates_.erase(e.before->id);
    }
  }
}

}  // namespace ndb::client
