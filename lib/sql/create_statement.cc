// Prints a table as the statement that creates it again.
#include "base/text.h"
#include "meta/databases.h"
#include "sql/clauses.h"
#include "sql/definition.h"
#include "sql/table_options.h"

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

std::string indexes_text(const meta::Table& t) {
  std::string out = t.hidden_key() >= 0 ? "" : ", PRIMARY KEY " + name_list(t.names(t.primary_key));
  for (std::size_t i = 0; i < t.unique.size(); i++) {
    const meta::UniqueIndex& u = t.unique[i];
    const bool unnamed = u.name == default_index_name(t, u.columns) && !is_implied(t, u, i);
    out += ", UNIQUE " + (unnamed ? "" : quoted(u.name) + " ") + index_columns(t, parts_of(u));
  }
  for (const meta::OrderedIndex& i : t.ordered) {
    if (!t.columns[i.parts.front().column].hidden) out += ", INDEX " + quoted(i.name) + " " + index_columns(t, i);
  }
  return out;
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
  set_comment_options(unused, &commented);
  if (t.balance != meta::Balance{} || t.balance != commented.balance)
    out += fmt::format(" PARTITION_BALANCE={}", meta::kBalances[static_cast<int>(t.balance)]);
  if (t.fully_replicated || commented.fully_replicated)
    out += fmt::format(" FULLY_REPLICATED={:d}", t.fully_replicated);
  return t.distribution_key.empty() ? out : out + " PARTITION BY KEY " + name_list(t.names(t.distribution_key));
}

}  // namespace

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
  for (const meta::Column& c : t.columns) {
    if (!c.hidden) columns += (columns.empty() ? "" : ", ") + column_text(t, c);
  }
  std::string out = "CREATE TABLE " + written(t.name, current) + " (" + columns + indexes_text(t);
  for (const meta::ForeignKey& k : t.foreign) {
    out += fmt::format(", CONSTRAINT {} FOREIGN KEY {} REFERENCES {} {} ON DELETE {} ON UPDATE {}", quoted(k.name),
                       name_list(t.names(k.columns)), written(k.parent, near), name_list(k.parent_columns),
                       meta::kActions[static_cast<int>(k.on_delete)], meta::kActions[static_cast<int>(k.on_update)]);
  }
  for (const meta::Check& c : t.checks) {
    const bool comment = c.expression.find("--") != std::string::npos;
    out += fmt::format(", CONSTRAINT {} CHECK ({}{})", quoted(c.name), c.expression, comment ? "\n" : "");
  }
  const meta::Database* home = catalog == nullptr ? nullptr : catalog->databases.find(t.database);
  return out + ")" + options_text(t, home == nullptr ? meta::Collation::none : home->collation);
}

}  // namespace ndb::sql
