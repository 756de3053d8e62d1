#include "surroundings.h"

#include "accounts.h"
#include "base/text.h"
#include "connector/inspection.h"
#include "connector/quoting.h"
#include "joined.h"
#include "stored_objects.h"

namespace ndb::sizing {
namespace {

// Each function gives one kind of what stays behind.
class Dependencies {
 public:
  using Phrases = std::vector<std::string>;

  Dependencies(connector::Session& session, const std::set<std::string>& databases)
      : session_(session), databases_(databases), objects_(list_stored_objects(session)) {
    for (const StoredObject& object : objects_) {
      if (moves(object.database)) moving_objects_.push_back(object);
    }
  }

  Phrases invalid_views() {
    Phrases found;
    for (const StoredObject& view : moving_objects_) {
      if (view.kind != "view") continue;
      try {
        session_.run("SHOW COLUMNS FROM " + connector::quote_name(view.database, view.name));
      } catch (const connector::Refusal& refusal) {
        if (refusal.is_about_rights()) continue;
        found.push_back(fmt::format("{}, which stops a dump: {}", view.title(), refusal.what()));
      }
    }
    return found;
  }

  Phrases related_tables() {
    constexpr std::string_view kQuery =
        "SELECT DISTINCT constraint_schema, table_name, unique_constraint_schema, referenced_table_name "
        "FROM information_schema.referential_constraints WHERE constraint_schema <> unique_constraint_schema";
    Phrases found;
    for (const connector::Row& row : session_.rows(kQuery)) {
      const bool child_moves = moves(row[0]), parent_moves = moves(row[2]);
      if (child_moves == parent_moves) continue;
      const std::string child = row[0] + "." + row[1], parent = row[2] + "." + row[3];
      found.push_back(child_moves ? fmt::format("{}, to which a foreign key of {} refers", parent, child)
                                  : fmt::format("{}, whose foreign key refers to {}", child, parent));
    }
    return found;
  }

  Phrases named_databases() {
    const std::set<std::string> others = other_databases();
    Phrases found;
    for (const StoredObject& object : objects_) {
      const bool object_moves = moves(object.database);
      for (const std::string& database : object_moves ? others : databases_) {
        if (!object.names_database(database)) continue;
        found.push_back(object_moves ? fmt::format("the database {}, which {} names", database, object.title())
                                     : fmt::format("{}, which names {}", object.title(), database));
      }
    }
    return found;
  }

  // It needs SELECT on mysql.*.
  Phrases in_system_tables() {
    Phrases found = needed_accounts(session_, databases_, moving_objects_);
    for (const connector::Row& function : session_.rows("SELECT name, dl FROM mysql.func")) {
      for (const StoredObject& object : moving_objects_) {
        if (!object.calls(function[0])) continue;
        found.push_back(fmt::format("the function {} of {}, which {} calls", function[0], function[1], object.title()));
      }
    }
    if (!session_.rows("SELECT 1 FROM mysql.time_zone_name LIMIT 1").empty())
      found.emplace_back("the names of time zones; load them on each new server first, with mariadb-tzinfo-to-sql");
    return found;
  }

 private:
  bool moves(const std::string& database) const { return databases_.contains(database); }

  std::set<std::string> other_databases() {
    std::set<std::string> others;
    for (const connector::Row& row : session_.rows("SHOW DATABASES")) {
      if (!moves(row[0])) others.insert(row[0]);
    }
    for (const char* on_every_server : {"information_schema", "performance_schema", "sys"})
      others.erase(on_every_server);
    return others;
  }

  connector::Session& session_;
  const std::set<std::string>& databases_;
  std::vector<StoredObject> objects_, moving_objects_;
};

}  // namespace

Surroundings read_surroundings(connector::Session& session, const std::set<std::string>& databases) {
  Surroundings found;
  for (const std::string& database : databases) {
    const std::vector<std::string> missing = connector::missing_rights(session, database);
    if (missing.empty()) continue;
    found.unchecked.push_back(fmt::format("what the account cannot see in {} without {}", database, joined(missing)));
  }
  Dependencies dependencies(session, databases);
  found.stays_behind = dependencies.invalid_views();
  found.stays_behind.append_range(dependencies.related_tables());
  found.stays_behind.append_range(dependencies.named_databases());
  try {
    found.stays_behind.append_range(dependencies.in_system_tables());
  } catch (const connector::Refusal& refusal) {
    if (!refusal.is_about_rights()) throw;
    found.unchecked.emplace_back("accounts and routines, because the account lacks SELECT on mysql.*");
  }
  return found;
}

}  // namespace ndb::sizing
