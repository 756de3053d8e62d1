#include "follow/orders.h"

#include <algorithm>

#include "base/text.h"
#include "text/table.h"

namespace ndb::follow {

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

Order revision_order(const meta::Table& t, std::uint32_t revision) {
  meta::AlterTable change;
  change.change = meta::AlterTable::Change::revise;
  change.revision = revision;
  Order order = alter_order(change, t);
  order.optional = true;  // the feature level may be too low
  return order;
}

Order drop_order(const meta::Table& t, bool unchecked) {
  Order order{"ndb drop table", {{"name", t.name}}};
  if (unchecked) order.keys.emplace_back("unchecked", "1");
  return order;
}

Order database_order(const std::string& verb, const meta::Database& d) {
  Order order{"ndb " + verb + " database", {{"database", d.name}}};
  if (verb != "drop") order.keys.emplace_back("collation", name_of(d.collation));
  return order;
}

Order column_order(const TableState& here, const TableState& wanted, bool rebuilds, std::uint32_t revision) {
  meta::AlterTable change;
  change.revision = revision;
  for (std::size_t i = 0; i < wanted->columns.size(); i++) {
    const meta::Column& c = wanted->columns[i];
    const int own = here.column(wanted.identity.columns[i]), holder = here->column(c.name);
    const bool taken = holder >= 0 && holder != own;
    if (const int renamed = taken ? holder : own; renamed >= 0) {
      change.change = meta::AlterTable::Change::rename_column;
      change.name = here->columns[static_cast<std::size_t>(renamed)].name;
      change.new_name = taken ? fmt::format("{:.40}~{}", c.name, holder) : c.name;
      if (change.name == change.new_name) continue;
      meta::Table unchecked = *here.table;  // a check would prevent the rename
      if (std::erase_if(unchecked.checks, [&](auto& k) { return std::ranges::count(k.columns, renamed) != 0; }) != 0)
        return definition_order("redefine", {meta::Definition(unchecked)}, false);
      return alter_order(change, *here.table);
    }
    if (rebuilds || c.auto_increment || (!c.old_rows && (!c.nullable || c.default_value))) continue;
    change.change = meta::AlterTable::Change::add_column;
    change.column = c;
    Order order = alter_order(change, *here.table);
    order.identity = here.identity;
    order.identity.columns.push_back(wanted.identity.columns[i]);
    return order;
  }
  return {};
}

}  // namespace ndb::follow
