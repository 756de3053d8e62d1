// What the ObjectSharer tells the server's sessions.
#include "objects/sharer.h"

namespace ndb::objects {

// No hook sees the calls in a program's expressions.
void ObjectSharer::add_callers(ObjectNames* doubted) const {
  const Family& routines = family_of(kRoutines);
  ObjectNames added = *doubted;
  std::erase_if(added, [](const ObjectName& name) { return name.family() != kRoutines; });
  while (!added.empty()) {
    const ObjectNames callees = std::exchange(added, {});
    for (const auto& [caller, state] : routines.known) {
      if (doubted->contains(caller)) continue;
      const PlainWords words(routines.objects->body(state));
      for (const ObjectName& callee : callees) {
        if (words.has(callee, caller.database)) added.insert(caller);
      }
    }
    doubted->insert(added.begin(), added.end());
  }
}

void ObjectSharer::show_roles() const {
  const Family& accounts = family_of(kAccounts);
  ObjectUses roles;
  for (const auto& [name, state] : accounts.known) {
    if (!name.database.empty()) continue;
    for (const ObjectName& granted : accounts.objects->needs(state)) roles[name].insert(granted);
  }
  home_.bulletin().set_roles(std::move(roles));
}

void ObjectSharer::add_doubts(const ObjectName& name, const Ledger::Record& record, Doubt* passing,
                              Doubt* lasting) const {
  const Family& family = family_of(name.family());
  const auto add_to = [&](Doubt* doubt) {
    for (const auto& state : {family.source->store.state_of(name), state_in(family.known, name)}) {
      if (state) doubt->objects.insert(subject_of(name, *state));
    }
  };
  passing->objects.insert(record.unfollowed.begin(), record.unfollowed.end());
  if (record.is_misspelt) add_to(lasting);
  if (family.source->denial) {
    if (record.is_shared) add_to(lasting);
    return;
  }
  if (record.is_dirty) passing->objects.insert(name);
  if (record.is_dirty || record.debt == Debt::pull) add_to(passing);
}

void ObjectSharer::show_doubts() {
  Doubt passing{.reason = failure_.sentence()};
  Doubt lasting{.reason = "the servers differ in lower_case_table_names"};
  for (const Family& family : families_) {
    if (family.source->is_owed) passing.families |= family.bit;
    if (family.source->denial)
      lasting.reason = "this server's certificate may not read the shared objects or accounts in mysql.*";
  }
  for (const auto& [name, record] : ledger_.records()) add_doubts(name, record, &passing, &lasting);
  if (objects_.denial) {
    for (const ObjectName& table : marks_.marked(*catalog_)) {
      const meta::Table* t = catalog_->table(table.table_in_cluster());
      if (t != nullptr && member_.may_write(*t)) lasting.objects.insert(table);
    }
  }
  add_callers(&passing.objects);
  trouble_ = lasting.any() ? lasting.reason : "";
  if (passing.any() && failure_ && failure_.error != Error::unreachable) trouble_ = passing.reason;
  home_.bulletin().set_doubts(std::move(passing), std::move(lasting));
}

}  // namespace ndb::objects
