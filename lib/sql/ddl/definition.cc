#include "sql/ddl/definition.h"

#include <set>

#include "meta/server_image.h"
#include "sql/ddl/clauses.h"
#include "sql/ddl/column_definition.h"
#include "sql/exact.h"
#include "sql/scratch.h"
#include "sql/ddl/table_options.h"
#include "store/row.h"

namespace ndb::sql {

namespace {

// As in MySQL, the copy has no foreign keys, and its numbers begin at 1.
Failure copy_definition(TokenReader w, const DefinitionContext& context, meta::Table* t) {
  const std::string name = w.name();
  const meta::Table* model = context.catalog == nullptr ? nullptr : context.catalog->table(name);
  if (model == nullptr || model->owner != 0) return {Error::no_such_table, "no such table: " + name};
  if (!w.at_end()) return bad_definition("'" + w.rest() + "' has no meaning here");
  meta::Table copy = *model;
  copy.foreign.clear();
  copy.first_number = 0;
  auto parsed = parse_create_table(create_statement(copy));
  if (!parsed) return parsed.failure();
  parsed->table.name = t->name;
  parsed->table.database = t->database;
  *t = std::move(parsed->table);
  return {};
}

Failure read_elements(const std::string& body, DefinitionContext& context, meta::Table* t) {
  std::vector<std::string> constraints;
  for (const std::string& element : TokenReader(body).list()) {
    if (is_constraint(TokenReader(element))) {
      constraints.push_back(element);
      continue;
    }
    if (t->columns.size() == limits::kColumnsMax)
      return bad_definition(fmt::format("a table takes at most {} columns", limits::kColumnsMax));
    const auto defined = parse_column(element, *t, context);
    if (!defined) return defined.failure();
    t->columns.push_back(defined->column);
    constraints.insert(constraints.end(), defined->constraints.begin(), defined->constraints.end());
  }
  if (t->columns.empty()) return bad_definition("table '" + t->name + "' has no columns");
  std::stable_partition(constraints.begin(), constraints.end(), is_primary_key);  // it may imply a UNIQUE
  for (const std::string& clause : constraints) {
    if (Failure f = add_constraint(clause, context, t)) return f;
  }
  return complete_keys(context, t);
}

Failure read_table(TokenReader& w, DefinitionContext& context, meta::Table* t) {
  if (w.take("LIKE")) return copy_definition(w, context, t);
  const std::string body = inside(w.item());
  if (body.empty()) return bad_definition("syntax error: write CREATE TABLE name (columns)");
  if (TokenReader like(body); like.take("LIKE") && w.at_end()) return copy_definition(like, context, t);
  t->collation = default_collation(context.home);
  if (Failure f = set_options(w, context, t)) return f;  // first, because columns inherit the character set
  return read_elements(body, context, t);
}

}  // namespace

Result<CreateTable> parse_create_table(const std::string& statement, DefinitionContext context) {
  if (Failure f = check_syntax(statement)) return f;
  TokenReader w(statement);
  if (!w.take({"CREATE", "TABLE"})) return bad_definition("the statement creates no table");
  CreateTable create;
  create.if_not_exists = w.take({"IF", "NOT", "EXISTS"});
  if (w.at_end() || w.peek().kind > Token::Kind::string) return bad_definition("syntax error: the table has no name");
  meta::Table& t = create.table;
  t.name = w.name();
  t.database = context.home.name;
  if (lowered(t.name).starts_with("sqlite_")) return bad_definition("SQLite reserves the name '" + t.name + "'");
  if (Failure f = read_table(w, context, &t)) return f;
  if (Failure f = meta::check_definition(t)) return f;
  if (auto shape = store::RowShape::make(t); !shape) return shape.failure();
  warn_of_indexed_disk_columns(t, context);
  create.warnings = std::move(context.warnings);
  return create;
}

Failure check_temporary_table(const std::string& statement) {
  Scratch db;
  sqlite3_exec(db.db, statement.c_str(), nullptr, nullptr, nullptr);  // .. AS SELECT finds no table here
  std::string table;
  db.query("SELECT name FROM sqlite_temp_schema WHERE type = 'table'", [&](sqlite3_stmt* s) { table = text(s, 0); });
  Failure f;
  db.query("PRAGMA temp.table_xinfo(" + quoted(table) + ")", [&](sqlite3_stmt* s) {
    meta::Column c;
    if (parse_type(text(s, 2), &c)) return;
    const ValueType t = type_of(c);
    if (t.number() || t.kind == Kind::time) {
      f = bad_definition("a temporary table has no " + std::string(name_of(t.kind)) + " for '" + text(s, 1) +
                         "': declare it as TEXT or REAL, or make a table of the cluster");
    }
  });
  return f;
}

Result<DropTable> parse_drop_table(const std::string& statement) {
  const Failure wrong = bad_definition("syntax error: write DROP TABLE [IF EXISTS] name, ..");
  TokenReader w(statement);
  if (!w.take({"DROP", "TABLE"})) return wrong;
  DropTable drop;
  drop.if_exists = w.take({"IF", "EXISTS"});
  do {
    if (w.at_end() || w.peek().kind > Token::Kind::string) return wrong;
    drop.names.push_back(w.name());
  } while (w.take(","));
  if (!w.take("RESTRICT")) w.take("CASCADE");  // MySQL ignores both
  return w.at_end() ? Result<DropTable>(drop) : wrong;
}

Result<std::vector<meta::DropTable>> plan_drops(const DropTable& drop, const meta::Catalog& catalog, bool checks) {
  std::vector<const meta::Table*> left;
  for (const std::string& name : drop.names) {
    const meta::Table* t = catalog.table(name);
    if (t == nullptr && drop.names.size() == 1) return std::vector<meta::DropTable>{{name, drop.if_exists}};
    if (t == nullptr && !drop.if_exists) return {Error::no_such_table, "no such table: " + name};
    if (t != nullptr && std::ranges::count(left, t) == 0) left.push_back(t);
  }
  const auto is_left = [&](const std::string& name) { return std::ranges::count(left, name, &meta::Table::name) > 0; };
  std::set<const meta::Table*> keep_children;
  for (const meta::Table* t : left) {
    if (std::ranges::all_of(t->children, is_left)) continue;
    if (checks) return std::vector<meta::DropTable>{{t->name}};  // the cluster refuses it, and names the child
    keep_children.insert(t);
  }
  const auto is_free = [&](const meta::Table* t) {
    return !keep_children.contains(t) && std::ranges::none_of(t->children, [&](const std::string& child) {
      return child != t->name && is_left(child);
    });
  };
  std::vector<meta::DropTable> steps;
  while (!left.empty()) {
    const auto free = std::ranges::find_if(left, is_free), next = free == left.end() ? left.begin() : free;
    steps.push_back({(*next)->name, drop.if_exists, free == left.end()});
    left.erase(next);
  }
  return steps;
}

}  // namespace ndb::sql
