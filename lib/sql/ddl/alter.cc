#include "sql/ddl/alter.h"

#include <algorithm>

#include "meta/compressed_columns.h"
#include "meta/declared.h"
#include "meta/origin.h"
#include "schema/instant.h"
#include "meta/server_image.h"
#include "sql/ddl/clauses.h"
#include "sql/ddl/column_definition.h"
#include "sql/ddl/table_options.h"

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

class AlterParser {
 public:
  AlterParser(const meta::Catalog& catalog, const std::string& now, DefinitionContext context)
      : catalog_(catalog), now_(now), context_(std::move(context)) {}
  Result<Alter> parse(TokenReader w) {
    a_.explain = w.take("EXPLAIN");
    Failure f = statement(w);
    if (!f && a_.table && !a_.change) f = meta::check_definition(t_);
    if (!f && a_.table) f = plan();
    if (!f && a_.table) f = check_algorithm();
    if (!f && a_.table) f = check_server_definition();
    if (!f && a_.table && !a_.change) warn_of_indexed_disk_columns(t_, context_);
    a_.warnings = std::move(context_.warnings);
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
  Failure add_columns(TokenReader& w);
  Failure remove_position(std::string* definition) const;
  Failure define_column(std::string definition, bool is_new);
  Failure convert(TokenReader& w);
  Failure give_name(std::uint16_t column, const std::string& name);
  Failure plan();
  Failure check_algorithm() const;
  Failure check_server_definition();
  Failure alter_column(TokenReader& w);
  Result<std::uint16_t> column(const std::string& name) const {
    if (t_.column(name) >= 0 && t_.column(name) != t_.hidden_key()) return static_cast<std::uint16_t>(t_.column(name));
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
  DefinitionContext context_;
  Alter a_;
  meta::Table& t_ = a_.definition;
  std::vector<std::uint16_t> origins_;    // of the first columns of t_; the others are new
  std::vector<std::string> constraints_;  // that the clauses have added
  bool alone_ = true;                     // the statement has one clause
};

Failure AlterParser::open(const std::string& table) {
  const meta::Table* t = catalog_.table(table);
  if (t == nullptr) return {Error::no_such_table, "no such table: " + table};
  a_.table = catalog_.tables.at(t->id);
  t_ = as_declared(*t);
  t_.added = 0;
  for (meta::Column& c : t_.columns) c.old_rows.reset();
  origins_ = declared_columns(*t);
  return {};
}

Failure AlterParser::statement(TokenReader& w) {
  if (w.take("CREATE")) return create_index(w);
  if (w.take({"DROP", "INDEX"})) return remove_index(w);
  const bool truncates = w.take("TRUNCATE"), renames = w.take("RENAME");
  if (w.take("ALTER")) w.take("ONLINE");
  if (!w.take("TABLE") && !truncates) return cannot("only tables can be altered");
  if (Failure f = open(w.name())) return f;
  a_.nowait = w.take("NOWAIT");
  if (truncates) {
    const bool referred = std::ranges::any_of(t_.children, [&](const std::string& child) { return child != t_.name; });
    command(meta::AlterTable::Change::truncate).unchecked = referred && !context_.foreign_key_checks;
    return end(w);
  }
  if (renames) return rename(w);
  std::vector<std::string> clauses;
  for (std::string& text : w.list()) {
    TokenReader c(text);
    const auto how = take_algorithm_or_lock(c, context_);
    if (!how) return how.failure();
    if (!*how || !c.at_end()) clauses.push_back(std::move(text));
  }
  alone_ = clauses.size() == 1;
  for (const std::string& text : clauses) {
    const int key = t_.hidden_key();
    if (Failure f = clause(TokenReader(text))) return f;
    if (key >= 0 && t_.hidden_key() < 0) origins_.erase(origins_.begin() + key);  // a primary key has taken its place
  }
  // A UNIQUE without a name is left out while another key implies it, and a later clause may have dropped that key.
  for (const std::string& text : constraints_) {
    TokenReader c(text);
    const bool unique = c.take("UNIQUE");
    if (!c.take("INDEX")) c.take("KEY");
    if (Failure f = unique && c.is("(") ? add_constraint(text, context_, &t_) : Failure{}) return f;
  }
  if (wants_disk(*a_.table) && !wants_disk(t_) && t_.tablespace == a_.table->tablespace) t_.tablespace.clear();
  return complete_keys(context_, &t_);
}

Failure AlterParser::create_index(TokenReader& w) {
  const std::string kind = w.is("INDEX") ? "" : w.item();
  const bool is_index = w.take("INDEX"), if_needed = w.take({"IF", "NOT", "EXISTS"});
  const std::string name = w.name(), structure = w.take("USING") ? " USING " + w.item() : "";
  if (!is_index || !w.take("ON")) return cannot("write CREATE INDEX name ON table (columns)");
  if (Failure f = open(w.name())) return f;
  if (if_needed && has_index(t_, name)) return a_.table = nullptr, Failure{};
  return clause(TokenReader("ADD " + kind + " INDEX " + quoted(name) + structure + " " + w.rest()));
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
  while (!w.at_end()) {
    const auto how = take_algorithm_or_lock(w, context_);
    if (!how || !*how) return how ? cannot("write DROP INDEX name, or DROP INDEX name ON table") : how.failure();
  }
  if (tables.size() > 1)
    return cannot(fmt::format("tables '{0}' and '{1}' have an index '{2}': write DROP INDEX {3} ON one of them",
                              tables[0], tables[1], name, quoted(name)));
  if (tables.empty()) return if_needed ? Failure{} : Failure{Error::no_such_index, "no such index: " + name};
  if (Failure f = open(tables[0])) return f;
  command(drop_index).name = name;
  a_.change->if_needed = if_needed;
  return {};
}

Failure AlterParser::clause(TokenReader w) {
  if (w.at_end()) return cannot("ALTER TABLE needs a change; see ndb-sql(1)");
  if (w.take("RENAME")) return rename(w);
  if (w.take("ADD")) return add(w);
  if (w.take("DROP")) return drop(w);
  if (w.take("ALTER")) return alter_column(w);
  if (w.take({"CONVERT", "TO"})) return convert(w);
  if (w.take({"DISABLE", "KEYS"}) || w.take({"ENABLE", "KEYS"}) || w.take("FORCE"))
    return context_.warn("DISABLE KEYS, ENABLE KEYS and FORCE have no effect"), end(w);
  const bool names_twice = w.take("CHANGE");
  if (!names_twice && !w.take("MODIFY")) return set_options(w, context_, &t_);
  w.take("COLUMN");
  if (const std::string old = names_twice ? w.name() : ""; names_twice && !same_name(old, TokenReader(w).name())) {
    const auto number = column(old);
    if (Failure f = number ? give_name(*number, TokenReader(w).name()) : number.failure()) return f;
  }
  return define_column(w.rest(), false);
}

Failure AlterParser::rename(TokenReader& w) {
  if (w.take("TO") || w.take("AS")) {
    if (!alone_) return cannot("RENAME TO needs a statement of its own");
    return command(rename_table).new_name = w.name(), end(w);
  }
  w.take("COLUMN");
  if (!alone_) {
    const auto number = column(w.name());
    if (number && !w.take("TO")) return cannot("write RENAME COLUMN name TO name");
    const Failure failure = number ? give_name(*number, w.name()) : number.failure();
    return failure ? failure : end(w);
  }
  command(rename_column).name = w.name();
  if (t_.hidden_key() >= 0 && t_.column(a_.change->name) == t_.hidden_key()) return column(a_.change->name).failure();
  if (!w.take("TO")) return cannot("write ALTER TABLE name RENAME COLUMN name TO name");
  a_.change->new_name = w.name();
  for (const std::string& name : {lowered(a_.change->name), a_.change->new_name}) {
    if (Failure f = meta::check_column_name(name)) return f;
  }
  return end(w);
}

Failure AlterParser::give_name(std::uint16_t column, const std::string& name) {
  if (Failure f = meta::check_column_name(name)) return f;
  if (const int holder = t_.column(name); holder >= 0 && holder != column)
    return cannot(fmt::format("table '{}' has a column '{}' already", t_.name, name));
  for (meta::ForeignKey& key : t_.foreign) {
    if (same_name(key.parent, t_.name)) std::ranges::replace(key.parent_columns, t_.columns[column].name, name);
  }
  t_.columns[column].name = name;
  return {};
}

Failure AlterParser::add(TokenReader& w) {
  if (w.take("COLUMN") || !is_constraint(w)) return add_columns(w);
  if (Failure f = add_constraint(constraints_.emplace_back(w.rest()), context_, &t_)) return f;
  const meta::Table& old = *a_.table;
  if (alone_ && t_.ordered.size() > old.ordered.size() && t_.unique.size() == old.unique.size() &&
      !needs_rebuild(old, t_) && !indexes_disk_column(old, t_)) {
    const meta::OrderedIndex& index = t_.ordered.back();
    if (has_index(old, index.name))
      return {Error::table_exists, fmt::format("index \"{}\" of table \"{}\" exists already", index.name, old.name)};
    if (!index.global && t_.server_image == old.server_image) command(add_index).index = index;
  }
  return {};
}

// One column, or several in parentheses.
Failure AlterParser::add_columns(TokenReader& w) {
  if (w.take({"IF", "NOT", "EXISTS"}) && t_.column(TokenReader(w).name()) >= 0) return {};
  if (!w.is("(")) return define_column(w.rest(), true);
  const std::string group = inside(w.item());
  const std::vector<std::string> definitions = TokenReader(group).list();
  alone_ = alone_ && definitions.size() == 1;
  for (const std::string& definition : definitions) {
    if (Failure f = define_column(definition, true)) return f;
  }
  return end(w);
}

Failure AlterParser::drop(TokenReader& w) {
  if (w.take({"SERVER", "DEFINITION"})) {
    if (has_compressed_columns(t_))
      return cannot("the rows of table '" + t_.name +
                    "' would grow; first remove COMPRESSED from its columns in MariaDB");
    const schema::IndexComments comments = schema::index_comments(t_);
    t_.server_image.clear();
    schema::store_index_comments(comments, &t_.server_image);
    t_.server_rule.clear();
  } else if (w.take({"PRIMARY", "KEY"})) {
    if (t_.primary_key.empty() || t_.hidden_key() >= 0) return cannot("table '" + t_.name + "' has no primary key");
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
    const bool if_exists = w.take({"IF", "EXISTS"});
    const auto number = column(w.name());
    if (!number && if_exists) return end(w);
    if (t_.columns.size() == (t_.hidden_key() >= 0 ? 2 : 1)) return cannot("a table needs a column; write DROP TABLE");
    if (number) drop_unsigned_check(*number, &t_);
    if (Failure f = number ? drop_column(*number, &t_) : number.failure()) return f;
    if (*number < origins_.size()) origins_.erase(origins_.begin() + *number);
  }
  return end(w);
}

// Takes FIRST or AFTER name off the end. Either may only name the place that the column gets anyway.
Failure AlterParser::remove_position(std::string* definition) const {
  const std::vector<Token> all = tokens(*definition);
  const std::size_t n = all.size();
  const bool after = n > 3 && same_name(all[n - 2].text, "AFTER");
  if (!after && (n < 3 || !same_name(all[n - 1].text, "FIRST") || same_name(all[n - 2].text, "REFERENCES"))) return {};
  const int own = t_.column(unquoted(std::string(all[0].text)));
  int before = (own >= 0 ? own : static_cast<int>(t_.columns.size())) - 1;
  if (before >= 0 && before == t_.hidden_key()) before--;
  const auto named = after ? column(unquoted(std::string(all[n - 1].text))) : std::uint16_t{0};
  if (!named) return named.failure();
  if ((after ? *named : -1) != before)
    return cannot("FIRST and AFTER cannot move a column; a new one goes behind the others");
  definition->resize(static_cast<std::size_t>(all[after ? n - 2 : n - 1].text.data() - definition->data()));
  return {};
}

Failure AlterParser::define_column(std::string definition, bool is_new) {
  if (Failure f = remove_position(&definition)) return f;
  auto defined = parse_column(definition, t_, context_);
  if (!defined) return defined.failure();
  meta::Column& c = defined->column;
  if (!is_new) {
    const auto number = column(c.name);
    if (!number) return number.failure();
    c.name = t_.columns[*number].name;
    c.nullable = c.nullable && std::ranges::count(t_.primary_key, *number) == 0;
    const bool retyped = t_.columns[*number].type != c.type;
    t_.columns[*number] = c;
    drop_unsigned_check(*number, &t_);  // the new type decides
    if (Failure f = retyped ? review_checks(t_, *number) : Failure{}) return f;
  } else if (c.auto_increment) {
    return cannot("add the column, fill it, and then MODIFY it to be AUTO_INCREMENT");
  } else if (alone_ && defined->constraints.empty()) {
    meta::Table with = t_;  // the type is checked before the default is encoded
    with.columns.push_back(c);
    if (Failure f = t_.column(c.name) < 0 ? meta::check_definition(with) : Failure{}) return f;
    return schema::set_old_rows(command(add_column).column = c, now_);
  } else {
    t_.columns.push_back(c);
  }
  for (const std::string& clause : defined->constraints) {
    if (Failure f = add_constraint(constraints_.emplace_back(clause), context_, &t_)) return f;
  }
  return {};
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
  TokenReader nothing("NULL");
  if (Failure f = read_default(sets ? w : nothing, &c)) return f;
  if (Failure f = settle_column(&c)) return f;
  if (Failure f = end(w)) return f;
  meta::Column encoded = c;
  return schema::set_old_rows(encoded, now_);
}

// CONVERT TO CHARACTER SET. A column keeps its length, which then counts characters.
Failure AlterParser::convert(TokenReader& w) {
  if (!w.is("CHARACTER") && !w.is("CHARSET")) return cannot("write CONVERT TO CHARACTER SET name [COLLATE name]");
  if (Failure f = set_options(w, context_, &t_)) return f;
  for (meta::Column& c : t_.columns) {
    convert_column(t_.collation, context_.binary, &c);
    if (Failure f = settle_column(&c)) return f;
  }
  return {};
}

// Here DROP COLUMN is a rebuild. Other changes leave the columns where an SQL server's instant changes have left them.
Failure AlterParser::plan() {
  const bool drops = origins_.size() < declared_columns(*a_.table).size();
  origins_.resize(t_.columns.size(), meta::kNewColumn);
  auto whole = schema::change_by_origins(*a_.table, t_, origins_, now_);
  if (!whole) return whole.failure();
  a_.whole = std::move(*whole);
  if (drops || is_stored_as_declared(*a_.table)) return {};
  if (auto kept = schema::keeping_places(*a_.table, a_.whole)) a_.whole = std::move(*kept);
  return {};
}

// A table that is stuck takes any change: one may make it fit its image again.
Failure AlterParser::check_server_definition() {
  const meta::Table& old = *a_.table;
  const bool keeps_definition = a_.change && (a_.change->change == truncate || a_.change->change == rename_table);
  if (keeps_definition || schema::is_stuck(old) || (!a_.change && !is_defined_by_mariadb(t_) && t_.server_rule.empty()))
    return {};
  if (Failure f = server_rule_failure(old)) return f;
  const bool keeps_image = !a_.change && schema::signature_of(t_, true) == schema::signature_of(old, true);
  return keeps_image ? Failure{} : schema::check_image_can_go(old);
}

// INSTANT promises that no row is read, NOCOPY that none is rewritten.
Failure AlterParser::check_algorithm() const {
  const schema::Cost cost = schema::cost_after_widening(*a_.table, a_.whole);
  const bool rebuilds = cost == schema::Cost::rebuilds;
  if (context_.algorithm == Algorithm::any || cost == schema::Cost::instant ||
      (!rebuilds && context_.algorithm == Algorithm::nocopy))
    return {};
  return {Error::illegal_change,
          fmt::format("ALGORITHM={} is not possible, because the change {} all rows; ALGORITHM=INPLACE does so online",
                      context_.algorithm == Algorithm::instant ? "INSTANT" : "NOCOPY", rebuilds ? "copies" : "reads")};
}

}  // namespace

bool alters_table(const std::vector<std::string>& w) {
  if (w.empty()) return false;
  if (w[0] == "EXPLAIN") return alters_table({w.begin() + 1, w.end()});
  if (w[0] == "ALTER" || w[0] == "TRUNCATE" || w[0] == "RENAME") return true;
  return w.size() > 1 && (w[0] == "CREATE" || w[0] == "DROP") &&
         (w[1] == "INDEX" || w[1] == "UNIQUE" || w[1] == "FULLTEXT" || w[1] == "SPATIAL");
}

Result<Alter> parse_alter(const std::string& statement, const meta::Catalog& catalog, const std::string& now,
                          DefinitionContext context) {
  if (Failure f = check_syntax(statement)) return f;
  return AlterParser(catalog, now, std::move(context)).parse(TokenReader(statement));
}

}  // namespace ndb::sql
