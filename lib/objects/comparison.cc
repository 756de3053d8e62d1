#include "objects/comparison.h"

namespace ndb::objects {

// A statement about a table changes its triggers without naming them.
bool ObjectComparison::may_have_made(const ObjectName& name) const {
  if ((report.creates & family) == 0) return false;
  return (family == kTriggers && known.contains(name)) || report.may_name(name);
}

// Another statement may just have changed a view, and not have its lock yet. A dump may have replaced the rows of
// routines and events.
bool ObjectComparison::is_its_business(const ObjectName& name) const {
  if (report.statement == 0) return report.may_name(name);
  const bool changes_only_named = (family & (kViews | kRoutines | kEvents)) != 0 && !report.named.empty();
  return !changes_only_named || report.may_name(name);
}

// MariaDB takes the pairs in turn, and passes over those that it cannot make.
std::map<ObjectName, bool> ObjectComparison::renamed() const {
  std::map<ObjectName, bool> is_shared;
  ObjectNames left;
  const auto exists = [&](const ObjectName& name) {
    return is_shared.contains(name) || (known.contains(name) && !left.contains(name));
  };
  for (auto [from, to] : report.renames) {
    for (const auto& [name, state] : known) {
      if (name.is_event() && name.folded() == from.folded()) from = name;
    }
    if (!exists(from) || exists(to)) continue;
    const bool was_shared = is_shared.contains(from) ? is_shared.at(from) : ledger.is_shared(from);
    is_shared[to] = was_shared;
    is_shared.erase(from);
    left.insert(from);
  }
  std::erase_if(is_shared, [&](const auto& end) { return state_in(now, end.first) == state_in(known, end.first); });
  return is_shared;
}

bool ObjectComparison::joins(const ObjectName& name, Bytes state) const {
  if (report.shares && report.shares(name)) return true;
  if (!report.shares_new || !report.ties.empty() || !may_have_made(name)) return false;
  if (!known.contains(name)) return true;
  return !name.is_account() && kind.version(known.at(name)) != kind.version(state);
}

ObjectStore::Entries ObjectComparison::entries() const {
  ObjectStore::Entries entries;
  const std::map<ObjectName, bool> moved = renamed();
  std::vector<ObjectName> wanted;
  for (const auto& [name, state] : now) {
    bool is_wanted = false;
    if (moved.contains(name)) {
      is_wanted = moved.at(name);
      if (!is_wanted && ledger.is_shared(name)) entries[name] = {};
    } else if (ledger.is_shared(name)) {
      is_wanted = !kind.are_alike(state_in(known, name), state) && is_its_business(name);
    } else {
      is_wanted = joins(name, state);
    }
    const bool is_owed = ledger.is_unsent(name) && !ledger.of(name).is_given_up && is_its_business(name);
    if (is_wanted || is_owed) wanted.push_back(name);
  }
  while (!wanted.empty()) {
    const ObjectName name = std::move(wanted.back());
    wanted.pop_back();
    if (!now.contains(name) || !entries.try_emplace(name, ObjectStore::Entry{now.at(name)}).second) continue;
    std::ranges::copy_if(kind.needs(now.at(name)), std::back_inserter(wanted),
                         [&](const ObjectName& other) { return !ledger.is_shared(other); });
  }
  for (const ObjectName& name : ledger.shared()) {
    if (name.family() != family) continue;
    const bool is_gone = !now.contains(name) && (known.contains(name) || ledger.is_unsent(name));
    if ((is_gone && is_its_business(name)) || report.unshares.contains(name)) entries[name] = {};
  }
  for (const ObjectName& name : ledger.select(&Ledger::Record::is_given_up)) {
    if (name.family() == family && is_its_business(name)) entries.try_emplace(name);
  }
  if (family == kTriggers && report.is_new_table) {
    for (const auto& [name, entry] : store.entries()) {
      if (name.family() != kTriggers || !entry.state) continue;
      if (report.is_new_table(name.database, table_in_trigger(*entry.state))) entries[name] = {};
    }
  }
  sign(&entries);
  return entries;
}

// A trigger stays the result of its CREATE when its place changes, and so does an event that has run.
void ObjectComparison::sign(ObjectStore::Entries* entries) const {
  for (auto& [name, entry] : *entries) {
    const std::optional<std::string> old = store.state_of(name);
    const bool stays = old && entry.state && kind.version(*old) == kind.version(*entry.state);
    entry.statement = stays ? store.entries().at(name).statement : report.statement;
    entry.server = stays ? store.entries().at(name).server : server;
    if (stays && family == kTriggers && table_in_trigger(*old) != table_in_trigger(*entry.state)) entry.statement = 0;
    if (name.is_account()) entry.statement = 0;  // the text may have a password
  }
}

// Another statement may just have written an object that it has yet to report. That object must still be new then.
ObjectNames ObjectComparison::local_changes() const {
  ObjectNames names;
  for (const auto& [name, state] : now) {
    if (!ledger.is_shared(name) && state_in(known, name) != state && may_have_made(name)) names.insert(name);
  }
  for (const auto& [name, state] : known) {
    if (!ledger.is_shared(name) && !now.contains(name)) names.insert(name);
  }
  return names;
}

}  // namespace ndb::objects
