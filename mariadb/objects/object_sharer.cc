#include "object_sharer.h"

#include "database_folders.h"
#include "guard.h"
#include "local_tables.h"
#include "membership.h"
#include "meta/rights.h"
#include "os/credentials.h"
#include "os/files.h"

namespace ndb::mariadb {
namespace {

constexpr std::string_view kReplacedObjects = "ndb_replaced_objects";

void keep_replaced(const ObjectName& name, Bytes state) {
  const std::string title = fmt::format("{} {}.{}", name.kind, name.database, name.name);
  sql_print_warning("NDB: the cluster's %s replaces this server's own%s", title.c_str(),
                    name.is_account() ? "" : ", which the file ndb_replaced_objects keeps");
  if (!name.is_account())
    (void)os::append_file(in_data_directory(kReplacedObjects), fmt::format("## {}\n{}\n", title, state));
}

// Before the first contact. It has the databases that the server remembers, and no table.
std::shared_ptr<const meta::Catalog> remembered_catalog() {
  auto catalog = std::make_shared<meta::Catalog>();
  const auto folders = os::list_directory(in_data_directory(""));
  for (const std::string& folder : folders ? *folders : std::vector<std::string>()) {
    if (is_listed_database(decoded_name(folder))) catalog->databases.put({decoded_name(folder)});
  }
  return catalog;
}

}  // namespace

ObjectSharer::ObjectSharer(THD* thd, StartupFiles startup)
    : views_(local_views(thd)),
      routines_(local_routines(thd)),
      events_(local_events(thd)),
      users_(local_accounts(thd)),
      triggers_(thd),
      families_{{{kTriggers, &triggers_, &objects_},
                 {kViews, views_.get(), &objects_},
                 {kRoutines, routines_.get(), &objects_},
                 {kEvents, events_.get(), &objects_},
                 {kAccounts, users_.get(), &accounts_}}},
      startup_(std::move(startup)),
      runner_(thd, objects_.store, lists_.shared),
      due_(lists_.shared) {}

void ObjectSharer::note(Failure failure) {
  if (!failure_) failure_ = std::move(failure);
}

void ObjectSharer::remember(Family& family, const ObjectName& name, const std::optional<std::string>& state) {
  if (state) {
    family.known[name] = *state;
  } else {
    family.known.erase(name);
  }
  lists_.tied.erase(name);
  startup_.note(name);
}

void ObjectSharer::read_anew() {
  for (Family& family : families_) {
    family.known.clear();
    family.is_read = false;
  }
  due_.insert(lists_.shared.begin(), lists_.shared.end());
  pull(Pull::tables);
}

// What the server has at first is its own, and so is what it has from another cluster.
void ObjectSharer::prepare() {
  generation_ = dictionary().generation();
  const auto catalog = dictionary().catalog();
  const auto before = catalog_;
  if (catalog || before == nullptr) catalog_ = catalog ? *catalog : remembered_catalog();
  if (catalog && std::exchange(lists_.cluster, catalog_->cluster_id) != catalog_->cluster_id) {
    for (const ObjectName& name : std::exchange(lists_.shared, {})) runner_.note_change(name);
    lists_.unsent.clear();
    note(lists_.save());
  }
  const auto is_old_database = [&](const std::string& name) { return is_shared_database(*before, name); };
  const bool has_new_database = before && !(before->databases == catalog_->databases) &&
                                !std::ranges::all_of(shared_databases(*catalog_), is_old_database);
  for (Family& family : families_) {
    if (family.is_read && (!has_new_database || family.bit == kAccounts)) continue;
    if (!catalog && family.bit == kTriggers) continue;
    auto now = family.objects->read(*catalog_);
    note(now.failure());
    if (!now) continue;
    std::erase_if(*now, [&](const auto& object) { return family.is_read && is_old_database(object.first.database); });
    family.known.merge(*now);
    family.is_read = true;
  }
  keep_changes_of_init_file();
  for (Family& family : families_) note(undo(family));
  if (catalog && followed_ != generation_) follow_tables();
}

// Objects go with their table or database. The first server to notice tells the cluster.
void ObjectSharer::follow_tables() {
  unfollowed_.clear();
  for (Family& family : families_) {
    ObjectChanges changes = family.bit == kTriggers ? triggers_.following(family.known, *catalog_) : ObjectChanges();
    for (const auto& [name, state] : family.known) {
      if (is_shared(name) && !name.is_account() && !is_shared_database(*catalog_, name.database)) changes[name].reset();
    }
    if (changes.empty()) continue;
    const Failure failure = family.objects->write(changes, *catalog_);
    note(failure);
    for (const auto& [name, state] : changes) {
      if (failure) {
        const std::string& old = family.known.at(name);
        unfollowed_.insert({subject_of(name, old), subject_of(name, state.value_or(old))});
        continue;
      }
      remember(family, name, state);
      runner_.note_change(name);
      if (is_shared(name)) lists_.unsent.insert(name);
    }
  }
  misspelt_.clear();
  for (const auto& [name, entry] : objects_.store.entries()) {
    if (entry.state && !is_shared(name)) due_.insert(name);  // it may have its place now
  }
  for (const ObjectName& name : lists_.shared) {
    if (!name.is_account() && !is_shared_database(*catalog_, name.database)) remove_unlisted_folder(name.database);
  }
  if (unfollowed_.empty()) followed_ = generation_;
}

// A change that has returned on another server prevails over one that this server has yet to send.
void ObjectSharer::refresh(Source& source) {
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
    if (source.is_read || source.store.entries().at(name).written_s > lists_.unsent_at_s) lists_.unsent.erase(name);
    if (name.family() != kTriggers) continue;
    if (membership().polls()) owes_marks_ = true;  // a plugin of release 1.2 sets none
    if (!misspelt_.empty()) followed_ = 0;
  }
  due_.merge(*changed);
  source.denial = {};
  source.is_read = true;
}

