// Foreign keys in the catalog. A child names its parent, and the parent lists its children. From
// kLevelWithCycles on, tables may refer to each other, and an unchecked key may wait for a parent that does not exist.
#include <set>

#include "meta/apply/apply_rules.h"
#include "meta/joined_columns.h"
#include "meta/old_levels.h"

namespace ndb::meta::rules {
namespace {

Failure bad_key(const Table& t, const ForeignKey& key, const std::string& why) {
  return {Error::bad_definition, fmt::format("foreign key \"{}\" of table \"{}\": {}", key.name, t.name, why)};
}

Failure check_key(const Catalog& c, const Table& t, const ForeignKey& key, const Table& parent) {
  const bool has_index = referenced_key(parent, key) || (key.to_index && referenced_index(parent, key) != nullptr);
  if (key.columns.size() != key.parent_columns.size() || !has_index) {
    return bad_key(
        t, key,
        fmt::format("it needs a primary key or unique index ({}) of table \"{}\" with as many columns as its own",
                    listed(key.parent_columns), parent.name));
  }
  for (std::size_t i = 0; i < key.columns.size(); i++) {
    const Column &own = t.columns[key.columns[i]],
                 &other = parent.columns[static_cast<std::size_t>(parent.column(key.parent_columns[i]))];
    if (comparable(own, other, c.feature_level)) continue;
    std::string what = own.type == other.type && own.collation != other.collation ? "collations" : "types";
    if (is_sensitive(own.collation) && other.collation != Collation::none)  // the parent may have a substitute for it
      what = fmt::format("collations; give \"{}\" COLLATE {}", own.name, name_of(other.collation));
    return bad_key(t, key, fmt::format("columns \"{}\" and \"{}\" have different {}", own.name, other.name, what));
  }
  return {};
}

// With those that a running alteration adds, unless `committed`.
std::set<std::string> parents_of(const Table* t, bool committed = false) {
  if (t == nullptr) return {};
  std::set<std::string> all = parents_of(committed ? nullptr : t->alteration.target.get());
  for (const ForeignKey& key : t->foreign) {
    if (!key.unchecked) all.insert(key.parent);
  }
  return all;
}

bool leads_to(const Catalog& c, const std::string& from, const std::string& to) {
  std::set<std::string> seen{from};
  for (std::vector<std::string> open{from}; !open.empty();) {
    const Table* t = c.table(open.back());
    open.pop_back();
    for (const std::string& parent : parents_of(t, c.feature_level < kLevelWithoutCircles)) {
      if (parent == to) return true;
      if (seen.insert(parent).second) open.push_back(parent);
    }
  }
  return false;
}

Failure attach(const Catalog& c, const Table& t, const Table& parent, ForeignKey* key) {
  key->parent = parent.name;
  key->unchecked = false;
  if (key->parent_columns.empty() && parent.hidden_key() >= 0)
    return bad_key(t, *key, fmt::format("table \"{}\" has no primary key", parent.name));
  if (key->parent_columns.empty()) key->parent_columns = parent.names(parent.primary_key);
  key->to_index = c.feature_level >= kLevelWithLooseKeys && !referenced_key(parent, *key);
  return check_key(c, t, *key, parent);
}

// MySQL's schemas often give a foreign key the name of an index that only begins with its columns, or is unique.
std::string name_of_support(const Catalog& c, const Table& t, const ForeignKey& key) {
  std::string name = key.name;
  const auto named = [&](const auto& index) { return same_name(index.name, name); };
  for (int n = 2; c.feature_level >= kLevelWithCycles; n++) {
    if (std::ranges::none_of(t.ordered, named) && std::ranges::none_of(t.unique, named)) break;
    name = fmt::format("{}_{}", key.name, n);
  }
  return name;
}

}  // namespace

Failure resolve_foreign_keys(const Catalog& c, Table* t) {
  for (ForeignKey& key : t->foreign) {
    const auto found = same_name(key.parent, t->name) ? Result<const Table*>(t) : user_table(c, key.parent);
    const bool waits = key.unchecked && found.error() == Error::no_such_table;
    if (!found && !waits) return bad_key(*t, key, found.failure().text);
    if (auto f = waits ? Failure{} : attach(c, *t, **found, &key)) return f;
    if (c.feature_level < kLevelWithCycles && found.value_or() != t && leads_to(c, key.parent, t->name))
      return bad_key(*t, key, fmt::format("it closes a circle through table \"{}\"", key.parent));
    if (supporting_index(*t, key) != nullptr) continue;
    OrderedIndex index{name_of_support(c, *t, key), {}};
    for (const std::uint16_t column : key.columns) index.parts.push_back({column});
    t->ordered.push_back(std::move(index));
  }
  if (auto f = check_children(c, *t)) return f;
  return check_at_level(c, *t);
}

Failure check_children(const Catalog& c, const Table& t) {
  const Table* now = c.table(t.name);
  for (std::size_t i = 0; now != nullptr && i < now->children.size(); i++) {
    const Table& child = *c.table(now->children[i]);
    for (const ForeignKey& key : child.foreign) {
      if (auto f = &child != now && key.parent == t.name ? check_key(c, child, key, t) : Failure{}) return f;
    }
  }
  return {};
}

void link_parents(Change& change, const Table& before) {
  const std::set<std::string> now = parents_of(change.c.table(before.name));
  std::set<std::string> all = parents_of(&before);
  all.insert(now.begin(), now.end());
  for (const std::string& name : all) {
    if (change.c.table(name) == nullptr) continue;  // it was its own parent
    Table parent = *change.c.table(name);
    std::erase(parent.children, before.name);
    if (now.contains(name)) parent.children.push_back(before.name);
    parent.rules_view = change.index;
    change.definition(std::move(parent));
  }
}

Failure adopt_children(Change& change, const std::string& name) {
  const Catalog& c = change.c;
  const auto waits = [&](const ForeignKey& key) { return key.unchecked && same_name(key.parent, name); };
  for (const TableId id : std::set(c.tables.without_parents())) {
    Table child = *c.table(id);
    const Definition next = child.alteration.target;
    if (std::ranges::none_of(child.foreign, waits) && !(next && std::ranges::any_of(next->foreign, waits))) continue;
    if (next) return alteration_lock(c, child);
    for (ForeignKey& key : child.foreign) {
      if (auto f = waits(key) ? attach(c, child, *c.table(name), &key) : Failure{}) return f;
    }
    child.rules_view = change.index;
    change.definition(child);
    link_parents(change, child);
  }
  return {};
}

void leave_children(Change& change, const Table& dropped) {
  for (const std::string& name : dropped.children) {
    if (name == dropped.name) continue;
    Table child = *change.c.table(name);
    for (ForeignKey& key : child.foreign) key.unchecked = key.unchecked || key.parent == dropped.name;
    child.rules_view = change.index;
    change.definition(std::move(child));
  }
}

void follow_rename(Change& change, const Table& before, const Table& after) {
  std::set<std::string> related = parents_of(&before);
  related.insert(before.children.begin(), before.children.end());
  for (const std::string& name : related) {
    Table t = *change.c.table(name == before.name ? after.name : name);
    std::ranges::replace(t.children, before.name, after.name);
    for (ForeignKey& key : t.foreign) {
      if (key.parent != before.name) continue;
      key.parent = after.name;
      for (std::string& column : key.parent_columns)
        column = after.columns[static_cast<std::size_t>(before.column(column))].name;
    }
    change.definition(std::move(t));
  }
}

}  // namespace ndb::meta::rules
