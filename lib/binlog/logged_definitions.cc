#include "binlog/logged_definitions.h"

#include <algorithm>
#include <functional>

#include "base/text.h"
#include "binlog/copies.h"
#include "binlog/logged_keys.h"
#include "binlog/table_alterations.h"
#include "meta/names.h"
#include "schema/database_statement.h"
#include "schema/mariadb_dialect.h"
#include "meta/server_image.h"

namespace ndb::binlog {
namespace {

using schema::quoted_name;

// What an entry does to one table or database, as its user sees it.
struct UserChange : meta::SchemaEvent {
  bool is_copied = false;  // `after` was an interim table
  bool is_from_other_engine = false;
  bool needs_rows = false;
  Zone zone = Zone::utc;
  TableClauses from{}, to{};
};

bool is_timestamp(const meta::Column& c) { return c.type == meta::Type::timestamp; }

// An exchange has dropped the table just before it gives the name to the copy.
void add_arrival(const meta::SchemaEvent& e, std::vector<UserChange>* changes) {
  const auto dropped = std::ranges::find_if(
      *changes, [&](const UserChange& x) { return x.before && !x.after && x.before->name == e.after->name; });
  UserChange& change = dropped != changes->end() ? *dropped : changes->emplace_back();
  change.after = e.after;
  change.is_copied = true;
  change.is_from_other_engine = !is_copy(*e.before.table);
  change.needs_rows = !change.before || !is_repeatable(*change.before.table, *e.after.table);
}

// RENAME TABLE has an event for each of its pairs.
Result<std::vector<UserChange>> one_for_each_table(std::span<const feed::Event> events) {
  std::vector<UserChange> changes;
  for (const meta::SchemaEvent& e : events) {
    const auto earlier = std::ranges::find_if(
        changes, [&](const UserChange& x) { return e.before && x.after && x.after->id == e.before->id; });
    if (earlier != changes.end()) {
      earlier->after = e.after;
    } else if (!e.before || !is_interim(*e.before.table)) {
      changes.push_back({e});
    } else if (e.after && !is_interim(*e.after.table)) {
      add_arrival(e, &changes);
    }
  }
  for (UserChange& e : changes) {
    if (e.after && !is_logged(*e.after.table)) e.after = {};
    if (!e.before || is_logged(*e.before.table)) continue;
    if (e.after) return {Error::feed_gap, fmt::format("the log lacks the earlier rows of table '{}'", e.after->name)};
    e.before = {};
  }
  return changes;
}

// Each step goes over all tables of the entry, since one may take the name of another, or of its foreign key.
class EntryStatements {
 public:
  EntryStatements(const meta::Tables& before, const meta::Tables& after, Dialect& dialect)
      : before_(before), after_(after), dialect_(dialect) {}

  Result<Entry> of(std::vector<UserChange> changes) && {
    for (UserChange& e : changes) {
      if (Failure failure = describe(&e)) return failure;
    }
    compare_keys_of_children(changes);
    for (const UserChange& e : changes) prepare(e);
    rename(changes);
    for (const UserChange& e : changes) {
      if (!e.after) continue;
      e.before ? alter(e) : create(e);
      if (e.needs_rows) entry_.filled.push_back(e.after.table);
    }
    for (const auto& [table, clause] : new_keys_) add("ALTER TABLE", *table, " ADD " + clause);
    for (const UserChange& e : changes) {
      if (e.database_before && !e.database_after) change_database(*e.database_before, e);
    }
    return std::move(entry_);
  }

 private:
  void add(std::string_view verb, const meta::Table& t, std::string_view rest = {}) {
    const Name name = dialect_.name_of(t);
    entry_.statements.push_back({name.database, fmt::format("{} {}{}", verb, quoted_name(name.object), rest)});
  }
  // A replica keeps the zone of a statement, and would compute the columns of later rows in it.
  void give_zone_to_last(Zone zone) {
    Statement& last = entry_.statements.back();
    last.zone = zone;
    entry_.statements.push_back(
        {.database = last.database, .text = "# NDB: back to the default time zone", .zone = Zone::of_server});
  }
  void change_database(const meta::Database& database, const meta::SchemaEvent& e) {
    std::string text = schema::database_statement(e);
    if (text.empty()) return;
    const bool alters = e.database_before && e.database_after;
    if (alters) text.erase(text.find(" `"), 1 + quoted_name(database.name).size());
    entry_.statements.push_back({.database = database.name, .text = std::move(text), .uses_database = alters});
  }
  void drop(const meta::Table& t) {
    add(schema::is_sequence(t) ? "DROP SEQUENCE IF EXISTS" : "DROP TABLE IF EXISTS", t);
  }

  Failure describe(UserChange* e) {
    if (!e->after) return {};
    if (!e->before) return read_clauses(e->after, e->zone, &e->to);
    // Without a rebuild, columns keep their places, even if ndb-apply gives them other identities.
    if (!e->replaces()) e->before.identity = e->after.identity;
    if (e->is_copied) match_columns(&e->before, &e->after);
    const meta::TableState after = with_old_rows(*e);
    if (Failure failure = read_clauses(after, e->zone, &e->to)) return failure;
    // A replica computes stored columns anew. Other tables get UTC, in which no default is ambiguous.
    if (e->to.has_stored_expression) {
      e->zone = Zone::of_server;
      if (Failure failure = read_clauses(after, e->zone, &e->to)) return failure;
    }
    if (Failure failure = read_clauses(e->before, e->zone, &e->from)) return failure;
    if (e->from.partitioning.empty() != e->to.partitioning.empty()) repartitioned_.insert(lowered(e->after->name));
    return {};
  }
  Failure read_clauses(const meta::TableState& table, Zone zone, TableClauses* clauses) {
    Result<TableClauses> read = dialect_.clauses_of(table, zone);
    if (read) *clauses = std::move(*read);
    return read.failure();
  }

