#include "logged_definitions.h"

#include "foreign_keys.h"
#include "logged_keys.h"
#include "logged_table.h"
#include "meta/names.h"
#include "schema/database_statement.h"
#include "schema/server_image.h"
#include "table_difference.h"

namespace ndb::mariadb {
namespace {

std::string name_in_log(const meta::Table& t) {
  const TableName name = logged_name(t);
  return quoted_name(name.database) + "." + quoted_name(name.table);
}

bool is_timestamp(const meta::Column& c) { return c.type == meta::Type::timestamp; }

bool has_stored_expression(THD* thd, const meta::Table& t) {
  if (t.server_rule.empty()) return false;
  const auto opened = LoggedTable::open(thd, t);
  if (!opened) return false;
  const TABLE& form = (*opened)->form();
  return std::ranges::any_of(std::span(form.field, form.s->fields),
                             [](const Field* f) { return f->vcol_info != nullptr && f->stored_in_db(); });
}

// RENAME TABLE has an event for each of its pairs.
std::vector<meta::SchemaEvent> one_for_each_table(std::span<const feed::Event> events) {
  std::vector<meta::SchemaEvent> changes;
  for (const meta::SchemaEvent& e : events) {
    const auto earlier = std::ranges::find_if(
        changes, [&](const meta::SchemaEvent& x) { return e.before && x.after && x.after->id == e.before->id; });
    if (earlier == changes.end()) {
      changes.push_back(e);
    } else {
      earlier->after = e.after;
    }
  }
  return changes;
}

// Each step goes over all tables of the entry, since one may take the name of another, or of its foreign key.
class EntryStatements {
 public:
  EntryStatements(THD* thd, const EntryContext& context) : thd_(thd), context_(context) {}

  Result<LoggedStatements> of(std::span<const feed::Event> events) && {
    std::vector<meta::SchemaEvent> changes = one_for_each_table(events);
    for (meta::SchemaEvent& e : changes) {
      if (e.before && !is_logged(*e.before.table)) {
        if (e.after && is_logged(*e.after.table))
          return Failure{Error::feed_gap, fmt::format("the log lacks the earlier rows of table '{}'", e.after->name)};
        e.before = {};
      }
      if (e.after && !is_logged(*e.after.table)) e.after = {};
    }
    compare_keys_of_children(changes);
    for (const meta::SchemaEvent& e : changes) prepare(e);
    rename(changes);
    for (const meta::SchemaEvent& e : changes) {
      if (!e.after) continue;
      if (Failure failure = e.before ? alter(e) : create(e.after)) return failure;
    }
    for (const auto& [table, clause] : new_keys_) alter_table(*table, "ADD " + clause);
    for (const meta::SchemaEvent& e : changes) {
      if (e.database_before && !e.database_after) change_database(*e.database_before, e);
    }
    return std::move(statements_);
  }

 private:
  void add(const meta::Table& t, std::string text) {
    statements_.push_back({logged_name(t).database, std::move(text)});
  }
  // A replica keeps the zone of a statement, and would compute the columns of later rows in it.
  void give_time_zone_to_last() {
    statements_.back().zone = thd_->variables.time_zone;
    statements_.push_back({.database = statements_.back().database,
                           .text = "# NDB: back to the default time zone",
                           .zone = global_system_variables.time_zone});
  }
  void alter_table(const meta::Table& t, const std::string& clauses) {
    add(t, fmt::format("ALTER TABLE {} {}", name_in_log(t), clauses));
  }
  void change_database(const meta::Database& database, const meta::SchemaEvent& e) {
    if (std::string text = schema::database_statement(e); !text.empty())
      statements_.push_back({database.name, std::move(text)});
  }
  void drop(const meta::Table& t) {
    add(t, fmt::format("DROP {} IF EXISTS {}", schema::is_sequence(t) ? "SEQUENCE" : "TABLE", name_in_log(t)));
  }

  void compare_keys(const meta::Table& old, const meta::Table& t) {
    const auto before = logged_keys(old, context_.before, context_.now),
               after = logged_keys(t, context_.after, context_.now);
    const auto stays = [&](const LoggedKey& key, const std::vector<LoggedKey>& others) {
      if (!same_place(old, t)) return false;  // InnoDB would rename some of them
      return std::ranges::any_of(others, std::bind_front(&LoggedKey::can_stay_as, &key));
    };
    for (const LoggedKey& key : before) {
      if (!stays(key, after)) alter_table(old, "DROP FOREIGN KEY " + quoted_name(key.name));
    }
    for (const LoggedKey& key : after) {
      if (!stays(key, before)) new_keys_.emplace_back(&t, key.clause);
    }
  }
  void compare_keys_of_children(const std::vector<meta::SchemaEvent>& changes) {
    std::set<std::string> changed;
    for (const meta::SchemaEvent& e : changes) {
      if (e.before) changed.insert(lowered(e.before->name));
      if (e.after) changed.insert(lowered(e.after->name));
    }
    const auto has_changed = [&](const std::string& name) { return changed.contains(lowered(name)); };
    for (const auto& [id, t] : context_.after) {
      if (std::ranges::any_of(t->foreign, has_changed, &meta::ForeignKey::parent) && !has_changed(t->name))
        compare_keys(*t, *t);
    }
  }

