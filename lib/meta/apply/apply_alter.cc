// Changes of a table's definition. Each is one entry and touches no row: ordered indexes are built in the background,
// rows that are older than a column have its default (store/row.h), and a truncated table is another one.
#include <algorithm>

#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "meta/directory_table.h"
#include "meta/old_levels.h"
#include "meta/ties.h"
#include "meta/word_table.h"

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
  if (index.global) return refuse(Error::illegal_change, "a global index is built by a job: redefine the table");
  index.id = OrderedIndex::make_id(change.index, 0);
  index.ready = false;
  t.ordered.push_back(std::move(index));
  if (auto f = check_at_level(change.c, t)) return refuse(std::move(f));
  if (needs_rebuild(*change.c.table(t.id), t))
    return refuse(Error::illegal_change, "an index on a prefix of TEXT or BLOB needs a rebuild: redefine the table");
  if (indexes_disk_column(t, t))
    return refuse(Error::illegal_change, "an index on a disk column has to move it to memory: redefine the table");
  const TableId id = t.id;
  change.definition(std::move(t));
  return done({id});
}

CommandResult drop_index(Change& change, Table t, const AlterTable& x) {
  const auto named = [&](const auto& i) { return same_name(i.name, x.name); };
  if (std::erase_if(t.unique, named) + std::erase_if(t.fulltext, named) != 0) {
    return run(change, RedefineTable{std::move(t)});
  }
  const bool has_directory = std::ranges::any_of(t.ordered, [&](auto& i) { return i.has_directory() && named(i); });
  if (std::erase_if(t.ordered, named) == 0) {
    auto text = fmt::format("table \"{}\" has no index \"{}\"", t.name, x.name);
    return x.if_needed ? nothing_to_do(std::move(text)) : refuse(Error::no_such_index, std::move(text));
  }
  for (const ForeignKey& key : t.foreign) {
    if (supporting_index(t, key) == nullptr)
      return refuse(Error::bad_definition, fmt::format("foreign key \"{}\" needs index \"{}\"", key.name, x.name));
  }
  if (Failure f = check_children(change.c, t)) return refuse(std::move(f));
  if (has_directory) return run(change, RedefineTable{std::move(t)});
  const TableId id = t.id;
  change.definition(std::move(t));
  return done({id});
}

}  // namespace

CommandResult store_with_hidden(Change& change, const Table& t) {
  const Table before = *change.c.table(t.id);
  std::vector<Table> all{t};
  for (const Table* version = &t; version != nullptr; version = version->former.get()) {
    if (auto f = check_at_level(change.c, *version)) return refuse(std::move(f));
  }
  for (const UniqueIndex& u : t.unique) {
    Table& hidden = all.emplace_back(*change.c.table(u.table));
    hidden.columns = hidden_table(t, u).columns;
    hidden.name = hidden_table(t, u).name;
    const bool taken = t.side != 0 && same_name(hidden.name, side_table(t).name);
    if (taken && change.c.feature_level >= kLevelWithIndexNamedSide) hidden.name = hidden_name(t.name, hidden.id);
  }
  for (const FullTextIndex& i : t.fulltext) all.emplace_back(*change.c.table(i.table)).name = word_table(t, i).name;
  for (const OrderedIndex& i : t.ordered) {
    if (!i.has_directory()) continue;
    Table& hidden = all.emplace_back(*change.c.table(i.directory));
    hidden.columns = directory_table(t, i).columns;
    if (i.global) hidden.name = directory_table(t, i).name;
  }
  for (const TableId id : t.copies) {
    all.emplace_back(*change.c.table(id)).columns = t.columns;
    all.back().added = t.added;
  }
  if (t.side != 0) all.emplace_back(*change.c.table(t.side)).name = side_table(t).name;
  for (Table& changed : all) {
    const Table* other = change.c.table(changed.name);
    if (other != nullptr && other->id != changed.id)
      return refuse(Error::table_exists, fmt::format("table \"{}\" exists already", other->name));
    if (auto f = check_at_level(change.c, changed)) return refuse(std::move(f));
    change.definition(std::move(changed));
  }
  follow_rename(change, before, t);
  if (auto f = adopt_children(change, t.name)) return refuse(std::move(f));
  return done({t.id});
}

