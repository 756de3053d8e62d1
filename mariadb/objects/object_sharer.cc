#include "object_sharer.h"

#include "base/hash.h"
#include "connections.h"
#include "database_folders.h"
#include "local_tables.h"
#include "meta/apply/apply_rules.h"
#include "meta/features.h"
#include "os/files.h"

namespace ndb::mariadb {
namespace {

constexpr std::string_view kReplacedObjects = "ndb_replaced_objects";

std::uint64_t own_server() { return block_hash(fmt::format("{} {}", glob_hostname, mysql_real_data_home)); }

bool is_lack_of_right(Error e) {
  return e == Error::no_read_right || e == Error::no_write_right || e == Error::not_authorised;
}

// A statement about a table changes its triggers without naming them.
bool may_have_made(const ObjectReport& report, ObjectFamily family, const ObjectName& name, bool is_new) {
  return (report.creates & family) != 0 && ((family == kTriggers && !is_new) || report.may_name(name));
}

void keep_replaced(const ObjectName& name, Bytes state) {
  const std::string title = fmt::format("{} {}.{}", name.kind, name.database, name.name);
  sql_print_warning("NDB: the cluster's %s replaces this server's own%s", title.c_str(),
                    name.is_account() ? "" : ", which the file ndb_replaced_objects keeps");
  if (!name.is_account())
    (void)os::append_file(in_data_directory(kReplacedObjects), fmt::format("## {}\n{}\n", title, state));
}

}  // namespace

ObjectSharer::ObjectSharer(THD* thd)
    : views_(local_views(thd)),
      routines_(local_routines(thd)),
      events_(local_events(thd)),
      users_(local_accounts(thd)),
      triggers_(thd),
      families_{{{kTriggers, &triggers_},
                 {kViews, views_.get()},
                 {kRoutines, routines_.get()},
                 {kEvents, events_.get()},
                 {kAccounts, users_.get()}}},
      runner_(thd),
      list_(read_shared_list()),
      saved_list_(list_),
      due_(list_.names) {}

Failure ObjectSharer::save_list() {
  if (list_ == saved_list_ || (list_.names.empty() && saved_list_.names.empty())) return {};
  Failure failure = write_shared_list(list_);
  if (!failure) saved_list_ = list_;
  return failure;
}

// What the server has at first is its own, and so is what it has from another cluster.
Failure ObjectSharer::prepare() {
  const auto catalog =
      connections().in_contact() ? dictionary().catalog() : Failure{Error::unreachable, connections().trouble()};
  if (!catalog) return catalog.failure();
  const auto before = std::exchange(catalog_, *catalog);
  if (std::exchange(list_.cluster, catalog_->cluster_id) != catalog_->cluster_id) {
    std::ranges::copy_if(list_.names, std::inserter(changed_events_, changed_events_.end()), &ObjectName::is_event);
    list_.names.clear();
  }
  has_stores_ = objects_.exists(*catalog_) || accounts_.exists(*catalog_);
  const auto is_old_database = [&](const std::string& name) { return is_shared_database(*before, name); };
  const bool has_new_database = before && !(before->databases == catalog_->databases) &&
                                !std::ranges::all_of(shared_databases(*catalog_), is_old_database);
  for (Family& family : families_) {
    if (family.is_read && (!has_new_database || family.bit == kAccounts)) continue;
    auto now = family.objects->read(*catalog_);
    if (!now) return now.failure();
    std::erase_if(*now, [&](const auto& object) { return family.is_read && is_old_database(object.first.database); });
    family.known.merge(*now);
    family.is_read = true;
  }
  return follow_tables();
}

// ---- from the cluster

// Objects go with their table or database. The first server to notice tells the cluster.
Failure ObjectSharer::follow_tables() {
  const std::uint64_t generation = dictionary().generation();
  if (generation == generation_ && dictionary().version() <= catalog_->version) return {};
  for (Family& family : families_) {
    ObjectChanges changes = family.bit == kTriggers ? triggers_.following(family.known, *catalog_) : ObjectChanges();
    for (const auto& [name, state] : family.known) {
      if (is_shared(name) && !name.is_account() && !is_shared_database(*catalog_, name.database)) changes[name].reset();
    }
    if (changes.empty()) continue;
    if (Failure f = family.objects->write(changes, *catalog_)) return f;
    for (const auto& [name, state] : changes) {
      if (!is_shared(name) || state) state ? void(family.known[name] = *state) : void(family.known.erase(name));
      if (is_shared(name)) unpushed_ |= family.bit;
      if (is_shared(name) && state) unpushed_new_.insert(name);
      if (name.is_event()) changed_events_.insert(name);
    }
  }
  for (const auto& [name, entry] : objects_.entries()) {
    if (entry.state && !is_shared(name)) due_.insert(name);  // it may have its place now
  }
  for (const ObjectName& name : list_.names) {
    if (!name.is_account() && !is_shared_database(*catalog_, name.database)) remove_unlisted_folder(name.database);
  }
  has_triggers_ = !families_.front().known.empty();
  if (dictionary().version() <= catalog_->version) generation_ = generation;
  return {};
}

Failure ObjectSharer::apply(Family& family) {
  ObjectChanges changes;
  std::set<ObjectName> names, shared;
  for (const ObjectName& name : due_) {
    if (!family.objects->has_kind(name)) continue;
    const ObjectStore& store = store_of(name);
    const auto entry = store.entries().find(name);
    const std::optional<std::string> state = entry != store.entries().end() ? entry->second.state : std::nullopt;
    const auto own = family.known.find(name);
    names.insert(name);
    if (state && family.objects->has_place(name, *state, *catalog_)) {
      shared.insert(name);
      if (own != family.known.end() && family.objects->essence(own->second) == family.objects->essence(*state))
        continue;
      if (own != family.known.end() && !is_shared(name)) keep_replaced(name, own->second);
      changes[name] = state;
    } else if (is_shared(name) && store.exists(*catalog_)) {
      changes[name].reset();
    }
  }
  list_.names.insert(shared.begin(), shared.end());
  if (Failure f = save_list()) return f;
  if (const auto now =
          family.bit == kAccounts && !changes.empty() ? family.objects->read(*catalog_) : Error::not_ready) {
    const auto state_in = [](const Objects& all, const ObjectName& name) {
      return all.contains(name) ? all.at(name) : "";
    };
    for (const auto& [name, state] : changes)
      overwritten_accounts_ += state_in(*now, name) != state_in(family.known, name) ? 1U : 0U;
  }
  if (Failure f = changes.empty() ? Failure{} : family.objects->write(changes, *catalog_)) return f;
  for (const auto& [name, state] : changes) state ? void(family.known[name] = *state) : void(family.known.erase(name));
  for (const ObjectName& name : names) {
    if (name.is_event() && (is_shared(name) || changes.contains(name))) changed_events_.insert(name);
    if (!shared.contains(name)) list_.names.erase(name);
    if (changes.contains(name) && !name.is_account() && !is_shared_database(*catalog_, name.database))
      remove_unlisted_folder(name.database);
    unpushed_new_.erase(name);
    due_.erase(name);
  }
  return save_list();
}

Failure ObjectSharer::pull() {
  Failure failure = prepare();
  if (catalog_ == nullptr || !families_.back().is_read || failure.error == Error::unreachable) return failure;
  for (ObjectStore* store : {&objects_, &accounts_}) {
    auto changed = store->refresh(*catalog_);
    if (changed) due_.merge(*changed);
    if (!changed && !failure) failure = changed.failure();
    for (Family& family : families_) {
      if (!changed || (family.bit == kAccounts) != (store == &accounts_)) continue;
      if (Failure f = apply(family); f && !failure) failure = std::move(f);
    }
  }
  has_triggers_ = !families_.front().known.empty();
  follow_events();
  return failure;
}

// ---- to the cluster

ObjectSharer::Entries ObjectSharer::changes_in(const Family& family, const Objects& now, const ObjectReport& report) {
  const LocalObjects& kind = *family.objects;
  Entries entries;
  std::vector<ObjectName> wanted;
  for (const auto& [name, state] : now) {
    const auto known = family.known.find(name);
    const bool is_new = known == family.known.end();
    const auto takes_it = [&, &to = name](const auto& rename) {
      return rename.second == to && is_shared(rename.first);
    };
    const bool joins =
        (report.shares && report.shares(name)) || std::ranges::any_of(report.renames, takes_it) ||
        (may_have_made(report, family.bit, name, is_new) &&
         (name.is_account() ? is_new && report.shares_new_accounts
                            : report.shares_new && (is_new || kind.version(known->second) != kind.version(state))));
    if (unpushed_new_.contains(name) ||
        (is_shared(name) ? is_new || kind.essence(known->second) != kind.essence(state) : joins))
      wanted.push_back(name);
  }
  while (!wanted.empty()) {
    const ObjectName name = std::move(wanted.back());
    wanted.pop_back();
    if (!now.contains(name) || !entries.try_emplace(name, ObjectStore::Entry{now.at(name)}).second) continue;
    std::ranges::copy_if(kind.needs(now.at(name)), std::back_inserter(wanted),
                         [&](auto& other) { return !is_shared(other); });
  }
  for (const auto& [name, state] : family.known) {
    if (is_shared(name) && (!now.contains(name) || report.unshares.contains(name))) entries[name] = {};
  }
  for (const auto& [name, entry] : family.bit == kTriggers && report.new_table ? objects_.entries() : Entries()) {
    if (kind.has_kind(name) && entry.state && report.new_table->is({name.database, Triggers::table_in(*entry.state)}))
      entries[name] = {};
  }
  for (auto& [name, entry] : entries) {
    const auto old = store_of(name).entries().find(name);
    const bool stays = old != store_of(name).entries().end() && old->second.state && entry.state;
    entry.statement = name.is_account() ? 0 : stays ? old->second.statement : report.statement;
    entry.server = stays ? old->second.server : own_server();
  }
  return entries;
}

// This server's scheduler may be starting a new event just now. The leader must learn of that run.
Result<Objects> ObjectSharer::read_with_idle_events(Family& family, const ObjectReport& report) {
  constexpr ulong kRunIsNotedMicroseconds = 50'000;
  auto now = family.objects->read(*catalog_);
  const auto entries = now && family.bit == kEvents ? changes_in(family, *now, report) : Entries();
  if (entries.empty()) return now;
  std::set<ObjectName> shared, names;
  for (const auto& [name, entry] : entries) names.insert(name);
  std::ranges::copy_if(list_.names, std::inserter(shared, shared.end()), &ObjectName::is_event);
  shared.insert(names.begin(), names.end());
  runner_.follow(shared, {});
  if (runner_.leads()) return now;
  runner_.follow(shared, names);
  changed_events_.merge(names);
  if (EventRunner::has_scheduler()) my_sleep(kRunIsNotedMicroseconds);
  return family.objects->read(*catalog_);
}

// A statement may just have written an object that it has yet to report. That object must still be new then.
void ObjectSharer::leave_unreported(const Family& family, const ObjectReport& report, const Entries& written,
                                    Objects* now) const {
  for (auto object = now->begin(); object != now->end();) {
    const ObjectName& name = object->first;
    const auto known = family.known.find(name);
    const bool is_new = known == family.known.end();
    const bool is_left =
        !is_shared(name) && !written.contains(name) && !may_have_made(report, family.bit, name, is_new);
    if (is_left && !is_new) object->second = known->second;
    object = is_left && is_new ? now->erase(object) : std::next(object);
  }
}

Result<bool> ObjectSharer::push(Family& family, const ObjectReport& report) {
  auto now = read_with_idle_events(family, report);
  if (!now) return unpushed_ |= family.bit, now.failure();
  const Entries entries = changes_in(family, *now, report);
  leave_unreported(family, report, entries, &*now);
  Failure failure;
  if (!entries.empty()) {
    const ObjectName& first = entries.begin()->first;
    failure = meta::level_needed(*catalog_, meta::kLevelWithSharedObjects);
    if (!failure && !connections().in_contact()) failure = {Error::unreachable, connections().trouble()};
    if (!failure) failure = store_of(first).write(entries, first.is_account() || report.statement == 0);
  }
  const bool is_final = is_lack_of_right(failure.error) || catalog_->feature_level < meta::kLevelWithSharedObjects;
  if (!failure || is_final || failure.error == Error::version_moved) unpushed_ &= ~unsigned{family.bit};
  for (const auto& [name, entry] : entries) {
    if (failure && !is_final && failure.error != Error::version_moved) {
      unpushed_ |= family.bit;
      if (entry.state) unpushed_new_.insert(name);
      continue;
    }
    unpushed_new_.erase(name);
    if (failure && (is_shared(name) || failure.error == Error::version_moved)) due_.insert(name);  // it is undone here
    if (!failure) entry.state ? void(list_.names.insert(name)) : void(list_.names.erase(name));
  }
  if ((unpushed_ & family.bit) == 0) family.known = std::move(*now);
  return failure ? Result<bool>(failure) : !entries.empty();
}

Result<bool> ObjectSharer::push(const ObjectReport& report) {
  Failure failure = prepare();
  if (catalog_ == nullptr || !families_.back().is_read) return failure;
  bool has_written = false;
  failure = {};
  for (Family& family : families_) {
    if ((report.families & family.bit) == 0) continue;
    const Result<bool> written = push(family, report);
    has_written = has_written || (written && *written);
    if (!written && !failure) failure = written.failure();
  }
  has_triggers_ = !families_.front().known.empty();
  has_stores_ = has_stores_ || has_written;
  if (Failure f = save_list(); f && !failure) failure = std::move(f);
  follow_events();
  return failure ? Result<bool>(failure) : has_written;
}

// ---- besides

void ObjectSharer::follow_events() {
  std::set<ObjectName> shared;
  std::ranges::copy_if(list_.names, std::inserter(shared, shared.end()), &ObjectName::is_event);
  std::ranges::copy_if(unpushed_new_, std::inserter(shared, shared.end()), &ObjectName::is_event);
  runner_.follow(shared, std::exchange(changed_events_, {}));
}

// A scheduler drops or disables an event after its last run.
void ObjectSharer::tend() {
  constexpr Time kLookEvery = 200 * kMillisecond;
  follow_events();
  if (os::monotonic_now() < next_look_ || !connections().in_contact()) return;
  next_look_ = os::monotonic_now() + kLookEvery;
  const bool runs_events = EventRunner::has_scheduler() && std::ranges::any_of(list_.names, &ObjectName::is_event);
  const unsigned families = unpushed_ | (runs_events ? unsigned{kEvents} : 0);
  if (families != 0) (void)push({.families = families});
}

bool ObjectSharer::claim(std::uint64_t statement) {
  bool is_first = false;
  for (const auto& [name, entry] : objects_.entries()) {
    if (entry.statement == statement && entry.server != own_server())
      is_first = claimed_.insert(entry.stamp).second || is_first;
  }
  return is_first;
}

std::map<ObjectName, bool> ObjectSharer::list() {
  std::map<ObjectName, bool> all;
  for (const Family& family : families_) {
    for (const auto& [name, state] : family.known) all[name] = is_shared(name);
  }
  return all;
}

}  // namespace ndb::mariadb
