// The ObjectCache's way from this server to the cluster.
#include "base/text.h"
#include "objects/cache.h"

namespace ndb::objects {
namespace {

Failure is_local(const ObjectName& name) {
  if (name.is_account()) return {Error::illegal_change, "rename shared and local accounts in separate statements"};
  return {Error::illegal_change,
          fmt::format("{} is local in a shared database; drop it by itself, or set ndb_share_existing", name.title())};
}

}  // namespace

Failure ObjectCache::check_usable(const Source& source) const {
  if (Failure failure = member_.check_contact()) return failure;
  if (source.denial) return source.denial;
  if (is_upgraded_ && !source.is_owed && member_.is_current()) return {};
  return failure_ ? failure_ : Failure{Error::not_ready, "the server has yet to read the shared objects"};
}

Failure ObjectCache::choose_names(Claim* claim) const {
  const ObjectChange& change = claim->change;
  ObjectNames names = change.names;
  for (const ObjectName& trigger : of_family(listed_.names(), kTriggers)) {
    const auto state = change.table.empty() ? std::nullopt : shared_state(trigger);
    if (!state || trigger.database != change.names.begin()->database) continue;
    if (table_in_trigger(*state) == change.table) names.insert(trigger);
  }
  Result<Objects> present = read(names);
  if (!present) return present.failure();
  const auto is_shared = [&](const ObjectName& name) { return listed_.contains(name); };
  for (const auto& [name, state] : *present) {
    if (is_shared(name)) {
      names.insert(name);
    } else if (name.is_account() && !change.renames_accounts) {
      names.erase(name);
    } else {
      const bool is_alone = change.names.size() == 1 || std::ranges::none_of(change.names, is_shared);
      claim->is_local = true;
      return change.drops && is_alone ? Failure{} : is_local(name);
    }
  }
  if (!change.shares_new) std::erase_if(names, std::not_fn(is_shared));
  for (const ObjectName& name : names) {
    if (lacks_database(name)) return {Error::no_such_database, fmt::format("the cluster lacks '{}'", name.database)};
    if (is_claimed(name)) return {Error::row_locked, fmt::format("another statement is changing {}", name.title())};
    if (conflicts_.contains(name)) return {Error::illegal_change, conflicts_.at(name)};
  }
  claim->names = std::move(names);
  claim->before = std::move(*present);
  return {};
}

// The cluster may have a change that nobody has announced, and MariaDB must start from that.
Failure ObjectCache::claim(ClaimId id, const ObjectChange& change) {
  for (const ObjectName& name : change.names) {
    if (listed_.contains(name) && !name.is_account()) stale_.insert(name);
  }
  pull(Pull::look);
  store_consequences();
  Claim claim{change, member_.lease()};
  if (Failure failure = choose_names(&claim)) return failure;
  if (Failure failure = listed_.change(claim.names, {})) return failure;
  claims_[id] = claim;
  show_doubts();
  if (claim.is_local) return {};
  for (const ObjectNames* all : {&std::as_const(claim.names), &change.names, &change.joining}) {
    for (const ObjectName& name : *all) {
      if (Failure failure = check_usable(source_of(name))) return failure;
      if (stale_.contains(name)) return {Error::not_ready, "the server cannot refresh " + name.title()};
    }
  }
  return {};
}

// A role is shared with its holder.
void ObjectCache::add_roles(ObjectChanges* changes) const {
  for (std::size_t before = 0; std::exchange(before, changes->size()) != changes->size();) {
    for (const auto& [name, state] : ObjectChanges(*changes)) {
      for (const ObjectName& role : state ? family_of(name).needs(*state) : std::vector<ObjectName>()) {
        if (!shared_state(role) && all_accounts_.contains(role)) changes->try_emplace(role, all_accounts_.at(role));
      }
    }
  }
}

Result<bool> ObjectCache::commit(ClaimId id) {
  const Claim& claim = claims_.at(id);
  const Result<Objects> now = read(claim.names);
  if (!now) return now.failure();
  ObjectChanges changes;
  for (const ObjectName& name : claim.names) {
    if (claim.before.contains(name) && !now->contains(name)) changes[name].reset();
  }
  for (const auto& [name, state] : *now) {
    const std::string defined = family_of(name).as_defined(state, claim.before);
    if (!family_of(name).are_alike(defined, state_in(claim.before, name))) changes[name] = defined;
  }
  if (claim.change.affects_accounts) {
    Result<ObjectNames> edited = edited_accounts(false);
    if (!edited) return edited.failure();
    for (const ObjectName& name : claim.change.joining) {
      if (all_accounts_.contains(name) && !shared_state(name)) edited->insert(name);
    }
    for (const ObjectName& name : *edited) changes[name] = state_in(all_accounts_, name);
    add_roles(&changes);
  }
  for (const ObjectName& name : claim.change.leaving) {
    if (shared_state(name)) changes[name].reset();
  }
  if (member_.lease() != claim.lease) return Error::fenced;
  if (Failure failure = listed_.change({}, claim.change.leaving)) return failure;
  return store(changes, claim.change.statement);
}

void ObjectCache::release(ClaimId id) {
  auto ended = claims_.extract(id);
  if (!ended) return;
  Claim& claim = ended.mapped();
  if (claim.is_local) knows_local_ = false;
  stale_.insert(claim.names.begin(), claim.names.end());
  if (claim.change.affects_accounts) stale_.merge(of_family(listed_.names(), kAccounts));
  pull(Pull::tables);
  if (!claim.change.table.empty() && !check_usable(objects_)) settle_notes(claim.names);
}

Result<ObjectNames> ObjectCache::edited_accounts(bool with_new) {
  const Result<ObjectNames> names = families_.at(kAccounts)->list({}, *catalog_);
  Result<Objects> now = names ? read(*names) : names.failure();
  if (!now) return now.failure();
  ObjectNames edited;
  for (const auto& [name, state] : *now) {
    if (with_new && !all_accounts_.contains(name)) edited.insert(name);
  }
  all_accounts_ = std::move(*now);
  show_roles();
  for (const ObjectName& name : of_family(listed_.names(), kAccounts)) {
    if (stale_.contains(name) || !shared_state(name)) continue;
    if (!family_of(name).are_alike(state_in(all_accounts_, name), shared_state(name))) edited.insert(name);
  }
  return edited;
}

Result<ObjectNames> ObjectCache::local_objects_in(const std::vector<std::string>& databases) {
  ObjectNames names;
  for (const auto& [bit, family] : families_) {
    Result<ObjectNames> own = bit == kAccounts ? ObjectNames() : family->list(databases, *catalog_);
    if (!own) return own;
    names.merge(*own);
  }
  std::erase_if(names, [this](const ObjectName& name) { return listed_.contains(name); });
  return names;
}

// The next pull finds that the cache has the cluster's states, and lists their names.
Result<bool> ObjectCache::share(const std::vector<std::string>& databases) {
  pull(Pull::look);
  const Result<ObjectNames> names = local_objects_in(databases);
  const Result<Objects> states = names ? read(*names) : names.failure();
  if (!states) return states.failure();
  ObjectNames taken;
  for (const auto& [name, state] : shared_objects(kAllFamilies)) taken.insert(family_of(name).key_of(name));
  for (const ObjectName& name : *names) {
    const bool hides_table = name.family() == kViews && catalog_->table(name.table_in_cluster()) != nullptr;
    if (hides_table || taken.contains(family_of(name).key_of(name)))
      return {Error::illegal_change, fmt::format("the cluster has another object with the name of {}", name.title())};
  }
  Result<bool> has_changed = store({states->begin(), states->end()}, 0);
  pull(Pull::tables);
  return has_changed;
}

// A stored trigger has no effect without its table. So the table's arrival commits those that it brings.
Result<bool> ObjectCache::prepare_tables(const ObjectNames& tables, const Objects& arriving) {
  pull(Pull::look);
  store_consequences();
  store_table_identities();
  ObjectChanges changes(arriving.begin(), arriving.end());
  for (const auto& [name, state] : shared_objects(kTriggers)) {
    const ObjectName subject = subject_of(name, state);
    const bool has_table = catalog_->table(subject.table_in_cluster()) != nullptr;
    if (has_table && arriving.contains(name))
      return {Error::illegal_change, fmt::format("the cluster has another {}", name.title())};
    if (!has_table && tables.contains(subject) && followed_ == generation_) changes.try_emplace(name);
  }
  return store(changes, 0);
}

void ObjectCache::drop_database(const std::string& name) {
  for (const auto& [object, state] : shared_objects(kAllFamilies)) {
    if (object.database != name) continue;
    consequences_[object].reset();
    stale_.insert(object);
  }
  knows_local_ = false;
}

bool ObjectCache::follow_catalog() {
  pull(Pull::tables);
  const bool has_changed = store_consequences();
  store_table_identities();
  if (owes_notes_ && !check_usable(objects_)) settle_notes({});
  return has_changed;
}

// Of the tables that a copy has replaced, that have arrived after their triggers, or whose triggers were restored.
void ObjectCache::store_table_identities() {
  if (followed_ != generation_ || !consequences_.empty() || check_usable(objects_)) return;
  ObjectChanges outdated;
  for (const auto& [name, state] : shared_objects(kTriggers)) {
    const std::uint64_t identity = family_of(name).table_identity(name, state, *catalog_);
    if (identity == 0 || is_claimed(name)) continue;
    if (identity != objects_.store.entries().at(name).written_s) outdated[name] = state;
  }
  if (outdated.empty()) return;
  (void)store(outdated, 0);  // the next statement tries again
  pull(Pull::tables);
}

// A trigger stays the result of its CREATE when its place changes, and so does an event that has run.
ObjectStore::Entry ObjectCache::entry_for(const ObjectName& name, const std::optional<std::string>& state,
                                          std::uint64_t statement) const {
  ObjectStore::Entry entry{state, name.is_account() ? 0 : statement, member_.identity()};  // a text may have a password
  const ObjectStore& rows = source_of(name).store;
  const std::optional<std::string> old = rows.state_of(name);
  if (name.is_event() && local_.contains(name)) entry.written_s = member_.unix_now_s();  // it has had its runs so far
  if (name.family() == kTriggers && state) entry.written_s = family_of(name).table_identity(name, *state, *catalog_);
  if (!old || !state || family_of(name).version(*old) != family_of(name).version(*state)) return entry;
  // A binary log must not take a trigger's first identity for a statement that it has missed.
  if (name.family() == kTriggers && is_time(rows.entries().at(name).written_s)) return entry;
  entry.server = rows.entries().at(name).server;
  entry.statement = subject_of(name, *old) == subject_of(name, *state) ? rows.entries().at(name).statement : 0;
  return entry;
}

Result<bool> ObjectCache::store(const ObjectChanges& changes, std::uint64_t statement) {
  if (changes.empty()) return false;
  const meta::LeaseId lease = member_.lease();
  std::map<ObjectStore*, ObjectStore::Entries> parts;
  ObjectNames tables;
  for (const auto& [name, state] : changes) {
    const Source& source = source_of(name);
    stale_.insert(name);
    if (Failure failure = source.denial ? source.denial : member_.check_contact()) return failure;
    parts[&source.store][name] = entry_for(name, state, statement);
    const std::optional<std::string> old = source.store.state_of(name);
    if (old && name.family() == kTriggers) tables.insert(subject_of(name, *old));
  }
  for (const auto& [rows, entries] : parts) {
    if (Failure failure = marks_.add(entries, *catalog_)) return failure;
  }
  if (Failure failure = note_new_triggers(changes)) return failure;
  if (member_.lease() != lease) return Error::fenced;
  if (Failure failure = ObjectStore::write(std::move(parts), true)) {
    // Another server was first, or the commit may have succeeded.
    if (!is_lack_of_right(failure.error)) objects_.is_owed = accounts_.is_owed = true;
    return failure;
  }
  for (const auto& [name, state] : changes) consequences_.erase(name);
  (void)marks_.remove_unused(tables, objects_.store.entries(), *catalog_);  // a stale mark does no harm to any row
  followed_ = 0;
  return true;
}

// Every server draws the same consequences, and the first one writes them into the rows.
bool ObjectCache::store_consequences() {
  if (consequences_.empty() || check_usable(objects_)) return false;
  const Result<bool> has_changed = store(ObjectChanges(consequences_), 0);
  pull(Pull::tables);
  return has_changed && *has_changed;
}

}  // namespace ndb::objects
