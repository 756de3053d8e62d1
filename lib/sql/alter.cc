#include "sql/alter.h"

#include <algorithm>

#include "sql/clauses.h"
#include "sql/definition.h"
#include "store/text.h"

namespace ndb::sql {

namespace {

using enum meta::AlterTable::Change;

Failure cannot(std::string why) { return {Error::bad_definition, std::move(why)}; }

auto called(const std::string& name) {
  return [&name](const auto& x) { return same_name(x.name, name); };
}
bool has_index(const meta::Table& t, const std::string& name) {
  return std::ranges::any_of(t.ordered, called(name)) || std::ranges::any_of(t.unique, called(name));
}

Failure set_old_rows(meta::Column& c, const std::string& now) {
  if (!c.default_value && !c.now_by_default) return {};
  store::Value value;
  std::string scratch;
  const std::string text = c.now_by_default ? store::time_for(c, now) : *c.default_value;
  std::string stored(store::is_variable(c.type) ? 0 : store::stored_bytes(c), 0);
  Error e = store::value_from_text(c, text, &value, &scratch);
  if (e == Error::ok && store::is_variable(c.type))
    stored = value.bytes;
  else if (e == Error::ok)
    e = store::to_stored(c, value, stored.data());
  if (e != Error::ok) return cannot("column '" + c.name + "': its default '" + text + "' is not a value of its type");
  c.old_rows = std::move(stored);
  return {};
}

Failure drop_column(std::uint16_t column, meta::Table* t) {
  std::string user;
  const auto renumber = [&](std::uint16_t& c, const std::string& what) {
    if (c == column) user = what;
    if (c > column) c--;
  };
  const auto renumber_all = [&](std::vector<std::uint16_t>& columns, const std::string& what) {
    for (std::uint16_t& c : columns) renumber(c, what);
  };
  for (auto& i : t->ordered) {
    for (auto& part : i.parts) renumber(part.column, "index '" + i.name + "'");
  }
  for (auto& u : t->unique) renumber_all(u.columns, "index '" + u.name + "'");
  for (auto& k : t->foreign) renumber_all(k.columns, "foreign key '" + k.name + "'");
  for (auto& k : t->checks) renumber_all(k.columns, "check '" + k.name + "'");
  for (auto* key : {&t->primary_key, &t->distribution_key}) renumber_all(*key, "the primary key");
  if (!user.empty()) return cannot(fmt::format("{} uses column '{}'; drop it first", user, t->columns[column].name));
  t->columns.erase(t->columns.begin() + column);
  return {};
}

class AlterParser {
 public:
  AlterParser(const meta::Catalog& catalog, const std::string& now) : catalog_(catalog), now_(now) {}
  Result<Alter> parse(TokenReader w) {
    a_.explain = w.take("EXPLAIN");
    Failure f = statement(w);
    if (!f && a_.table && !a_.change) f = meta::check_definition(t_);
    return f ? Result<Alter>(f) : a_;
  }

 private:
  Failure statement(TokenReader& w);
  Failure open(const std::string& table);
  Failure create_index(TokenReader& w);
  Failure remove_index(TokenReader& w);
  Failure clause(TokenReader w);
  Failure rename(TokenReader& w);
  Failure add(TokenReader& w);
  Failure drop(TokenReader& w);
  Failure define_column(const std::string& definition, bool is_new);
  Failure alter_column(TokenReader& w);
  Result<std::uint16_t> column(const std::string& name) const {
    if (t_.column(name) >= 0) return static_cast<std::uint16_t>(t_.column(name));
    return {Error::no_such_column, fmt::format("table '{}' has no column '{}'", t_.name, name)};
  }
  meta::AlterTable& command(meta::AlterTable::Change change) {
    a_.change.emplace().change = change;
    a_.change->table = t_.name;
    return *a_.change;
  }
  static Failure end(const TokenReader& w) {
    return w.at_end() ? Failure{} : cannot("'" + w.rest() + "' has no meaning here");
  }

