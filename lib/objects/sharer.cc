#include "objects/sharer.h"

#include "base/text.h"

namespace ndb::objects {

ObjectSharer::ObjectSharer(Member& member, Home& home, const LocalFamilies& local, Ledger& ledger, ObjectStore& objects,
                           StartupFiles startup)
    : member_(member),
      home_(home),
      scheduler_(local.scheduler),
      ledger_(ledger),
      objects_{objects},
      families_{{{kTriggers, &local.triggers, &objects_},
                 {kViews, &local.views, &objects_},
                 {kRoutines, &local.routines, &objects_},
                 {kEvents, &local.events, &objects_},
                 {kAccounts, &local.accounts, &accounts_}}},
      startup_(std::move(startup)) {}

bool ObjectSharer::lacks_database(const ObjectName& name) const {
  return !name.is_account() && !home_.shares_database(*catalog_, name.database);
}

void ObjectSharer::note(Failure failure) {
  if (!failure_) failure_ = std::move(failure);
}

void ObjectSharer::remember(Family& family, const ObjectName& name, const std::optional<std::string>& state) {
  if (state) {
    family.known[name] = *state;
  } else {
    family.known.erase(name);
  }
  ledger_.edit(name).ties.clear();
  ledger_.edit(name).is_dirty = false;
  startup_.note(name);
}

void ObjectSharer::read_anew() {
  for (Family& family : families_) {
    note(undo(family));
    family.known.clear();
    family.is_read = false;
  }
  for (const ObjectName& name : ledger_.shared()) ledger_.owe_pull(name);
  pull(Pull::tables);
}

// What the server has at first is its own, and so is what it has from another cluster.
void ObjectSharer::prepare() {
  generation_ = member_.generation();
  const auto catalog = member_.catalog();
  const auto before = catalog_;
  if (catalog || before == nullptr) catalog_ = catalog ? *catalog : home_.remembered_catalog();
  if (before && before->triggered != catalog_->triggered) owes_notes_ = true;
  if (catalog && ledger_.cluster() != catalog_->cluster_id) {
    for (const ObjectName& name : ledger_.shared()) {
      scheduler_.note_change(name);
      home_.log({Error::wrong_cluster,
                 fmt::format("this is another cluster, so {} stays local unless a restore brings it", name.title())});
    }
    ledger_.join(catalog_->cluster_id);
    note(ledger_.save());
  }
  const auto is_old_database = [&](const std::string& name) { return home_.shares_database(*before, name); };
  const bool has_new_database = before && !(before->databases == catalog_->databases) &&
                                !std::ranges::all_of(home_.shared_databases(*catalog_), is_old_database);
  for (Family& family : families_) {
    if (family.is_read && (!has_new_database || family.bit == kAccounts)) continue;
    if (!catalog && family.bit == kTriggers) continue;
    auto now = family.objects->read(*catalog_);
    note(now.failure());
    if (!now) continue;
    std::erase_if(*now, [&](const auto& object) { return family.is_read && is_old_database(object.first.database); });
    family.known.merge(*now);
    family.is_read = true;
    ledger_.adopt_orphans(family.bit, names_of(family.known));
  }
  keep_changes_of_init_file();
  for (Family& family : families_) {
    if (catalog && family.bit == kViews && family.is_read) take_back_moves(family);
    note(undo(family));
  }
  if (catalog && followed_ != generation_) follow_tables();
}

// undo() writes them. Tables keep their new names, and so may have ousted a view.
void ObjectSharer::take_back_moves(Family& views) {
  const ObjectChanges moves = ledger_.take_interrupted_moves();
  if (moves.empty()) return;
  const bool has_ended = std::ranges::any_of(
      moves, [&](const auto& move) { return is_shared(move.first) || ledger_.is_unsent(move.first); });
  ObjectNames due;
  for (const auto& [name, state] : moves) {
    if (has_ended || state == state_in(views.known, name)) continue;
    if (state && (!views.objects->has_place(name, *state, *catalog_) || home_.shares_table(*catalog_, name))) {
      home_.keep_replaced(name, *state);
      if (!objects_.store.state_of(name)) views.objects->note_absence(name);
      continue;
    }
    views.known.erase(name);
    if (state) views.known[name] = *state;
    ledger_.edit(name).is_dirty = true;
    due.insert(name.folded());
  }
  const ObjectNames all = names_of(moves);
  ledger_.stop_expecting([&](const ObjectName& name) {
    return !due.contains(name) && std::ranges::count(all, name, &ObjectName::folded) != 0;
  });
  note(ledger_.save());
}

// Objects go with their table or database. The first server to notice tells the cluster.
void ObjectSharer::follow_tables() {
  for (const auto& [name, record] : ledger_.records()) {
    ledger_.edit(name).unfollowed.clear();
    ledger_.edit(name).is_misspelt = false;
  }
  owes_notes_ = true;
  bool have_followed = true;
  for (Family& family : families_) {
    ObjectChanges changes = family.objects->following(family.known, *catalog_);
    for (const auto& [name, state] : family.known) {
      if (is_shared(name) && lacks_database(name)) changes[name].reset();
    }
    if (changes.empty()) continue;
    const Failure failure = family.objects->write(changes, *catalog_);
    note(failure);
    for (const auto& [name, state] : changes) {
      if (failure) {
        const std::string& old = family.known.at(name);
        ledger_.edit(name).unfollowed = {subject_of(name, old), subject_of(name, state.value_or(old))};
        have_followed = false;
        continue;
      }
      remember(family, name, state);
      scheduler_.note_change(name);
      if (is_shared(name)) ledger_.edit(name).debt = Debt::push;
    }
  }
  for (const auto& [name, entry] : objects_.store.entries()) {
    if (entry.state && !is_shared(name)) ledger_.owe_pull(name);  // it may have its place now
  }
  for (const ObjectName& name : ledger_.shared()) {
    if (lacks_database(name)) home_.remove_unlisted_folder(name.database);
  }
  if (have_followed) followed_ = generation_;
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
    const bool is_newer = source.is_read || source.store.entries().at(name).written_s > ledger_.unsent_at_s();
    const bool concerns_it = is_shared(name) || source.store.state_of(name);  // a new object outlasts an old one's drop
    if (is_newer && concerns_it) ledger_.cancel_push(name);
    ledger_.owe_pull(name);
    ledger_.edit(name).is_misspelt = false;
    if (name.family() == kTriggers) owes_notes_ = true;
  }
  source.denial = {};
  source.is_read = true;
}