  void prepare(const meta::SchemaEvent& e) {
    if (e.database_after) change_database(*e.database_after, e);
    const auto is_in_default_database = [](const meta::TableState& t) { return t && t->database.empty(); };
    if (is_in_default_database(e.after) && !is_in_default_database(e.before))
      add(*e.after.table, "CREATE DATABASE IF NOT EXISTS " + quoted_name(meta::kDefaultDatabase));
    if (!e.before) return;
    const meta::Table& old = *e.before.table;
    if (!e.after) return drop(old);
    // It has come from another engine, and a dump may have given the replica that table.
    if (is_interim(old) && !is_copy(old) && !is_interim(*e.after.table)) drop(*e.after.table);
    compare_keys(old, *e.after.table);
  }

  // Several go by way of other names, since they may swap theirs.
  void rename(std::vector<meta::SchemaEvent> changes) {
    std::erase_if(changes, [](const meta::SchemaEvent& e) {
      return !e.before || !e.after || name_in_log(*e.before.table) == name_in_log(*e.after.table);
    });
    if (changes.empty()) return;
    std::vector<std::string> pairs;
    for (const meta::SchemaEvent& e : changes) {
      // A view may have given up the name in the same statement, and the log learns of that later.
      if (!is_interim(*e.after.table) && context_.before.find(e.after->name) == nullptr)
        add(*e.after.table, "DROP VIEW IF EXISTS " + name_in_log(*e.after.table));
      std::string from = name_in_log(*e.before.table);
      if (std::ranges::any_of(changes, [&](const auto& other) { return name_in_log(*other.after.table) == from; })) {
        const std::string aside =
            fmt::format("{}.`_ndb_rename_{}`", quoted_name(logged_name(*e.before.table).database), e.before->id);
        pairs.insert(pairs.begin(), std::exchange(from, aside) + " TO " + aside);
      }
      pairs.push_back(from + " TO " + name_in_log(*e.after.table));
    }
    add(*changes.front().after.table, fmt::format("RENAME TABLE {}", fmt::join(pairs, ", ")));
  }

  Failure create(const meta::TableState& table) {
    const meta::Table& t = *table.table;
    const Result<TableClauses> clauses = TableClauses::of(thd_, table);
    if (!clauses) return clauses.failure();
    if (const std::optional<std::string>& type = clauses->sequence_type) {
      add(t, "CREATE SEQUENCE " + name_in_log(t) + *type);  // its row has the options
      return {};
    }
    std::vector<std::string> items;
    for (const TableClauses::Column& column : clauses->columns) items.push_back(column.text);
    for (const TableClauses::Constraint& constraint : clauses->constraints) items.push_back(constraint.text);
    for (const LoggedKey& key : logged_keys(t, context_.after, context_.now)) items.push_back(key.clause);
    const std::string counter = t.first_number > 1 ? fmt::format(" AUTO_INCREMENT={}", t.first_number) : "";
    add(t, fmt::format("CREATE TABLE {} (\n  {}\n) {}{}{}", name_in_log(t), fmt::join(items, ",\n  "), clauses->options,
                       counter, clauses->partitioning));
    if (std::ranges::any_of(t.columns, [](const meta::Column& c) { return is_timestamp(c) && c.default_value; }))
      give_time_zone_to_last();
    return {};
  }

  Failure alter(const meta::SchemaEvent& e) {
    const meta::Table& t = *e.after.table;
    if (e.truncates()) add(t, "TRUNCATE TABLE " + name_in_log(t));
    meta::TableState before = e.before;
    // Without a rebuild, columns keep their places, even if ndb-apply gives them other identities.
    if (!e.replaces()) before.identity = e.after.identity;
    // A replica computes stored columns anew. Other tables get UTC, in which no default is ambiguous.
    Time_zone* zone = has_stored_expression(thd_, t) ? global_system_variables.time_zone : my_tz_OFFSET0;
    SCOPE_VALUE(thd_->variables.time_zone, zone);
    const Result<TableClauses> from = TableClauses::of(thd_, before), to = TableClauses::of(thd_, with_old_rows(e));
    if (!from) return from.failure();
    if (!to) return to.failure();
    const bool has_timestamp =
        std::ranges::any_of(t.columns, is_timestamp) || std::ranges::any_of(before->columns, is_timestamp);
    for (const std::string& clauses : alterations_between(*from, *to)) {
      alter_table(t, clauses);
      if (has_timestamp && clauses.find(" COLUMN ") != std::string::npos) give_time_zone_to_last();
    }
    return {};
  }

  THD* thd_;
  const EntryContext& context_;
  std::vector<std::pair<const meta::Table*, std::string>> new_keys_;
  LoggedStatements statements_;
};

}  // namespace

Result<LoggedStatements> statements_for_entry(THD* thd, std::span<const feed::Event> events,
                                              const EntryContext& context) {
  return EntryStatements(thd, context).of(events);
}

}  // namespace ndb::mariadb