  void compare_keys(const meta::Table& old, const meta::Table& t) {
    const auto before = logged_keys(old, before_, dialect_), after = logged_keys(t, after_, dialect_);
    const auto stays = [&](const LoggedKey& key, const std::vector<LoggedKey>& others) {
      if (!same_place(old, t)) return false;                           // InnoDB would rename some of them
      if (repartitioned_.contains(lowered(key.parent))) return false;  // it accepts such a key only afterwards
      return std::ranges::any_of(others, std::bind_front(&LoggedKey::can_stay_as, &key));
    };
    for (const LoggedKey& key : before) {
      if (!stays(key, after)) add("ALTER TABLE", old, " DROP FOREIGN KEY " + quoted_name(key.name));
    }
    for (const LoggedKey& key : after) {
      if (!stays(key, before)) new_keys_.emplace_back(&t, key.clause);
    }
  }
  void compare_keys_of_children(const std::vector<UserChange>& changes) {
    std::set<std::string> changed;
    for (const UserChange& e : changes) {
      if (e.before) changed.insert(lowered(e.before->name));
      if (e.after) changed.insert(lowered(e.after->name));
    }
    const auto has_changed = [&](const std::string& name) { return changed.contains(lowered(name)); };
    for (const auto& [id, t] : after_) {
      if (std::ranges::any_of(t->foreign, has_changed, &meta::ForeignKey::parent) && !has_changed(t->name))
        compare_keys(*t, *t);
    }
  }

  void prepare(const UserChange& e) {
    if (e.database_after) change_database(*e.database_after, e);
    const auto is_in_default_database = [](const meta::TableState& t) { return t && t->database.empty(); };
    if (is_in_default_database(e.after) && !is_in_default_database(e.before))
      entry_.statements.push_back(create_default_database());
    if (e.before) {
      e.after ? compare_keys(*e.before.table, *e.after.table) : drop(*e.before.table);
    } else if (e.after && e.is_from_other_engine) {
      drop(*e.after.table);  // a dump may have given the replica that table
    }
  }

  void rename(const std::vector<UserChange>& changes) {
    std::vector<std::pair<Name, Name>> pairs;
    for (const UserChange& e : changes) {
      if (!e.before || !e.after) continue;
      Name from = dialect_.name_of(*e.before.table), to = dialect_.name_of(*e.after.table);
      if (from == to) continue;
      // A view may have given up the name in the same statement, and the log learns of that later.
      if (before_.find(e.after->name) == nullptr) add("DROP VIEW IF EXISTS", *e.after.table);
      pairs.emplace_back(std::move(from), std::move(to));
    }
    if (!pairs.empty()) entry_.statements.push_back(rename_statement(pairs));
  }

  void create(const UserChange& e) {
    const meta::Table& t = *e.after.table;
    if (e.to.sequence_type) return add("CREATE SEQUENCE", t, *e.to.sequence_type);  // its row has the options
    std::vector<std::string> items;
    for (const TableClauses::Column& column : e.to.columns) items.push_back(column.text);
    for (const TableClauses::Constraint& constraint : e.to.constraints) items.push_back(constraint.text);
    for (const LoggedKey& key : logged_keys(t, after_, dialect_)) items.push_back(key.clause);
    const std::string counter = t.first_number > 1 ? fmt::format(" AUTO_INCREMENT={}", t.first_number) : "";
    add("CREATE TABLE", t,
        fmt::format(" (\n  {}\n) {}{}{}", fmt::join(items, ",\n  "), e.to.options, counter, e.to.partitioning));
    if (std::ranges::any_of(t.columns, [](const meta::Column& c) { return is_timestamp(c) && c.default_value; }))
      give_zone_to_last(e.zone);
  }

  void alter(const UserChange& e) {
    const meta::Table& t = *e.after.table;
    const bool empties = e.is_copied ? e.needs_rows : e.truncates();
    if (empties) add("TRUNCATE TABLE", t);
    const bool has_timestamp =
        std::ranges::any_of(t.columns, is_timestamp) || std::ranges::any_of(e.before->columns, is_timestamp);
    for (const std::string& clauses : alterations_between(e.from, e.to)) {
      add("ALTER TABLE", t, " " + clauses);
      if (has_timestamp && clauses.find(" COLUMN ") != std::string::npos) give_zone_to_last(e.zone);
    }
    if (std::ranges::none_of(t.columns, &meta::Column::auto_increment)) return;
    // A copy has a new counter, which may be lower.
    const bool has_new_counter = empties ? t.first_number > 1 : e.is_copied || t.first_number != e.before->first_number;
    if (has_new_counter)
      add("ALTER TABLE", t, fmt::format(" AUTO_INCREMENT={}", std::max<std::uint64_t>(t.first_number, 1)));
  }

  const meta::Tables &before_, &after_;
  Dialect& dialect_;
  std::set<std::string> repartitioned_;  // the replica's table gains or loses its partitions
  std::vector<std::pair<const meta::Table*, std::string>> new_keys_;
  Entry entry_;
};

}  // namespace

Result<Entry> translate_entry(std::span<const feed::Event> events, const meta::Tables& before,
                              const meta::Tables& after, Dialect& dialect) {
  Result<std::vector<UserChange>> changes = one_for_each_table(events);
  if (!changes) return changes.failure();
  return EntryStatements(before, after, dialect).of(std::move(*changes));
}

}  // namespace ndb::binlog
