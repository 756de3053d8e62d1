#include "sql/aggregate_query.h"

#include <cmath>

#include "client/reads/range_of_filter.h"
#include "sql/ddl/column_type.h"
#include "sql/convert.h"
#include "sql/exact.h"
#include "sql/select_parts.h"

namespace ndb::sql {

namespace {

using client::Function;

// Examines one SELECT. Its functions return false if the SELECT has to stay as it is.
class AggregateRewriter {
 public:
  AggregateRewriter(const SelectParts& parts, client::Table table)
      : parts_(parts), source_{std::move(table), parts.alias} {}

  std::optional<AggregateQuery> run(sqlite3* db, std::size_t number) {
    read_groups();
    if (!terms_.empty() && aggregation_.group_by.empty()) return {};  // the nodes would give a group even for no rows
    if (!read_results() || (parts_.groups.empty() && query_.edits.empty() && !query_.regroups)) return {};
    const auto where = where_filter(db, source_, parts_.where.part(1));
    if (!where || aggregation_.check(source_.table.shape()) || rows_are_faster(*where)) return {};
    if (aggregation_.aggregates.empty()) aggregation_.add({});  // a table needs a column
    query_.table = source_.table;
    query_.options = {aggregation_.group_by, aggregation_.aggregates, where->filter,
                      client::range_of_filter(source_.table, where->filter)};
    query_.groups = "ndb\ngroups " + std::to_string(number);
    query_.edits.push_back({parts_.source.text(), quoted(query_.groups) + " AS " + quoted(parts_.alias) + " "});
    if (!parts_.where.empty()) query_.edits.push_back({parts_.where.text(), ""});
    return std::move(query_);
  }

 private:
  const meta::Table& definition() const { return source_.table.definition(); }

  void group_by(std::uint16_t column) {
    if (std::ranges::count(aggregation_.group_by, column) == 0) aggregation_.group_by.push_back(column);
  }

  // The result column that a term names by its number or its alias; otherwise the term.
  Phrase resolved(Phrase term) const {
    for (std::size_t i = 0; term.size() == 1 && i < parts_.columns.size(); i++) {
      const SelectParts::Column& c = parts_.columns[i];
      if (term.is(0, std::to_string(i + 1)) || (term.is_name(0) && same_name(term.name(0), c.alias)))
        return c.expression;
    }
    return term;
  }

  void read_groups() {
    for (Phrase term : parts_.groups) {
      if (!source_.whole_column(term)) term = resolved(term);  // here a column hides an alias
      terms_.push_back(term);
      if (const auto column = source_.whole_column(term))
        grouped_.insert(*column);
      else
        query_.regroups = true;
      for (std::size_t i = 0; i < term.size();) {
        const auto column = source_.take_column(term, &i);
        column ? group_by(*column) : void(i++);
      }
    }
  }

  bool read_results() {
    for (const SelectParts::Column& c : parts_.columns) {
      const std::size_t edits = query_.edits.size();
      if (!read_expression(c.expression)) return false;
      const std::string_view text = c.expression.text();  // SQLite names the column after it
      if (c.alias.empty() && query_.edits.size() > edits)
        query_.edits.push_back({text.substr(text.size()), " AS " + quoted(text) + " "});
    }
    return read_expression(parts_.having) && std::ranges::all_of(parts_.order, [&](Phrase term) {
             return resolved(term).text().data() != term.text().data() || read_expression(term);
           });
  }

  // Outside aggregates, it may read only what is the same for all rows of a group.
  bool read_expression(Phrase e) {
    if (std::ranges::any_of(terms_, [&](Phrase term) { return term.same_tokens(e); })) return true;
    for (std::size_t i = 0; i < e.size();) {
      if (const auto column = source_.take_column(e, &i)) {
        if (!grouped_.contains(*column)) return false;
        continue;
      }
      if (e.is(i + 1, ".")) return false;  // of an outer query, or with a schema
      const bool call = e.is_name(i) && e.is(i + 1, "(");
      const std::size_t end = e.behind(call ? i + 1 : i);
      if (call && !read_call(e.part(i, end))) return false;
      if (e.is(i, "(") && !read_expressions(e.part(i + 1, end - 1).list())) return false;
      i = end;
    }
    return true;
  }

