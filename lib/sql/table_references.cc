#include "sql/table_references.h"

#include <algorithm>
#include <utility>

namespace ndb::sql {

namespace {

class ReferenceFinder {
 public:
  explicit ReferenceFinder(const std::vector<Token>& tokens) : tokens_(tokens) { found_.scopes.emplace_back(); }

  TableReferences find() {
    if (take({"EXPLAIN"}) && take({"QUERY"})) take({"PLAN"});
    begin_ = at_;
    head();
    while (at_ < tokens_.size() && !found_.too_deep) step();
    return std::move(found_);
  }

 private:
  using Use = TableReference::Use;
  using Words = std::initializer_list<std::string_view>;
  // What a pair of parentheses encloses, or the whole statement.
  struct Level {
    std::size_t base = 0, scope = 0;  // of its WITH, and of its present query
    bool in_from = false, in_with = false, wants_table = false;
    bool is_source = false;  // an alias may follow it
  };

  bool is(Words words, std::size_t place) const {
    return place < tokens_.size() &&
           std::ranges::any_of(words, [&](std::string_view w) { return same_name(tokens_[place].text, w); });
  }
  bool is(Words words) const { return is(words, at_); }
  bool follows(Words words) const { return at_ > 0 && is(words, at_ - 1); }
  bool take(Words words) { return is(words) && ++at_ != 0; }
  bool skip_to(std::string_view word) {
    while (at_ < tokens_.size() && !is({word})) at_++;
    return take({word});
  }
  bool is_name(std::size_t place) const {
    using enum Token::Kind;
    return place < tokens_.size() && tokens_[place].kind != sign && tokens_[place].kind != number &&
           tokens_[place].kind != blob;
  }
  std::string name_at(std::size_t place) const { return unquoted(std::string(tokens_[place].text)); }
  bool take_if_exists() {
    if (!is({"IF"}) || !is({"NOT", "EXISTS"}, at_ + 1)) return false;
    return skip_to("EXISTS");
  }
  std::size_t new_scope(std::size_t outer) {
    found_.scopes.push_back({outer});
    return found_.scopes.size() - 1;
  }

  std::optional<TableReference> read(Use use);
  TableReference* add(Use use);
  std::string alias(bool needs_as);
  void head();
  void head_of_create();
  void head_of_index(bool drops);
  void head_of_alter();
  void head_of_show();
  void head_of_pragma();
  void step();
  bool parenthesis();
  bool keyword();
  void source();
  void column();

