#include "sql/statement.h"

#include <algorithm>
#include <array>

#include "meta/declared.h"
#include "meta/listed.h"
#include "sql/ddl/definition.h"
#include "sql/tokens.h"

namespace ndb::sql {

namespace {

// CAST(x AS DECIMAL) is exact whatever x is, and SQLite does not report the columns that USING compares.
bool spells_exact(const Session::State& s, const std::string& sql) {
  const auto all = tokens(sql);
  const auto has = [&](std::string_view word) {
    return std::ranges::any_of(all, [&](const Token& t) { return same_name(t.text, word); });
  };
  const auto names_exact_table = [&](const Token& token) {
    const auto catalog = s.cluster->catalog();
    const meta::Table* t = catalog->table(unquoted(std::string(token.text)));
    return t != nullptr && s.exact.contains(t->name);
  };
  return has("cast") || has("sec_to_time") ||
         ((has("using") || has("natural")) && std::ranges::any_of(all, names_exact_table));
}

bool spells_rowid(const std::string& sql) {
  return std::ranges::any_of(tokens(sql), [](const Token& t) {
    const std::string name = lowered(unquoted(std::string(t.text)));
    return t.kind != Token::Kind::string && (name == "rowid" || name == "_rowid_" || name == "oid");
  });
}

// The name in SELECT count(*) FROM name.
std::optional<std::string> counted_table(const std::string& sql) {
  constexpr std::string_view kBegin[] = {"SELECT", "COUNT", "(", "*", ")", "FROM"};
  auto w = words(sql, std::size(kBegin) + 2);
  std::erase(w, ";");
  if (w.empty() || !std::ranges::equal(std::span(w).first(w.size() - 1), kBegin)) return {};
  return unquoted(w.back());
}

}  // namespace

bool note_column(Session::State& s, bool read, const char* table, const char* column, const char* trigger) {
  if (read && s.registered.count(table) != 0 && std::string_view(column) == "ROWID") return s.tolerates_rowid;
  const auto exact = s.exact.find(table);
  if (exact == s.exact.end()) return true;
  const std::string name = lowered(column == nullptr ? table : std::string(table) + "." + column);
  if (column != nullptr && exact->second.count(name) == 0) return true;
  if (read) s.exact_reads.insert(name);
  if (s.fires_trigger && trigger != nullptr) s.exact_in_trigger = name;  // or in a view that it uses
  s.exact_write = s.exact_write || !read;
  return true;
}

bool Session::State::is_temporary(const std::string& name) {
  constexpr const char* kSql =
      "SELECT 1 FROM sqlite_temp_schema WHERE type IN ('table', 'view') AND name = ? COLLATE NOCASE";
  sqlite3_stmt* s = nullptr;
  sqlite3_prepare_v2(db, kSql, -1, &s, nullptr);
  sqlite3_bind_text(s, 1, name.c_str(), -1, nullptr);
  const bool found = sqlite3_step(s) == SQLITE_ROW;
  sqlite3_finalize(s);
  return found;
}

int Statement::compile(const std::string& sql) {
  sqlite3_finalize(stmt_);
  stmt_ = nullptr;
  state_.exact_reads.clear();
  state_.exact_write = state_.fires_trigger = false;
  state_.exact_in_trigger.clear();
  state_.may_split_row_value = false;
  const int status = sqlite3_prepare_v2(state_.db, sql.c_str(), -1, &stmt_, nullptr);
  if (status != SQLITE_OK || !state_.may_split_row_value || state_.avoids_row_values) return status;
  state_.avoids_row_values = state_.comparisons_of(stmt_).loses_rows();
  return state_.avoids_row_values ? compile(sql) : status;
}

Statement::~Statement() {
  sqlite3_finalize(stmt_);
  state_.row_numbers.clear();
  state_.forget_fetched_rows();
  state_.counted.reset();
  state_.avoids_row_values = state_.tolerates_rowid = false;
}

Failure Statement::prepare(const std::string& sql) {
  if (compile(sql) != SQLITE_OK) {
    std::string why = sqlite3_errmsg(state_.db);
    if (why.find(".ROWID is prohibited") != std::string::npos) {
      // Newer versions of SQLite ask for it by themselves, in a join within parentheses.
      state_.tolerates_rowid = !state_.tolerates_rowid && !state_.fires_trigger && !any_text(sql, spells_rowid);
      if (state_.tolerates_rowid) return prepare(sql);
      why = "no such column: rowid";
    }
    if (why.starts_with("UPSERT"))
      why += "; use INSERT OR REPLACE, or INSERT OR IGNORE and then UPDATE in one transaction";
    if (why.find("RETURNING is not") != std::string::npos) why += "; SELECT the rows in the same transaction";
    return {why.rfind("no such table:", 0) == 0 ? Error::no_such_table : Error::bad_definition, why};
  }
  for (int i = 0; i < sqlite3_column_count(stmt_); i++) columns_.emplace_back(sqlite3_column_name(stmt_, i));
  cells_.resize(columns_.size());
  texts_.resize(columns_.size());
  if (const auto name = counted_table(sql); name && !state_.is_temporary(*name)) state_.counted = 0;
  if (state_.exact_reads.empty() && !state_.exact_write && !may_be_exact(sql)) return {};
  return translate_it(sql);
}

// The text of a view is translated when it is used.
bool Statement::may_be_exact(const std::string& sql) {
  const auto first = words(sql, 3);
  if (first.empty() || first[0] == "DROP" || first[0] == "PRAGMA") return false;
  if (first.size() == 3 && first[0] == "CREATE" && first[2] != "TABLE") return false;
  return any_text(sql, [&](const std::string& text) { return spells_exact(state_, text); });
}

bool Statement::any_text(const std::string& sql, const std::function<bool(const std::string&)>& test) {
  std::set<std::string> views = state_.views;
  for (std::vector<std::string> texts{sql}; !texts.empty();) {
    const std::string text = std::move(texts.back());
    texts.pop_back();
    if (test(text)) return true;
    for (const Token& t : views.empty() ? std::vector<Token>() : tokens(text)) {
      const std::string name = lowered(unquoted(std::string(t.text)));
      if (views.erase(name) != 0) texts.push_back(own_table("", name).view);
    }
  }
  return false;
}

Failure Statement::translate_it(const std::string& sql) {
  const std::set<std::string> reads = state_.exact_reads;
  std::string untranslated = state_.exact_in_trigger;
  auto t = translate(
      sql, [this](const std::string& schema, const std::string& table) { return this->table(schema, table); });
  if (!t) return t.failure();
  for (const std::string& column : reads) {
    if (!t->origins.contains(column)) untranslated = column;
  }
  if (!untranslated.empty()) {
    return {Error::bad_definition,
            "a trigger uses '" + untranslated + "', whose type SQLite lacks: write a statement instead"};
  }
  if (compile(t->sql) != SQLITE_OK) {
    return {Error::bad_definition, std::string(sqlite3_errmsg(state_.db)) + " (of columns whose types SQLite lacks)"};
  }
  types_ = std::move(t->columns);
  return {};
}

TableColumns Statement::table(const std::string& schema, const std::string& name) {
  const bool temporary = lowered(schema) == "temp" || (schema.empty() && state_.is_temporary(name));
  const auto catalog = state_.cluster->catalog();
  const auto* t = temporary ? nullptr : catalog->table(name);
  if (t == nullptr || state_.registered.count(t->name) == 0) return own_table(schema, name);
  TableColumns c{{}, {}, "main"};
  const meta::Table& registered = *state_.registered.at(t->name);  // within BEGIN, it may be older
  for (const std::uint16_t number : declared_columns(registered)) {
    const meta::Column& column = registered.columns[number];
    const ValueType type = type_of(column);
    c.fields.push_back({column.name, type, false, type.exact() ? lowered(t->name + "." + column.name) : ""});
  }
  return c;
}

// A table, a view or a table-valued function of SQLite.
TableColumns Statement::own_table(const std::string& schema, const std::string& name) {
  TableColumns t;
  auto query = [&](const std::string& sql, auto take) {
    sqlite3_stmt* s = nullptr;
    state_.own_statement = true;
    sqlite3_prepare_v2(state_.db, sql.c_str(), -1, &s, nullptr);
    state_.own_statement = false;
    while (sqlite3_step(s) == SQLITE_ROW) take(s);
    sqlite3_finalize(s);
  };
  auto text = [](sqlite3_stmt* s, int column) {
    return std::string(reinterpret_cast<const char*>(sqlite3_column_text(s, column)));
  };
  query("PRAGMA " + (schema.empty() ? "" : quoted(schema) + ".") + "table_xinfo(" + quoted(name) + ")", [&](auto* s) {
    const auto names = [&](const char* part) { return lowered(text(s, 2)).find(part) != std::string::npos; };
    const bool loose =
        names("int") || std::ranges::none_of(std::array{"char", "text", "clob", "real", "floa", "doub"}, names);
    t.fields.push_back({text(s, 1), {.loose = loose}, sqlite3_column_int(s, 6) == 1, {}});
  });
  query("SELECT name, type, sql FROM sqlite_temp_schema WHERE type IN ('table', 'view')", [&](auto* s) {
    if (!same_name(text(s, 0), name)) return;
    t.schema = "temp";
    if (text(s, 1) == "view") t.view = text(s, 2);
  });
  return t;
}

const std::vector<Cell>& Statement::row() {
  for (std::size_t i = 0; i < cells_.size(); i++) {
    const int n = static_cast<int>(i);
    Cell& c = cells_[i];
    c = Cell{};
    const int type = sqlite3_column_type(stmt_, n);
    if (type == SQLITE_NULL) continue;
    if (type == SQLITE_INTEGER) c.integer = sqlite3_column_int64(stmt_, n);
    if (type == SQLITE_FLOAT) c.real = sqlite3_column_double(stmt_, n);
    c.kind = type == SQLITE_INTEGER ? Cell::Kind::integer
             : type == SQLITE_FLOAT ? Cell::Kind::real
             : type == SQLITE_TEXT  ? Cell::Kind::text
                                    : Cell::Kind::blob;
    const void* p = type == SQLITE_BLOB ? sqlite3_column_blob(stmt_, n) : sqlite3_column_text(stmt_, n);
    c.bytes = Bytes(static_cast<const char*>(p), static_cast<std::size_t>(sqlite3_column_bytes(stmt_, n)));
    if (i < types_.size() && types_[i].exact()) exact_cell(i, c.bytes);
  }
  if (state_.counted)
    cells_[0].bytes = texts_[0] = std::to_string(cells_[0].integer += static_cast<std::int64_t>(*state_.counted));
  return cells_;
}

void Statement::exact_cell(std::size_t column, Bytes encoded) {
  const ValueType type = types_[column];
  const auto decoded = Number::decoded(encoded);
  misread_ = misread_ || !decoded;
  const Number n = decoded.value_or(Number{});
  texts_[column] = exact_to_text(type, n);
  Cell& c = cells_[column];
  c.bytes = texts_[column];
  c.kind = type.number() ? Cell::Kind::decimal : Cell::Kind::text;
  if (const auto whole = type.kind == Kind::whole ? n.to_int64() : std::nullopt) {
    c.kind = Cell::Kind::integer;
    c.integer = *whole;
  }
}

}  // namespace ndb::sql