  bool read_expressions(const std::vector<Phrase>& all) {
    return std::ranges::all_of(all, [&](Phrase e) { return read_expression(e); });
  }

  bool read_call(Phrase call) {
    const std::string name = lowered(call.name(0));
    const Phrase inside = call.part(2, call.size() - 1);
    if (name.find("group") != std::string::npos || name == "string_agg") return false;  // they list the rows
    const bool extreme = (name == "min" || name == "max") && inside.list().size() == 1;
    if (!extreme && name != "count" && name != "sum" && name != "total" && name != "avg" && name != "ndb_sum")
      return read_expressions(inside.list());
    const auto column = source_.whole_column(inside.part(inside.is(0, "DISTINCT") ? 1 : 0));
    if (inside.is(0, "DISTINCT")) {
      if (column) group_by(*column);
      query_.regroups = true;
      return column && name == "count";
    }
    const bool of_rows = name == "count" && (inside.empty() || inside.is(0, "*") ||
                                             (inside.size() == 1 && inside[0].kind == Token::Kind::number));
    if (!column && !of_rows) return false;
    std::string text = rewritten(name, column);
    const bool known = !text.empty();
    query_.edits.push_back({call.text(), std::move(text)});
    return known;
  }

  // The same aggregate over the groups; empty: there is none.
  std::string rewritten(const std::string& name, std::optional<std::uint16_t> column) {
    if (name == "count") {
      const std::size_t n = aggregation_.add({column ? Function::count : Function::count_rows, column.value_or(0)});
      return "ifnull(sum(" + quoted(count_column(n)) + "), 0)";
    }
    const Function function = name == "min" ? Function::min : name == "max" ? Function::max : Function::sum;
    const std::size_t n = aggregation_.add({function, *column});
    const std::string value = "(" + quoted(value_column(n)) + ")";
    const ValueType type = type_of(definition().columns[*column]);
    if (function != Function::sum || (name == "ndb_sum" && type.exact())) return name + value;
    if (type.kind != Kind::integer || name == "ndb_sum") return {};
    constexpr double kIntegerMax = 9e18;
    AggregateQuery::IntegerSum sum{n, {}, name == "sum" ? kIntegerMax : kWholeDoubleMax};
    if (source_.table.shape().column(*column).bytes > (name == "sum" ? 4 : 2))
      sum.extremes = {aggregation_.add({Function::min, *column}), aggregation_.add({Function::max, *column})};
    query_.integer_sums.push_back(sum);
    return name == "avg" ? "(total" + value + " / sum(" + quoted(count_column(n)) + "))" : name + value;
  }

  bool leads_index(std::uint16_t column) const {
    return std::ranges::any_of(definition().ordered, [&](const auto& i) { return i.parts[0].column == column; });
  }

  bool is_unique(const std::set<std::uint16_t>& columns) const {
    const auto covers = [&](const std::vector<std::uint16_t>& key) {
      return std::ranges::all_of(key, [&](std::uint16_t column) { return columns.contains(column); });
    };
    return covers(definition().primary_key) ||
           std::ranges::any_of(definition().unique, covers, &meta::UniqueIndex::columns);
  }

  // Whether SQLite would read only a few rows, or no more than there are groups.
  bool rows_are_faster(const WhereFilter& where) const {
    const auto& [groups, aggregates, expressions] = aggregation_;
    if (is_unique(where.equal) || is_unique({groups.begin(), groups.end()})) return true;
    if (std::ranges::any_of(where.listed, [&](std::uint16_t column) { return leads_index(column); })) return true;
    if (groups.empty() && aggregates.size() == 1) {
      const auto [function, column] = aggregates[0];
      if (function == Function::count_rows) return where.filter.empty();
      return (function == Function::min || function == Function::max) && leads_index(column);
    }
    const auto first = terms_.empty() ? std::nullopt : source_.whole_column(terms_[0]);
    return parts_.has_limit && first && leads_index(*first) &&
           (parts_.order.empty() || source_.whole_column(resolved(parts_.order[0])) == first);
  }