Failure ObjectSharer::apply(Family& family) {
  const ObjectStore& store = family.source->store;
  std::erase_if(due_, [&](const ObjectName& name) { return lists_.unsent.contains(name); });
  ObjectChanges changes;
  ObjectNames names, shared;
  for (const ObjectName& name : due_) {
    if (name.family() != family.bit) continue;
    const std::optional<std::string> state = store.state_of(name), own = state_in(family.known, name);
    names.insert(name);
    if (state && family.objects->has_place(name, *state, *catalog_)) {
      shared.insert(name);
      if (family.objects->are_alike(own, state)) continue;
      if (own && !is_shared(name)) keep_replaced(name, *own);
      changes[name] = state;
      continue;
    }
    if (is_shared(name) && store.exists(*catalog_)) changes[name].reset();
    if (state && family.bit == kTriggers && Triggers::has_table_in_any_case(name, *state, *catalog_))
      misspelt_.insert(subject_of(name, *state));
  }
  if (names.empty()) return {};
  lists_.shared.insert(shared.begin(), shared.end());
  if (Failure failure = lists_.save()) return failure;
  if (!changes.empty()) {
    if (Failure failure = family.objects->write(changes, *catalog_)) return failure;
  }
  for (const auto& [name, state] : changes) {
    remember(family, name, state);
    family.unwritten.erase(name);
    standing().touch(name, Standing::Touch::Cause::pulled, state ? store.entries().at(name).statement : 0);
    if (!name.is_account() && !is_shared_database(*catalog_, name.database)) remove_unlisted_folder(name.database);
  }
  for (const ObjectName& name : names) {
    if (is_shared(name)) runner_.note_change(name);
    if (!shared.contains(name)) lists_.shared.erase(name);
    due_.erase(name);
  }
  return lists_.save();
}

