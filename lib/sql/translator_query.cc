// SELECT, VALUES and WITH. The FROM clause is read first, because it defines the names before it.
#include <algorithm>
#include <span>

#include "base/text.h"
#include "meta/listed.h"
#include "sql/ddl/definition.h"
#include "sql/translator.h"

namespace ndb::sql {

using Form = Value::Form;

namespace {

constexpr std::string_view kBehindTerm[] = {"COLLATE", "ASC", "DESC", "NULLS", "LIMIT", ",", ")", ";"};

bool same(const std::vector<Field>& a, const std::vector<Field>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), [](const Field& x, const Field& y) {
    return x.name == y.name && x.type.kind == y.type.kind && x.type.only_null == y.type.only_null &&
           x.type.mixed == y.type.mixed;
  });
}

}  // namespace

std::size_t Translator::find_from() const {
  int depth = 0;
  for (std::size_t i = at_; i < tokens_.size(); i++) {
    const std::size_t ahead = i - at_;
    if (at("(", ahead)) depth++;
    if (at(")", ahead) && depth-- == 0) return i;
    if (depth > 0 || (at("FROM", ahead) && i > at_ && at("DISTINCT", ahead - 1) && !at("SELECT", ahead - 2))) continue;
    if (std::any_of(std::begin(kClauses), std::end(kClauses), [&](auto w) { return at(w, ahead); })) return i;
  }
  return tokens_.size();
}

std::string Translator::with(const Scope* outer) {
  std::string out;
  if (!take("WITH", &out)) return out;
  take("RECURSIVE", &out);
  const std::size_t first_lookup = looked_up_.size();
  do common_table(outer, first_lookup, &out);
  while (take(",", &out));
  return out + " ";
}

void Translator::common_table(const Scope* outer, std::size_t first_lookup, std::string* out) {
  const std::string table = name();
  for (std::size_t i = first_lookup; i < looked_up_.size(); i++) {
    if (same_name(looked_up_[i], table)) refuse("with exact types, WITH must define '" + table + "' before it is used");
  }
  std::vector<std::string> names;
  *out += " " + quoted(table);
  if (take("(", out)) {
    while (!take(")", out) && !at_end()) {
      names.push_back(name());
      *out += quoted(names.back());
      take(",", out);
    }
  }
  expect("AS");
  *out += " AS";
  if (take("NOT", out) || at("MATERIALIZED")) take("MATERIALIZED", out);
  // It may refer to itself: its types are right when they lead to themselves.
  const std::size_t begin = at_;
  std::vector<Field> columns;
  for (const std::string& n : names) columns.push_back({n, {}, false, {}});
  if (at("SELECT", 1) || at("VALUES", 1)) {  // its first part cannot
    expect("(");
    Query first;
    Scope scope;
    part(outer, &first, &scope);
    name_columns(&first);
    columns = std::move(first.columns);
    for (std::size_t i = 0; i < names.size() && i < columns.size(); i++) columns[i].name = names[i];
  }
  std::string body;
  for (int tries = 0; tries < 8 && !failure_; tries++) {
    at_ = begin;
    const std::size_t known = common_.size();
    common_.emplace_back(table, columns);
    expect("(");
    Query q = query(outer);
    expect(")");
    common_.resize(known);
    body = text(q);
    for (std::size_t i = 0; i < names.size() && i < q.columns.size(); i++) q.columns[i].name = names[i];
    const bool stable = same(columns, q.columns);
    columns = std::move(q.columns);
    if (stable) break;
  }
  common_.emplace_back(table, std::move(columns));
  *out += " (" + body + ")";
}

Query Translator::query(const Scope* outer) {
  Query q;
  const std::size_t known = common_.size();
  q.before = with(outer);
  Scope scope;
  part(outer, &q, &scope);
  const bool compound = at("UNION") || at("INTERSECT") || at("EXCEPT");
  while (at("UNION") || at("INTERSECT") || at("EXCEPT")) {
    std::string joint = " ";
    copy(&joint);
    take("ALL", &joint);
    Scope own;
    const std::size_t i = q.parts.size();
    part(outer, &q, &own);
    if (i < q.parts.size()) q.parts[i].before = joint + " " + q.parts[i].before;
  }
  name_columns(&q);
  if (compound) {
    scope = Scope{outer, {}, q.columns};
  }
  if (take("ORDER", &q.behind)) {
    take("BY", &q.behind);
    sorted(scope, Terms::query_order, &q.behind);
  }
  limits(scope, &q.behind);
  common_.resize(known);
  return q;
}