  const SelectParts& parts_;
  NamedTable source_;
  std::vector<Phrase> terms_;        // of GROUP BY
  std::set<std::uint16_t> grouped_;  // those that are plain columns
  store::Aggregation aggregation_;
  AggregateQuery query_;
};

// Whether WITH may define a table of this name: it is followed by a list of columns, or by AS and a query.
bool may_be_common_table(Phrase all, const std::string& name) {
  bool with = false;
  for (std::size_t i = 0; i < all.size(); i++) {
    with = with || all.is(i, "WITH");
    const bool defined = all.is(i + 1, "(") || (all.is(i + 1, "AS") && all.is_any(i + 2, {"(", "NOT", "MATERIALIZED"}));
    if (with && defined && same_name(all.name(i), name)) return true;
  }
  return false;
}

bool may_aggregate_rows(Phrase all) {
  for (std::size_t i = 0; i < all.size(); i++) {
    if (all.is(i, "GROUP")) return true;
    if (all.is(i + 1, "(") && all.is_any(i, {"count", "sum", "total", "avg", "min", "max", "ndb_sum"})) return true;
  }
  return false;
}

double real_of(const store::Value& v) {
  return v.kind == store::Value::Kind::uint64 ? static_cast<double>(v.u) : static_cast<double>(v.i);
}

}  // namespace

bool AggregateQuery::sums_are_exact(const client::Aggregates& result) const {
  std::string scratch;
  for (const IntegerSum& s : integer_sums) {
    const double widest = std::ldexp(1.0, 8 * table.shape().column(options.aggregates[s.sum].column).bytes);
    double bound = 0;  // of the subtotals
    for (std::size_t group = 0; group < result.size(); group++) {
      const double least = s.extremes ? real_of(result.extreme(group, s.extremes->first, &scratch)) : -widest;
      const double most = s.extremes ? real_of(result.extreme(group, s.extremes->second, &scratch)) : widest;
      const auto sum = result.sum(group, s.sum).to_int64();
      if (!sum) return false;
      if (!regroups) bound = 0;
      bound += least >= 0 || most <= 0 ? std::fabs(static_cast<double>(*sum))
                                       : std::max(-least, most) * static_cast<double>(result.count(group, s.sum));
      if (bound >= s.limit) return false;
    }
  }
  return true;
}

std::vector<AggregateQuery> aggregate_queries(sqlite3* db, std::string_view statement, const AggregatedTables& tables) {
  const std::vector<Token> kept = tokens(statement);
  const Phrase all(kept);
  std::vector<AggregateQuery> queries;
  if (!may_aggregate_rows(all)) return queries;
  for (std::size_t i = 0; i < all.size(); i++) {
    const auto parts = all.is(i, "SELECT") ? select_parts(all.part(i)) : std::nullopt;
    if (!parts || may_be_common_table(all, parts->table)) continue;
    client::Table table = tables(parts->table);
    if (!table) continue;
    if (auto query = AggregateRewriter(*parts, std::move(table)).run(db, i)) queries.push_back(std::move(*query));
  }
  return queries;
}

std::string with_edits(std::string_view statement, std::vector<AggregateQuery::Edit> edits) {
  std::ranges::sort(edits, {}, [](const AggregateQuery::Edit& e) { return std::pair(e.old.data(), e.old.size()); });
  std::string text;
  const char* copied = statement.data();
  for (const AggregateQuery::Edit& e : edits) {
    text.append(copied, e.old.data()).append(" ").append(e.text);
    copied = e.old.data() + e.old.size();
  }
  return text.append(copied, statement.data() + statement.size());
}

}  // namespace ndb::sql
