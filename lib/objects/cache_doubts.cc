// What the ObjectCache tells the server's sessions.
#include "objects/cache.h"

namespace ndb::objects {

// No hook sees the calls in a program's expressions.
void ObjectCache::add_callers(Doubts* doubts) const {
  ObjectNames added = of_family(names_of(*doubts), kRoutines);
  if (added.empty()) return;
  Objects callers = shared_objects(kRoutines);
  callers.insert(local_.begin(), local_.end());
  while (!added.empty()) {
    const ObjectNames callees = std::exchange(added, {});
    for (const auto& [caller, state] : callers) {
      if (caller.family() != kRoutines) continue;
      const PlainWords words(family_of(caller).body(state));
      for (const ObjectName& callee : callees) {
        if (words.has(callee, caller.database) && doubts->emplace(caller, doubts->at(callee)).second)
          added.insert(caller);
      }
    }
  }
}

void ObjectCache::show_roles() const {
  ObjectUses roles;
  for (const auto& [name, state] : all_accounts_) {
    if (!name.database.empty()) continue;
    for (const ObjectName& granted : family_of(name).needs(state)) roles[name].insert(granted);
  }
  home_.bulletin().set_roles(std::move(roles));
}

Doubts ObjectCache::lasting_doubts() {
  constexpr const char* kDenied = "this server's certificate may not read the shared objects or accounts in mysql.*";
  Doubts doubts;
  for (const auto& [name, reason] : conflicts_) {
    doubts[subject_of(name, shared_state(name).value_or(""))] = reason;
    if (local_.contains(name)) doubts[subject_of(name, local_.at(name))] = reason;
  }
  add_callers(&doubts);
  if (!objects_.denial && !accounts_.denial) return doubts;
  for (const ObjectName& name : listed_.names()) {
    if (source_of(name).denial) doubts[name] = kDenied;
  }
  if (!objects_.denial) return doubts;
  const Result<Objects> triggers = read(of_family(listed_.names(), kTriggers));
  for (const auto& [name, state] : triggers ? *triggers : Objects()) doubts[subject_of(name, state)] = kDenied;
  for (const ObjectName& table : marks_.marked(*catalog_)) {
    const meta::Table* t = catalog_->table(table.table_in_cluster());
    if (t != nullptr && member_.may_write(*t)) doubts[table] = kDenied;
  }
  return doubts;
}

// A statement's metadata locks keep the other sessions away from its views and triggers.
void ObjectCache::show_doubts() {
  const std::string reason = failure_.sentence();
  unsigned families = followed_ != generation_ && !objects_.denial ? unsigned{kTriggers} : 0;
  for (const Source* source : {&objects_, &accounts_}) {
    if (source->is_owed) families |= source->families;
  }
  Doubts passing;
  for (const ObjectName& name : stale_) {
    if (source_of(name).denial) continue;
    passing[subjects_.contains(name) ? subjects_.at(name) : name] = reason;
    if (const auto state = shared_state(name)) passing[subject_of(name, *state)] = reason;
  }
  Doubts lasting = lasting_doubts();
  trouble_ = lasting.empty() ? "" : lasting.begin()->first.title() + ": " + lasting.begin()->second;
  if ((families != 0 || !passing.empty()) && failure_ && failure_.error != Error::unreachable) trouble_ = reason;
  for (const auto& [id, claim] : claims_) {
    for (const ObjectName& name : claim.names) {
      if ((name.family() & (kViews | kTriggers)) == 0) passing[name] = "a statement is changing it";
    }
  }
  add_callers(&passing);
  home_.bulletin().set_local(names_of(local_));
  home_.bulletin().set_doubts(families, reason, std::move(passing), std::move(lasting));
}

}  // namespace ndb::objects
