#include "sql/plan.h"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <utility>

#include "base/text.h"
#include "sql/convert.h"
#include "sql/exact.h"
#include "sql/plan_estimates.h"
#include "store/collator.h"
#include "store/filter.h"

namespace ndb::sql {

namespace {

// A comparison that the store can make. != and IS NOT NULL stay with SQLite, which offers them to the left table of a
// LEFT JOIN even from the ON clause, where they must not remove rows.
char filter_operator(unsigned char op) {
  switch (op) {
    case SQLITE_INDEX_CONSTRAINT_EQ:
      return '=';
    case SQLITE_INDEX_CONSTRAINT_LT:
      return '<';
    case SQLITE_INDEX_CONSTRAINT_LE:
      return 'l';
    case SQLITE_INDEX_CONSTRAINT_GT:
      return '>';
    case SQLITE_INDEX_CONSTRAINT_GE:
      return 'g';
    case SQLITE_INDEX_CONSTRAINT_ISNULL:
      return 'z';
    case SQLITE_INDEX_CONSTRAINT_LIMIT:
      return 'n';
    default:
      return 0;
  }
}

// The store compares as the column does. SQLite may use the other operand's collation, or BINARY for GLOB.
bool own_collation(const VirtualTable& t, sqlite3_index_info* info, int constraint) {
  const char* own = collation_in_sqlite(t, static_cast<std::size_t>(info->aConstraint[constraint].iColumn));
  const char* collation = sqlite3_vtab_collation(info, constraint);
  return collation == nullptr || std::strcmp(collation, own) == 0;
}

Origin origin_of(const VirtualTable& t, sqlite3_index_info* info, int constraint) {
  const auto& column = t.table.definition().columns[static_cast<std::size_t>(info->aConstraint[constraint].iColumn)];
  if (!is_text(column) && !(t.state->embedded && is_text_in_extension(column))) return Origin::plain;
  if (sqlite3_vtab_in(info, constraint, -1) != 0) return Origin::list;
  sqlite3_value* literal = nullptr;
  return sqlite3_vtab_rhs_value(info, constraint, &literal) == SQLITE_OK ? Origin::plain : Origin::computed;
}

// If SQLite passes the values of an IN one by one, it tests the rows with the column's affinity and collation instead
// of those of the IN. It can pass them at once only for its first constraints, and never for a row value.
bool may_use(const VirtualTable& t, const Condition& c, int constraint) {
  constexpr int kListsKnown = 32;
  if (c.origin == Origin::list) return !is_long(t.table.definition().columns[c.column].type);
  if (c.origin == Origin::plain || c.op != '=') return true;
  t.state->may_split_row_value = true;
  return constraint < kListsKnown && !t.state->avoids_row_values;
}

// The conditions that compare the columns of a key for equality, in key order. Nothing: one is missing.
std::optional<Usable> on_key(const std::vector<std::uint16_t>& key, const Usable& usable) {
  Usable chosen;
  for (const std::uint16_t column : key) {
    const auto found =
        std::ranges::find_if(usable.conditions, [&](const Condition& c) { return c.op == '=' && c.column == column; });
    if (found == usable.conditions.end()) return {};
    chosen.conditions.push_back(*found);
    chosen.numbers.push_back(usable.numbers[static_cast<std::size_t>(found - usable.conditions.begin())]);
  }
  return chosen;
}

// Where one character may stand for two, equal texts can have different prefixes.
bool finds_equal_values(const client::Table& t, const meta::UniqueIndex& index) {
  for (std::size_t i = 0; i < index.prefixes.size(); i++) {
    const store::Collator* collator = t.shape().column(index.columns[i]).collator;
    if (index.prefixes[i] != 0 && collator != nullptr && !collator->one_weight_each()) return false;
  }
  return true;
}

// One row by its primary key, or by a unique index.
bool plan_one_row(const VirtualTable& t, const Usable& usable, sqlite3_index_info* info) {
  const meta::Table& definition = t.table.definition();
  info->idxNum = kPoint;
  info->estimatedCost = 10;
  std::optional<Usable> key = on_key(definition.primary_key, usable);
  for (std::size_t i = 0; i < definition.unique.size() && !key; i++) {
    if (!finds_equal_values(t.table, definition.unique[i])) continue;
    key = on_key(definition.unique[i].columns, usable);
    info->estimatedCost = 20;
    info->idxNum = kUnique + static_cast<int>(i);
  }
  if (!key) return false;
  for (std::size_t i = 0; i < key->conditions.size(); i++) key->take_numbers(t, info, i);
  key->pass_to_filter(info);
  // Not SQLITE_INDEX_SCAN_UNIQUE: a cursor may have to scan instead, and an UPDATE would then try its first row only.
  info->estimatedRows = 1;
  info->idxStr = sqlite3_mprintf("%s%s", key->text().c_str(), columns_text(t, *info).c_str());
  info->needToFreeIdxStr = 1;
  return true;
}

}  // namespace

const char* collation_in_sqlite(const VirtualTable& t, std::size_t column) {
  const meta::Column& c = t.table.definition().columns[column];
  if (c.collation != meta::Collation::none) return name_of(c.collation);
  return t.state->embedded && is_text_in_extension(c) ? kExactCollation : "BINARY";
}

int declared_place(const VirtualTable& t, int column) {
  return static_cast<int>(std::ranges::find(t.declared, column) - t.declared.begin());
}

static int choose_plan(const VirtualTable& t, sqlite3_index_info* info) {
  if (!t.state->own_statement) {  // this statement may get the address of an old one
    t.state->comparisons.clear();
    t.state->wide_numbers.clear();
  }
  Usable usable = usable_conditions(t, info);
  if (plan_one_row(t, usable, info)) return SQLITE_OK;
  const Estimates estimates(t, info, usable);
  if (plan_range(t, usable, estimates, info)) return SQLITE_OK;
  constexpr double kRowsAssumed = 100;  // at least: the table may have grown since it was counted
  const double rows = std::max(estimates.table().rows, kRowsAssumed);
  info->idxNum = info->colUsed == 0 && info->nConstraint == 0 ? kCount : kScan;
  info->estimatedRows = static_cast<sqlite3_int64>(rows * estimates.share_beside({})) + 1;
  info->estimatedCost = info->idxNum == kCount ? 1000 : 10 * rows + 10;
  usable.forget([](const Condition& c) { return c.op == 'n'; });  // only ranges use a limit
  usable.pass_to_filter(info);
  info->idxStr = sqlite3_mprintf("%s%s", usable.text().c_str(), columns_text(t, *info).c_str());
  info->needToFreeIdxStr = 1;
  return SQLITE_OK;
}

// The last bit stands for all further columns.
static std::uint64_t stored_bits(const VirtualTable& t, std::uint64_t used) {
  if (used == kAllColumns) return used;
  const auto bit = [](std::size_t column) { return std::uint64_t{1} << std::min<std::size_t>(column, 63); };
  std::uint64_t bits = 0;
  for (std::size_t i = 0; i < t.declared.size(); i++) {
    if ((used & bit(i)) != 0) bits |= bit(t.declared[i]);
  }
  return bits;
}

// Plans use the table's numbers of columns. SQLite's functions take no copy of `info`, and SQLite uses it again.
int best_index(sqlite3_vtab* v, sqlite3_index_info* info) {
  const VirtualTable& t = table_of(v);
  const auto renumber = [&](const auto& place) {
    for (auto& c : std::span(info->aConstraint, static_cast<std::size_t>(info->nConstraint))) {
      if (c.iColumn < 0 || c.op == SQLITE_INDEX_CONSTRAINT_LIMIT || c.op == SQLITE_INDEX_CONSTRAINT_OFFSET) continue;
      c.iColumn = place(c.iColumn);
    }
    for (auto& term : std::span(info->aOrderBy, static_cast<std::size_t>(info->nOrderBy))) {
      if (term.iColumn >= 0) term.iColumn = place(term.iColumn);
    }
  };
  renumber([&](int column) { return t.declared[static_cast<std::size_t>(column)]; });
  const std::uint64_t used = std::exchange(info->colUsed, stored_bits(t, info->colUsed));
  const int status = choose_plan(t, info);
  info->colUsed = used;
  renumber([&](int column) { return declared_place(t, column); });
  return status;
}

// SQLite sets all bits for the table that an UPDATE changes, also those of columns that it does not have.
std::string columns_text(const VirtualTable& t, const sqlite3_index_info& info) {
  const std::size_t columns = t.table.definition().columns.size();
  if (info.colUsed == kAllColumns) return columns < 64 ? "!" : "";
  const std::uint64_t all = columns < 64 ? (std::uint64_t{1} << columns) - 1 : kAllColumns;
  return (info.colUsed & all) == all ? "" : fmt::format("#{:x}", info.colUsed);
}

// Null: the text does not have this sign.
static const char* sign_in_plan(const char* plan, char sign) {
  if (plan == nullptr) return nullptr;
  const char* const behind_words = std::strrchr(plan, '[');
  return std::strchr(behind_words != nullptr ? behind_words : plan, sign);
}

std::uint64_t used_columns(const char* plan) {
  const char* const bits = sign_in_plan(plan, '#');
  return bits == nullptr ? kAllColumns : std::strtoull(bits + 1, nullptr, 16);
}

bool finds_rows_to_update(const char* plan) { return sign_in_plan(plan, '!') != nullptr; }

std::vector<std::uint16_t> columns_in(const client::Table& table, std::uint64_t used) {
  if (used == kAllColumns) return {};
  std::vector<std::uint16_t> columns = table.definition().primary_key;
  for (std::size_t c = 0; c < table.definition().columns.size(); c++) {
    if ((used >> std::min<std::size_t>(c, 63) & 1) != 0) columns.push_back(static_cast<std::uint16_t>(c));
  }
  return columns;
}

bool Usable::take_numbers(const VirtualTable& t, sqlite3_index_info* info, std::size_t at) {
  Condition& c = conditions[at];
  const meta::Column& column = t.table.definition().columns[c.column];
  const bool has_one_form = type_of(column).exact() ? !t.state->embedded : is_integer(column.type);
  if (c.origin != Origin::plain || !has_one_form || sqlite3_vtab_in(info, numbers[at], -1) == 0) return false;
  c.origin = Origin::numbers;
  return true;
}

void Usable::forget(const std::function<bool(const Condition&)>& which) {
  for (std::size_t i = conditions.size(); i-- > 0;) {
    if (!which(conditions[i])) continue;
    conditions.erase(conditions.begin() + static_cast<std::ptrdiff_t>(i));
    numbers.erase(numbers.begin() + static_cast<std::ptrdiff_t>(i));
  }
}

// None is omitted: SQLite looks at the rows again.
void Usable::pass_to_filter(sqlite3_index_info* info) const {
  for (std::size_t i = 0; i < numbers.size(); i++) {
    info->aConstraintUsage[numbers[i]].argvIndex = static_cast<int>(i) + 1;
    if (is_list(conditions[i])) sqlite3_vtab_in(info, numbers[i], 1);
  }
}

std::string Usable::text() const {
  std::string plan;
  for (const Condition& c : conditions) {
    plan += c.op + std::to_string(c.column);
    if (c.origin != Origin::plain) plan += static_cast<char>(c.origin);
    plan += c.orders ? "^ " : " ";
  }
  return plan;
}

Usable usable_conditions(const VirtualTable& t, sqlite3_index_info* info) {
  Usable u;
  for (int i = 0; i < info->nConstraint; i++) {
    const auto& c = info->aConstraint[i];
    const char op = filter_operator(c.op);
    if (c.usable == 0 || op == 0 || c.iColumn < 0 || (op != 'n' && op != 'z' && !own_collation(t, info, i))) continue;
    Condition x{op, static_cast<std::uint16_t>(op == 'n' ? 0 : c.iColumn), nullptr};
    if (needs_value(x)) x.origin = origin_of(t, info, i);
    if (!may_use(t, x, i)) continue;
    u.conditions.push_back(x);
    u.numbers.push_back(i);
  }
  // Beside a single value for the column, a list is of no use. SQLite may also have replaced the column with that
  // value, and its program then does not show how it compares the list.
  u.forget([&](const Condition& list) {
    return list.origin == Origin::list && std::ranges::any_of(u.conditions, [&](const Condition& c) {
             return c.op == '=' && c.column == list.column && c.origin != Origin::list;
           });
  });
  return u;
}

std::vector<Condition> conditions(const char* plan, int values, sqlite3_value** value) {
  std::vector<Condition> all;
  const char* const behind_words = plan == nullptr ? nullptr : std::strrchr(plan, '[');
  if (behind_words != nullptr) plan = behind_words + 1;
  for (int i = 0; i < values && plan != nullptr; i++) {
    const char op = *plan++;
    char* end = nullptr;
    all.push_back({op, static_cast<std::uint16_t>(std::strtoul(plan, &end, 10)), value[i]});
    if (*end != ' ' && *end != '^') all.back().origin = static_cast<Origin>(*end++);
    all.back().orders = *end == '^';
    plan = end + (all.back().orders ? 2 : 1);
  }
  return all;
}

bool names_one_row(const client::Table& table, const std::vector<Condition>& key) {
  return std::ranges::none_of(key, [&](const Condition& c) {
    if (c.ignored) return true;
    const int kind = sqlite3_value_type(c.value);
    const meta::Column& column = table.definition().columns[c.column];
    if (column.characters != 0 && kind == SQLITE_TEXT)
      return std::cmp_greater(sqlite3_value_bytes(c.value), column.length);
    if (is_text(column)) return kind == SQLITE_INTEGER || kind == SQLITE_FLOAT;
    const bool doubtful = kind == SQLITE_FLOAT
                              ? std::fabs(sqlite3_value_double(c.value)) > kWholeDoubleMax
                              : kind == SQLITE_TEXT && (type_of(column).exact() || column.type == meta::Type::bigint);
    store::Value unused;
    std::string scratch;
    return doubtful && from_sqlite(column, c.value, &unused, &scratch) != Error::ok;
  });
}

std::string filter_of(const client::Table& table, const std::vector<Condition>& all) {
  store::FilterWriter w;
  int tests = 0;
  for (const Condition& c : all) {
    if (c.op == 'n' || c.ignored) continue;
    if (!needs_value(c)) {
      w.is_null(c.column);
      if (++tests > 1) w.op_and();
      continue;
    }
    store::Value constant;
    std::string scratch;
    if (!filter_constant(table.definition().columns[c.column], c.value, &constant, &scratch)) continue;
    const store::Compare compare = c.op == '='   ? store::Compare::eq
                                   : c.op == '<' ? store::Compare::lt
                                   : c.op == 'l' ? store::Compare::le
                                   : c.op == '>' ? store::Compare::gt
                                                 : store::Compare::ge;
    w.compare(c.column, compare, constant);
    if (is_long(table.definition().columns[c.column].type)) w.like_prefix(c.column, store::kReferenceMark).op_or();
    if (++tests > 1) w.op_and();
  }
  // SQLite has to judge a constant beyond the column's range.
  if (!store::Filter::parse(w.view(), table.shape())) return {};
  return std::string(w.view());
}

std::vector<std::uint16_t> equal_columns(const client::Table& table, const std::vector<Condition>& all,
                                         std::string* stored) {
  std::vector<std::uint16_t> columns;
  for (const Condition& c : all) {
    const meta::Column& column = table.definition().columns[c.column];
    store::Value constant;
    std::string scratch;
    if (c.op != '=' || c.ignored || (is_long(column.type) && table.definition().side != 0)) continue;
    // As for a key: SQLite compares again, so a value that was rounded only finds a row too many.
    const bool like_a_key = type_of(column).exact() || is_binary(column.type);
    if (like_a_key ? from_sqlite(column, c.value, &constant, &scratch) != Error::ok
                   : !filter_constant(column, c.value, &constant, &scratch))
      continue;
    if (append_stored(column, constant, stored)) columns.push_back(c.column);
  }
  return columns;
}

}  // namespace ndb::sql
