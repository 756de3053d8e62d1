// Changes of a table's definition. Each is one entry and touches no row: ordered indexes are built in the background,
// rows that are older than a column have its default (store/row.h), and a truncated table is another one.
#include <algorithm>

#include "base/text.h"
#include "meta/apply_rules.h"

namespace ndb::meta::rules {
namespace {

using Alter = AlterTable::Change;

CommandResult add_index(Change& change, Table t, const AlterTable& x) {
  OrderedIndex index = x.index;
  const bool columns_exist = std::all_of(index.parts.begin(), index.parts.end(),
                                         [&](const OrderedIndex::Part& p) { return p.column < t.columns.size(); });
  if (index.name.empty() && columns_exist) index.name = default_index_name(t, index.parts);
  const auto named = [&](const auto& i) { return same_name(i.name, index.name); };
  if (std::any_of(t.ordered.begin(), t.ordered.end(), named) || std::any_of(t.unique.begin(), t.unique.end(), named)) {
    auto text = fmt::format("index \"{}\" of table \"{}\" exists already", index.name, t.name);
    return x.if_needed ? nothing_to_do(std::move(text)) : refuse(Error::table_exists, std::move(text));
  }
  index.id = OrderedIndex::make_id(change.index, 0);
  index.ready = false;
  t.ordered.push_back(std::move(index));
  if (auto f = check_definition(t)) return refuse(std::move(f));
  const TableId id = t.id;
  change.definition(std::move(t));
  return done({id});
}

CommandResult drop_index(Change& change, Table t, const AlterTable& x) {
  const auto named = [&](const auto& i) { return same_name(i.name, x.name); };
  if (std::any_of(t.unique.begin(), t.unique.end(), named)) {
    return refuse(Error::bad_definition,
                  fmt::format("\"{}\" is a unique index of table \"{}\", which goes with the table", x.name, t.name));
  }
  if (std::erase_if(t.ordered, named) == 0) {
    auto text = fmt::format("table \"{}\" has no index \"{}\"", t.name, x.name);
    return x.if_needed ? nothing_to_do(std::move(text)) : refuse(Error::no_such_index, std::move(text));
  }
  const TableId id = t.id;
  change.definition(std::move(t));
  return done({id});
}

CommandResult add_column(Change& change, Table t, const AlterTable& x) {
  if (std::any_of(t.columns.begin(), t.columns.end(),
                  [&](const Column& c) { return same_name(c.name, x.column.name); }))
    return refuse(Error::bad_definition,
                  fmt::format("table \"{}\" has a column \"{}\" already", t.name, x.column.name));
  t.columns.push_back(x.column);
  t.added++;
  if (auto f = check_definition(t)) return refuse(std::move(f));
  const TableId id = t.id;
  change.definition(std::move(t));
  return done({id});
}

// The hidden tables of its unique indexes have columns of the same name.
CommandResult rename_column(Change& change, Table t, const AlterTable& x) {
  const auto column =
      std::find_if(t.columns.begin(), t.columns.end(), [&](const Column& c) { return same_name(c.name, x.name); });
  if (column == t.columns.end()) {
    return refuse(Error::no_such_column, fmt::format("table \"{}\" has no column \"{}\"", t.name, x.name));
  }
  if (column->name == x.new_name) return nothing_to_do("the column has this name already");
  column->name = x.new_name;
  if (auto f = check_definition(t)) return refuse(std::move(f));
  for (const UniqueIndex& u : t.unique) {
    Table hidden = *change.c.table(u.table);
    hidden.columns = hidden_table(t, u).columns;
    change.definition(std::move(hidden));
  }
  const TableId id = t.id;
  change.definition(std::move(t));
  return done({id});
}

CommandResult rename_table(Change& change, Table t, const AlterTable& x) {
  if (t.name == x.new_name) return nothing_to_do("the table has this name already");
  t.name = x.new_name;
  if (auto f = check_definition(t)) return refuse(std::move(f));
  std::vector<Table> all{t};
  for (const UniqueIndex& u : t.unique) {
    all.push_back(*change.c.table(u.table));
    all.back().name = hidden_table(t, u).name;
  }
  for (const Table& renamed : all) {
    const Table* other = change.c.table(renamed.name);
    if (other != nullptr && other->id != renamed.id) {
      return refuse(Error::table_exists, fmt::format("table \"{}\" exists already", other->name));
    }
  }
  for (Table& renamed : all) change.definition(std::move(renamed));
  return done({t.id});
}

// Its tables get other ids, so replicas, clients and transactions treat them as new ones. They are spread as new tables
// are.
CommandResult truncate(Change& change, const Table& old) {
  Catalog& c = change.c;
  std::vector<Table> all{old};
  for (const UniqueIndex& u : old.unique) all.push_back(*c.table(u.table));
  for (const Table& t : all) {
    if (auto f = schema_lock(c, &t)) return refuse(std::move(f));
  }
  auto distribution = new_distribution(c);
  if (!distribution) return refuse(distribution.failure());
  for (Table& t : all) {
    c.tables.erase(t.id);
    t.id = c.next_table++;
    t.created = change.index;
    t.distribution = *distribution;
    t.added = 0;
    for (Column& column : t.columns) column.old_rows.reset();
  }
  Table& t = all.front();
  for (std::size_t i = 0; i < t.unique.size(); i++) {
    t.unique[i].table = all[i + 1].id;
    all[i + 1].index_of = t.id;
  }
  for (std::size_t i = 0; i < t.ordered.size(); i++) {
    t.ordered[i].id = OrderedIndex::make_id(change.index, i);
    t.ordered[i].ready = true;
  }
  const TableId id = t.id;
  for (Table& fresh : all) change.table(std::move(fresh));
  return done({id});
}

}  // namespace

CommandResult run(Change& change, const AlterTable& x) {
  const Table* t = change.c.table(x.table);
  if (t == nullptr) return refuse(Error::no_such_table, fmt::format("no such table: \"{}\"", x.table));
  if (t->index_of != 0) {
    return refuse(Error::bad_definition,
                  fmt::format("table \"{}\" holds a unique index of table \"{}\" and changes with it", t->name,
                              change.c.table(t->index_of)->name));
  }
  switch (x.change) {
    case Alter::add_index:
      return add_index(change, *t, x);
    case Alter::drop_index:
      return drop_index(change, *t, x);
    case Alter::add_column:
      return add_column(change, *t, x);
    case Alter::rename_column:
      return rename_column(change, *t, x);
    case Alter::rename_table:
      return rename_table(change, *t, x);
    case Alter::truncate:
      return truncate(change, *t);
  }
  return refuse(Error::bad_definition, "unknown change of a table");
}

CommandResult run(Change& change, const IndexesReady& x) {
  const Table* now = change.c.table(x.table);
  if (now == nullptr) return nothing_to_do("the table is gone");
  Table t = *now;
  bool any = false;
  for (OrderedIndex& i : t.ordered) {
    if (i.ready || i.created() > x.created) continue;
    i.ready = any = true;
  }
  if (!any) return nothing_to_do("its indexes are ready");
  change.view();  // so that clients look at it
  change.c.tables.put(std::move(t));
  return done({x.table});
}

}  // namespace ndb::meta::rules