void Translator::limits(const Scope& scope, std::string* out) {
  if (!take("LIMIT", out)) return;
  *out += " " + plain(expression(scope));
  if (take(",", out) || take("OFFSET", out)) *out += " " + plain(expression(scope));
}

void Translator::part(const Scope* outer, Query* q, Scope* scope) {
  scope->outer = outer;
  if (take("VALUES")) {
    const std::size_t first = q->parts.size();
    do {
      expect("(");
      Select row;
      row.values = true;
      row.before = q->parts.size() == first ? "VALUES " : ", ";
      while (!take(")") && !at_end()) {
        row.items.push_back({expression(*scope), fmt::format("column{}", row.items.size() + 1), false, {}});
        take(",");
      }
      q->parts.push_back(std::move(row));
    } while (take(","));
    return;
  }
  Select s;
  expect("SELECT");
  s.before = "SELECT";
  if (!take("DISTINCT", &s.before)) take("ALL", &s.before);
  const std::size_t list = at_;
  const std::size_t end = at_ = find_from();
  if (take("FROM", &s.behind)) from(scope, &s.behind);
  const std::size_t behind = at_;
  at_ = list;
  items(*scope, &s);
  for (const Item& i : s.items) scope->aliases.push_back({i.name, i.value.type, false, {}, i.named || i.outer});
  jump(end, behind);
  insert_conditions(*scope, &s.behind, &s.items);
  clauses(*scope, &s.behind, &s.items);
  q->parts.push_back(std::move(s));
}

void Translator::clauses(const Scope& scope, std::string* out, const std::vector<Item>* list) {
  Scope conditions = scope;
  conditions.spelled = list;
  if (take("WHERE", out)) *out += " " + truth(expression(conditions));
  if (take("GROUP", out)) {
    take("BY", out);
    sorted(scope, Terms::groups, out);
  }
  if (take("HAVING", out)) *out += " " + truth(expression(conditions));
  if (take("WINDOW", out)) {
    do {
      copy(out);  // SQLite compares these names with their quotes
      take("AS", out);
      exact_window_ |= window(scope, out);
    } while (take(",", out));
  }
}

// Whether the next term is nothing but an alias. In a query's ORDER BY, that hides a column of the same name.
bool Translator::at_alias(const Scope& scope) const {
  std::size_t open = 0;
  while (at("(", open)) open++;
  std::size_t behind = open + 1;
  while (behind <= 2 * open && at(")", behind)) behind++;
  if (at_ + behind > tokens_.size()) return false;
  const bool ends =
      at_ + behind == tokens_.size() || std::ranges::any_of(kBehindTerm, [&](auto w) { return at(w, behind); });
  const std::string name = unquoted(std::string(tokens_[at_ + open].text));
  return ends && tokens_[at_ + open].kind != Token::Kind::string &&
         std::ranges::any_of(scope.aliases, [&](const Field& f) { return f.alias && same_name(f.name, name); });
}

