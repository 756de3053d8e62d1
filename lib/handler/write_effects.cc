#include "handler/write_effects.h"

#include "base/text.h"
#include "handler/batch_order.h"
#include "handler/table.h"

namespace ndb::handler {
namespace {

using Columns = std::vector<std::uint16_t>;

// Empty: the image is as cheap to send.
std::string patch_if_shorter(const store::RowShape& shape, Bytes before, Bytes after) {
  constexpr std::size_t kCheapImageBytes = 512;
  if (after.size() <= kCheapImageBytes) return {};
  Writer patch;
  for (std::uint16_t c = 0; c < static_cast<std::uint16_t>(shape.columns()); c++) {
    if (same_value(shape, before, after, c)) continue;
    if (shape.encode_patch(c, shape.get(after, c), patch) != Error::ok) return {};
  }
  return std::string(2 * patch.size() < after.size() ? patch.view() : Bytes());
}

// Whether two rows of the child could collide, or one break a rule, only until a later parent changes.
bool may_break_briefly(const meta::Table& child, const meta::ForeignKey& key) {
  const auto changed_in = [&](const Columns& columns) {
    return std::ranges::count_if(key.columns, [&](std::uint16_t c) { return std::ranges::count(columns, c) != 0; });
  };
  const auto has_part = [&](const Columns& columns, bool has_prefixes) {
    return changed_in(columns) != 0 && (has_prefixes || changed_in(columns) != std::ssize(key.columns));
  };
  return !child.checks.empty() || has_part(child.primary_key, false) ||
         std::ranges::any_of(child.unique, [&](const auto& u) { return has_part(u.columns, !u.prefixes.empty()); }) ||
         std::ranges::any_of(child.foreign, [&](const auto& k) { return &k != &key && changed_in(k.columns) != 0; });
}

}  // namespace

UpdateEffect effect_of_update(Transaction& x, const client::Table& table, Bytes before, Bytes after) {
  const store::RowShape& shape = table.shape();
  if (store::KeyBuffer a, b; !table.definition().has_rules()) {
    if (shape.key_of(before, a) != shape.key_of(after, b)) return {Effect::refusable};
    return {Effect::none, patch_if_shorter(shape, before, after)};
  }
  const client::TableRules* rules = x.writes().rules_of(table);
  if (rules == nullptr || rules->table.alteration.target) return {Effect::unknown};
  Effect effect = rules->table.checks.empty() ? Effect::none : Effect::refusable;
  Writer patch;
  for (std::uint16_t c = 0; c < static_cast<std::uint16_t>(shape.columns()); c++) {
    if (same_value(shape, before, after, c)) continue;
    if (rules->is_referenced(c) || (shape.column(c).in_key && !rules->children.empty())) return {Effect::cascading};
    if (rules->is_constrained(c)) effect = Effect::refusable;
    if (effect == Effect::none && shape.encode_patch(c, shape.get(after, c), patch) != Error::ok)
      effect = Effect::hidden;
  }
  if (effect != Effect::none) return {effect};
  if (patch.empty() || patch.size() > limits::kRowBytesMax || rules->touches(patch.view())) return {Effect::hidden};
  return {effect, std::string(patch.view())};
}

bool may_move_in_index(const client::Table& table, Bytes before, Bytes after) {
  const store::RowShape& shape = table.shape();
  const auto may_change = [&](const meta::OrderedIndex::Part& part) {
    return before.empty() ? !shape.column(part.column).in_key : !same_value(shape, before, after, part.column);
  };
  return std::ranges::any_of(table.definition().ordered, [&](const meta::OrderedIndex& index) {
    return std::ranges::any_of(index.parts, may_change);
  });
}

Reach reach_of_deletes(const meta::Catalog& catalog, const meta::Table& table, bool are_leaves) {
  std::map<TableId, meta::Action> actions;
  std::set<TableId> changed;
  for (std::vector<const meta::Table*> parents{&table}; !parents.empty();) {
    const meta::Table& parent = *parents.back();
    parents.pop_back();
    for (const std::string& name : parent.children) {
      const meta::Table* child = catalog.table(name);
      if (child == nullptr || child->alteration.target) return std::nullopt;
      for (const meta::ForeignKey& key : child->foreign) {
        if (!same_name(key.parent, parent.name)) continue;
        const bool finds_no_child = are_leaves && child->id == table.id;
        const meta::Action action =
            finds_no_child ? meta::Action::restrict : std::max(key.on_delete, meta::Action::restrict);
        if (child->id == table.id &&
            (parent.id != table.id || action != meta::Action::restrict || !BatchOrder::can_follow(table)))
          return std::nullopt;
        if (actions.emplace(child->id, action).first->second != action) return std::nullopt;
        const bool is_updated = parent.id != table.id && actions.at(parent.id) == meta::Action::set_null;
        if (is_updated && key.parent_columns != parent.names(parent.primary_key)) return std::nullopt;
        if (action != meta::Action::restrict && changed.insert(child->id).second) parents.push_back(child);
      }
    }
  }
  return changed;
}

Reach reach_of_updates(const meta::Catalog& catalog, const meta::Table& table) {
  std::map<TableId, std::pair<TableId, meta::Action>> causes;
  std::set<TableId> changed;
  using Change = std::pair<const meta::Table*, std::vector<std::string>>;  // no columns: any
  for (std::vector<Change> parents{{&table, {}}}; !parents.empty();) {
    const auto [parent, columns] = std::move(parents.back());
    parents.pop_back();
    for (const std::string& name : parent->children) {
      const meta::Table* child = catalog.table(name);
      if (child == nullptr || child->alteration.target) return std::nullopt;
      for (const meta::ForeignKey& key : child->foreign) {
        if (!same_name(key.parent, parent->name) ||
            (!columns.empty() && std::ranges::find_first_of(columns, key.parent_columns, same_name) == columns.end()))
          continue;
        const std::pair cause(parent->id, std::max(key.on_update, meta::Action::restrict));
        if (child->id == table.id || key.to_index || causes.emplace(child->id, cause).first->second != cause)
          return std::nullopt;
        if (cause.second == meta::Action::restrict) continue;
        if (may_break_briefly(*child, key)) return std::nullopt;
        changed.insert(child->id);
        parents.emplace_back(child, child->names(key.columns));
      }
    }
  }
  return changed;
}

}  // namespace ndb::handler
