#include "schema/change.h"

#include <algorithm>

#include "base/text.h"
#include "meta/tablespaces.h"
#include "store/charset.h"
#include "store/row.h"
#include "store/text.h"

namespace ndb::schema {
namespace {

bool is_new_key(const meta::Table& old, const meta::Table& t, const meta::ForeignKey& key) {
  return std::ranges::none_of(old.foreign, [&](const meta::ForeignKey& k) {
    return k.parent == key.parent && k.parent_columns == key.parent_columns &&
           old.names(k.columns) == t.names(key.columns);
  });
}

bool must_rebuild(const meta::Table& old, const meta::Table& first) {
  return needs_rebuild(old, first) && !only_appends(old, first);
}

}  // namespace

Failure set_old_rows(meta::Column& c, const std::string& now) {
  if (!c.default_value && !c.now_by_default) return {};
  store::Value value;
  std::string scratch;
  const std::string text = c.now_by_default ? store::time_for(c, now) : *c.default_value;
  std::string stored(store::is_variable(c) ? 0 : store::stored_bytes(c), 0);
  Error e = store::value_from_text(c, text, &value, &scratch);
  if (e == Error::ok && c.collation != meta::Collation::none) e = store::stored_text(c, &value.bytes);
  if (e == Error::ok && store::is_variable(c))
    stored = value.bytes;
  else if (e == Error::ok)
    e = store::to_stored(c, value, stored.data());
  if (e != Error::ok)
    return {Error::bad_definition, "column '" + c.name + "': its default '" + text + "' is not a value of its type"};
  c.old_rows = std::move(stored);
  return {};
}

Result<meta::TableChange> change_by_names(const meta::Table& old, meta::Table table, const std::string& now) {
  std::vector<std::uint16_t> origins;
  for (const meta::Column& c : table.columns) {
    const int number = old.column(c.name);
    origins.push_back(number < 0 ? meta::kNewColumn : static_cast<std::uint16_t>(number));
  }
  return change_by_origins(old, std::move(table), std::move(origins), now);
}

Result<meta::TableChange> change_by_origins(const meta::Table& old, meta::Table table,
                                            std::vector<std::uint16_t> origins, const std::string& now) {
  meta::TableChange change{std::move(table), std::move(origins)};
  change.table.added = 0;
  change.old_rows_texts.resize(change.table.columns.size());
  if (Failure f = check_change(old, change)) return f;
  for (std::size_t i = 0; i < change.origins.size(); i++) {
    meta::Column& c = change.table.columns[i];
    if (change.origins[i] != meta::kNewColumn || c.hidden) {
      c.old_rows.reset();
      continue;
    }
    if (Failure f = c.old_rows || (c.now_by_default && now.empty()) ? Failure{} : set_old_rows(c, now)) return f;
    if (!c.old_rows) continue;
    meta::Table alone;  // a shape checks the stored value
    alone.name = old.name;
    alone.columns = {{.name = same_name(c.name, "key") ? "other" : "key", .nullable = false}, c};
    alone.primary_key = {0};
    alone.added = 1;
    if (const auto shape = store::RowShape::make(alone); !shape) return shape.failure();
    const store::Value value =
        store::is_variable(c) ? store::Value::of_bytes(*c.old_rows) : store::from_stored(c, *c.old_rows);
    store::value_to_text(c, value, &change.old_rows_texts[i].emplace());
  }
  return change;
}

Cost cost_of(const meta::Table& old, const meta::TableChange& change) {
  const meta::Table t = under_old_names(old, change);
  if (must_rebuild(old, t)) return Cost::rebuilds;
  const auto has_new = [](const auto& now, const auto& before, auto same) {
    return std::ranges::any_of(now, [&](const auto& x) {
      return std::ranges::none_of(before, [&](const auto& y) { return x.name == y.name && same(x, y); });
    });
  };
  const bool reads =
      has_new(t.unique, old.unique,
              [](auto& a, auto& b) { return a.columns == b.columns && a.prefixes == b.prefixes; }) ||
      has_new(t.ordered, old.ordered, [](auto& a, auto& b) { return a.parts == b.parts && (b.global || !a.global); }) ||
      has_new(t.checks, old.checks, std::equal_to()) ||
      std::ranges::any_of(t.foreign, [&](const meta::ForeignKey& key) { return is_new_key(old, t, key); }) ||
      (t.fully_replicated && !old.fully_replicated) || moves_columns(old, t);
  return reads ? Cost::reads_rows : Cost::instant;
}

const meta::ForeignKey* untestable_key(const meta::Table& old, const meta::TableChange& change) {
  const meta::Table t = under_old_names(old, change);
  for (const meta::ForeignKey& key : t.foreign) {
    const bool lacks_parent =
        same_name(key.parent, old.name) && !key.parent_columns.empty() && !referenced_key(old, key);
    if (is_new_key(old, t, key) && (lacks_parent || must_rebuild(old, t)))
      return &*std::ranges::find(change.table.foreign, key.name, &meta::ForeignKey::name);
  }
  return nullptr;
}

}  // namespace ndb::schema
