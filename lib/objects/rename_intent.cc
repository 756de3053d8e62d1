#include "objects/rename_intent.h"

#include "meta/names.h"
#include "objects/sharer.h"

namespace ndb::objects {
namespace {

std::uint64_t stamp_of_view(const ObjectStore::Entries& objects, const ObjectName& name) {
  const auto entry = objects.find(name);
  return entry != objects.end() && entry->second.state ? entry->second.stamp : 0;
}

// For each last name, the first. A pair whose source has gone is skipped, as with IF EXISTS.
std::map<ObjectName, ObjectName> origins_after(const RenamePairs& pairs, const ObjectStore::Entries& objects,
                                               const meta::Catalog& catalog) {
  std::map<ObjectName, ObjectName> origins;
  for (const auto& [from, to] : pairs) {
    if (stamp_of_view(objects, from) != 0 || catalog.table(from.table_in_cluster()) != nullptr) origins[from] = from;
  }
  for (const auto& [from, to] : pairs) {
    if (auto moved = origins.extract(from)) origins[to] = std::move(moved.mapped());
  }
  std::erase_if(origins, [](const auto& names) { return names.first == names.second; });
  return origins;
}

}  // namespace

std::optional<std::string> intent_of(const RenamePairs& pairs, const ObjectStore::Entries& objects,
                                     const meta::Catalog& catalog) {
  const meta::Table* witness = nullptr;
  Writer views;
  for (const auto& [to, from] : origins_after(pairs, objects, catalog)) {
    const std::uint64_t stamp = stamp_of_view(objects, from);
    if (stamp == 0) {
      witness = catalog.table(from.table_in_cluster());
      continue;
    }
    if (to.database != from.database) return std::nullopt;  // MariaDB refuses that
    views.bytes32(from.database);
    views.bytes32(from.name);
    views.bytes32(to.name);
    views.u64(stamp);
  }
  if (witness == nullptr || views.empty()) return std::nullopt;
  Writer intent;
  intent.u64(catalog.cluster_id);
  intent.u32(witness->id);
  intent.bytes32(full_name(*witness));
  intent.raw(views.view());
  return std::string(intent.view());
}

std::optional<ObjectStore::Entries> rest_of(Bytes intent, const ObjectStore::Entries& objects,
                                            const meta::Catalog& catalog) {
  Reader r(intent);
  if (r.u64() != catalog.cluster_id) return std::nullopt;
  const meta::Table* witness = catalog.table(TableId{r.u32()});
  const Bytes old_name = r.bytes32();
  bool is_due = witness != nullptr && full_name(*witness) != old_name;
  ObjectStore::Entries rest;
  while (r.left() > 0 && !r.bad()) {
    const ObjectName from{"VIEW", std::string(r.bytes32()), std::string(r.bytes32())};
    const ObjectName to{"VIEW", from.database, std::string(r.bytes32())};
    const std::uint64_t stamp = r.u64();
    if (stamp == 0 || stamp != stamp_of_view(objects, from)) is_due = false;
    if (!is_due) continue;
    rest.try_emplace(from);
    rest[to].state = objects.at(from).state;
  }
  if (r.bad()) return std::nullopt;
  if (!is_due) rest.clear();
  return rest;
}

Failure ObjectSharer::intend_rename(const std::string& claim, const RenamePairs& pairs) {
  prepare();
  const std::optional<std::string> intent = intent_of(pairs, objects_.store.entries(), *catalog_);
  if (!intent) return {};
  ObjectStore::Entries row;
  row[{std::string(kRenameKind), {}, claim}].state = intent;
  Failure failure = objects_.store.write(row, false);
  if (failure) pull(Pull::announced);  // it may have committed all the same
  return failure;
}

void ObjectSharer::settle_renames(const std::function<bool(const std::string&)>& has_ended) {
  const ObjectStore::Entries& stored = objects_.store.entries();
  Objects intents;
  for (auto row = stored.lower_bound({std::string(kRenameKind), {}, {}}); row != stored.end(); ++row) {
    if (row->first.kind != kRenameKind) break;
    if (const auto& state = row->second.state) intents[row->first] = *state;
  }
  for (const auto& [name, intent] : intents) {
    if (!rest_of(intent, stored, *catalog_) || !has_ended(name.name)) continue;
    pull(Pull::announced);
    std::optional<ObjectStore::Entries> rest = rest_of(intent, stored, *catalog_);
    if (!rest || !objects_.store.state_of(name)) continue;
    rest->try_emplace(name);
    const Failure failure = objects_.store.write(*rest, true);
    for (const auto& [view, entry] : *rest) ledger_.owe_pull(view);
    pull(Pull::announced);  // another server may have been first
    if (!failure || !objects_.store.state_of(name)) continue;
    note(failure);
    for (const auto& [view, entry] : *rest) ledger_.owe_pull(view);  // they are in doubt until the next attempt
    show_doubts();
  }
}

}  // namespace ndb::objects
