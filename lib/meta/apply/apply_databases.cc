// Creating, altering and dropping databases.
//
//   DropDatabase   checks that all tables can go, seals them, and marks the database
//   EndSeal ..     each drops a lot of tables, a parent with its children; the last one drops the database
//
// No foreign key ever lacks its parent. If a lot cannot go, because a reorganisation has taken one of its tables
// meanwhile, the other seals end, and the database keeps the tables that are left.
#include <set>

#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "meta/names.h"
#include "meta/old_levels.h"

namespace ndb::meta::rules {
namespace {

Failure unknown_database(std::string_view name) {
  return {Error::no_such_database, fmt::format("no such database: \"{}\"", name)};
}

Failure being_dropped(const Database& d) {
  return {Error::schema_busy, fmt::format("database \"{}\" is being dropped; wait for it", d.name)};
}

// One that a command may change.
Result<const Database*> own_database(const Catalog& c, const std::string& name) {
  if (auto f = level_needed(c, kLevelWithDatabases)) return f;
  if (same_name(name, kDefaultDatabase) || same_name(name, kInfoDatabase))
    return {Error::illegal_change, fmt::format("database \"{}\" can be neither altered nor dropped", name)};
  const Database* d = c.databases.find(name);
  if (d == nullptr) return unknown_database(name);
  if (d->dropping) return being_dropped(*d);
  return d;
}

Failure check_database_details(const Catalog& c, const DatabaseDetails& details) {
  if (auto wrong = wrong_details(details); !wrong.empty()) return {Error::bad_definition, std::move(wrong)};
  return details.any() ? level_needed(c, kLevelWithDatabaseDetails) : Failure{};
}

void store_database(Change& change, Database d) {
  change.c.databases.put(std::move(d));
  change.view();  // so that clients look at it
  change.changed();
}

void erase_database(Change& change, const std::string& name) {
  change.c.databases.erase(name);
  change.view();
  change.changed();
}

// Whether the table can go together with the others of its database.
Failure check_leaves(const Catalog& c, const Table& t, bool unchecked) {
  for (const std::string& child : t.children) {
    if (unchecked || c.table(child)->database == t.database) continue;
    return {Error::row_referenced,
            fmt::format("table \"{}\" has a foreign key to table \"{}\"; drop that first", child, t.name)};
  }
  for (const TableId id : t.hidden()) {
    if (auto f = schema_lock(c, c.table(id))) return f;
  }
  return schema_lock(c, &t);
}

// Some of the sealed tables, with all that refer to them.
Result<std::set<TableId>> next_lot(const Catalog& c, View sealed) {
  std::set<TableId> lot;
  for (const auto& [id, seal] : c.seals) {
    if (lot.size() >= limits::kLotTables) break;
    for (std::vector<TableId> open{id}; seal.view == sealed && !open.empty();) {
      const Table& t = *c.table(open.back());
      open.pop_back();
      if (!lot.insert(t.id).second) continue;
      if (auto f = check_leaves(c, t, seal.unchecked)) return f;
      for (const std::string& child : t.children) {
        if (c.table(child)->database == t.database) open.push_back(c.table(child)->id);
      }
    }
  }
  return lot;
}

}  // namespace

Failure settle_database(const Catalog& c, Table* t) {
  if (t->database.empty()) return {};
  if (auto f = level_needed(c, kLevelWithDatabases)) return f;
  const Database* d = c.databases.find(t->database);
  if (d == nullptr) return unknown_database(t->database);
  if (d->dropping) return being_dropped(*d);
  if (t->local_name.empty() && t->name.starts_with(t->database)) t->name.replace(0, d->name.size(), d->name);
  t->database = d->name;
  return {};
}

Failure check_name_is_free(const Catalog& c, const Table& t) {
  for (const std::string& name : {t.name, full_name(t)}) {
    const Table* other = c.table(name);
    if (other == nullptr || other->id == t.id) continue;
    if (other->owner != 0 || t.owner != 0 || other->database == t.database)
      return {Error::table_exists, fmt::format("table \"{}\" exists already", other->name)};
    return {Error::table_exists,
            fmt::format("table \"{}\" of database \"{}\" has the name \"{}\" already; rename it first",
                        own_name(*other), other->database.empty() ? kDefaultDatabase : other->database, name)};
  }
  return {};
}

CommandResult run(Change& change, const CreateDatabase& x) {
  const Catalog& c = change.c;
  const std::string& name = x.database.name;
  if (auto f = level_needed(c, kLevelWithDatabases)) return refuse(std::move(f));
  if (auto wrong = wrong_name(name); !wrong.empty())
    return refuse(Error::bad_definition, "the name of the database " + wrong);
  const Database* d = c.databases.find(name);
  if (d != nullptr && d->dropping) return refuse(being_dropped(*d));
  if (same_name(name, kInfoDatabase))
    return refuse(Error::bad_definition, fmt::format("the name \"{}\" is reserved", kInfoDatabase));
  if (d != nullptr || same_name(name, kDefaultDatabase)) {
    auto text = fmt::format("database \"{}\" exists already", d != nullptr ? d->name : kDefaultDatabase);
    return x.if_not_exists ? nothing_to_do(std::move(text)) : refuse(Error::database_exists, std::move(text));
  }
  if (c.databases.all().size() >= Databases::kMax)
    return refuse(Error::bad_definition, fmt::format("the cluster takes at most {} databases", Databases::kMax));
  if (auto f = check_database_details(c, x.database.details)) return refuse(std::move(f));
  store_database(change, {name, x.database.collation, false, x.database.details});
  return done();
}

CommandResult run(Change& change, const AlterDatabase& x) {
  const auto d = own_database(change.c, x.database.name);
  if (!d) return refuse(d.failure());
  if (auto f = check_database_details(change.c, x.database.details)) return refuse(std::move(f));
  if (same_options(**d, x.database)) return nothing_to_do("the database has this collation already");
  store_database(change, {(*d)->name, x.database.collation, false, x.database.details});
  return done();
}

CommandResult run(Change& change, const DropDatabase& x) {
  Catalog& c = change.c;
  const auto found = own_database(c, x.name);
  if (found.error() == Error::no_such_database && x.if_exists) return nothing_to_do(found.failure().text);
  if (!found) return refuse(found.failure());
  Database d = **found;
  const std::vector<const Table*> tables = tables_in(c, d.name);
  for (const Table* t : tables) {
    if (auto f = alteration_lock(c, *t)) return refuse(std::move(f));
    if (auto f = check_leaves(c, *t, x.unchecked)) return refuse(std::move(f));
  }
  for (const Table* t : tables) c.seals[t->id] = {change.index, change.request, false, x.unchecked};
  d.dropping = true;
  tables.empty() ? erase_database(change, d.name) : store_database(change, d);
  CommandResult result = done();
  if (tables.empty()) result.text = fmt::format("dropped database '{}'", d.name);
  return result;
}

CommandResult continue_drop(Change& change, Database d, Seal seal) {
  Catalog& c = change.c;
  const auto of_this_drop = [&](const auto& s) { return s.second.view == seal.view; };
  const auto lot = next_lot(c, seal.view);
  CommandResult result = done();
  if (!lot) {
    std::erase_if(c.seals, of_this_drop);
    d.dropping = false;
    store_database(change, d);
    result.text = fmt::format("database '{}' stays with the tables that are left: {}", d.name, lot.failure().text);
    remember(&c, seal.request, refuse(lot.error(), result.text));
    return result;
  }
  for (const TableId id : *lot) {
    c.seals.erase(id);
    erase_table(change, id);
    keep_copy_in_backup(change, id);
  }
  if (std::ranges::any_of(c.seals, of_this_drop)) return result;
  erase_database(change, d.name);
  result.text = fmt::format("dropped database '{}'", d.name);
  remember(&c, seal.request, result);
  return result;
}

}  // namespace ndb::meta::rules