// Whether one of them is exact.
bool Translator::sorted(const Scope& scope, Terms terms, std::string* out) {
  const Scope list{scope.outer, {}, scope.aliases};
  bool exact = false;
  do {
    const std::set<std::string> aliases = kept_aliases_;
    const bool cast = at("CAST"), of_query = terms == Terms::query_order;
    Value v = expression(of_query && at_alias(scope) ? list : scope);
    if (cast &&
        std::ranges::count_if(tokens(v.sql), [](const Token& t) { return t.text != "(" && t.text != ")"; }) == 1)
      v.sql = "+ " + v.sql;  // only its column is left of it
    const std::size_t place =
        of_query && v.form == Form::number ? std::strtoul(v.literal.c_str(), nullptr, 10) - 1 : SIZE_MAX;
    // The term of a compound may name a column as a later part does.
    const bool unknown =
        of_query && scope.sources.empty() && v.form != Form::number && find(list, {}, v.column) == nullptr;
    const bool mixed =
        place < scope.aliases.size()
            ? scope.aliases[place].type.mixed
            : v.type.mixed || (unknown && std::ranges::any_of(scope.aliases, &ValueType::mixed, &Field::type));
    if (terms != Terms::groups && mixed) refuse(kMixed);
    if (!v.column.empty()) kept_aliases_ = aliases;  // a conversion changes neither groups nor orders
    exact = exact || v.type.exact();
    *out += " " + v.sql;
    if (!take("ASC", out)) take("DESC", out);
    if (take("NULLS", out) && !take("FIRST", out)) take("LAST", out);
  } while (take(",", out));
  return exact;
}

// ([name] [PARTITION BY ..] [ORDER BY ..] [frame]). Whether it orders by an exact value.
bool Translator::window(const Scope& scope, std::string* out) {
  expect("(");
  *out += "(";
  bool exact = false, ordered = false, range = false;
  for (int depth = 0; !at_end() && (depth > 0 || !at(")"));) {
    if (take("PARTITION", out) || at("ORDER")) {
      const bool order = take("ORDER", out);
      take("BY", out);
      exact = sorted(scope, order ? Terms::window_order : Terms::groups, out) && order;
      ordered = order;
      continue;
    }
    range = range || at("RANGE");
    const bool distance = range && (at("PRECEDING", 1) || at("FOLLOWING", 1)) && !at("UNBOUNDED");
    inherited_range_ |= distance && !ordered;
    if (exact && distance) refuse(kNoExactRange);
    depth += static_cast<int>(at("(")) - static_cast<int>(at(")"));
    copy(out);
  }
  expect(")");
  *out += ")";
  return exact;
}

void Translator::items(const Scope& scope, Select* s) {
  do {
    const std::size_t begin = at_;
    if (take("*")) {
      star(scope, {}, "*", s);
      continue;
    }
    if (at(".", 1) && (at("*", 2) || (at(".", 3) && at("*", 4)))) {
      std::string table, text;
      while (!take("*")) {
        table = name();
        text += quoted(table) + ".";
        expect(".");
      }
      star(scope, table, text + "*", s);
      continue;
    }
    Item item;
    item.value = expression(scope);
    const std::size_t end = at_;
    item.name = alias();
    item.named = !item.name.empty();
    item.outer = !item.named && scope.outer != nullptr && !item.value.column.empty() &&
                 find(Scope{nullptr, scope.sources, {}}, {}, item.value.column) == nullptr;
    if (!item.named && end > begin) {  // SQLite names it after its text, or after the column
      const Token& last = tokens_[end - 1];
      const char* from = tokens_[begin].text.data();
      item.name = !item.value.column.empty()
                      ? item.value.column
                      : std::string(from, static_cast<std::size_t>(last.text.data() + last.text.size() - from));
    }
    s->items.push_back(std::move(item));
  } while (take(","));
}

// The columns of `*` or `table.*`.
void Translator::star(const Scope& scope, const std::string& table, const std::string& text, Select* s) {
  if (scope.reordered && (table.empty() || !same_name(scope.sources[0].name, table)))
    refuse("with exact types, '*' does not take USING in parentheses: name the columns, or write ON");
  bool first = true;
  for (const Source& source : scope.sources) {
    if (!table.empty() && !same_name(source.name, table)) continue;
    const std::span later(&source + 1, scope.sources.data() + scope.sources.size());
    for (const Field& f : source.fields) {
      if (f.hidden || (table.empty() && source.merged.count(lowered(f.name)) != 0)) continue;
      if (!f.origin.empty()) result_.origins.insert(f.origin);
      // Where a row has no partner on the left, a merged column takes its value from the right.
      const bool either =
          std::ranges::any_of(later, &Source::right) &&
          std::ranges::any_of(later, [&](const Source& x) { return x.merged.contains(lowered(f.name)); });
      Item item{{(either ? "" : quoted(source.name) + ".") + quoted(f.name),
                 either ? f.merged.value_or(f.type) : f.type, Form::column},
                f.name};
      (first ? item.star : item.more) = text;
      first = false;
      s->items.push_back(std::move(item));
    }
  }
}

