// FROM: tables, views, joins and their conditions.
#include <algorithm>

#include "base/text.h"
#include "sql/ddl/definition.h"
#include "sql/translator.h"

namespace ndb::sql {

namespace {
constexpr std::string_view kJoins[] = {"NATURAL", "LEFT", "RIGHT", "FULL", "OUTER", "INNER", "CROSS", "JOIN"};

// SQLite calls the second `id` of a subquery `id:1`.
std::vector<Field> with_unique_names(std::vector<Field> fields) {
  std::set<std::string> taken;
  for (Field& f : fields) {
    const std::size_t colon = f.name.find_last_not_of("0123456789");
    const std::string stem = colon != std::string::npos && f.name[colon] == ':' ? f.name.substr(0, colon) : f.name;
    for (int n = 1; !taken.insert(lowered(f.name)).second; n++) f.name = fmt::format("{}:{}", stem, n);
  }
  return fields;
}
}  // namespace

void Translator::from(Scope* scope, std::string* out) {
  bool natural = false, right = false, more = true;
  while (more && !at_end()) {
    const std::size_t before = scope->sources.size();
    source(scope, out);
    if (before > 0 && scope->sources.size() > before + 1) {  // a join in parentheses
      if (natural || at("USING")) refuse("with exact types, a join in parentheses needs ON instead of USING");
      for (std::size_t i = before; i < scope->sources.size(); i++)
        scope->reordered |= !scope->sources[i].merged.empty();
    }
    if (right && !scope->sources.empty()) scope->sources.back().right = true;
    if (natural || at("USING")) merge(scope, natural, out);
    if (take("ON", out)) {
      const std::size_t begin = at_;
      skip_condition();
      scope->joins.push_back({begin, at_, out->size()});
    }
    natural = at("NATURAL");
    more = take(",", out);
    right = false;
    for (const std::string_view w : kJoins) {
      if (!take(w, out)) continue;
      more = true;
      right = right || w == "RIGHT" || w == "FULL";
    }
  }
}

void Translator::skip_condition() {
  const auto here = [&](std::string_view word) { return at(word); };
  for (int depth = 0; !at_end(); at_++) {
    const bool word_ends = std::ranges::any_of(kJoins, here) || (std::ranges::any_of(kClauses, here) && !at("FROM"));
    const bool qualified = tokens_[at_ - 1].text == "." || at(".", 1);
    if (depth == 0 && (at(",") || at(")") || at(";") || (word_ends && !qualified))) return;
    depth += at("(") - at(")");
  }
}

void Translator::insert_conditions(Scope scope, std::string* from, const std::vector<Item>* list) {
  const std::size_t behind = at_;
  scope.spelled = list;
  for (auto on = scope.joins.rbegin(); on != scope.joins.rend() && !failure_; ++on) {
    at_ = on->begin;
    from->insert(on->place, " " + truth(expression(scope)));
    if (at_ != on->end) refuse("this condition of a join is not supported with columns of exact types");
  }
  if (!failure_) at_ = behind;
}

void Translator::source(Scope* scope, std::string* out) {
  if (take("(", out)) {
    if (!at("SELECT") && !at("WITH") && !at("VALUES")) {
      from(scope, out);
      expect(")");
      *out += ")";
      return;
    }
    Query q = query(scope->outer);
    expect(")");
    std::string table = alias();
    if (table.empty()) table = fmt::format("ndb {}", at_);  // so that its columns can be named
    *out += text(q) + ") AS " + quoted(table);
    scope->sources.push_back({table, with_unique_names(std::move(q.columns)), {}});
    return;
  }
  std::string named;
  Source table = table_named(&named);
  *out += table.view.empty() ? named : " " + view(&table);
  if (take("(", out)) {  // a function that gives a table
    while (!at_end() && !take(")", out)) {
      *out += " " + plain(expression(*scope));
      take(",", out);
    }
  }
  if (const std::string other = alias(); !other.empty()) {
    table.name = other;
    *out += " AS " + quoted(other);
  } else if (!table.view.empty()) {
    *out += " AS " + quoted(table.name);
  }
  indexed(out);
  table.fields = with_unique_names(std::move(table.fields));
  scope->sources.push_back(std::move(table));
}

Translator::Source Translator::table_named(std::string* out) {
  Source s;
  std::string schema;
  s.name = name();
  if (take(".")) {
    schema = s.name;
    s.name = name();
  }
  bool common = false;
  for (const auto& [n, columns] : common_) {
    if (!schema.empty() || !same_name(n, s.name)) continue;
    s.fields = columns;
    common = true;
  }
  if (!common) {
    if (schema.empty()) looked_up_.push_back(s.name);
    TableColumns t = tables_(schema, s.name);
    s.fields = std::move(t.fields);
    s.view = std::move(t.view);
    if (in_view_) schema = t.schema;  // the statement around the view may have a WITH of this name
  }
  *out += " " + (schema.empty() ? "" : quoted(schema) + ".") + quoted(s.name);
  return s;
}

// A view is read as the query that it stands for, because only that has types.
std::string Translator::view(Source* s) {
  Translator inner(s->view, tables_);
  inner.in_view_ = true;
  while (!inner.at_end() && !inner.take("VIEW")) inner.at_++;
  inner.name();
  std::string names;
  inner.take("(", &names);
  while (!inner.at_end() && !inner.take("AS")) inner.copy(&names);
  Query q = inner.query(nullptr);
  const std::string text = inner.text(q);
  result_.origins.merge(inner.result_.origins);
  exact_window_ |= inner.exact_window_;
  inherited_range_ |= inner.inherited_range_;
  if (inner.failure_) refuse(inner.failure_.text);
  if (names.empty()) {
    s->fields = std::move(q.columns);
    return "(" + text + ")";
  }
  for (std::size_t i = 0; i < s->fields.size() && i < q.columns.size(); i++) s->fields[i].type = q.columns[i].type;
  return "(WITH " + quoted(s->name) + names + " AS (" + text + ") SELECT * FROM " + quoted(s->name) + ")";
}

// INDEXED BY name, NOT INDEXED
void Translator::indexed(std::string* out) {
  const int words = at("INDEXED") ? 3 : at("NOT") && at("INDEXED", 1) ? 2 : 0;
  for (int i = 0; i < words; i++) copy(out);
}

// USING and NATURAL compare columns of the same name.
void Translator::merge(Scope* scope, bool natural, std::string* out) {
  Source& right = scope->sources.back();
  std::set<std::string> names;
  if (take("USING", out)) {
    expect("(");
    *out += "(";
    while (!at_end() && !take(")", out)) {
      const std::string column = name();
      names.insert(lowered(column));
      *out += quoted(column);
      take(",", out);
    }
  }
  for (const Field& f : right.fields) {
    if (f.hidden || (!natural && names.count(lowered(f.name)) == 0)) continue;
    Field* other = nullptr;
    for (auto s = scope->sources.begin(); other == nullptr && &*s != &right; ++s) {
      for (Field& g : s->fields) {
        if (same_name(f.name, g.name) && !g.hidden) other = &g;
      }
    }
    if (other == nullptr) continue;
    right.merged.insert(lowered(f.name));
    for (const Field* x : {&f, static_cast<const Field*>(other)}) {
      if (!x->origin.empty()) result_.origins.insert(x->origin);
    }
    const Value a{{}, f.type}, b{{}, other->type}, so_far{{}, other->merged.value_or(other->type)};
    const bool clash = !f.type.exact() || !other->type.exact() || (right.right && f.type.kind != other->type.kind);
    if (compared({&a, &b}).exact() && clash) {
      refuse("column '" + f.name + "' has a different type in each table: write ON instead of USING");
    }
    if (right.right && !a.type.exact()) other->merged = combined({&so_far, &a});
  }
}

}  // namespace ndb::sql
