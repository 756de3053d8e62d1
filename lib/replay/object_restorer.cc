#include "replay/object_restorer.h"

#include "admin/schema.h"
#include "base/text.h"
#include "client/retry.h"
#include "compat/object_state.h"
#include "meta/names.h"
#include "os/credentials.h"
#include "os/files.h"
#include "schema/mariadb_dialect.h"
#include "view/json_value.h"
#include "view/letters.h"

namespace ndb::restore {
namespace {

std::string table_named(const std::string& database, const std::string& table) {
  return same_name(database, meta::kDefaultDatabase) ? table : meta::full_name(database, table);
}

bool has_table(const meta::Catalog& catalog, const std::string& database, const std::string& table) {
  return catalog.table(table_named(database, table)) != nullptr;
}

bool lacks_right(Error e) {
  return e == Error::no_read_right || e == Error::no_write_right || e == Error::not_authorised;
}

// Each object follows those that it uses: a trigger or an event may run at once, and a replica of the binary log
// tests the query of a view.
void sort_by_use(std::vector<SqlObject>* objects) {
  std::ranges::stable_sort(*objects, {}, [](const SqlObject& o) {
    return std::pair(o.is_trigger() || o.kind == "EVENT", o.kind == "VIEW" || o.kind == "PACKAGE BODY");
  });
  std::map<std::string, SqlObject> views;
  std::vector<SqlObject*> places;
  for (SqlObject& o : *objects) {
    if (o.kind != "VIEW") continue;
    const std::string name = schema::quoted_name(o.database) + "." + schema::quoted_name(o.name);
    if (views.emplace(compat::file_escaped(name), o).second) places.push_back(&o);
  }
  std::vector<SqlObject> path;
  for (auto place = places.begin(); place != places.end();) {
    const auto used = std::ranges::find_if(views, [&](const auto& view) {
      return path.empty() || path.back().state.find(view.first) != std::string::npos;
    });
    if (used != views.end()) {
      path.push_back(std::move(views.extract(used).mapped()));
    } else {
      **place++ = std::move(path.back());
      path.pop_back();
    }
  }
}

}  // namespace

Result<std::vector<RestoredObject>> ObjectRestorer::run(const Selection& selection) {
  if (Failure failure = choose(selection)) return failure;
  if (chosen_.empty()) return outcomes_;
  const Failure failure = restore_chosen();
  if (lacks_right(failure.error)) {
    for (const SqlObject& object : chosen_) outcomes_.push_back({object.title(), false, failure.sentence()});
  } else if (failure) {
    return {failure.error, "the rows are restored, but not all views, triggers and routines: " + failure.sentence()};
  }
  warn_of_definers();
  return outcomes_;
}

Failure ObjectRestorer::choose(const Selection& selection) {
  auto all = objects_in(backup_, kObjectsTable);
  if (!all) return all.failure();
  if (Failure failure = triggers_.follow(backup_, &*all).failure()) return failure;
  Renaming renaming;
  std::map<std::pair<std::string, std::string>, const Destination*> tables;
  for (const auto& [id, t] : backup_.tables()) {
    if (t.owner != 0 || t.name.empty()) continue;
    const std::pair name(lowered(sql_database(t.database)), lowered(std::string(own_name(t))));
    renaming.members.insert(name);
    for (const meta::Column& column : t.columns) renaming.columns.insert(lowered(column.name));
    if (selection.tables.contains(id)) tables[name] = &selection.tables.at(id);
  }
  const auto all_tables = renaming.members;
  for (const SqlObject& object : *all) renaming.members.emplace(lowered(object.database), lowered(object.name));
  for (SqlObject& object : *all) {
    const Destination* table = nullptr;
    if (object.is_trigger()) {
      const std::pair owner(lowered(object.database), lowered(object.table()));
      table = tables[owner];
      const bool is_orphan = !backup_.about().partial && !object.state.empty() && !all_tables.contains(owner);
      const bool awaits_table = object.written_s == 0;  // which was moving into the cluster
      if (is_orphan && !awaits_table && selection.databases.contains(owner.first))
        outcomes_.push_back(
            {object.title(), false, "its table was being renamed or dropped; another backup or point in time has it"});
      if (table == nullptr && !object.state.empty()) continue;
    } else if (!selection.databases.contains(lowered(object.database))) {
      continue;
    }
    renaming.databases = renaming_of(options_, *cluster_.catalog(), object.database).databases;
    if (const Failure failure = adapt(&object, renaming, table)) {
      outcomes_.push_back({object.title(), false, failure.sentence()});
    } else {
      chosen_.push_back(std::move(object));
    }
  }
  return {};
}

Failure ObjectRestorer::adapt(SqlObject* object, const Renaming& renaming, const Destination* table) {
  const auto catalog = cluster_.catalog();
  if (!options_.data) return {Error::illegal_change, "it comes with the rows"};
  if (object->state.empty()) return {Error::no_such_backup, "it needs the files of all data nodes"};
  if (object->may_have_lost_table)
    return {Error::illegal_change, "its table was dropped or copied, too long before the backup to tell which"};
  const std::string original = object->database;
  if (Failure failure = object->rename_databases(renaming)) return failure;
  if (table != nullptr) {
    const std::string database = sql_database(table->database);
    const bool stays = same_name(database, original) && same_name(table->own_name, object->table());
    return stays ? Failure{} : object->move_trigger(database, table->own_name);
  }
  if (object->kind == "VIEW" && has_table(*catalog, object->database, object->name))
    return {Error::table_exists, "a table has its name"};
  const bool has_original = same_name(original, meta::kDefaultDatabase) || catalog->databases.find(original) != nullptr;
  if (has_original && object->database != original && object->disable_event())
    warnings_.push_back(fmt::format("{} is disabled, so that it does not run beside its original", object->title()));
  return {};
}

Failure ObjectRestorer::restore_chosen() {
  if (options_.dry_run && cluster_.catalog()->table(kObjectsTable) == nullptr) {
    for (const SqlObject& object : chosen_) outcomes_.push_back({object.title(), true, {}});
    return {};
  }
  const auto table = open_or_create(kObjectsTable);
  if (!table) return table.failure();
  if (Failure failure = open_marks()) return failure;
  sort_by_use(&chosen_);
  for (const SqlObject& object : chosen_) {
    Failure failure = client::Retry(cluster_).run([&] {
      const auto outcome = restore(*table, object);
      if (outcome) outcomes_.push_back(*outcome);
      return outcome.failure();
    });
    if (failure) return failure;
  }
  return {};
}

Result<client::Table> ObjectRestorer::open_or_create(const std::string& name) {
  if (cluster_.catalog()->table(name) != nullptr) return cluster_.table(name);
  meta::Table definition = *object_table_in(backup_, kObjectsTable);
  definition.name = name;
  if (Failure failure = admin::create_database(tool_, {{definition.database}, true}).failure()) return failure;
  if (Failure failure = admin::create_table(tool_, definition, true).failure()) return failure;
  cluster_.refresh();
  return cluster_.table(name);
}

std::string ObjectRestorer::obstacle(const SqlObject& object, const SqlObject& live) const {
  if (live.state == object.state) return {};
  if (object.is_trigger() && !same_name(live.table(), object.table())) {
    if (!has_table(*cluster_.catalog(), live.database, live.table())) return {};
    return fmt::format("table '{}' has a trigger of that name", live.table());
  }
  return options_.load.replace ? "" : "it exists with another definition; see --replace";
}

// It differs from the backup's if the table existed before, or if its original still does. 0: there is no table.
Result<std::uint64_t> ObjectRestorer::table_identity(const SqlObject& trigger) {
  if (options_.dry_run || !has_table(*cluster_.catalog(), trigger.database, trigger.table())) return std::uint64_t{0};
  const std::string name = table_named(trigger.database, trigger.table());
  const auto reply = tool_.ask("ndb describe table", {{"name", name}}, admin::kChangePatience);
  const auto table = reply ? admin::JsonValue::parse(reply->bulk) : reply.failure();
  if (!table) return table.failure();
  return std::uint64_t{std::strtoull((*table)["identity"].text.c_str(), nullptr, 16)};
}

// An equal object is written again: its new stamp overrules a server that has yet to report the drop of its table.
Result<RestoredObject> ObjectRestorer::restore(const client::Table& table, SqlObject object) {
  const Result<std::uint64_t> identity = object.is_trigger() ? table_identity(object) : std::uint64_t{0};
  if (!identity) return identity.failure();
  client::Transaction x = cluster_.begin();
  const auto found = read_object(cluster_, x, table, object, client::Lock::exclusive);
  if (!found) return found.failure();
  RestoredObject outcome{object.title(), true, {}};
  if (object.kind != "EVENT") object.written_s = static_cast<std::uint64_t>(os::unix_now_ns() / kSecond);
  if (*identity != 0) object.written_s = *identity;
  if (const std::optional<SqlObject>& live = *found) {
    outcome.obstacle = obstacle(object, *live);
    outcome.is_new = outcome.obstacle.empty() && live->state != object.state;
    if (object.kind == "EVENT") object.written_s = std::max(object.written_s, live->written_s);  // no run is repeated
  }
  if (options_.dry_run || !outcome.obstacle.empty()) return outcome;
  if (Failure failure = write_object(x, table, object)) return failure;
  if (marks_ && object.is_trigger()) {
    const SqlObject mark{"TRIGGERS", lowered(object.database), lowered(object.table()), {}, object.written_s};
    if (Failure failure = write_object(x, *marks_, mark)) return failure;
  }
  if (Failure failure = x.commit(false)) return failure;
  return outcome;
}

// As objects/marks.h says.
Failure ObjectRestorer::open_marks() {
  if (options_.dry_run || std::ranges::none_of(chosen_, &SqlObject::is_trigger)) return {};
  if (os::Credentials::of_process() == nullptr) return {};
  const auto table = open_or_create(kMarksTable);
  if (table) marks_ = *table;
  return table.failure();
}

void ObjectRestorer::warn_of_definers() {
  const auto accounts = objects_in(backup_, kAccountsTable);
  if (!accounts || options_.dry_run) return;
  std::map<std::string, const SqlObject*> by_definer;
  for (const SqlObject& object : chosen_) by_definer.emplace(object.definer(), &object);
  const auto table = cluster_.known_table(kAccountsTable);
  for (const SqlObject& account : *accounts) {
    const auto use = by_definer.find(account.name + "@" + account.database);
    if (use == by_definer.end()) continue;
    if (table) {
      client::Transaction x = cluster_.begin();
      const auto live = read_object(cluster_, x, *table, account, client::Lock::shared);
      if (!live || live->has_value()) continue;  // the certificate may not read accounts
    }
    warnings_.push_back(fmt::format("account '{}', the definer of {}, is not restored; create it",
                                    view::printable(use->first), use->second->title()));
  }
}

}  // namespace ndb::restore