  const meta::Catalog& catalog_;
  const std::string& now_;
  Alter a_;
  meta::Table& t_ = a_.definition;
  std::vector<std::string> constraints_;  // that the clauses have added
  bool alone_ = true;                     // the statement has one clause
};

Failure AlterParser::open(const std::string& table) {
  const meta::Table* t = catalog_.table(table);
  if (t == nullptr) return {Error::no_such_table, "no such table: " + table};
  a_.table = catalog_.tables.at(t->id);
  t_ = *t;
  t_.added = 0;
  for (meta::Column& c : t_.columns) c.old_rows.reset();
  return {};
}

Failure AlterParser::statement(TokenReader& w) {
  if (w.take("CREATE")) return create_index(w);
  if (w.take({"DROP", "INDEX"})) return remove_index(w);
  const bool truncates = w.take("TRUNCATE"), renames = w.take("RENAME");
  w.take("ALTER");
  if (!w.take("TABLE") && !truncates) return cannot("only tables can be altered");
  if (Failure f = open(w.name())) return f;
  a_.nowait = w.take("NOWAIT");
  if (truncates) return command(meta::AlterTable::Change::truncate), end(w);
  if (renames) return rename(w);
  std::vector<std::string> clauses = w.list();
  std::erase_if(clauses, [](const std::string& text) {
    TokenReader c(text);
    if (!c.take("ALGORITHM") && !c.take("LOCK")) return false;
    c.take("=");
    c.item();
    return c.at_end();
  });
  alone_ = clauses.size() == 1;
  for (const std::string& text : clauses) {
    if (Failure f = clause(TokenReader(text))) return f;
  }
  // A UNIQUE without a name is left out while another key implies it, and a later clause may have dropped that key.
  for (const std::string& text : constraints_) {
    TokenReader c(text);
    const bool unique = c.take("UNIQUE");
    if (!c.take("INDEX")) c.take("KEY");
    if (Failure f = unique && c.is("(") ? add_constraint(text, &t_) : Failure{}) return f;
  }
  return {};
}

Failure AlterParser::create_index(TokenReader& w) {
  const bool unique = w.take("UNIQUE"), is_index = w.take("INDEX"), if_needed = w.take({"IF", "NOT", "EXISTS"});
  const std::string name = w.name();
  if (!is_index || !w.take("ON")) return cannot("write CREATE INDEX name ON table (columns)");
  if (Failure f = open(w.name())) return f;
  if (if_needed && has_index(t_, name)) return a_.table = nullptr, Failure{};
  return clause(TokenReader((unique ? "ADD UNIQUE " : "ADD INDEX ") + quoted(name) + w.rest()));
}

// SQLite's statement names no table: the only one that has such an index.
Failure AlterParser::remove_index(TokenReader& w) {
  const bool if_needed = w.take({"IF", "EXISTS"});
  const std::string name = w.name();
  std::vector<std::string> tables;
  for (const auto& [id, t] : catalog_.tables) {
    if (t->owner == 0 && has_index(*t, name)) tables.push_back(t->name);
  }
  if (w.take("ON")) tables = {w.name()};
  if (!w.at_end()) return cannot("write DROP INDEX name, or DROP INDEX name ON table");
  if (tables.size() > 1)
    return cannot(fmt::format("tables '{0}' and '{1}' have an index '{2}': write DROP INDEX {2} ON one of them",
                              tables[0], tables[1], name));
  if (tables.empty()) return if_needed ? Failure{} : Failure{Error::no_such_index, "no such index: " + name};
  if (Failure f = open(tables[0])) return f;
  command(drop_index).name = name;
  a_.change->if_needed = if_needed;
  return {};
}

Failure AlterParser::clause(TokenReader w) {
  if (w.at_end()) return cannot("ALTER TABLE needs a change; see ndb-sql(1)");
  if (w.take("RENAME")) return alone_ ? rename(w) : cannot("RENAME needs a statement of its own");
  if (w.take("ADD")) return add(w);
  if (w.take("DROP")) return drop(w);
  if (w.take("ALTER")) return alter_column(w);
  const bool names_twice = w.take("CHANGE");
  if (!names_twice && !w.take("MODIFY")) return set_options(w, &t_);
  w.take("COLUMN");
  if (const std::string old = names_twice ? w.name() : ""; names_twice && !same_name(old, TokenReader(w).name()))
    return cannot("write RENAME COLUMN for another name, and MODIFY COLUMN for another type");
  return define_column(w.rest(), false);
}

Failure AlterParser::rename(TokenReader& w) {
  if (w.take("TO") || w.take("AS")) return command(rename_table).new_name = w.name(), end(w);
  w.take("COLUMN");
  command(rename_column).name = w.name();
  if (!w.take("TO")) return cannot("write ALTER TABLE name RENAME COLUMN name TO name");
  a_.change->new_name = w.name();
  return end(w);
}

Failure AlterParser::add(TokenReader& w) {
  if (w.take("COLUMN") || !is_constraint(w)) return define_column(w.rest(), true);
  if (Failure f = add_constraint(constraints_.emplace_back(w.rest()), &t_)) return f;
  if (alone_ && t_.ordered.size() > a_.table->ordered.size()) command(add_index).index = t_.ordered.back();
  return {};
}

Failure AlterParser::drop(TokenReader& w) {
  if (w.take({"PRIMARY", "KEY"})) {
    t_.primary_key.clear();
    t_.distribution_key.clear();
  } else if (const bool unique = w.take("UNIQUE"); w.take("INDEX") || w.take("KEY") || unique) {
    const std::string name = w.name();
    if (alone_) return command(drop_index).name = name, end(w);
    if (std::erase_if(t_.ordered, called(name)) + std::erase_if(t_.unique, called(name)) == 0)
      return {Error::no_such_index, "no such index: " + name};
  } else if (w.take({"FOREIGN", "KEY"}) || w.take("CHECK") || w.take("CONSTRAINT")) {
    const std::string name = w.name();
    if (std::erase_if(t_.foreign, called(name)) + std::erase_if(t_.checks, called(name)) == 0 &&
        std::erase_if(t_.unique, called(name)) == 0)
      return cannot("no such constraint: " + name);
  } else {
    w.take("COLUMN");
    const auto number = column(w.name());
    if (Failure f = number ? drop_column(*number, &t_) : number.failure()) return f;
  }
  return end(w);
}

Result<meta::Column> parse_column(const std::string& definition, Clauses* clauses) {
  *clauses = split_clauses("CREATE TABLE t (\"ndb key\" INT PRIMARY KEY, " + definition + "\n)");
  const auto parsed = parse_create_table(clauses->statement);
  if (!parsed) return parsed.failure();
  if (parsed->table.columns.size() != 2) return cannot("'" + definition + "' defines no column");
  return parsed->table.columns[1];
}

Failure AlterParser::define_column(const std::string& definition, bool is_new) {
  Clauses clauses;
  auto c = parse_column(definition, &clauses);
  if (!c) return c.failure();
  if (!is_new) {
    const auto number = column(c->name);
    if (!number) return number.failure();
    c->name = t_.columns[*number].name;
    c->nullable = c->nullable && std::ranges::count(t_.primary_key, *number) == 0;
    const bool retyped = t_.columns[*number].type != c->type;
    t_.columns[*number] = *c;
    if (Failure f = retyped ? review_checks(t_, *number) : Failure{}) return f;
  } else if (!clauses.counters.empty()) {
    return cannot("add the column, fill it, and then MODIFY it to be AUTO_INCREMENT");
  } else if (alone_ && clauses.constraints.empty()) {
    return set_old_rows(command(add_column).column = *c, now_);
  } else if (a_.table->column(c->name) >= 0 || c->now_by_default) {
    return cannot("add column '" + c->name + "' in a statement of its own");
  } else {
    t_.columns.push_back(*c);
  }
  constraints_.insert(constraints_.end(), clauses.constraints.begin(), clauses.constraints.end());
  return add_clauses(clauses, &t_);
}

Failure AlterParser::alter_column(TokenReader& w) {
  w.take("COLUMN");
  const auto number = column(w.name());
  if (!number) return number.failure();
  meta::Column& c = t_.columns[*number];
  const bool sets = w.take("SET"), drops = w.take("DROP");
  if (sets != drops && w.take({"NOT", "NULL"})) return c.nullable = drops, end(w);
  if (sets == drops || !w.take("DEFAULT"))
    return cannot("ALTER COLUMN can SET or DROP a DEFAULT or NOT NULL; for a type, write MODIFY COLUMN");
  Clauses unused;
  auto with = parse_column(quoted(c.name) + declared_type(c) + (sets ? " DEFAULT " : " ") + w.rest(), &unused);
  c.default_value = with->default_value;
  c.now_by_default = with->now_by_default;
  return with ? set_old_rows(*with, now_) : with.failure();
}

}  // namespace

bool alters_table(const std::vector<std::string>& w) {
  if (w.empty()) return false;
  if (w[0] == "EXPLAIN") return alters_table({w.begin() + 1, w.end()});
  if (w[0] == "ALTER" || w[0] == "TRUNCATE" || w[0] == "RENAME") return true;
  return w.size() > 1 && (w[0] == "CREATE" || w[0] == "DROP") && (w[1] == "INDEX" || w[1] == "UNIQUE");
}

Result<Alter> parse_alter(const std::string& statement, const meta::Catalog& catalog, const std::string& now) {
  return AlterParser(catalog, now).parse(TokenReader(statement));
}

}  // namespace ndb::sql
