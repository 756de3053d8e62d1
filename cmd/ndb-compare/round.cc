#include "round.h"

#include "snapshot.h"

namespace ndb::compare {

namespace {

constexpr char kKeepsChanging[] = "its definition keeps changing";

}  // namespace

Round::Round(Servers& servers, const std::vector<std::string>& databases) : servers_(servers) {
  for (Session& session : servers_.sessions()) close_snapshot(session);
  list(servers_.leader(), databases);
  read_sequences();
  is_aligned_ = servers_.open_snapshots();
  list(other(servers_.leader()), databases);
}

std::set<ObjectName> Round::names() const {
  std::set<ObjectName> names;
  for (const Definitions& definitions : definitions_) {
    for (const auto& [name, definition] : definitions) names.insert(name);
  }
  return names;
}

DefinitionPair Round::definitions_of(const ObjectName& name) const {
  return {find_definition(definitions_[kSource], name), find_definition(definitions_[kTarget], name)};
}

std::optional<SequenceState> Round::earlier_state_of(const ObjectName& sequence) const {
  const auto found = sequences_.find(sequence);
  if (found == sequences_.end()) return std::nullopt;
  return found->second;
}

void Round::require_same_definitions(const ObjectName& name) {
  for (const Side side : kSides) {
    if (read_definition(servers_.session(side), name) != find_definition(definitions_[side], name))
      throw Undecided(kKeepsChanging);
  }
}

void Round::require_untouched(const ObjectName& name) {
  const DefinitionPair listed = definitions_of(name);
  for (const std::optional<Definition>& definition : listed) {
    if (definition && definition->is_young) throw Undecided(kKeepsChanging);
  }
  const Side leader = servers_.leader();
  if (read_definition(servers_.session(leader), name) != listed[leader]) throw Undecided(kKeepsChanging);
  for (Activity& activity : activities_) {
    if (activity.may_have_changed(name, has_partitioned_tables_))
      throw Undecided("it differs, but the servers keep changing definitions");
  }
}

void Round::list(Side side, const std::vector<std::string>& databases) {
  Activity& activity = activities_.emplace_back(servers_.session(side));
  Listing listing = read_listing(servers_.session(side), databases);
  if (!listing.lost.empty() && activity.may_have_moved_tables()) renamed_.merge(listing.lost);
  for (const auto& [name, definition] : listing.definitions) has_partitioned_tables_ |= definition.is_partitioned;
  definitions_[side] = std::move(listing.definitions);
}

void Round::read_sequences() {
  const Side leader = servers_.leader();
  for (const auto& [name, definition] : definitions_[leader]) {
    if (!name.is_sequence()) continue;
    try {
      sequences_.emplace(name, SequenceState::read(servers_.session(leader), name));
    } catch (const Refusal&) {
      continue;  // its comparison reads it again, and reports a failure
    }
  }
}

}  // namespace ndb::compare