namespace {

// What a dropped column is called once another one has its name: after its last place, unless that name is taken.
std::string name_for_dropped(const Table& t, const std::string& name) {
  std::vector<const Table*> versions{&t};
  while (versions.back()->former) versions.push_back(versions.back()->former.get());
  const auto having = [&](std::size_t first, const std::string& column) {
    return std::find_if(versions.begin() + static_cast<std::ptrdiff_t>(first), versions.end(),
                        [&](const Table* version) { return version->column(column) >= 0; });
  };
  const auto last = having(1, name);
  for (int n = last == versions.end() ? 0 : (*last)->column(name);; n++) {
    if (std::string free = fmt::format("{}{}", kDropped, n); having(0, free) == versions.end()) return free;
  }
}

// Without `dropped`, each version calls the dropped column after its own place, as before feature level 7.
void rename_in_former(Table* t, const std::string& from, const std::string& to, const std::string& dropped) {
  if (!t->former) return;
  Table former = *t->former;
  for (std::size_t i = 0; i < former.columns.size(); i++) {
    std::string& name = former.columns[i].name;
    if (same_name(name, from))
      name = to;
    else if (same_name(name, to))
      name = dropped.empty() ? fmt::format("{}{}", kDropped, i) : dropped;
  }
  rename_in_former(&former, from, to, dropped);
  t->former = Definition(std::move(former));
}

// Readers of the feed match the columns of a table's versions by name. A dropped column gives its name up.
void rename_in_former(const Catalog& c, Table* t, const std::string& from, const std::string& to) {
  rename_in_former(t, from, to, c.feature_level >= kLevelWithRevisions ? name_for_dropped(*t, to) : "");
}

std::uint32_t revision_after(const Table& t, const AlterTable& x) {
  return x.revision != 0 ? std::max(t.revision, x.revision) : next_revision(t);
}

CommandResult add_column(Change& change, Table t, const AlterTable& x) {
  if (std::any_of(t.columns.begin(), t.columns.end(),
                  [&](const Column& c) { return same_name(c.name, x.column.name); }))
    return refuse(Error::bad_definition,
                  fmt::format("table \"{}\" has a column \"{}\" already", t.name, x.column.name));
  t.columns.push_back(x.column);
  t.added++;
  if (auto f = check_tablespace_of(change.c, t)) return refuse(std::move(f));
  t.revision = revision_after(t, x);
  rename_in_former(change.c, &t, "", x.column.name);
  const TableId side = t.side;
  if (auto f = add_side(change, &t)) return refuse(std::move(f));
  if (t.side != side) restart_backup(change, t.id, t);
  if (t.has_rules() && change.c.feature_level >= kLevelWithRules) t.rules_view = change.index;
  return store_with_hidden(change, t);
}

CommandResult rename_column(Change& change, Table t, const AlterTable& x) {
  const int number = t.column(x.name);
  if (number < 0)
    return refuse(Error::no_such_column, fmt::format("table \"{}\" has no column \"{}\"", t.name, x.name));
  if (std::exchange(t.columns[static_cast<std::size_t>(number)].name, x.new_name) == x.new_name)
    return nothing_to_do("the column has this name already");
  for (const Check& check : t.checks) {
    if (std::ranges::count(check.columns, number) > 0)
      return refuse(Error::bad_definition,
                    fmt::format("check \"{}\" uses column \"{}\"; drop it first", check.name, x.name));
  }
  rename_in_former(change.c, &t, x.name, x.new_name);
  t.revision = revision_after(t, x);
  return store_with_hidden(change, t);
}

CommandResult convert_indexes(Change& change, Table t) {
  if (auto f = level_needed(change.c, kLevelWithKeyOrder)) return refuse(std::move(f));
  if (t.ties != Ties::by_hash) return nothing_to_do("the conversion of its indexes has begun already");
  const auto changes = [&](const OrderedIndex& i) { return id_by_key(t, i) != i.id; };
  t.ties = std::ranges::any_of(t.ordered, changes) ? Ties::converting : Ties::by_key;
  const TableId id = t.id;
  change.definition(std::move(t));
  return done({id});
}

}  // namespace

CommandResult rename_table(Change& change, Table t, const AlterTable& x) {
  const Table& before = *change.c.table(t.id);
  t.name = x.new_name;
  t.database = x.database;
  t.local_name.clear();
  if (auto f = settle_database(change.c, &t)) return refuse(std::move(f));
  if (same_place(t, before)) return nothing_to_do("the table has this name already");
  if (auto f = check_at_level(change.c, t)) return refuse(std::move(f));
  if (auto f = check_name_is_free(change.c, t)) return refuse(std::move(f));
  if (change.c.feature_level >= kLevelWithRenamedKeys) rename_generated_keys(own_name(before), &t);
  return store_with_hidden(change, t);
}

namespace {

CommandResult alter(Change& change, Table t, const AlterTable& x) {
  switch (x.change) {
    case Alter::add_index:
      return add_index(change, t, x);
    case Alter::drop_index:
      return drop_index(change, t, x);
    case Alter::add_column:
      return add_column(change, t, x);
    case Alter::rename_column:
      return rename_column(change, t, x);
    case Alter::rename_table:
      return rename_table(change, t, x);
    case Alter::convert:
      return convert_indexes(change, t);
    case Alter::revise:
      if (x.revision <= std::exchange(t.revision, x.revision)) return nothing_to_do("its revision is no lower");
      return store_with_hidden(change, t);
    case Alter::identify:  // record_events() does the rest
      if (auto f = level_needed(change.c, kLevelWithJournal)) return refuse(std::move(f));
      change.definition(t);
      return done({t.id});
    case Alter::truncate: {  // with another id, replicas, clients and transactions treat it as a new table
      const CommandResult dropped = run(change, DropTable{t.name, false, x.unchecked});
      t.first_number = 0;
      const CommandResult made = dropped.changed ? run(change, CreateTable{t}) : dropped;
      const Backup* b = change.c.running_backup();
      const bool misses_it = b != nullptr && (!b->tables.empty() || b->epoch != 0);
      if (made.changed && misses_it && change.c.feature_level >= kLevelWithFeed)
        restart_backup(change, t.id, *change.c.table(t.name));
      return made;
    }
  }
  return refuse(Error::bad_definition, "unknown change of a table");
}

}  // namespace

CommandResult run(Change& change, const AlterTable& x) {
  const auto t = user_table(change.c, x.table);
  if (!t) return refuse(t.failure());
  const bool details = has_details(x.column) || has_details(x.index);
  if (auto f = level_needed(change.c, details ? kLevelWithDetails : 0)) return refuse(std::move(f));
  if (auto f = alteration_lock(change.c, **t)) return refuse(std::move(f));
  return all_or_nothing(change, [&](Change& trial) { return alter(trial, **t, x); });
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
  // An entry that completes new indexes may have been proposed before the conversion began.
  if (!any && t.ties == Ties::converting) {
    t.ties = Ties::by_key;
    any = true;
  }
  if (!any) return nothing_to_do("its indexes are ready");
  change.view();  // so that clients look at it
  change.c.tables.put(std::move(t));
  return done({x.table});
}

}  // namespace ndb::meta::rules