// The query's result: the names of its first part, types that hold the values of all.
void Translator::name_columns(Query* q) {
  if (q->parts.empty()) return;
  for (std::size_t i = 0; i < q->parts[0].items.size(); i++) {
    std::vector<const Value*> values;
    for (const Select& s : q->parts) {
      if (i < s.items.size()) values.push_back(&s.items[i].value);
    }
    q->columns.push_back({q->parts[0].items[i].name, combined(values), false, {}});
  }
}

std::string Translator::text(const Query& q) {
  return text(q, [&](const Value& v, std::size_t i) {
    return i < q.columns.size() && q.columns[i].type.exact() ? as(v, q.columns[i].type) : plain(v);
  });
}

// Aliases, ORDER BY and set operators must see the values as they are, so an outer query converts them.
std::string Translator::converted(Query q, const Convert& convert) {
  const auto passes_through = [&](const Select& s) {
    const bool alias = std::ranges::any_of(s.items, [](const Item& i) { return i.named && i.value.type.exact(); });
    const bool compared = &s != &q.parts.front() && s.before != ", " && s.before.find("UNION ALL") == std::string::npos;
    return !compared && (s.values || (!alias && q.behind.find("ORDER") == std::string::npos));
  };
  if (std::ranges::all_of(q.parts, passes_through)) return text(q, convert);
  std::string names, items;
  for (std::size_t i = 0; i < q.columns.size(); i++) {
    std::vector<const Value*> values;
    for (const Select& s : q.parts) {
      if (i < s.items.size()) values.push_back(&s.items[i].value);
    }
    const auto is_exact_there = [&](const Value* v) {
      return v->type.kind != Kind::integer && convert(*v, i) != v->sql;
    };
    if (!q.columns[i].type.exact() && all_numbers(values) && std::ranges::any_of(values, is_exact_there))
      q.columns[i].type = {Kind::decimal};  // a DOUBLE would lose digits
    Value column{"c" + std::to_string(i), q.columns[i].type, Value::Form::column};
    names += (i ? ", " : "") + column.sql;
    if (q.parts.size() == 1 && q.parts[0].items[i].value.form == Value::Form::number)
      column = q.parts[0].items[i].value;  // all its digits
    items += (i ? ", " : "") + convert(column, i) + " AS " + quoted(q.columns[i].name);
  }
  return "WITH ndb_rows(" + names + ") AS (" + text(q) + ") SELECT " + items + " FROM ndb_rows";
}

std::string Translator::text(const Query& q, const Convert& convert) {
  std::string out = q.before;
  for (const Select& s : q.parts) {
    out += s.before + (s.values ? "(" : " ");
    std::size_t columns = 0, end = 0;
    for (std::size_t i = 0; i < s.items.size(); i++) {
      const Item& item = s.items[i];
      if (!item.star.empty()) {  // `*` stays, unless a column of it has to be converted
        for (end = i + 1; end < s.items.size() && !s.items[end].more.empty(); end++) {
        }
        bool same = true;
        for (std::size_t k = i; k < end; k++) same = same && convert(s.items[k].value, k) == s.items[k].value.sql;
        if (same) {
          out += (columns++ ? ", " : "") + item.star;
          i = end - 1;
          continue;
        }
      }
      const std::string sql = convert(item.value, i);
      if ((item.named || item.outer) && sql != item.value.sql && kept_aliases_.contains(lowered(item.name)))
        refuse("'" + item.name +
               "' changes its type here: write its expression in subqueries and GROUP BY, and its table before an "
               "outer column");
      out += (columns++ ? ", " : "") + sql;
      if (!s.values && (item.named || item.value.form != Form::column || sql != item.value.sql)) {
        out += " AS " + quoted(item.name);
      }
    }
    out += (s.values ? ")" : "") + s.behind;
  }
  return out + q.behind;
}

}  // namespace ndb::sql
