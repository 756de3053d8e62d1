#include "sql/group_table.h"

#include "sql/ddl/column_type.h"
#include "sql/convert.h"
#include "sql/exact.h"

namespace ndb::sql {

namespace {

struct GroupVirtualTable : sqlite3_vtab {
  const GroupTable* groups = nullptr;
};

struct GroupCursor : sqlite3_vtab_cursor {
  std::size_t at = 0;
};

const GroupTable& groups_of(sqlite3_vtab* v) { return *static_cast<GroupVirtualTable*>(v)->groups; }
std::size_t& group_at(sqlite3_vtab_cursor* c) { return static_cast<GroupCursor*>(c)->at; }

int connect_groups(sqlite3* db, void* owner, int, const char* const*, sqlite3_vtab** made, char**) {
  const auto* groups = static_cast<const GroupTable*>(owner);
  if (const int rc = sqlite3_declare_vtab(db, groups->declaration().c_str()); rc != SQLITE_OK) return rc;
  *made = new GroupVirtualTable{{}, groups};
  return SQLITE_OK;
}

// Without xCreate, a module is a table by itself.
constexpr sqlite3_module group_module() {
  sqlite3_module m{};
  m.xConnect = connect_groups;
  m.xDisconnect = [](sqlite3_vtab* v) { return delete static_cast<GroupVirtualTable*>(v), SQLITE_OK; };
  m.xBestIndex = [](sqlite3_vtab* v, sqlite3_index_info* plan) {
    plan->estimatedRows = 1000;
    plan->estimatedCost = 1000;
    plan->idxStr = sqlite3_mprintf("%s", groups_of(v).plan().c_str());
    plan->needToFreeIdxStr = 1;
    return SQLITE_OK;
  };
  m.xOpen = [](sqlite3_vtab*, sqlite3_vtab_cursor** c) { return *c = new GroupCursor{}, SQLITE_OK; };
  m.xClose = [](sqlite3_vtab_cursor* c) { return delete static_cast<GroupCursor*>(c), SQLITE_OK; };
  m.xFilter = [](sqlite3_vtab_cursor* c, int, const char*, int, sqlite3_value**) { return group_at(c) = 0, SQLITE_OK; };
  m.xNext = [](sqlite3_vtab_cursor* c) { return group_at(c)++, SQLITE_OK; };
  m.xEof = [](sqlite3_vtab_cursor* c) { return group_at(c) >= groups_of(c->pVtab).size() ? 1 : 0; };
  m.xColumn = [](sqlite3_vtab_cursor* c, sqlite3_context* context, int column) {
    return groups_of(c->pVtab).give(group_at(c), static_cast<std::size_t>(column), context), SQLITE_OK;
  };
  m.xRowid = [](sqlite3_vtab_cursor* c, sqlite3_int64* id) {
    return *id = static_cast<sqlite3_int64>(group_at(c)), SQLITE_OK;
  };
  return m;
}

constexpr sqlite3_module kGroupModule = group_module();

std::string collation_clause(const meta::Column& c) {
  return c.collation == meta::Collation::none ? "" : " COLLATE " + std::string(name_of(c.collation));
}

// In the unit of exact_from_stored().
std::optional<Number> number_of_sum(const meta::Column& c, const store::ExactSum& sum) {
  constexpr unsigned kTimeDigits = 6;
  constexpr std::int64_t kSecondsPerDay = 86'400;
  const ValueType type = type_of(c);
  const unsigned scale = type.number() ? static_cast<unsigned>(type.digits) : type.kind == Kind::date ? 0 : kTimeDigits;
  const auto n = Number::parse(sum.text(scale));
  return n && type.kind == Kind::date ? Number::multiply(*n, Number(kSecondsPerDay)) : n;
}

}  // namespace

GroupTable::GroupTable(sqlite3* db, AggregateQuery query, std::optional<client::Aggregates> result)
    : db_(db), query_(std::move(query)), result_(std::move(result)) {
  sqlite3_create_module_v2(db_, query_.groups.c_str(), &kGroupModule, this, nullptr);
}

GroupTable::~GroupTable() { sqlite3_create_module_v2(db_, query_.groups.c_str(), nullptr, nullptr, nullptr); }

std::string GroupTable::declaration() const {
  const std::vector<meta::Column>& all = query_.table.definition().columns;
  std::vector<std::string> columns;
  columns.reserve(query_.options.group_by.size() + query_.options.aggregates.size());
  for (const std::uint16_t n : query_.options.group_by)
    columns.push_back(quoted(all[n].name) + " " + declared_type(all[n]) + collation_clause(all[n]));
  for (std::size_t n = 0; n < query_.options.aggregates.size(); n++) {
    columns.push_back(quoted(count_column(n)) + ", " + quoted(value_column(n)) +
                      collation_clause(all[query_.options.aggregates[n].column]));
  }
  return fmt::format("CREATE TABLE x({})", fmt::join(columns, ", "));
}

std::string GroupTable::plan() const {
  const auto& range = query_.options.range;
  return "aggregated by the data nodes" +
         (range ? ", using " + query_.table.definition().ordered_index(range->index)->name : "");
}

void GroupTable::give(std::size_t group, std::size_t column, sqlite3_context* context) const {
  const std::vector<meta::Column>& all = query_.table.definition().columns;
  const std::vector<std::uint16_t>& keys = query_.options.group_by;
  if (column < keys.size()) return to_sqlite(all[keys[column]], result_->key(group, column), context);
  const std::size_t n = (column - keys.size()) / 2;
  const std::uint64_t count = result_->count(group, n);
  if ((column - keys.size()) % 2 == 0) return sqlite3_result_int64(context, static_cast<std::int64_t>(count));
  if (count == 0) return;  // null
  const client::Aggregate& a = query_.options.aggregates[n];
  const meta::Column& c = all[a.column];
  std::string scratch;
  if (a.function != client::Function::sum) return to_sqlite(c, result_->extreme(group, n, &scratch), context);
  const store::ExactSum sum = result_->sum(group, n);
  if (!type_of(c).exact()) return sqlite3_result_int64(context, sum.to_int64().value_or(0));  // sums_are_exact()
  const auto number = number_of_sum(c, sum);
  if (!number) return sqlite3_result_error_toobig(context);
  scratch = number->encoded();
  sqlite3_result_blob(context, scratch.data(), static_cast<int>(scratch.size()), SQLITE_TRANSIENT);
}

}  // namespace ndb::sql
