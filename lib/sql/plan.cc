#include "sql/plan.h"

#include <algorithm>
#include <cmath>
#include <cstring>

#include "base/text.h"
#include "sql/convert.h"
#include "sql/exact.h"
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
  const auto& column = t.table.definition().columns[static_cast<std::size_t>(info->aConstraint[constraint].iColumn)];
  const char* own = t.state->embedded && is_text_in_extension(column) ? kExactCollation : "BINARY";
  const char* collation = sqlite3_vtab_collation(info, constraint);
  return collation == nullptr || std::strcmp(collation, own) == 0;
}

bool holds_text(const meta::Column& c) { return c.type == meta::Type::character || c.type == meta::Type::varchar; }

// All columns of a key are compared for equality: they become the arguments, in key order.
bool plan_key(const VirtualTable& t, const std::vector<std::uint16_t>& key, sqlite3_index_info* info) {
  std::vector<int> constraint(key.size(), -1);
  for (int i = 0; i < info->nConstraint; i++) {
    const auto& c = info->aConstraint[i];
    if (c.usable == 0 || c.op != SQLITE_INDEX_CONSTRAINT_EQ) continue;
    for (std::size_t k = 0; k < key.size(); k++) {
      if (c.iColumn == key[k] && constraint[k] < 0 && own_collation(t, info, i)) constraint[k] = i;
    }
  }
  for (int i : constraint) {
    if (i < 0) return false;
  }
  for (std::size_t k = 0; k < key.size(); k++) {
    info->aConstraintUsage[constraint[k]].argvIndex = static_cast<int>(k) + 1;
  }
  // Not SQLITE_INDEX_SCAN_UNIQUE: a cursor may have to scan instead, and an UPDATE would then try its first row only.
  info->estimatedRows = 1;
  return true;
}

std::string equal_plan(const std::vector<std::uint16_t>& columns) {
  std::string plan;
  for (const std::uint16_t c : columns) plan += fmt::format("={} ", c);
  return plan;
}

// One row by its primary key, or by a unique index.
bool plan_one_row(const VirtualTable& t, sqlite3_index_info* info) {
  const meta::Table& definition = t.table.definition();
  info->idxNum = kPoint;
  info->estimatedCost = 10;
  std::string plan;
  if (plan_key(t, definition.primary_key, info)) plan = equal_plan(definition.primary_key);
  for (std::size_t i = 0; i < definition.unique.size() && plan.empty(); i++) {
    if (!plan_key(t, definition.unique[i].columns, info)) continue;
    info->estimatedCost = 20;
    info->idxNum = kUnique + static_cast<int>(i);
    plan = equal_plan(definition.unique[i].columns);
  }
  if (plan.empty()) return false;
  info->idxStr = sqlite3_mprintf("%s", plan.c_str());
  info->needToFreeIdxStr = 1;
  return true;
}

}  // namespace

int best_index(sqlite3_vtab* v, sqlite3_index_info* info) {
  const VirtualTable& t = table_of(v);
  if (plan_one_row(t, info)) return SQLITE_OK;
  Usable usable = usable_conditions(t, info);
  if (plan_range(t, usable, info)) return SQLITE_OK;
  usable.forget_limit();
  int arguments = 0;
  for (const int i : usable.numbers) info->aConstraintUsage[i].argvIndex = ++arguments;  // SQLite looks at rows again
  info->idxNum = kScan;
  if (info->colUsed == 0 && info->nConstraint == 0) info->idxNum = kCount;
  if (!t.table.orders().empty()) {
    const double rows = summary(*t.state, t.table).rows;
    info->estimatedRows = static_cast<sqlite3_int64>(arguments > 0 ? rows / 10 : rows) + 1;
    info->estimatedCost = info->idxNum == kCount ? 1000 : 10 * rows + 10;
  } else {
    info->estimatedRows = arguments > 0 ? 100000 : 1000000;
    info->estimatedCost = info->idxNum == kCount ? 1000 : 10.0 * static_cast<double>(info->estimatedRows);
  }
  if (arguments > 0) {
    info->idxStr = sqlite3_mprintf("%s", usable.text().c_str());
    info->needToFreeIdxStr = 1;
  }
  return SQLITE_OK;
}

void Usable::forget_limit() {
  for (std::size_t i = conditions.size(); i-- > 0;) {
    if (conditions[i].op != 'n') continue;
    conditions.erase(conditions.begin() + static_cast<std::ptrdiff_t>(i));
    numbers.erase(numbers.begin() + static_cast<std::ptrdiff_t>(i));
  }
}

std::string Usable::text() const {
  std::string plan;
  for (const Condition& c : conditions) plan += fmt::format("{}{} ", c.op, c.column);
  return plan;
}

Usable usable_conditions(const VirtualTable& t, sqlite3_index_info* info) {
  Usable u;
  for (int i = 0; i < info->nConstraint; i++) {
    const auto& c = info->aConstraint[i];
    const char op = filter_operator(c.op);
    if (c.usable == 0 || op == 0 || c.iColumn < 0 || (op != 'n' && op != 'z' && !own_collation(t, info, i))) continue;
    u.conditions.push_back({op, static_cast<std::uint16_t>(op == 'n' ? 0 : c.iColumn), nullptr});
    u.numbers.push_back(i);
  }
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
    plan = end + 1;
  }
  return all;
}

bool names_one_row(const client::Table& table, const std::vector<Condition>& key) {
  return std::ranges::none_of(key, [&](const Condition& c) {
    const int kind = sqlite3_value_type(c.value);
    const meta::Column& column = table.definition().columns[c.column];
    if (holds_text(column)) return kind == SQLITE_INTEGER || kind == SQLITE_FLOAT;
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
    if (c.op == 'n') continue;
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
    if (c.op != '=' || (is_long(column.type) && table.definition().side != 0)) continue;
    // As for a key: SQLite compares again, so a value that was rounded only finds a row too many.
    const bool like_a_key = type_of(column).exact() || is_binary(column.type);
    if (like_a_key ? from_sqlite(column, c.value, &constant, &scratch) != Error::ok
                   : !filter_constant(column, c.value, &constant, &scratch))
      continue;
    const std::size_t end = stored->size();
    if (store::is_variable(column.type)) {
      stored->append(constant.bytes);
    } else {
      stored->resize(end + store::stored_bytes(column));
      if (store::to_stored(column, constant, stored->data() + end) != Error::ok) {
        stored->resize(end);
        continue;
      }
    }
    columns.push_back(c.column);
  }
  return columns;
}

}  // namespace ndb::sql
