#include "objects/cache.h"

#include "base/text.h"

namespace ndb::objects {

ObjectCache::ObjectCache(Member& member, Home& home, const LocalFamilies& local, NameList& listed, ObjectStore& objects)
    : member_(member),
      home_(home),
      scheduler_(local.scheduler),
      families_{{kViews, &local.views},
                {kTriggers, &local.triggers},
                {kRoutines, &local.routines},
                {kEvents, &local.events},
                {kAccounts, &local.accounts}},
      listed_(listed),
      objects_{objects, kAllFamilies & ~kAccounts},
      stale_(listed.names()) {}

std::optional<std::string> ObjectCache::shared_state(const ObjectName& name) const {
  return consequences_.contains(name) ? consequences_.at(name) : source_of(name).store.state_of(name);
}

Objects ObjectCache::shared_objects(unsigned family) const {
  Objects all;
  for (const auto& [name, entry] : objects_.store.entries()) {
    if ((name.family() & family) == 0) continue;
    if (auto state = shared_state(name)) all[name] = std::move(*state);
  }
  return all;
}

bool ObjectCache::is_claimed(const ObjectName& name) const {
  return std::ranges::any_of(claims_, [&](const auto& claim) { return claim.second.names.contains(name); });
}

bool ObjectCache::lacks_database(const ObjectName& name) const {
  return !name.is_account() && !home_.shares_database(*catalog_, name.database);
}

Result<Objects> ObjectCache::read(const ObjectNames& names) const {
  Objects all;
  for (const auto& [bit, family] : families_) {
    const ObjectNames own = of_family(names, bit);
    Result<Objects> found = own.empty() ? Objects() : family->read(own);
    if (!found) return found;
    all.merge(*found);
  }
  return all;
}

void ObjectCache::note(Failure failure) {
  if (!failure_) failure_ = std::move(failure);
}

// What the server has from another cluster becomes its own.
void ObjectCache::adopt_catalog() {
  generation_ = member_.generation();
  const auto catalog = member_.catalog();
  if (!catalog) return;
  const auto before = std::exchange(catalog_, *catalog);
  if (before->triggered != catalog_->triggered) owes_notes_ = true;
  if (before->version == 0 || !(before->databases == catalog_->databases)) knows_local_ = false;
  if (listed_.cluster() == catalog_->cluster_id) return;
  for (const ObjectName& name : listed_.names()) {
    scheduler_.note_change(name);
    home_.log({Error::wrong_cluster,
               fmt::format("this is another cluster, so {} stays local unless a restore brings it", name.title())});
  }
  consequences_.clear();
  knows_local_ = false;
  listed_.join(catalog_->cluster_id);
}

void ObjectCache::refresh(Source& source) {
  auto changed = source.store.refresh(*catalog_);
  Failure failure = changed.failure();
  if (is_lack_of_right(failure.error)) {
    source.denial = std::exchange(failure, {});
    if (&source == &objects_) failure = marks_.refresh(*catalog_);
    if (is_lack_of_right(failure.error)) failure = {};  // it may write no table
  }
  if (failure) return source.is_owed ? note(failure) : void();
  source.is_owed = false;
  if (!changed) return;
  for (const ObjectName& name : *changed) {
    consequences_.erase(name);
    stale_.insert(name);
    followed_ = 0;
  }
  source.denial = {};
  source.is_read = true;
}

Failure ObjectCache::find_local_objects() {
  Result<ObjectNames> names = local_objects_in(home_.shared_databases(*catalog_));
  Result<Objects> found = names ? read(*names) : names.failure();
  if (!found) return found.failure();
  local_ = std::move(*found);
  names = families_.at(kAccounts)->list({}, *catalog_);
  found = names ? read(*names) : names.failure();
  if (!found) return found.failure();
  all_accounts_.merge(*found);
  show_roles();
  knows_local_ = true;
  followed_ = 0;
  return {};
}

// An object goes with its database, and a trigger follows its table. A row that has not had its place here yet may be
// ahead of its table or database, as in a restore.
ObjectChanges ObjectCache::consequences_of_catalog() {
  Objects triggers = shared_objects(kTriggers);
  std::erase_if(triggers, [&](const auto& trigger) {
    const auto& [name, state] = trigger;
    return !listed_.contains(name) && !family_of(name).has_place(name, state, *catalog_);
  });
  for (const auto& [name, state] : local_) {
    if (name.family() == kTriggers && !listed_.contains(name)) triggers[name] = state;
  }
  ObjectChanges changes = families_.at(kTriggers)->following(triggers, *catalog_);
  for (const ObjectName& name : listed_.names()) {
    if (lacks_database(name) && shared_state(name)) changes[name].reset();
  }
  return changes;
}

Failure ObjectCache::follow_tables() {
  ObjectChanges changes = consequences_of_catalog();
  if (!changes.empty()) {  // the catalog must be newer than the rows
    if (!member_.refresh_catalog()) return {Error::unreachable, "the cluster does not answer"};
    adopt_catalog();
    changes = consequences_of_catalog();
  }
  ObjectChanges own;
  for (const auto& [name, state] : changes) {
    if (local_.contains(name) && !listed_.contains(name)) {
      if (!state) home_.keep_replaced(name, local_.at(name));  // another server has removed its table
      own[name] = state;
      continue;
    }
    consequences_[name] = state;
    if (state == objects_.store.state_of(name)) consequences_.erase(name);
    stale_.insert(name);
  }
  owes_notes_ = true;
  if (Failure failure = own.empty() ? Failure{} : families_.at(kTriggers)->write(own, *catalog_)) return failure;
  for (const auto& [name, state] : own) state ? void(local_[name] = *state) : void(local_.erase(name));
  followed_ = generation_;
  return {};
}

// A name is listed before the cache gets its object, and until the cache has lost it.
Failure ObjectCache::overwrite(unsigned family) {
  LocalFamily& kind = *families_.at(family);
  ObjectNames names = of_family(stale_, family);
  names.merge(of_family(unplaced_, family));
  std::erase_if(names, [this](const ObjectName& name) { return is_claimed(name); });
  if (names.empty()) return {};
  const Result<Objects> present = kind.read(names);
  if (!present) return present.failure();
  std::map<ObjectName, ObjectName> spellings;
  for (const auto& [name, state] : *present) spellings[kind.key_of(name)] = name;
  ObjectChanges changes;
  ObjectNames placed, absent;
  for (const ObjectName& name : names) {
    const std::optional<std::string> state = shared_state(name), own = state_in(*present, name);
    const auto namesake = spellings.find(kind.key_of(name));
    const bool is_local = namesake != spellings.end() && !listed_.contains(namesake->second);
    const bool differs = !kind.are_alike(own, state) || half_written_.contains(name);
    const bool has_place = state && kind.has_place(name, *state, *catalog_);
    if (own && family == kTriggers) subjects_[name] = subject_of(name, *own);
    unplaced_.erase(name);
    conflicts_.erase(name);
    if (!state) kind.note_absence(name);
    const bool is_twin = own && state && kind.definition(*own) == kind.definition(*state);
    if (has_place && is_local && differs && !is_twin && family != kAccounts) {
      conflicts_[name] = "the cluster has another one of that name; drop this server's own";
    } else if (has_place) {
      if (is_local && differs && !is_twin) home_.keep_replaced(name, own.value_or(""));
      if (differs) changes[name] = state;
      placed.insert(name);
      continue;
    } else if (state && family == kTriggers && catalog_->table(subject_of(name, *state).table_in_cluster())) {
      conflicts_[name] = "the servers differ in lower_case_table_names, or a local table is in the way";
    }
    if (state) unplaced_.insert(name);
    if (own ? !is_local : half_written_.contains(name)) changes[name].reset();
    absent.insert(name);
  }
  if (Failure failure = listed_.change(placed, {})) return failure;
  std::erase_if(local_, [&](const auto& object) { return placed.contains(object.first); });
  for (const ObjectName& name : names) {
    if (!changes.contains(name)) stale_.erase(name);
    if (listed_.contains(name) || stale_.contains(name)) scheduler_.note_change(name);
  }
  half_written_.merge(names_of(changes));
  if (Failure failure = changes.empty() ? Failure{} : kind.write(changes, *catalog_)) return failure;
  for (const auto& [name, state] : changes) {
    stale_.erase(name);
    half_written_.erase(name);
    home_.bulletin().touch(name);
    if (state && family == kTriggers) subjects_[name] = subject_of(name, *state);
    if (family == kAccounts) state ? void(all_accounts_[name] = *state) : void(all_accounts_.erase(name));
    if (lacks_database(name)) home_.remove_unlisted_folder(name.database);
  }
  if (family == kAccounts) show_roles();
  return listed_.change({}, absent);
}

void ObjectCache::recover(Pull what) {
  adopt_catalog();
  for (Source* source : {&objects_, &accounts_}) {
    if (source->is_owed || (what == Pull::look && member_.is_current())) refresh(*source);
  }
  if (!is_upgraded_ && !objects_.is_owed && !accounts_.is_owed) {
    note(finish_old_statements());
    if (!failure_) note(send_old_changes());
    is_upgraded_ = !failure_;
    knows_local_ = false;
  }
  if (is_upgraded_ && followed_ != generation_) note(follow_tables());  // before the local triggers are read anew
  if (!knows_local_ && (!is_upgraded_ || followed_ == generation_)) note(find_local_objects());
  if (!is_upgraded_) return;
  if (followed_ != generation_ && !failure_) note(follow_tables());
  for (const auto& [bit, family] : families_) {
    const Source& source = bit == kAccounts ? accounts_ : objects_;
    const bool awaits_catalog = bit != kAccounts && followed_ != generation_ && failure_.error == Error::unreachable;
    if (source.is_read && !awaits_catalog) note(overwrite(bit));
  }
}

void ObjectCache::pull(Pull what) {
  if (what == Pull::announced) objects_.is_owed = accounts_.is_owed = true;
  if (what != Pull::tables) checked_ = member_.catalog_version();
  failure_ = {};
  if (!home_.contain([&] { recover(what), scheduler_.follow(); }))
    note({Error::os_failed, "the engine has had a fault; see the server's log"});
  show_doubts();
}

void ObjectCache::invalidate(const ObjectNames& names) {
  for (const ObjectName& name : names) {
    if (listed_.contains(name)) stale_.insert(name);
    if (!listed_.contains(name)) knows_local_ = false;
  }
  pull(Pull::tables);
}

// ndb-restore and ndb-apply announce nothing, and neither does a server that dies after its commit. But a durable epoch
// moves the catalog's version.
void ObjectCache::tend() {
  constexpr Time kWriteEvery = 200 * kMillisecond;
  if (checked_ != member_.catalog_version() && member_.now() >= next_look_) {
    pull(Pull::look);
    next_look_ = member_.now() + kSecond;
  } else if (is_behind()) {
    pull(Pull::tables);
  }
  scheduler_.run_due_events();
  if (member_.now() < next_write_ || check_usable(objects_)) return;
  next_write_ = member_.now() + kWriteEvery;
  consequences_.merge(scheduler_.take_ends());
  store_consequences();
  if (followed_ == generation_ && std::exchange(owes_identities_, false)) store_table_identities();
  if (owes_notes_) settle_notes({});
  if (owes_marks_) {
    const Failure failure = marks_.add(objects_.store.entries(), *catalog_);
    owes_marks_ = failure && !is_lack_of_right(failure.error);
  }
}

bool ObjectCache::has_triggers() const {
  return objects_.denial || !of_family(listed_.names(), kTriggers).empty() ||
         !of_family(names_of(local_), kTriggers).empty();
}

bool ObjectCache::is_repetition(std::uint64_t statement, bool renames) {
  std::vector<const ObjectStore::Entry*> results;
  std::size_t dropped = 0;
  for (const auto& [name, entry] : objects_.store.entries()) {
    if (entry.statement != statement || entry.server == member_.identity()) continue;
    results.push_back(&entry);
    if (!entry.state) dropped++;
  }
  if (renames && 2 * dropped != results.size()) return false;  // an old name is in use again, or a new one has gone
  bool is_first = false;
  for (const ObjectStore::Entry* entry : results) is_first = repeated_.insert(entry->stamp).second || is_first;
  return is_first;
}

std::map<ObjectName, bool> ObjectCache::list() {
  knows_local_ = false;
  pull(Pull::tables);
  std::map<ObjectName, bool> all;
  for (const Objects* objects : {&local_, &all_accounts_}) {
    for (const auto& [name, state] : *objects) all[name] = false;
  }
  for (const ObjectName& name : listed_.names()) {
    if (shared_state(name) || !source_of(name).is_read) all[name] = true;
  }
  return all;
}

}  // namespace ndb::objects