Failure ObjectSharer::apply(Family& family) {
  const ObjectStore& store = family.source->store;
  ObjectChanges changes;
  ObjectNames names, shared;
  for (const ObjectName& name : ledger_.owing(Debt::pull)) {
    if (name.family() != family.bit) continue;
    const std::optional<std::string> state = store.state_of(name), own = state_in(family.known, name);
    names.insert(name);
    if (!state) family.objects->note_absence(name);
    if (state && family.objects->has_place(name, *state, *catalog_)) {
      shared.insert(name);
      if (family.objects->are_alike(own, state)) continue;
      if (own && !is_shared(name)) home_.keep_replaced(name, *own);
      changes[name] = state;
      continue;
    }
    if (is_shared(name) && store.exists(*catalog_)) changes[name].reset();
    if (state && family.bit == kTriggers)
      ledger_.edit(name).is_misspelt = catalog_->table(subject_of(name, *state).table_in_cluster()) != nullptr;
  }
  if (names.empty()) return {};
  for (const ObjectName& name : shared) ledger_.edit(name).is_shared = true;
  if (Failure failure = ledger_.save()) return failure;
  if (!changes.empty()) {
    if (Failure failure = family.objects->write(changes, *catalog_)) return failure;
  }
  for (const auto& [name, state] : changes) {
    remember(family, name, state);
    home_.bulletin().touch(name, TouchCause::pulled, state ? store.entries().at(name).statement : 0);
    if (lacks_database(name)) home_.remove_unlisted_folder(name.database);
  }
  for (const ObjectName& name : names) {
    if (is_shared(name)) scheduler_.note_change(name);
    ledger_.edit(name).is_shared = shared.contains(name);
    ledger_.edit(name).debt = Debt::none;
  }
  return ledger_.save();
}

void ObjectSharer::pull(Pull what) {
  if (what == Pull::announced) objects_.is_owed = accounts_.is_owed = true;
  if (what != Pull::tables) checked_ = member_.catalog_version();
  failure_ = {};
  const bool has_ended = home_.contain([&] {
    prepare();
    for (Source* source : {&objects_, &accounts_}) {
      if (source->is_owed || (what == Pull::look && member_.is_current())) refresh(*source);
    }
    if (followed_ == 0 && member_.catalog()) follow_tables();
    for (Family& family : families_) {
      if (family.is_read && family.source->is_read) note(apply(family));
    }
    scheduler_.follow();
  });
  if (!has_ended) note({Error::os_failed, "the engine has had a fault; see the server's log"});
  show_roles();
  show_doubts();
}

// ndb-restore and ndb-apply announce nothing, and neither does a server that dies after its commit. But a durable epoch
// moves the catalog's version.
void ObjectSharer::look() {
  if (checked_ != member_.catalog_version() && member_.now() >= next_look_) {
    pull(Pull::look);
    next_look_ = member_.now() + kSecond;
  } else if (is_behind()) {
    pull(Pull::tables);
  }
}

bool ObjectSharer::claim(std::uint64_t statement, bool renames) {
  std::vector<const ObjectStore::Entry*> results;
  std::size_t dropped = 0;
  for (const auto& [name, entry] : objects_.store.entries()) {
    if (entry.statement != statement || entry.server == member_.identity()) continue;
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

}  // namespace ndb::objects
