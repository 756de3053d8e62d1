// Ordered indexes in queries: which one, at what cost, and between which places.
//
// Costs are in tenths of what reading a row in a scan costs, as everywhere in the module. A row by way of an index
// costs half as much more, and asking the nodes as much as two rows. plan_estimates.h says how many rows a condition
// leaves. SQLite looks at all conditions again, so a place may include too much, but never too little.
#include <algorithm>
#include <cmath>
#include <numeric>

#include "sql/convert.h"
#include "sql/exact.h"
#include "sql/plan_estimates.h"
#include "meta/ties.h"

namespace ndb::sql {

namespace {

constexpr double kScanned = 10, kIndexed = 15, kAsked = 20;

double cost_of_sorting(double rows) { return 3 * rows * std::log2(rows + 2); }

enum class Direction : std::uint8_t { none, forward, backward };

// Whether the index gives the rows as ORDER BY wants them, when its first columns have one value each.
Direction direction(const meta::OrderedIndex& index, std::size_t equal, const sqlite3_index_info& info) {
  std::size_t next = equal;
  Direction way = Direction::none;
  for (int i = 0; i < info.nOrderBy; i++) {
    const auto& term = info.aOrderBy[i];
    const auto same = [&](const meta::OrderedIndex::Part& p) { return term.iColumn == p.column; };
    const auto fixed_end = index.parts.begin() + static_cast<std::ptrdiff_t>(equal);
    if (std::any_of(index.parts.begin(), fixed_end, same)) continue;
    if (next == index.parts.size() || !same(index.parts[next]) || index.parts[next].prefix != 0) return Direction::none;
    const Direction needed =
        (term.desc != 0) == index.parts[next].descending ? Direction::forward : Direction::backward;
    if (way != Direction::none && way != needed) return Direction::none;
    way = needed;
    next++;
  }
  return way == Direction::none ? Direction::forward : way;
}

struct Candidate {
  std::size_t index = 0;
  IndexMatch match;
  Direction way = Direction::none;  // of the order that SQLite wants
  double rows = 0, cost = 0;        // with sorting, if that remains
  int orders = -1;                  // the condition that gets Condition::orders
};

// A column that has to equal one computed value may still have several: both '1' and '01' equal 1. If ORDER BY names
// such a column, the index must give the right order from there on.
void find_way(const meta::OrderedIndex& index, const Usable& usable, const sqlite3_index_info& info, Candidate* c) {
  const std::span terms(info.aOrderBy, static_cast<std::size_t>(info.nOrderBy));
  std::size_t fixed = c->match.equal.size();
  for (std::size_t i = fixed; i-- > 0;) {
    const Condition& x = usable.conditions[static_cast<std::size_t>(c->match.equal[i])];
    if (x.origin == Origin::list) return;  // its passes come one after the other
    if (x.origin == Origin::plain || std::ranges::none_of(terms, [&](const auto& o) { return o.iColumn == x.column; }))
      continue;
    fixed = i;
  }
  if (!terms.empty()) c->way = direction(index, fixed, info);
  if (c->way != Direction::none && fixed < c->match.equal.size()) c->orders = c->match.equal[fixed];
}

Candidate estimate(const VirtualTable& t, std::size_t i, const Estimates& estimates, const Usable& usable,
                   const sqlite3_index_info& info) {
  const meta::OrderedIndex& index = t.table.definition().ordered[i];
  Candidate c{i, match(index, usable.conditions)};
  c.rows = estimates.rows_in(index, c.match);
  meta::OrderedIndex whole = index;
  if (index.ends_with_key())
    std::ranges::copy(key_suffix(index, t.table.definition().primary_key), std::back_inserter(whole.parts));
  find_way(whole, usable, info, &c);
  c.cost = kAsked + kIndexed * c.rows;
  if (info.nOrderBy > 0 && c.way == Direction::none) c.cost += cost_of_sorting(c.rows);
  return c;
}

// "by_age (city=? AND age>?)"
std::string words_for(const VirtualTable& t, const Candidate& c, const Usable& usable) {
  const meta::Table& definition = t.table.definition();
  std::string conditions;
  const auto add = [&](int at) {
    if (at < 0) return;
    const Condition& x = usable.conditions[static_cast<std::size_t>(at)];
    const char* op = x.op == 'z' ? " IS NULL" : x.op == '=' ? "=?" : x.op == '<' || x.op == 'l' ? "<?" : ">?";
    conditions += (conditions.empty() ? " (" : " AND ") + definition.columns[x.column].name + op;
  };
  for (const int at : c.match.equal) add(at);
  add(c.match.low);
  add(c.match.high);
  return definition.ordered[c.index].name + conditions + (conditions.empty() ? " [" : ") [");
}

}  // namespace

IndexMatch match(const meta::OrderedIndex& index, const std::vector<Condition>& all) {
  IndexMatch m;
  const auto find = [&](std::uint16_t column, std::string_view operators) {
    for (std::size_t i = 0; i < all.size(); i++) {
      if (all[i].column == column && operators.find(all[i].op) != std::string_view::npos) return static_cast<int>(i);
    }
    return -1;
  };
  for (const meta::OrderedIndex::Part& p : index.parts) {
    const int equal = find(p.column, "=z");
    if (equal < 0) {
      m.low = find(p.column, ">g");
      m.high = find(p.column, "<l");
      break;
    }
    m.equal.push_back(equal);
  }
  return m;
}

bool plan_range(const VirtualTable& t, Usable usable, const Estimates& estimates, sqlite3_index_info* info) {
  const meta::Table& definition = t.table.definition();
  if (t.table.orders().empty() || (info->nOrderBy == 0 && usable.conditions.empty())) return false;
  const client::TableSummary& known = estimates.table();
  Candidate best;
  best.cost = kScanned * known.rows + kAsked + (info->nOrderBy > 0 ? cost_of_sorting(known.rows) : 0);
  bool any = false;
  for (std::size_t i = 0; i < definition.ordered.size(); i++) {
    if (!definition.ordered[i].ready) continue;
    Candidate c = estimate(t, i, estimates, usable, *info);
    const bool helps = !c.match.equal.empty() || c.match.low >= 0 || c.match.high >= 0 || c.way != Direction::none;
    if (!helps || c.cost >= best.cost) continue;
    best = std::move(c);
    any = true;
  }
  if (!any) return false;
  for (const int at : best.match.equal) {
    if (usable.take_numbers(t, info, static_cast<std::size_t>(at))) best.way = Direction::none;  // pass after pass
  }
  const bool sorted = best.way != Direction::none;
  info->orderByConsumed = sorted ? 1 : 0;
  info->estimatedRows = static_cast<sqlite3_int64>(best.rows * estimates.share_beside(best.match)) + 1;
  info->estimatedCost = kAsked + kIndexed * best.rows;
  info->idxNum =
      kRange + 4 * static_cast<int>(best.index) + (sorted ? 2 : 0) + (best.way == Direction::backward ? 1 : 0);
  const std::string words = words_for(t, best, usable);
  if (sorted && best.orders >= 0) usable.conditions[static_cast<std::size_t>(best.orders)].orders = true;
  if (sorted) usable.forget([](const Condition& c) { return c.origin == Origin::list; });
  usable.pass_to_filter(info);
  info->idxStr = sqlite3_mprintf("%s%s%s]", words.c_str(), usable.text().c_str(), columns_text(t, *info).c_str());
  info->needToFreeIdxStr = 1;
  return true;
}

// ---- with values

namespace {

// A bound that leaves out no row for which SQLite finds the condition true. False: there is none.
bool bound(const meta::Column& c, const Condition& x, std::string* scratch, client::IndexBound* b) {
  if (x.ignored) return false;
  b->included = x.op != '<' && x.op != '>';
  const int kind = sqlite3_value_type(x.value);
  if (is_binary(c.type)) {
    if (kind != SQLITE_BLOB) return false;
    b->value = store::Value::of_bytes({static_cast<const char*>(sqlite3_value_blob(x.value)),
                                       static_cast<std::size_t>(sqlite3_value_bytes(x.value))});
    b->included = b->included || c.type == meta::Type::binary;  // the column's zeros may be missing in the constant
    return true;
  }
  if (type_of(c).exact()) {
    const bool rounded = !filter_constant(c, x.value, &b->value, scratch);
    b->included = b->included || rounded;
    return !rounded || from_sqlite(c, x.value, &b->value, scratch) == Error::ok;
  }
  if (!filter_constant(c, x.value, &b->value, scratch)) return false;
  if (c.type == meta::Type::float32 || c.type == meta::Type::float64) {
    b->included = true;  // the constant may be rounded
    return true;
  }
  if (b->value.kind != store::Value::Kind::float64) return true;
  const double d = b->value.d, whole = x.op == '<' || x.op == 'l' ? std::ceil(d) : std::floor(d);
  if (std::fabs(whole) > kWholeDoubleMax) return false;
  b->value = store::Value::of_int(static_cast<std::int64_t>(whole));
  b->included = b->included && whole == d;
  return x.op != '=' || whole == d;
}

}  // namespace

bool lookup_of(const VirtualTable& t, int plan, const std::vector<Condition>& all, Lookup* lookup) {
  const meta::Table& definition = t.table.definition();
  if (plan >= kRange) {
    lookup->way = client::Access::ordered;
    lookup->index = static_cast<std::size_t>(plan - kRange) / 4;
    lookup->conditions = match(definition.ordered[lookup->index], all).equal;
  } else if ((plan == kPoint || plan >= kUnique) && names_one_row(t.table, all)) {
    lookup->way = plan == kPoint ? client::Access::primary : client::Access::unique;
    lookup->index = plan == kPoint ? 0 : static_cast<std::size_t>(plan - kUnique);
    lookup->conditions.resize(all.size());
    std::iota(lookup->conditions.begin(), lookup->conditions.end(), 0);
  } else {
    return false;
  }
  const std::size_t parts = lookup->conditions.size();
  lookup->columns.resize(parts);
  lookup->values.resize(parts);
  lookup->bytes.resize(parts);
  for (std::size_t i = 0; i < parts; i++) {
    const Condition& x = all[static_cast<std::size_t>(lookup->conditions[i])];
    const meta::Column& column = definition.columns[lookup->columns[i] = x.column];
    client::IndexBound b;
    std::string scratch;
    const bool usable = plan < kRange ? from_sqlite(column, x.value, &b.value, &scratch) == Error::ok
                                      : x.op == 'z' || bound(column, x, &scratch, &b);
    if (!usable) return false;
    lookup->values[i] = b.value;
    if (b.value.kind == store::Value::Kind::bytes) lookup->values[i].bytes = lookup->bytes[i].assign(b.value.bytes);
  }
  return parts > 0;
}

Range range_of(const VirtualTable& t, int plan, const std::vector<Condition>& all) {
  const auto number = static_cast<std::size_t>(plan - kRange);
  const meta::Table& definition = t.table.definition();
  const meta::OrderedIndex& index = definition.ordered[number / 4];
  const store::SortOrder& order = *t.table.orders()[number / 4];
  const IndexMatch m = match(index, all);
  client::ScanOptions o;
  client::RangeOptions r;
  std::vector<bool> answered(all.size());
  std::vector<store::Value> equal;
  std::deque<std::string> scratch;
  std::string key;  // only to see whether the values fit
  for (const int at : m.equal) {
    const Condition& x = all[static_cast<std::size_t>(at)];
    client::IndexBound b;
    const bool usable = x.op == 'z' || bound(definition.columns[x.column], x, &scratch.emplace_back(), &b);
    if (!usable || order.append(equal.size(), b.value, &key) != Error::ok) break;
    equal.push_back(b.value);
    answered[static_cast<std::size_t>(at)] = x.op == 'z';
  }
  const auto end = [&](int at) -> std::optional<client::IndexBound> {
    if (at < 0 || equal.size() < m.equal.size()) return {};
    const Condition& x = all[static_cast<std::size_t>(at)];
    client::IndexBound b;
    if (!bound(definition.columns[x.column], x, &scratch.emplace_back(), &b)) return {};
    if (order.append(equal.size(), b.value, &key) != Error::ok) return {};
    return b;
  };
  client::set_range(order, equal, end(m.low), end(m.high), &r);
  r.descending = (number & 1) != 0;
  std::vector<Condition> others;  // the nodes test them
  for (std::size_t i = 0; i < all.size(); i++) {
    if (all[i].op == 'n' && !all[i].ignored)
      r.wanted = static_cast<std::uint32_t>(std::clamp(sqlite3_value_int(all[i].value), 0, 1 << 20));
    if (!answered[i]) others.push_back(all[i]);
  }
  o.filter = filter_of(t.table, others);
  o.range = std::move(r);
  const auto orders = std::ranges::find_if(m.equal, [&](int at) { return all[static_cast<std::size_t>(at)].orders; });
  const auto fixed = static_cast<std::size_t>(orders - m.equal.begin());
  return {std::move(o), equal.size() < fixed ? fixed : 0};
}

}  // namespace ndb::sql
