#include "follow/orders.h"

#include "meta/apply/apply_rules.h"
#include "schema/change.h"

namespace ndb::follow {
namespace {

meta::Table with_checks(meta::Table t, bool unchecked) {
  for (meta::ForeignKey& key : t.foreign) key.unchecked = unchecked;
  return t;
}

meta::TableChange change_between(const TableState& here, const TableState& wanted) {
  meta::TableChange change;
  change.table = *wanted.table;
  for (const std::uint64_t identity : wanted.identity.columns) {
    const int own = here.column(identity);
    change.origins.push_back(own < 0 ? meta::kNewColumn : static_cast<std::uint16_t>(own));
  }
  return change;
}

// The whole change as one request. None: it is a single step anyway, or no request can say it.
Order change_order(const TableState& here, const TableState& wanted) {
  meta::TableChange change = change_between(here, wanted);
  const auto planned = schema::change_by_origins(*here.table, change.table, change.origins);
  if (!planned || schema::steps_of(*here.table, *planned).size() < 2) return {};
  change.table = with_checks(change.table, true);
  return {schema::change_request(here->name, change), wanted.identity};
}

}  // namespace

Order once(const Target& target, Order order) {
  order.optional = true;
  return target.done.contains(order.text()) ? Order{} : order;
}

Order definition_order(const char* verb, const TableState& state, bool unchecked) {
  const meta::Table t = with_checks(*state.table, unchecked);
  return {std::string_view(verb) == "create" ? schema::create_request(t, false) : schema::redefine_request(t),
          state.identity};
}

Order alter_order(const meta::AlterTable& change, const meta::Table& t) { return {schema::alter_request(change, t)}; }

Order rename_order(const meta::Table& t, const meta::Table& to) {
  meta::AlterTable change;
  change.change = meta::AlterTable::Change::rename_table;
  change.new_name = to.name;
  change.database = to.local_name.empty() ? to.database : "";
  return alter_order(change, t);
}

Order drop_order(const meta::Table& t, bool unchecked) { return {schema::drop_request(t.name, false, unchecked)}; }

Order database_order(const std::string& verb, const meta::Database& d) {
  if (verb == "create") return {schema::request_for(meta::CreateDatabase{d})};
  if (verb == "alter") return {schema::request_for(meta::AlterDatabase{d})};
  return {schema::request_for(meta::DropDatabase{d.name})};
}

meta::Table with_suffix(meta::Table t, const std::string& suffix) {
  place(&t, t.database, fmt::format("{:.40}{}", own_name(t), suffix));
  return t;
}

std::vector<schema::Rename> renames_towards(const TableState& here, const TableState& wanted) {
  return schema::renames_of(*here.table, change_between(here, wanted));
}

Order column_order(const TableState& here, const TableState& wanted, bool rebuilds) {
  std::optional<meta::AlterTable> step = schema::next_column_step(*here.table, change_between(here, wanted), rebuilds);
  if (!step) return {};
  step->revision = wanted->revision != 0 ? here->revision : 0;  // whoever wants a revision sets it afterwards
  Order order = alter_order(*step, *here.table);
  if (step->change == meta::AlterTable::Change::add_column) {
    order.identity = here.identity;
    const auto added = static_cast<std::size_t>(wanted->column(step->column.name));
    order.identity.columns.push_back(wanted.identity.columns[added]);
  }
  return order;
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
  if (!here) return definition_order("create", {meta::Definition(wanted), goal.identity}, true);
  const bool has_local_name = !here->local_name.empty() || !wanted.local_name.empty();
  if (has_local_name ? !is_called(*here.table, wanted.name) : !same_place(*here.table, wanted))
    return rename_order(*here.table, wanted);
  take_name(&wanted, *here.table);
  if (target.source.has_events) {
    if (Order order = change_order(here, {meta::Definition(wanted), goal.identity})) return order;
  }
  if (Order order = column_order(here, goal, rebuilds)) return order;
  if (meta::rules::as_defined(wanted) == meta::rules::as_defined(with_checks(*here.table, false))) return Order{};
  return definition_order("redefine", {meta::Definition(wanted), goal.identity}, true);
}

}  // namespace ndb::follow
