// Prints a table as the statement that creates it again.
#include "base/text.h"
#include "meta/databases.h"
#include "meta/declared.h"
#include "meta/names.h"
#include "schema/index_comment.h"
#include "schema/steps.h"
#include "sql/ddl/alter_statements.h"
#include "sql/ddl/clauses.h"
#include "sql/ddl/definition.h"
#include "sql/ddl/table_options.h"

namespace ndb::sql {

namespace {

std::string name_list(const std::vector<std::string>& names) {
  std::string all;
  for (const std::string& name : names) all += (all.empty() ? "(" : ", ") + quoted(name);
  return all.empty() ? all : all + ")";
}

std::string column_text(const meta::Table& t, const meta::Column& c) {
  std::string out = quoted(c.name) + " " + full_type(t, c);
  if (!c.nullable) out += " NOT NULL";
  if (c.default_value && c.default_value->find('\0') != std::string::npos) {
    put_hex_digits(*c.default_value, &out.append(" DEFAULT 0x"));
  } else if (c.default_value) {
    out += " DEFAULT " + literal(*c.default_value);
  }
  if (c.now_by_default) out += " DEFAULT CURRENT_TIMESTAMP";
  if (c.now_on_update) out += " ON UPDATE CURRENT_TIMESTAMP";
  if (c.auto_increment) out += " AUTO_INCREMENT";
  if (c.storage != meta::Storage::as_table)
    out += c.storage == meta::Storage::disk ? " STORAGE DISK" : " STORAGE MEMORY";
  if (!c.comment.empty()) out += " COMMENT " + literal(c.comment);
  return out;
}

std::string comment_clause(const meta::Table& t, const std::string& index, bool global = false) {
  const std::string comment = schema::comment_of_index(t, index, global);
  return comment.empty() ? "" : " COMMENT " + literal(comment);
}

std::string comment_clause(const meta::Table& t, const meta::OrderedIndex& index) {
  if (same_name(index.name, "PRIMARY")) return schema::index_comment(index.global);  // the key has the comment
  return comment_clause(t, index.name, index.global);
}

std::string indexes_text(const meta::Table& t) {
  std::string out =
      t.hidden_key() >= 0 ? "" : ", PRIMARY KEY " + name_list(t.names(t.primary_key)) + comment_clause(t, "PRIMARY");
  for (std::size_t i = 0; i < t.unique.size(); i++) {
    const meta::UniqueIndex& u = t.unique[i];
    const bool unnamed = u.name == default_index_name(t, u.columns) && !is_implied(t, u, i);
    out +=
        ", UNIQUE " + (unnamed ? "" : quoted(u.name) + " ") + index_columns(t, parts_of(u)) + comment_clause(t, u.name);
  }
  for (const meta::OrderedIndex& i : t.ordered) {
    if (!t.columns[i.parts.front().column].hidden)
      out += ", INDEX " + quoted(i.name) + " " + index_columns(t, i) + comment_clause(t, i);
  }
  return out;
}

std::string foreign_key_text(const meta::Table& t, const meta::ForeignKey& k, const std::string& parent) {
  return fmt::format("CONSTRAINT {} FOREIGN KEY {} REFERENCES {} {} ON DELETE {} ON UPDATE {}", quoted(k.name),
                     name_list(t.names(k.columns)), parent, name_list(k.parent_columns),
                     meta::kActions[static_cast<int>(k.on_delete)], meta::kActions[static_cast<int>(k.on_update)]);
}

std::string check_text(const meta::Check& c) {
  const bool comment = c.expression.find("--") != std::string::npos;
  return fmt::format("CONSTRAINT {} CHECK ({}{})", quoted(c.name), c.expression, comment ? "\n" : "");
}

std::string options_text(const meta::Table& t, meta::Collation inherited) {
  std::string out;
  if (!t.tablespace.empty()) out += " TABLESPACE " + quoted(t.tablespace);
  if (t.on_disk) out += " STORAGE DISK";
  if (t.first_number != 0) out += fmt::format(" AUTO_INCREMENT={}", t.first_number);
  if (t.collation != meta::Collation::none)
    out += fmt::format(" DEFAULT CHARSET={} COLLATE={}", name_of(charset_of(t.collation)), name_of(t.collation));
  else if (inherited != meta::Collation::none)
    out += " DEFAULT CHARSET=NONE";
  if (!t.comment.empty()) out += " COMMENT=" + literal(t.comment);
  meta::Table commented;  // a later statement may have overruled the options in the comment
  commented.comment = t.comment;
  DefinitionContext unused;
  (void)set_comment_options(unused, &commented);
  if (t.balance != meta::Balance{} || t.balance != commented.balance)
    out += fmt::format(" PARTITION_BALANCE={}", meta::kBalances[static_cast<int>(t.balance)]);
  if (t.fully_replicated || commented.fully_replicated)
    out += fmt::format(" FULLY_REPLICATED={:d}", t.fully_replicated);
  return t.distribution_key.empty() ? out : out + " PARTITION BY KEY " + name_list(t.names(t.distribution_key));
}

// Its indexes and constraints, each with the clause that drops it.
std::vector<std::pair<std::string, std::string>> additions(const meta::Table& t) {
  std::vector<std::pair<std::string, std::string>> all;
  for (const meta::UniqueIndex& u : t.unique)
    all.emplace_back("UNIQUE " + quoted(u.name) + " " + index_columns(t, parts_of(u)) + comment_clause(t, u.name),
                     "INDEX " + quoted(u.name));
  for (const meta::OrderedIndex& i : t.ordered)
    all.emplace_back("INDEX " + quoted(i.name) + " " + index_columns(t, i) + comment_clause(t, i),
                     "INDEX " + quoted(i.name));
  for (const meta::ForeignKey& k : t.foreign)
    all.emplace_back(foreign_key_text(t, k, quoted(k.parent)), "CONSTRAINT " + quoted(k.name));
  for (const meta::Check& c : t.checks) all.emplace_back(check_text(c), "CONSTRAINT " + quoted(c.name));
  return all;
}

std::string statement_name(const meta::Table& t) {
  return (t.database.empty() ? "" : quoted(t.database) + ".") + quoted(std::string(own_name(t)));
}

// Gives the columns of `t` the names that they have in `to`.
void rename_columns(const meta::TableState& from, const meta::TableState& to, meta::Table* t,
                    std::vector<std::string>* clauses) {
  std::vector<std::string> names, wanted(t->columns.size());
  for (const meta::Column& c : t->columns) names.push_back(c.name);
  for (std::size_t i = 0; i < to->columns.size(); i++) {
    const int own = from.column(to.identity.columns[i]);
    (own >= 0 ? wanted[std::size_t(own)] : wanted.emplace_back()) = to->columns[i].name;
  }
  for (const schema::Rename& rename : schema::renames_towards(std::move(names), wanted)) {
    clauses->push_back("RENAME COLUMN " + quoted(rename.from) + " TO " + quoted(rename.to));
    t->columns[rename.column].name = rename.to;
  }
}

std::string changed_options(const meta::Table& t, const meta::Table& to) {
  std::string out;
  if (t.tablespace != to.tablespace && !to.tablespace.empty()) out += " TABLESPACE " + quoted(to.tablespace);
  if (t.on_disk != to.on_disk) out += to.on_disk ? " STORAGE DISK" : " STORAGE MEMORY";
  if (t.collation != to.collation)
    out += to.collation == meta::Collation::none ? " DEFAULT CHARSET=NONE"
                                                 : fmt::format(" COLLATE={}", name_of(to.collation));
  if (t.comment != to.comment) out += " COMMENT=" + literal(to.comment);
  if (t.balance != to.balance)
    out += fmt::format(" PARTITION_BALANCE={}", meta::kBalances[static_cast<int>(to.balance)]);
  if (t.fully_replicated != to.fully_replicated) out += fmt::format(" FULLY_REPLICATED={:d}", to.fully_replicated);
  if (t.names(t.distribution_key) == to.names(to.distribution_key)) return out;
  return out + " PARTITION BY KEY " +
         name_list(to.names(to.distribution_key.empty() ? to.primary_key : to.distribution_key));
}

}  // namespace

std::string alter_statements(const meta::TableState& before, const meta::TableState& after) {
  const meta::TableState from = as_declared(before), to = as_declared(after);
  if (!to) return "DROP TABLE " + statement_name(*from.table) + ";";
  std::vector<std::string> renames, clauses, together;
  meta::Table t = *from.table;
  rename_columns(from, to, &t, &renames);
  const auto old = additions(t), wanted = additions(*to.table);
  for (auto i = old.rbegin(); i != old.rend(); ++i) {
    if (std::ranges::count(wanted, *i) == 0) clauses.push_back("DROP " + i->second);
  }
  clauses.insert(clauses.end(), renames.begin(), renames.end());
  for (std::size_t i = 0; i < to->columns.size(); i++) {
    const meta::Column& c = to->columns[i];
    const int own = from.column(to.identity.columns[i]);
    if (own < 0 && !c.hidden) clauses.push_back("ADD COLUMN " + column_text(t, c));
    if (own >= 0 && column_text(t, c) != column_text(t, t.columns[std::size_t(own)]))
      together.push_back("MODIFY " + column_text(t, c));
  }
  if (t.names(t.primary_key) != to->names(to->primary_key)) {
    if (t.hidden_key() < 0) together.emplace_back("DROP PRIMARY KEY");
    if (to->hidden_key() < 0) together.push_back("ADD PRIMARY KEY " + name_list(to->names(to->primary_key)));
  }
  for (std::size_t i = 0; i < t.columns.size(); i++) {
    if (to.column(from.identity.columns[i]) < 0 && !t.columns[i].hidden)
      together.push_back("DROP COLUMN " + quoted(t.columns[i].name));
  }
  if (!together.empty()) clauses.push_back(fmt::format("{}", fmt::join(together, ", ")));
  if (const std::string options = changed_options(t, *to.table); !options.empty()) clauses.push_back(options.substr(1));
  for (const auto& addition : wanted) {
    if (std::ranges::count(old, addition) == 0) clauses.push_back("ADD " + addition.first);
  }
  if (!same_place(t, *to.table))
    clauses.push_back("RENAME TO " + (to->database.empty() && !t.database.empty() ? "main." : std::string()) +
                      statement_name(*to.table));
  std::string all;
  for (const std::string& clause : clauses)
    all += fmt::format("{}ALTER TABLE {} {};", all.empty() ? "" : " ", statement_name(t), clause);
  return all;
}

meta::OrderedIndex parts_of(const meta::UniqueIndex& unique) {
  meta::OrderedIndex index{unique.name, {}};
  for (std::size_t i = 0; i < unique.columns.size(); i++)
    index.parts.push_back({unique.columns[i], false, unique.prefixes.empty() ? std::uint16_t{0} : unique.prefixes[i]});
  return index;
}

std::string index_columns(const meta::Table& t, const meta::OrderedIndex& index) {
  std::string out;
  for (const meta::OrderedIndex::Part& p : index.parts) {
    out += (out.empty() ? "(" : ", ") + quoted(t.columns[p.column].name);
    if (p.prefix != 0) out += fmt::format("({})", p.prefix);
    if (p.descending) out += " DESC";
  }
  return out + ")";
}

std::string full_type(const meta::Table& t, const meta::Column& c) {
  std::string type = defined_type(t, c);
  const bool is_text = c.type == meta::Type::character || c.type == meta::Type::varchar || c.type == meta::Type::text;
  if (!is_text || c.domain == meta::Domain::json || c.collation == t.collation) return type;
  if (c.collation == meta::Collation::none) return type + " CHARACTER SET NONE";
  return fmt::format("{} CHARACTER SET {} COLLATE {}", type, name_of(charset_of(c.collation)), name_of(c.collation));
}

std::string create_statement(const meta::Table& t, const meta::Catalog* catalog, std::string_view current) {
  // A table that is written by its short name counts as one of the default database.
  const std::string near = current.empty() && !t.local_name.empty() ? "" : t.database;
  const auto written = [&](const std::string& name, std::string_view seen_from) {
    return catalog == nullptr ? quoted(name) : meta::written_name(*catalog, name, seen_from);
  };
  std::string columns;
  for (const std::uint16_t number : declared_columns(t)) {
    const meta::Column& c = t.columns[number];
    if (!c.hidden) columns += (columns.empty() ? "" : ", ") + column_text(t, c);
  }
  std::string out = "CREATE TABLE " + written(t.name, current) + " (" + columns + indexes_text(t);
  for (const meta::ForeignKey& k : t.foreign) out += ", " + foreign_key_text(t, k, written(k.parent, near));
  for (const meta::Check& c : t.checks) out += ", " + check_text(c);
  const meta::Database* home = catalog == nullptr ? nullptr : catalog->databases.find(t.database);
  return out + ")" + options_text(t, home == nullptr ? meta::Collation::none : default_collation(*home));
}

}  // namespace ndb::sql
