#include "handler/write_effects.h"

#include "base/text.h"
#include "client/unique_key.h"
#include "handler/table.h"

namespace ndb::handler {
namespace {

std::vector<std::string> claims_of(const client::Table& table, Bytes image) {
  store::KeyBuffer buffer;
  std::vector<std::string> claims{table.shape().identity(table.shape().key_of(image, buffer)) + '\0'};
  for (std::size_t i = 0; i < table.unique().size(); i++) {
    if (const auto key = unique_key(table, i, image))
      claims.push_back(table.unique()[i].shape().identity(*key) + static_cast<char>(i + 1));
  }
  return claims;
}

}  // namespace

UpdateEffect effect_of_update(Transaction& x, const client::Table& table, Bytes before, Bytes after) {
  const store::RowShape& shape = table.shape();
  if (store::KeyBuffer a, b; !table.definition().has_rules())
    return {shape.key_of(before, a) == shape.key_of(after, b) ? Effect::none : Effect::refusable};
  const client::TableRules* rules = x.rules_of(table);
  if (rules == nullptr || rules->table.alteration.target) return {Effect::unknown};
  Effect effect = rules->table.checks.empty() ? Effect::none : Effect::refusable;
  Writer patch;
  for (std::uint16_t c = 0; c < static_cast<std::uint16_t>(shape.columns()); c++) {
    if (same_value(shape, before, after, c)) continue;
    if (rules->is_referenced(c) || (shape.column(c).in_key && !rules->children.empty())) return {Effect::unknown};
    if (rules->is_constrained(c)) effect = Effect::refusable;
    if (effect == Effect::none && shape.encode_patch(c, shape.get(after, c), patch) != Error::ok)
      effect = Effect::hidden;
  }
  if (effect != Effect::none) return {effect};
  if (patch.empty() || patch.size() > limits::kRowBytesMax || rules->touches(patch.view())) return {Effect::hidden};
  return {effect, std::string(patch.view())};
}

std::optional<std::set<TableId>> reach_of_deletes(const meta::Catalog& catalog, const meta::Table& table) {
  std::map<TableId, meta::Action> actions;
  std::set<TableId> changed;
  for (std::vector<const meta::Table*> parents{&table}; !parents.empty();) {
    const meta::Table& parent = *parents.back();
    parents.pop_back();
    for (const std::string& name : parent.children) {
      const meta::Table* child = catalog.table(name);
      if (child == nullptr || child->id == table.id || child->alteration.target) return std::nullopt;
      for (const meta::ForeignKey& key : child->foreign) {
        if (!same_name(key.parent, parent.name)) continue;
        const meta::Action action = std::max(key.on_delete, meta::Action::restrict);
        if (actions.emplace(child->id, action).first->second != action) return std::nullopt;
        const bool is_updated = parent.id != table.id && actions.at(parent.id) == meta::Action::set_null;
        if (is_updated && key.parent_columns != parent.names(parent.primary_key)) return std::nullopt;
        if (action != meta::Action::restrict && changed.insert(child->id).second) parents.push_back(child);
      }
    }
  }
  return changed;
}

void BatchClaims::add(const client::Table& table, Bytes image) {
  for (const std::string& claim : claims_of(table, image)) keys_.add(claim);
}

bool BatchClaims::has_key_of(const client::Table& table, Bytes image) const {
  return keys_.size() != 0 && std::ranges::any_of(claims_of(table, image), [&](const std::string& claim) {
           return keys_.find(claim) != KeyNumbers::kNone;
         });
}

bool NamedParents::can_follow(const meta::Table& table) {
  return std::ranges::all_of(table.foreign, [&](const meta::ForeignKey& key) {
    return !same_name(key.parent, table.name) || key.parent_columns == table.names(table.primary_key);
  });
}

// Values that make no key cannot be those of a later row.
void NamedParents::add(const client::Table& table, Bytes image) {
  for (const meta::ForeignKey& key : table.definition().foreign) {
    if (!same_name(key.parent, table.name())) continue;
    std::vector<store::Value> values(key.columns.size());
    std::ranges::transform(key.columns, values.begin(), [&](std::uint16_t c) { return table.shape().get(image, c); });
    if (values.size() != table.definition().primary_key.size() || std::ranges::any_of(values, &store::Value::is_null))
      continue;
    if (Writer parent; table.shape().encode_key(values, parent) == Error::ok)
      keys_.add(table.shape().identity(parent.view()));
  }
}

bool NamedParents::contains(const client::Table& table, Bytes image) const {
  store::KeyBuffer buffer;
  return keys_.size() != 0 &&
         keys_.find(table.shape().identity(table.shape().key_of(image, buffer))) != KeyNumbers::kNone;
}

void NamedParents::clear() {
  if (keys_.size() != 0) keys_ = {};
}

}  // namespace ndb::handler
