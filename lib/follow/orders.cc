#include "follow/orders.h"

#include "meta/apply_rules.h"
#include "schema/change.h"
#include "schema/steps.h"
#include "text/table.h"

namespace ndb::follow {

Order once(const Target& target, Order order) {
  order.optional = true;
  return target.done.contains(order.text()) ? Order{} : order;
}

Order definition_order(const char* verb, const TableState& state, bool unchecked) {
  meta::Table t = *state.table;
  for (meta::ForeignKey& key : t.foreign) key.unchecked = unchecked;
  text::Json json;
  text::write_definition(json.object().member("name", t.name), t);
  return {fmt::format("ndb {} table", verb), {}, json.end_object().text(), state.identity};
}

Order alter_order(const meta::AlterTable& change, const meta::Table& t) {
  return {"ndb alter table", {{"name", t.name}}, text::write_change(change, t)};
}

Order rename_order(const meta::Table& t, const meta::Table& to) {
  meta::AlterTable change;
  change.change = meta::AlterTable::Change::rename_table;
  change.new_name = to.name;
  change.database = to.local_name.empty() ? to.database : "";
  return alter_order(change, t);
}

Order drop_order(const meta::Table& t, bool unchecked) {
  Order order{"ndb drop table", {{"name", t.name}}};
  if (unchecked) order.keys.emplace_back("unchecked", "1");
  return order;
}

Order database_order(const std::string& verb, const meta::Database& d) {
  Order order{"ndb " + verb + " database", {{"database", d.name}}};
  if (verb == "drop") return order;
  order.keys.emplace_back("collation", name_of(d.collation));
  if (!d.details.server_collation.empty()) order.keys.emplace_back("server_collation", d.details.server_collation);
  if (!d.details.comment.empty()) order.keys.emplace_back("comment", d.details.comment);
  return order;
}

meta::Table with_suffix(meta::Table t, const std::string& suffix) {
  place(&t, t.database, fmt::format("{:.40}{}", own_name(t), suffix));
  return t;
}

std::vector<schema::Rename> renames_towards(const TableState& here, const TableState& wanted) {
  std::vector<std::string> names, new_names(here->columns.size());
  for (const meta::Column& c : here->columns) names.push_back(c.name);
  for (std::size_t i = 0; i < wanted->columns.size(); i++) {
    const int own = here.column(wanted.identity.columns[i]);
    (own >= 0 ? new_names[static_cast<std::size_t>(own)] : new_names.emplace_back()) = wanted->columns[i].name;
  }
  return schema::renames_towards(std::move(names), new_names);
}

// The whole change as one request. None: it is a single step anyway, or no request can say it.
static Order change_order(const TableState& here, const TableState& wanted) {
  std::vector<std::uint16_t> origins;
  for (const std::uint64_t identity : wanted.identity.columns) {
    const int own = here.column(identity);
    origins.push_back(own < 0 ? meta::kNewColumn : static_cast<std::uint16_t>(own));
  }
  const auto change = schema::change_by_origins(*here.table, *wanted.table, origins);
  if (!change || schema::steps_of(*here.table, *change).size() < 2) return {};
  Order order = definition_order("redefine", {meta::Definition(*wanted.table), wanted.identity}, true);
  order.keys = {{"from", here->name}, {"origins", text::write_origins(origins)}};
  return order;
}

Order column_order(const TableState& here, const TableState& wanted, bool rebuilds) {
  meta::AlterTable change;
  change.revision = wanted->revision != 0 ? here->revision : 0;  // whoever wants a revision sets it afterwards
  if (const std::vector<schema::Rename> renames = renames_towards(here, wanted); !renames.empty()) {
    change.change = meta::AlterTable::Change::rename_column;
    change.name = renames.front().from;
    change.new_name = renames.front().to;
    return alter_order(change, *here.table);
  }
  for (std::size_t i = 0; i < wanted->columns.size(); i++) {
    const meta::Column& c = wanted->columns[i];
    if (here.column(wanted.identity.columns[i]) >= 0 || c.auto_increment) continue;
    if (!c.old_rows && (rebuilds || !c.nullable || c.default_value)) continue;
    change.change = meta::AlterTable::Change::add_column;
    change.column = c;
    Order order = alter_order(change, *here.table);
    order.identity = here.identity;
    order.identity.columns.push_back(wanted.identity.columns[i]);
    return order;
  }
  return {};
}

Result<Order> order_towards(Target& target, const TableState& here, const TableState& goal, bool rebuilds) {
  const meta::Catalog& c = *target.catalog;
  meta::Table wanted = *goal.table;
  const meta::Tablespace* space = c.disk.space(wanted.tablespace);
  if ((space == nullptr || space->open_bytes() == 0) && wanted.tablespace != meta::kDefaultTablespace)
    wanted.tablespace.clear();
  if (!target.options.two_way) wanted.revision = 0;
  if (!wanted.database.empty() && c.databases.find(wanted.database) == nullptr)
    return database_order("create", {wanted.database});
  if (const meta::Table* other = c.table(wanted.name); other != nullptr && !(here && here->id == other->id)) {
    if (!target.options.two_way) return rename_order(*other, with_suffix(*other, fmt::format("~{}", other->id)));
    const meta::Table moved = with_suffix(*other, fmt::format("_{}_{}", hex(c.cluster_id).substr(12), other->id));
    return target.stop_at({by_names(*other), {}, by_names(moved)},
                          fmt::format("the two clusters have given the name '{}' to different tables", wanted.name));
  }
  if (!here) return definition_order("create", {meta::Definition(wanted), goal.identity}, target.has_identities());
  const bool has_local_name = !here->local_name.empty() || !wanted.local_name.empty();
  if (has_local_name ? !is_called(*here.table, wanted.name) : !same_place(*here.table, wanted))
    return rename_order(*here.table, wanted);
  take_name(&wanted, *here.table);
  if (target.follows_events && c.feature_level >= meta::kLevelWithChanges) {
    if (Order order = change_order(here, {meta::Definition(wanted), goal.identity})) return order;
  }
  if (Order order = column_order(here, goal, rebuilds)) return order;
  if (meta::rules::as_defined(wanted) == meta::rules::as_defined(renumbered(here, here))) return Order{};
  return definition_order("redefine", {meta::Definition(wanted), goal.identity}, target.has_identities());
}

}  // namespace ndb::follow
