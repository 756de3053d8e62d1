#include "sql_definitions.h"

#include <algorithm>

#include "base/hash.h"
#include "base/text.h"
#include "binlog/copies.h"
#include "binlog/table_difference.h"
#include "meta/declared.h"
#include "meta/names.h"
#include "schema/database_statement.h"
#include "schema/key_order.h"
#include "schema/mariadb_dialect.h"
#include "meta/server_image.h"
#include "sql_text.h"

namespace ndb::changes {
namespace {

using schema::quoted_name;

// What only an SQL server knows of the table. Empty: nothing.
std::string secret_of(const meta::Table& t) {
  const std::string_view known = schema::server_knowledge(t).value_or("its definition");
  if (known == schema::kSequenceKnowledge) return {};
  if (!known.empty() && known != schema::kFullTextKnowledge) return std::string(known);
  return !t.checks.empty() ? "a CHECK constraint" : t.server_rule;
}

Failure inexpressible(const feed::Event& e, std::string_view what) {
  return {Error::bad_definition,
          fmt::format("the change of table '{}' cannot be expressed because of {}; make it by hand, and resume with "
                      "--skip-event={}",
                      meta::without_copy_suffix(e.after->name), what, e.number)};
}

// Whether MODIFY keeps each value as it is.
bool only_widens(const meta::Column& from, const meta::Column& to) {
  using meta::Type;
  if (same_type(from, to)) return true;
  if (is_integer(from.type) && is_integer(to.type)) return true;  // the cluster has found that all values fit
  const bool is_string = from.type == Type::varchar || from.type == Type::varbinary || is_long(from.type);
  if (from.domain != to.domain || from.scale > to.scale) return false;
  if (from.type == Type::varchar && to.type == Type::text) return to.size_limit == 0 || from.length <= to.size_limit;
  if (from.type != to.type) return false;
  if (is_string || from.type == Type::character) return from.length <= to.length;
  const bool has_fraction = from.type == Type::time || from.type == Type::datetime || from.type == Type::timestamp;
  return from.type == Type::decimal || (has_fraction && from.precision <= to.precision);
}

// The old table. A dropped column loses its name.
meta::Table with_new_names(const feed::Event& e) {
  meta::Table renamed = *e.before.table;
  for (std::size_t n = 0; n < renamed.columns.size(); n++) {
    const int now = e.after.column(e.before.identity.columns[n]);
    renamed.columns[n].name = now < 0 ? "" : e.after->columns[static_cast<std::size_t>(now)].name;
  }
  return renamed;
}

bool may_be_in_foreign_key(const meta::Table& t, std::uint16_t column) {
  const auto has_it = [&](const auto& key) { return std::ranges::count(key.columns, column) != 0; };
  if (std::ranges::any_of(t.foreign, has_it)) return true;
  return !t.children.empty() && std::ranges::any_of(schema::keys_of(t), has_it);
}

// Their names, and those of their parents, may have followed the table's.
bool has_like_foreign_keys(const meta::Table& a, const meta::Table& b) {
  return std::ranges::equal(a.foreign, b.foreign, [&](const meta::ForeignKey& x, const meta::ForeignKey& y) {
    return a.names(x.columns) == b.names(y.columns) && x.on_delete == y.on_delete && x.on_update == y.on_update;
  });
}

Failure check_expressible(const feed::Event& e, const meta::Table& renamed) {
  const meta::Table& t = *e.after.table;
  for (std::size_t n = 0; n < t.columns.size(); n++) {
    const meta::Column& c = t.columns[n];
    if (c.hidden) continue;
    if (const int old = e.before.column(e.after.identity.columns[n]); old >= 0) {
      const meta::Column& before = renamed.columns[static_cast<std::size_t>(old)];
      // InnoDB cannot change the type at one end of a foreign key.
      const bool breaks_key = before.type != c.type && may_be_in_foreign_key(t, static_cast<std::uint16_t>(n));
      if (!only_widens(before, c) || breaks_key)
        return inexpressible(e, fmt::format("the new type of column \"{}\"", c.name));
    } else if (c.now_by_default || c.auto_increment) {
      return inexpressible(e, fmt::format("the values of the new column \"{}\"", c.name));
    }
  }
  if (renamed.names(renamed.primary_key) != t.names(t.primary_key)) return inexpressible(e, "its new primary key");
  return {};
}

// Its constraints are the table's key_clauses().
binlog::TableClauses clauses_of(const meta::Table& t, const meta::TableIdentity& identity) {
  binlog::TableClauses clauses;
  for (std::size_t n = 0; n < t.columns.size(); n++) {
    if (t.columns[n].hidden) continue;
    const std::string text = schema::column_clause(t, static_cast<std::uint16_t>(n));
    clauses.columns.push_back({quoted_name(t.columns[n].name), text, identity.columns[n]});
  }
  for (const schema::KeyClause& key : schema::key_clauses(t))
    clauses.constraints.push_back({key.text(t), "DROP INDEX IF EXISTS " + quoted_name(key.name)});
  clauses.options = schema::table_options(t);
  return clauses;
}

// The columns are renamed between `drops` and `adds`.
void list_changes(const feed::Event& e, const meta::Table& renamed, Clauses* drops, Clauses* adds) {
  const meta::Table& t = *e.after.table;
  const binlog::TableClauses from = clauses_of(renamed, e.before.identity), to = clauses_of(t, e.after.identity);
  const auto difference = binlog::TableDifference::between(from, to);
  for (const std::size_t n : difference.dropped_columns) {
    const auto place = static_cast<std::size_t>(e.before.column(from.columns[n].identity));
    drops->push_back("DROP COLUMN IF EXISTS " + quoted_name(e.before->columns[place].name));
  }
  for (const binlog::TableDifference::Column& c : difference.columns)
    adds->push_back((c.from ? "MODIFY COLUMN " : "ADD COLUMN IF NOT EXISTS ") + to.columns[c.to].text + c.place);
  const auto old_keys = schema::key_clauses(renamed), new_keys = schema::key_clauses(t);
  const auto is_dropped = [&](const meta::OrderedIndex::Part& p) { return renamed.columns[p.column].name.empty(); };
  for (const std::size_t n : difference.dropped_constraints)
    (std::ranges::any_of(old_keys[n].parts, is_dropped) ? drops : adds)->push_back(from.constraints[n].drop);
  for (const std::size_t n : difference.new_constraints) {
    // IF NOT EXISTS would find the index that the same statement drops.
    const bool replaces = std::ranges::any_of(
        *adds, [&](const std::string& clause) { return same_name(clause, to.constraints[n].drop); });
    adds->push_back("ADD " + new_keys[n].text(t, replaces ? "" : " IF NOT EXISTS"));
  }
  if (difference.has_new_options) adds->push_back(to.options);
}

class Translation {
 public:
  explicit Translation(const meta::Catalog& now) : now_(now) {}
  Failure add(const feed::Event& e);
  std::vector<std::string> statements() && { return std::move(statements_); }

