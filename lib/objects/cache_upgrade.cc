// What release 1.4 may have left undone in the data directory (FORMATS.md, section 15). The ObjectCache does that at
// its first contact with the cluster, before it overwrites anything.
#include "base/text.h"
#include "meta/names.h"
#include "objects/cache.h"

namespace ndb::objects {
namespace {

constexpr std::string_view kUnsentFile = "ndb_unsent_objects", kExpectedFile = "ndb_expected_objects";

ObjectUses old_list(const Home& home, std::string_view file, const meta::Catalog& catalog) {
  std::uint64_t cluster = 0;
  const ObjectUses list = names_in_list(home.read_file(file), &cluster);
  return cluster == catalog.cluster_id ? list : ObjectUses();
}

// The views of a RENAME TABLE follow if its tables have their new names.
ObjectChanges rest_of_rename(Bytes intent, const ObjectStore& store, const meta::Catalog& catalog) {
  Reader r(intent);
  if (r.u64() != catalog.cluster_id) return {};
  const meta::Table* table = catalog.table(TableId{r.u32()});
  if (table == nullptr || full_name(*table) == r.bytes32()) return {};
  ObjectChanges rest;
  while (r.left() > 0 && !r.bad()) {
    const ObjectName from{"VIEW", std::string(r.bytes32()), std::string(r.bytes32())};
    const ObjectName to{"VIEW", from.database, std::string(r.bytes32())};
    if (!store.state_of(from) || store.entries().at(from).stamp != r.u64()) return {};
    rest.try_emplace(from);
    rest[to] = store.state_of(from);
  }
  return r.bad() ? ObjectChanges() : rest;
}

}  // namespace

// The server has died in a statement. A new object stays only if the cluster has it, and a local view that was being
// renamed gets its name back, unless that statement has ended.
Failure ObjectCache::finish_old_statements() {
  const ObjectUses expected = old_list(home_, kExpectedFile, *catalog_);
  if (expected.empty()) return home_.write_file(kExpectedFile, {});
  const ObjectUses unsent = old_list(home_, kUnsentFile, *catalog_);
  const bool has_ended = std::ranges::any_of(expected, [&](const auto& entry) {
    return !entry.second.empty() && (listed_.contains(entry.first) || unsent.contains(entry.first));
  });
  Result<ObjectNames> names = local_objects_in(home_.shared_databases(*catalog_));
  const Result<ObjectNames> accounts = names ? families_.at(kAccounts)->list({}, *catalog_) : names;
  if (!accounts) return accounts.failure();
  names->insert(accounts->begin(), accounts->end());
  std::erase_if(*names, [&](const ObjectName& name) {
    return !expected.contains(name.folded()) || !expected.at(name.folded()).empty() || unsent.contains(name);
  });
  for (const auto& [name, marks] : expected) {
    if (marks.empty() || has_ended) continue;
    const std::string& state = marks.begin()->name;
    if (state.empty()) {
      names->insert(name);
    } else if (!family_of(name).has_place(name, state, *catalog_)) {
      home_.keep_replaced(name, state);
    } else if (Failure failure = family_of(name).write({{name, state}}, *catalog_)) {
      return failure;
    }
  }
  stale_.insert(names->begin(), names->end());
  if (Failure failure = listed_.change(*names, {})) return failure;
  return home_.write_file(kExpectedFile, {});
}

// If another server has changed the object since, this server's state becomes a local object.
Failure ObjectCache::send_old_changes() {
  const ObjectUses unsent = old_list(home_, kUnsentFile, *catalog_);
  const Result<Objects> present = read(names_of(unsent));
  if (!present) return present.failure();
  ObjectChanges changes;
  for (const auto& [name, marks] : unsent) {
    const Source& source = source_of(name);
    const auto row = source.store.entries().find(name);
    const bool is_newer = row != source.store.entries().end() && row->second.written_s > home_.file_time_s(kUnsentFile);
    if (source.denial || (is_newer && (row->second.state || listed_.contains(name)))) continue;
    changes[name] = marks.empty() ? state_in(*present, name) : std::nullopt;
  }
  for (const auto& [name, entry] : objects_.store.entries()) {
    const bool is_own =
        name.kind == kRenameKind && name.name.starts_with(fmt::format("rename {:x} ", member_.identity()));
    if (!is_own || !entry.state) continue;
    changes.merge(rest_of_rename(*entry.state, objects_.store, *catalog_));
    changes.try_emplace(name);
  }
  if (Failure failure = listed_.change({}, names_of(unsent))) return failure;
  for (const auto& [name, marks] : unsent) stale_.insert(name);
  if (Failure failure = changes.empty() ? Failure{} : member_.await_current()) return failure;
  if (Failure failure = store(changes, 0).failure(); failure && !is_lack_of_right(failure.error)) return failure;
  if (Failure failure = home_.write_file(kUnsentFile, {})) return failure;
  return home_.write_file("ndb_local_objects", {});
}

}  // namespace ndb::objects