  const std::vector<Token>& tokens_;
  std::size_t at_ = 0, begin_ = 0;
  std::vector<Level> levels_{1};
  bool calls_function_ = false;  // as a source; its arguments follow
  TableReferences found_;
};

std::optional<TableReference> ReferenceFinder::read(Use use) {
  if (!is_name(at_)) return {};
  TableReference r{use, at_, at_};
  if (is({"."}, at_ + 1) && is_name(at_ + 2)) {
    r.database = name_at(at_);
    r.last += 2;
  }
  r.name = name_at(r.last);
  r.scope = levels_.back().scope;
  at_ = r.last + 1;
  return r;
}

TableReference* ReferenceFinder::add(Use use) {
  auto r = read(use);
  return r ? &found_.all.emplace_back(std::move(*r)) : nullptr;
}

std::string ReferenceFinder::alias(bool needs_as) {
  const bool clause = is({"ON",    "USING", "JOIN",   "INNER",  "LEFT",      "RIGHT", "FULL",     "CROSS", "NATURAL",
                          "NOT",   "WHERE", "GROUP",  "HAVING", "WINDOW",    "ORDER", "LIMIT",    "UNION", "INDEXED",
                          "OUTER", "FOR",   "EXCEPT", "LOCK",   "INTERSECT", "SET",   "RETURNING"});
  if (!take({"AS"}) && (needs_as || clause)) return {};
  return is_name(at_) ? name_at(at_++) : std::string();
}

// The beginning of a statement that is no query.
void ReferenceFinder::head() {
  found_.describes = is({"SHOW", "DESCRIBE", "DESC"});
  if (take({"CREATE"})) return head_of_create();
  if (take({"ALTER"})) return head_of_alter();
  if (take({"SHOW"})) return head_of_show();
  if (take({"PRAGMA"})) return head_of_pragma();
  if (take({"DESCRIBE", "DESC"})) return void(add(Use::subject));
  if (take({"TRUNCATE"})) return take({"TABLE"}), void(add(Use::subject));
  if (is({"DROP"}) && is({"INDEX"}, at_ + 1)) return at_ += 2, head_of_index(true);
  const bool optimises = take({"OPTIMIZE"});  // it does without the word TABLE
  if (!optimises && !take({"DROP", "RENAME", "ANALYZE", "CHECK", "REPAIR"})) return;
  take({"NO_WRITE_TO_BINLOG", "LOCAL"});
  if (!take({"TABLE", "TABLES"}) && !optimises) return;
  found_.if_exists = take_if_exists();
  do {
    add(Use::subject);
    take({"NOWAIT"});
    if (take({"TO", "AS"})) add(Use::new_name);
  } while (take({","}));
}

void ReferenceFinder::head_of_create() {
  take({"UNIQUE", "FULLTEXT", "SPATIAL"});
  if (take({"INDEX"})) return head_of_index(false);
  if (!take({"TABLE"})) return;
  take_if_exists();
  add(Use::new_name);
  if (is({"("}) && is({"LIKE"}, at_ + 1)) parenthesis();
  if (take({"LIKE"})) add(Use::subject);
}

// SQLite names the database in front of the index, MySQL in front of the table.
void ReferenceFinder::head_of_index(bool drops) {
  found_.if_exists = take_if_exists() && drops;
  const auto index = read(Use::subject);
  TableReference* table = index && skip_to("ON") ? add(Use::subject) : nullptr;
  if (table != nullptr && !table->database) table->database = index->database;
  if (table == nullptr && drops) found_.lone_index = index;
}

void ReferenceFinder::head_of_alter() {
  while (take({"ONLINE", "OFFLINE", "IGNORE"})) {
  }
  if (!take({"TABLE"})) return;
  take_if_exists();
  add(Use::subject);
}

void ReferenceFinder::head_of_show() {
  take({"FULL", "EXTENDED"});
  const bool of_table = take({"CREATE"})
                            ? take({"TABLE"})
                            : take({"COLUMNS", "FIELDS", "INDEX", "INDEXES", "KEYS"}) && take({"FROM", "IN"});
  TableReference* table = of_table ? add(Use::subject) : nullptr;
  if (table != nullptr && is({"FROM", "IN"}) && is_name(at_ + 1)) {
    table->database = name_at(at_ + 1);
    found_.redundant = {at_, at_ + 1};
  }
  at_ = tokens_.size();
}

void ReferenceFinder::head_of_pragma() {
  const auto pragma = read(Use::subject);
  const bool of_table =
      pragma && is({"table_info", "table_xinfo", "index_list", "foreign_key_list"}, pragma->last) && take({"(", "="});
  TableReference* table = of_table ? add(Use::source) : nullptr;
  if (table != nullptr && pragma->database) {
    table->database = pragma->database;
    found_.redundant = {pragma->first, pragma->first + 1};
  }
  at_ = tokens_.size();
}

void ReferenceFinder::step() {
  if (parenthesis() || keyword()) return;
  if (std::exchange(levels_.back().wants_table, false) && is_name(at_)) return source();
  if (is_name(at_) && is({"."}, at_ + 1)) return column();
  at_++;
}

bool ReferenceFinder::parenthesis() {
  if (take({"("})) {
    const bool joins = std::exchange(levels_.back().wants_table, false);
    const std::size_t scope = levels_.back().scope;
    levels_.push_back({new_scope(scope), scope, joins, false, joins, joins || std::exchange(calls_function_, false)});
    found_.too_deep = levels_.size() > TableReferences::kDepthMax;
    return true;
  }
  if (!take({")"})) return false;
  const bool was_source = levels_.back().is_source;
  if (levels_.size() > 1) levels_.pop_back();
  if (was_source) found_.all.push_back({.use = Use::subquery, .alias = alias(false), .scope = levels_.back().scope});
  return true;
}

// False: the next token changes nothing about what follows it.
bool ReferenceFinder::keyword() {
  Level& level = levels_.back();
  const bool begins = at_ == begin_ || level.in_with || follows({";", "BEGIN"});
  const auto begin_query = [&] {
    level = {.base = level.base, .scope = new_scope(level.base), .is_source = level.is_source};
  };
  if (take({"SELECT", "VALUES"})) return begin_query(), true;
  if (begins && is({"INSERT", "REPLACE", "UPDATE", "DELETE"})) {
    begin_query();
    at_ += is({"OR"}, at_ + 1) ? 3 : 1;
    take({"IGNORE"});
    take({"INTO", "FROM"});
    if (TableReference* target = add(Use::target)) target->alias = alias(true);
    return true;
  }
  if (is({"WITH"}) || (level.in_with && is({","}))) {
    at_++;
    take({"RECURSIVE"});
    level.in_from = level.wants_table = false;  // in FROM (WITH ..), a query follows, and no table
    level.in_with = is_name(at_) && is({"AS", "("}, at_ + 1);
    if (level.in_with) found_.scopes[level.base].common.push_back(name_at(at_++));
    if (level.in_with) level.scope = level.base;
    return true;
  }
  if ((is({"FROM"}) && !follows({"DISTINCT"})) || is({"JOIN"}) || (level.in_from && is({","})))
    return at_++, level.in_from = level.wants_table = true;
  if (take({"REFERENCES"})) return add(Use::parent), true;
  if (is({"IN"}) && is_name(at_ + 1) && !is({"SHARE"}, at_ + 1) && !is({"("}, at_ + 2)) {
    at_++;
    return add(Use::source)->alias = ".", true;  // no column can name it
  }
  const bool clause = follows({",", "NOWAIT"}) || (!found_.all.empty() && found_.all.front().last + 1 == at_);
  if (clause && is({"RENAME"}) && is({"ALTER"}, begin_) && !is({"COLUMN", "INDEX", "KEY"}, at_ + 1) &&
      !is({"TO"}, at_ + 2)) {
    at_++;
    take({"TO", "AS"});
    return add(Use::new_name), true;
  }
  const bool window = is({"WINDOW"}) && is({"AS"}, at_ + 2);
  if (!window && !is({"WHERE", "GROUP", "HAVING", "ORDER", "LIMIT", "RETURNING", "SET", "UPDATE", ";"})) return false;
  return at_++, level.in_from = false, true;
}

void ReferenceFinder::source() {
  TableReference* table = add(Use::source);
  calls_function_ = is({"("});
  if (calls_function_) return found_.all.pop_back();
  table->alias = alias(false);
}

// table.column, database.table.column, or either with * for the column.
void ReferenceFinder::column() {
  const bool has_database = is_name(at_ + 2) && is({"."}, at_ + 3);
  TableReference r{Use::column, at_, has_database ? at_ + 2 : at_};
  if (has_database) r.database = name_at(at_);
  r.name = name_at(r.last);
  r.scope = levels_.back().scope;
  at_ = r.last + 2;
  if (!is_name(at_) && !is({"*"})) return;
  r.column = name_at(at_++);
  found_.all.push_back(std::move(r));
}

}  // namespace

TableReferences find_table_references(const std::vector<Token>& tokens) { return ReferenceFinder(tokens).find(); }

}  // namespace ndb::sql
