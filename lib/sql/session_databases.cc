// The part of a session that knows its current database.
#include "base/utf8.h"
#include "meta/names.h"
#include "objects/table_identity.h"
#include "sql/databases.h"
#include "sql/ddl/disk_statements.h"
#include "sql/resolve.h"
#include "sql/session.h"
#include "sql/shared_objects.h"
#include "sql/state.h"

namespace ndb::sql {

const std::string& Session::database() const { return state_->database; }

void Session::set_database(std::string database) { state_->database = std::move(database); }
std::shared_ptr<const meta::Catalog> Session::catalog() const { return state_->cluster->catalog(); }

Failure Session::use(const std::string& name) {
  state_->cluster->refresh();
  const auto d = database_named(*state_->cluster->catalog(), name);
  if (d) state_->database = d->name;
  return d.failure();
}

Failure Session::in_database(const std::string& statement, Sink& sink) {
  State& s = *state_;
  s.resolved = {};
  if (statement.find('\0') != std::string::npos) return one(statement, sink);  // which refuses it
  if (is_about_disk_objects(statement)) return about_disk_objects(statement, sink);
  if (is_about_databases(statement)) {
    const auto parsed = parse_database_statement(statement);
    return parsed ? about_databases(*parsed, sink) : parsed.failure();
  }
  const auto resolve = [&] {
    return resolve_names(
        statement, {*s.cluster->catalog(), s.database, [&](const std::string& name) { return s.is_temporary(name); }});
  };
  s.refresh_catalog();
  auto resolved = resolve();
  if (!resolved || resolved->missed) {
    s.cluster->refresh();
    resolved = resolve();
  }
  if (!resolved || resolved->sql.empty()) return resolved.failure();
  s.resolved = std::move(*resolved);
  return one(s.resolved.sql, sink);
}

Failure Session::about_databases(const DatabaseStatement& x, Sink& sink) {
  if (x.verb == DatabaseStatement::Verb::use) return use(*x.name);
  if (dry_run_) return {Error::illegal_change, "--dry-run takes only ALTER TABLE and CREATE INDEX"};
  x.changes() || x.name ? state_->cluster->refresh() : state_->refresh_catalog();
  const auto catalog = state_->cluster->catalog();
  if (!x.changes()) return show_databases(x, *catalog, state_->database, sink);
  if (in_transaction()) return {Error::schema_busy, "databases cannot be changed between BEGIN and COMMIT"};
  const std::string name = x.name.value_or(database().empty() ? std::string(meta::kDefaultDatabase) : database());
  if (!is_utf8(name)) return {Error::bad_definition, "the name of the database is not UTF-8"};
  const meta::Database* now = catalog->databases.find(name);
  const auto collation = x.charset.choose(now != nullptr ? default_collation(*now) : meta::Collation::none);
  if (!collation) return collation.failure();
  meta::Database wanted{name, *collation, false, now != nullptr ? now->details : meta::DatabaseDetails{}};
  if (x.charset.given()) wanted.details.server_collation.clear();
  set_default_collation(&wanted, *collation);
  if (Failure f = x.verb == DatabaseStatement::Verb::drop && now != nullptr ? secure_commits() : Failure{}) return f;
  if (x.verb == DatabaseStatement::Verb::drop && now != nullptr) objects::identify_old_triggers(*state_->cluster);
  Failure failure = in_turn([&] {
    return wait_for(x.verb == DatabaseStatement::Verb::create ? schema_->create_database({wanted, x.if_needed})
                    : x.verb == DatabaseStatement::Verb::alter
                        ? schema_->alter_database({wanted})
                        : schema_->drop_database({name, x.if_needed, !foreign_key_checks()}));
  });
  if (failure) return failure;
  for (const std::string& warning : x.warnings) sink.warning(fmt::format("database '{}': {}", name, warning));
  if (x.verb != DatabaseStatement::Verb::create) state_->cluster->sleep(kCatalogTrusted + limits::kBeat);
  return x.verb == DatabaseStatement::Verb::drop ? remove_objects_of(*state_->cluster, name) : Failure{};
}

}  // namespace ndb::sql
