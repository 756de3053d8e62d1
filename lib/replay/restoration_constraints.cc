// The constraints of a backup's tables in the cluster, decided before anything is written.
#include <algorithm>

#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "replay/restoration.h"

namespace ndb::restore {

namespace {

// Why the cluster would refuse this key. It refuses some of NDB's, and those whose parent has changed since the backup.
Failure check_fits_parent(std::uint8_t feature_level, meta::Table child, meta::ForeignKey key, meta::Table parent) {
  meta::Catalog scratch;
  scratch.feature_level = feature_level;
  if (parent.name != child.name) {
    parent.id = 1;
    parent.foreign.clear();
    parent.children.clear();
    scratch.tables.put(std::move(parent));
  }
  const std::string blame = "foreign key \"" + key.name + '"';
  child.foreign = {std::move(key)};
  const Failure failure = meta::rules::resolve_foreign_keys(scratch, &child);
  return failure.text.starts_with(blame) ? failure : Failure{};
}

}  // namespace

// An existing table keeps its definition.
void Restoration::find_missing_constraints(const meta::Table& then, const meta::Table& now) {
  const auto lacks = [&](const char* kind, const std::string& name) {
    losses_.add(fmt::format("table '{}' exists, and lacks the backup's {} '{}'", now.name, kind, name));
  };
  for (const meta::ForeignKey& key : then.foreign) {
    const auto restored = std::ranges::find(restored_, key.parent, [](const auto& r) { return r.second.from; });
    const std::string& parent = restored != restored_.end() ? restored->second.name : key.parent;
    const auto is_alike = [&](const meta::ForeignKey& k) {
      const bool has_parent = same_name(k.parent, parent) || same_name(k.parent, key.parent);
      return has_parent && now.names(k.columns) == then.names(key.columns);
    };
    if (std::ranges::none_of(now.foreign, is_alike)) lacks("foreign key", key.name);
  }
  for (const meta::UniqueIndex& index : then.unique) {
    const std::vector<std::string> columns = then.names(index.columns);
    const auto is_covered = [&](std::uint16_t c) {
      return std::ranges::any_of(columns,
                                 [&](const std::string& name) { return same_name(name, now.columns[c].name); });
    };
    const auto is_as_strict = [&](const meta::UniqueIndex& i) { return std::ranges::all_of(i.columns, is_covered); };
    if (!std::ranges::all_of(now.primary_key, is_covered) && std::ranges::none_of(now.unique, is_as_strict))
      lacks("unique index", index.name);
  }
  for (const meta::Check& check : then.checks) {
    if (std::ranges::count(now.checks, check.expression, &meta::Check::expression) == 0) lacks("check", check.name);
  }
  for (const meta::Column& c : then.columns) {
    const int place = c.domain == meta::Domain::json && !is_dropped(c) ? now.column(c.name) : -1;
    if (place >= 0 && now.columns[static_cast<std::size_t>(place)].domain != meta::Domain::json)
      lacks("check for JSON in column", c.name);
  }
  // If the table has such a rule, too, check_columns() compares MariaDB's definitions.
  if (!then.server_rule.empty() && now.server_rule.empty())
    losses_.add(fmt::format("table '{}' exists, and lacks {}, which the backup has", now.name, then.server_rule));
}

// Of a parent that is not restored. Empty: the child is a copy beside its original, and a key to the original's parent
// would restrict that table's changes.
std::string Restoration::name_of_outside_parent(const meta::Catalog& catalog, const Restored& child,
                                                const std::string& parent) const {
  for (const auto& [from, to] : options_.prefixes) {
    if (!lowered(parent).starts_with(lowered(from) + ".")) continue;
    return same_name(to, meta::kDefaultDatabase) ? parent.substr(from.size() + 1) : to + parent.substr(from.size());
  }
  const bool is_beside_original = catalog.table(child.from) != nullptr && catalog.table(parent) != nullptr;
  return is_beside_original ? std::string() : parent;
}

// Gives the key the name that its parent has here. A failure says why it is lost.
Failure Restoration::aim_foreign_key(const meta::Catalog& catalog,
                                     const std::map<std::uint32_t, meta::Table>& definitions, std::uint32_t child,
                                     bool derived, meta::ForeignKey* key) const {
  const auto restored = std::ranges::find(restored_, key->parent, [](const auto& r) { return r.second.from; });
  const bool is_restored = restored != restored_.end();
  const std::string name =
      is_restored ? restored->second.name : name_of_outside_parent(catalog, restored_.at(child), key->parent);
  const meta::Table* parent = name.empty() ? nullptr : catalog.table(name);
  if (parent == nullptr && is_restored) parent = &definitions.at(restored->first);
  if (parent != nullptr) {
    key->parent = parent->name;
    key->unchecked = false;
    return check_fits_parent(catalog.feature_level, definitions.at(child), *key, *parent);
  }
  if (key->unchecked) return {};  // it had no parent in the backup either
  // The parent of one of NDB's keys may get another name.
  if (name.empty() || derived) return {Error::no_such_table, fmt::format("table '{}' is not restored", key->parent)};
  key->parent = name;
  key->unchecked = true;
  tool_.note(fmt::format("foreign key '{}' of table '{}' refuses new rows until table '{}' is there", key->name,
                         definitions.at(child).name, name));
  return {};
}

void Restoration::plan_foreign_keys(const meta::Catalog& catalog, std::map<std::uint32_t, meta::Table>* definitions,
                                    const std::deque<std::uint32_t>& missing, bool derived) {
  for (const std::uint32_t id : missing) {
    meta::Table& t = definitions->at(id);
    for (meta::ForeignKey key : std::exchange(t.foreign, {})) {
      if (const Failure why = aim_foreign_key(catalog, *definitions, id, derived, &key)) {
        lose_foreign_key(t, key, why);
      } else {
        t.foreign.push_back(std::move(key));
      }
    }
  }
}

void Restoration::lose_foreign_key(const meta::Table& t, const meta::ForeignKey& key, const Failure& why) {
  losses_.add(fmt::format("table '{}' loses its foreign key '{}': {}", t.name, key.name, why.sentence()));
}

}  // namespace ndb::restore