void ObjectSharer::pull(Pull what) {
  if (what == Pull::announced) objects_.is_owed = accounts_.is_owed = true;
  failure_ = {};
  const bool has_ended = contain([&] {
    prepare();
    for (Source* source : {&objects_, &accounts_}) {
      if (source->is_owed || (what == Pull::look && membership().is_current())) refresh(*source);
    }
    if (followed_ == 0 && dictionary().catalog()) follow_tables();
    for (Family& family : families_) {
      if (family.is_read && family.source->is_read) note(apply(family));
    }
    runner_.follow();
  });
  if (!has_ended) note({Error::os_failed, "the engine has had a fault; see the server's log"});
  show_roles();
  show_doubts();
}

// No hook sees the calls in a program's expressions.
void ObjectSharer::add_callers(ObjectNames* doubted) const {
  const Objects& routines = std::ranges::find(families_, kRoutines, &Family::bit)->known;
  ObjectNames added = *doubted;
  std::erase_if(added, [](const ObjectName& name) { return name.family() != kRoutines; });
  while (!added.empty()) {
    const ObjectNames callees = std::exchange(added, {});
    for (const auto& [caller, state] : routines) {
      if (doubted->contains(caller)) continue;
      const PlainWords words(routines_->body(state));
      for (const ObjectName& callee : callees) {
        if (words.has(callee, caller.database)) added.insert(caller);
      }
    }
    doubted->insert(added.begin(), added.end());
  }
}

void ObjectSharer::show_roles() const {
  ObjectUses roles;
  for (const auto& [name, state] : std::ranges::find(families_, kAccounts, &Family::bit)->known) {
    if (!name.database.empty()) continue;
    for (const ObjectName& granted : users_->needs(state)) roles[name].insert(granted);
  }
  standing().set_roles(std::move(roles));
}

void ObjectSharer::show_doubts() {
  Doubt passing{0, unfollowed_, failure_.sentence()};
  Doubt lasting{0, misspelt_, "the servers differ in lower_case_table_names"};
  for (const Family& family : families_) {
    const Source& source = *family.source;
    const auto add = [&](const ObjectName& name, Doubt* doubt) {
      if (name.family() != family.bit) return;
      for (const auto& state : {source.store.state_of(name), state_in(family.known, name)}) {
        if (state) doubt->objects.insert(subject_of(name, *state));
      }
    };
    if (source.is_owed) passing.families |= family.bit;
    if (source.denial) {
      for (const ObjectName& name : lists_.shared) add(name, &lasting);
      lasting.reason = "this server's certificate may not read the shared objects or accounts in mysql.*";
      continue;
    }
    for (const ObjectName& name : due_) add(name, &passing);
    for (const auto& [name, state] : family.unwritten) {
      passing.objects.insert(name);
      add(name, &passing);
    }
  }
  if (objects_.denial) {
    const auto own = os::Credentials::of_process();
    for (const ObjectName& table : marks_.marked(*catalog_)) {
      const meta::Table* t = catalog_->table(TableName{table.database, table.name}.in_cluster());
      if (t != nullptr && (!own || has_right(own->current()->own, env::Right::write, *t)))
        lasting.objects.insert(table);
    }
  }
  add_callers(&passing.objects);
  trouble_ = lasting.any() ? lasting.reason : "";
  if (passing.any() && failure_ && failure_.error != Error::unreachable) trouble_ = passing.reason;
  standing().set_doubts(std::move(passing), std::move(lasting));
}

bool ObjectSharer::claim(std::uint64_t statement, bool renames) {
  std::vector<const ObjectStore::Entry*> results;
  std::size_t dropped = 0;
  for (const auto& [name, entry] : objects_.store.entries()) {
    if (entry.statement != statement || entry.server == own_server()) continue;
    results.push_back(&entry);
    if (!entry.state) dropped++;
  }
  if (renames && 2 * dropped != results.size()) return false;  // an old name is in use again, or a new one has gone
  bool is_first = false;
  for (const ObjectStore::Entry* entry : results) is_first = claimed_.insert(entry->stamp).second || is_first;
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