 private:
  void change_database(const feed::Event& e);
  void create(const meta::Table& t);
  void rename(const feed::Event& e);
  Failure alter(const feed::Event& e);
  void rename_columns(const meta::Table& from, const meta::Table& to, const std::string& table);
  Clauses foreign_keys(const meta::Table& t, std::string_view after_kind) const;
  void alter_table(const std::string& table, const Clauses& clauses);

  const meta::Catalog& now_;
  std::vector<std::string> statements_;
};

Failure Translation::add(const feed::Event& e) {
  const bool enters_later = e.existing && e.version != 0;  // it has got a chosen name
  if (enters_later && reaches_sql(*e.after.table)) return inexpressible(e, "its earlier rows");
  if (e.existing || e.implied || e.storage) return {};
  if (!e.before && !e.after) return change_database(e), Failure{};
  const bool had = e.before && reaches_sql(*e.before.table), has = e.after && reaches_sql(*e.after.table);
  if (had && !has) statements_.push_back("DROP TABLE IF EXISTS " + sql_name(*e.before.table));
  if (!has) return {};
  const meta::Table& t = *e.after.table;
  if (!had) {
    if (const std::string secret = secret_of(t); !secret.empty()) return inexpressible(e, secret);
    if (e.before) return inexpressible(e, "its earlier rows");
    return create(t), Failure{};
  }
  if (sql_name(*e.before.table) != sql_name(t)) rename(e);
  if (e.truncates()) statements_.push_back("TRUNCATE TABLE " + sql_name(t));
  return alter(e);
}

void Translation::change_database(const feed::Event& e) {
  if (std::string text = schema::database_statement(e); !text.empty()) statements_.push_back(std::move(text));
}

// InnoDB's constraints have one name space for each database, so a copy gets its own when it replaces the table.
Clauses Translation::foreign_keys(const meta::Table& t, std::string_view after_kind) const {
  Clauses clauses;
  if (binlog::is_interim(t)) return clauses;
  for (const meta::ForeignKey& key : t.foreign) {
    const meta::Table* parent = now_.table(key.parent);
    const meta::Database* home = now_.databases.in_front_of(key.parent);
    const std::string database = parent != nullptr                          ? parent->database
                                 : key.parent.starts_with(t.database + ".") ? t.database
                                 : home != nullptr                          ? home->name
                                                                            : "";
    const std::string name = parent != nullptr  ? sql_name(*parent)
                             : database.empty() ? qualified_name(meta::kDefaultDatabase, key.parent)
                                                : qualified_name(database, key.parent.substr(database.size() + 1));
    clauses.push_back(schema::foreign_key_clause(t, key, name, after_kind));
  }
  return clauses;
}

void Translation::create(const meta::Table& t) {
  statements_.push_back("CREATE DATABASE IF NOT EXISTS " + quoted_name(database_of(t)));
  if (schema::server_knowledge(t) == schema::kSequenceKnowledge)
    return statements_.push_back("CREATE SEQUENCE IF NOT EXISTS " + sql_name(t));
  Clauses items;
  for (std::size_t n = 0; n < t.columns.size(); n++) {
    if (!t.columns[n].hidden) items.push_back(schema::column_clause(t, static_cast<std::uint16_t>(n)));
  }
  for (const schema::KeyClause& key : schema::key_clauses(t)) items.push_back(key.text(t));
  for (std::string& key : foreign_keys(t, "")) items.push_back(std::move(key));
  const std::string counter = t.first_number > 1 ? fmt::format(" AUTO_INCREMENT={}", t.first_number) : "";
  statements_.push_back(fmt::format("CREATE TABLE IF NOT EXISTS {} ({}) ENGINE=InnoDB{} {}", sql_name(t),
                                    fmt::join(items, ", "), counter, schema::table_options(t)));
}

void Translation::rename(const feed::Event& e) {
  statements_.push_back("CREATE DATABASE IF NOT EXISTS " + quoted_name(database_of(*e.after.table)));
  statements_.push_back(
      fmt::format("RENAME TABLE IF EXISTS {} TO {}", sql_name(*e.before.table), sql_name(*e.after.table)));
}

void Translation::alter_table(const std::string& table, const Clauses& clauses) {
  if (!clauses.empty()) statements_.push_back(fmt::format("ALTER TABLE {} {}", table, fmt::join(clauses, ", ")));
}

// By way of other names, since two columns may swap theirs.
void Translation::rename_columns(const meta::Table& from, const meta::Table& to, const std::string& table) {
  Clauses away, back;
  for (std::size_t n = 0; n < from.columns.size(); n++) {
    if (to.columns[n].name.empty() || to.columns[n].name == from.columns[n].name) continue;
    away.push_back(fmt::format("RENAME COLUMN IF EXISTS {} TO ndb_changes_{}", quoted_name(from.columns[n].name), n));
    back.push_back(fmt::format("RENAME COLUMN IF EXISTS ndb_changes_{} TO {}", n, quoted_name(to.columns[n].name)));
  }
  alter_table(table, away);
  alter_table(table, back);
}

Failure Translation::alter(const feed::Event& e) {
  const meta::Table& t = *e.after.table;
  const meta::Table renamed = with_new_names(e);
  Clauses loosen, drops, adds, tighten;
  if (Failure f = check_expressible(e, renamed)) return f;
  list_changes(e, renamed, &drops, &adds);
  const bool keeps_name = same_place(renamed, t);
  if (keeps_name || binlog::is_interim(renamed)) {
    const Clauses old_keys = foreign_keys(renamed, " IF NOT EXISTS"), new_keys = foreign_keys(t, " IF NOT EXISTS");
    for (std::size_t i = 0; i < old_keys.size(); i++) {
      if (std::ranges::count(new_keys, old_keys[i]) == 0)
        loosen.push_back("DROP FOREIGN KEY IF EXISTS " + quoted_name(renamed.foreign[i].name));
    }
    for (const std::string& key : new_keys) {
      if (std::ranges::count(old_keys, key) == 0) tighten.push_back("ADD " + key);
    }
  } else if (!has_like_foreign_keys(renamed, t)) {
    return inexpressible(e, "its new name together with other foreign keys");
  }
  // Where an SQL server has secrets, the catalog does not show what a statement has done to them.
  const std::string secret = secret_of(t).empty() ? secret_of(renamed) : secret_of(t);
  const bool only_renames = !keeps_name && secret_of(t) == secret_of(renamed) && drops.empty() && adds.empty();
  if (!secret.empty() && !only_renames && !e.truncates() && renamed.server_image != t.server_image)
    return inexpressible(e, secret);
  const std::string table = sql_name(t);
  alter_table(table, loosen);
  // A table needs a column at every moment.
  if (std::ranges::all_of(renamed.columns, [](const meta::Column& c) { return c.hidden || c.name.empty(); })) {
    alter_table(table, {"ADD COLUMN IF NOT EXISTS ndb_changes_last INT"});
    adds.emplace_back("DROP COLUMN IF EXISTS ndb_changes_last");
  }
  alter_table(table, drops);
  rename_columns(*e.before.table, renamed, table);
  alter_table(table, adds);
  alter_table(table, tighten);
  if (t.first_number > 1 && t.first_number != e.before->first_number)
    alter_table(table, {fmt::format("AUTO_INCREMENT={}", t.first_number)});
  return {};
}

// No event follows when a new index is ready.
meta::TableState with_indexes_built(meta::TableState state) {
  if (!state || std::ranges::all_of(state->ordered, &meta::OrderedIndex::ready)) return state;
  meta::Table t = *state.table;
  for (meta::OrderedIndex& index : t.ordered) index.ready = true;
  state.table = meta::Definition(std::move(t));
  return state;
}

}  // namespace

bool reaches_sql(const meta::Table& t) {
  return t.owner == 0 && t.database != "mysql" && t.name != meta::kApplyStatus &&
         !(binlog::is_interim(t) && !secret_of(t).empty());
}

std::string sql_name(const meta::Table& t) {
  const std::string name(meta::own_name(t));
  return qualified_name(database_of(t), binlog::is_interim(t) ? "ndb_changes_copy_" + hex(block_hash(name)) : name);
}

Result<std::vector<std::string>> statements_for(std::span<const feed::Event> events, const meta::Catalog& now) {
  Translation translation(now);
  for (feed::Event e : events) {
    e.before = with_indexes_built(as_declared(e.before));
    e.after = with_indexes_built(as_declared(e.after));
    if (Failure f = translation.add(e)) return f;
  }
  return std::move(translation).statements();
}

}  // namespace ndb::changes
