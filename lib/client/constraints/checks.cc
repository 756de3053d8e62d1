#include "client/constraints/checks.h"

#include <sqlite3.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/text.h"
#include "base/work.h"
#include "store/collator.h"
#include "store/text.h"

namespace ndb::client {

namespace {

constexpr int kCheckBytesMax = 1 << 17;                // of any intermediate result
constexpr int kPatternBytesMax = 1024;                 // of LIKE and GLOB
constexpr std::size_t kTextBytesMax = 16 << 10;        // of all expressions, in admit()
constexpr int kJsonCallsMax = 16, kArgumentsMax = 12;  // the same; JSON is searched once for each argument
constexpr std::uint64_t kComparisonsMax = 1 << 22;     // of bytes, for one row

// These may compare each byte of their first argument with each of the second.
constexpr std::pair<const char*, int> kSearches[] = {{"instr", 2}, {"replace", 3}, {"trim", 2},
                                                     {"ltrim", 2}, {"rtrim", 2},   {"like", 2},
                                                     {"like", 3},  {"glob", 2},    {"json_patch", 2}};

const char* affinity(meta::Type t) {
  if (t == meta::Type::float32 || t == meta::Type::float64) return "REAL";
  if (t <= meta::Type::decimal || t == meta::Type::year || t == meta::Type::bit) return "NUMERIC";
  return is_binary(t) ? "BLOB" : "TEXT";
}

const char* collation(const meta::Column& c) {
  using meta::Type;
  const Type t = c.type;
  return t == Type::time                                                  ? "duration"
         : t == Type::date || t == Type::datetime || t == Type::timestamp ? "moment"
                                                                          : name_of(c.collation);
}

// Only beside a column that has one, which keeps the table from clients that know no collations.
void add_collations(sqlite3* db, const meta::Table& t) {
  if (std::ranges::all_of(t.columns, [](const meta::Column& c) { return c.collation == meta::Collation::none; }))
    return;
  for (int n = 1; n <= static_cast<int>(meta::kLastCollation); n++) {
    const auto c = static_cast<meta::Collation>(n);
    sqlite3_create_collation(db, name_of(c), SQLITE_UTF8, store::context_of(c), store::compare_texts);
  }
}

template <meta::Type type>
int compare_times(void*, int a_bytes, const void* a, int b_bytes, const void* b) {
  meta::Column c;
  c.type = type;
  c.scale = 6;
  const Bytes left(static_cast<const char*>(a), static_cast<std::size_t>(a_bytes)),
      right(static_cast<const char*>(b), static_cast<std::size_t>(b_bytes));
  store::Value x, y;
  std::string scratch;
  if (store::value_from_text(c, left, &x, &scratch) != Error::ok ||
      store::value_from_text(c, right, &y, &scratch) != Error::ok)
    return left.compare(right);
  return (x.i > y.i) - (x.i < y.i);
}

struct Seen {
  int selects = 0;
  bool search = false;
  int json_calls = 0;
};

// Two SELECTs are ours. Subqueries could run for ever, and printf() for as long as a number says.
// fts3_tokenizer() takes a pointer.
int refuse_endless(void* context, int action, const char*, const char* function, const char*, const char*) {
  Seen& seen = *static_cast<Seen*>(context);
  if (action == SQLITE_SELECT) return ++seen.selects <= 2 ? SQLITE_OK : SQLITE_DENY;
  if (action != SQLITE_FUNCTION) return SQLITE_DENY;
  for (const auto& search : kSearches) seen.search = seen.search || same_name(function, search.first);
  if (const std::string name = lowered(function); name.starts_with("json") || name.starts_with("->")) seen.json_calls++;
  for (const char* refused : {"printf", "format", "fts3_tokenizer", "rtreenode", "rtreedepth", "rtreecheck"}) {
    if (same_name(function, refused)) return SQLITE_DENY;
  }
  return SQLITE_OK;
}

std::size_t text_bytes(const meta::Table& t) {
  std::size_t bytes = 0;
  for (const meta::Check& check : t.checks) bytes += check.expression.size();
  return bytes;
}

sqlite3* open_bounded() {
  sqlite3* db = nullptr;
  sqlite3_open(":memory:", &db);
  sqlite3_limit(db, SQLITE_LIMIT_LENGTH, kCheckBytesMax);
  sqlite3_limit(db, SQLITE_LIMIT_LIKE_PATTERN_LENGTH, kPatternBytesMax);
  return db;
}

}  // namespace

// SQLite cannot interrupt a function. So this takes the place of one that searches, charges for the call in advance,
// and lets a second database run the original.
struct Checks::Search {
  Checks& checks;
  const std::string call;
  sqlite3_stmt* original = nullptr;

  static void run(sqlite3_context* context, int count, sqlite3_value** arguments) {
    Search& s = *static_cast<Search*>(sqlite3_user_data(context));
    if (s.checks.originals_ == nullptr) s.checks.originals_ = open_bounded();
    if (s.original == nullptr) sqlite3_prepare_v2(s.checks.originals_, s.call.c_str(), -1, &s.original, nullptr);
    for (int i = 0; i < count; i++) sqlite3_bind_value(s.original, i + 1, arguments[i]);
    s.checks.comparisons_ += static_cast<std::uint64_t>(sqlite3_value_bytes(arguments[0])) *
                             static_cast<std::uint64_t>(sqlite3_value_bytes(arguments[1]));
    if (s.checks.comparisons_ > kComparisonsMax)
      sqlite3_result_error(context, "it searches long texts for too long patterns", -1);
    else if (sqlite3_step(s.original) == SQLITE_ROW)
      sqlite3_result_value(context, sqlite3_column_value(s.original, 0));
    else
      sqlite3_result_error(context, sqlite3_errmsg(s.checks.originals_), -1);
    sqlite3_reset(s.original);
  }
  static void end(void* self) {
    const std::unique_ptr<Search> s(static_cast<Search*>(self));
    sqlite3_finalize(s->original);
  }
};

Failure Checks::admit(const meta::Table& t) {
  if (text_bytes(t) <= kTextBytesMax) return Checks(t, true).malformed_;
  return {Error::bad_definition,
          fmt::format("the checks of a table that is altered have at most {} bytes together", kTextBytesMax)};
}

Checks::Checks(const meta::Table& t, bool for_server) : table_(t) {
  if (t.checks.empty()) return;
  db_ = open_bounded();
  if (for_server) sqlite3_limit(db_, SQLITE_LIMIT_FUNCTION_ARG, kArgumentsMax);
  for (const auto& [name, count] : kSearches) {
    auto* search = new Search{*this, fmt::format("SELECT {}(?, ?{})", name, count == 3 ? ", ?" : "")};
    sqlite3_create_function_v2(db_, name, count, SQLITE_UTF8, search, Search::run, nullptr, nullptr, Search::end);
  }
  sqlite3_create_collation(db_, "duration", SQLITE_UTF8, nullptr, compare_times<meta::Type::time>);
  sqlite3_create_collation(db_, "moment", SQLITE_UTF8, nullptr, compare_times<meta::Type::datetime>);
  add_collations(db_, t);
  Seen seen;
  sqlite3_set_authorizer(db_, refuse_endless, &seen);
  for (const meta::Check& check : t.checks) {
    std::string sql = " FROM (SELECT 0";
    for (const std::uint16_t c : check.columns) {
      char* column = sqlite3_mprintf(", CAST(? AS %s) COLLATE %s AS \"%w\"", affinity(t.columns[c].type),
                                     collation(t.columns[c]), t.columns[c].name.c_str());
      sql += column;
      sqlite3_free(column);
    }
    // Only a single expression fits into both statements. Anything else would escape from SHOW CREATE TABLE, too.
    sqlite3_stmt*& statement = statements_.emplace_back();
    for (const std::string& text : {"SELECT CASE WHEN " + check.expression + "\nTHEN 1 END" + sql + ")",
                                    "SELECT NOT (" + check.expression + "\n)" + sql + ")"}) {
      sqlite3_finalize(statement);
      seen.selects = 0;
      const char* rest = nullptr;
      const bool good = sqlite3_prepare_v2(db_, text.c_str(), -1, &statement, &rest) == SQLITE_OK;
      if (good && rest == text.c_str() + text.size() &&
          std::cmp_equal(sqlite3_bind_parameter_count(statement), check.columns.size()))
        continue;
      malformed_ = {Error::bad_definition,
                    fmt::format("check '{}': {}", check.name, good ? "it is not one expression" : sqlite3_errmsg(db_))};
      break;
    }
  }
  sqlite3_set_authorizer(db_, nullptr, nullptr);
  searches_ = seen.search || seen.json_calls > 0;
  if (for_server && !malformed_ && seen.json_calls > 2 * kJsonCallsMax)  // each was prepared twice
    malformed_ = {Error::bad_definition,
                  fmt::format("the checks of a table that is altered call at most {} JSON functions", kJsonCallsMax)};
}

std::size_t Checks::rows_in_a_step() const {
  constexpr std::size_t kSearchedRows = 8;
  return std::clamp<std::size_t>(kTextBytesMax / (text_bytes(table_) + 1), 1, searches_ ? kSearchedRows : SIZE_MAX);
}

Checks::~Checks() {
  for (sqlite3_stmt* s : statements_) sqlite3_finalize(s);
  sqlite3_close(db_);
  sqlite3_close(originals_);
}

Failure Checks::test(const store::RowShape& shape, Bytes image) const {
  if (malformed_) return malformed_;
  comparisons_ = 0;
  for (std::size_t i = 0; i < statements_.size(); i++) {
    const meta::Check& check = table_.checks[i];
    sqlite3_stmt* s = statements_[i];
    sqlite3_reset(s);
    int number = 0;
    for (const std::uint16_t c : check.columns) {
      const store::Value v = shape.get(image, c);
      if (v.reference)
        return {Error::row_too_large, fmt::format("check '{}' takes only values that fit into their row", check.name)};
      std::string text;
      if (!v.is_null()) store::value_to_text(table_.columns[c], v, &text);
      sqlite3_bind_text(s, ++number, v.is_null() ? nullptr : text.data(), static_cast<int>(text.size()),
                        SQLITE_TRANSIENT);
    }
    const std::uint64_t compared = comparisons_;
    const bool evaluated = sqlite3_step(s) == SQLITE_ROW;
    work::add_bytes(comparisons_ - compared);
    if (evaluated && sqlite3_column_int(s, 0) == 0) continue;
    return {Error::check_violation, fmt::format("check '{}' of table '{}' fails: {}", check.name, table_.name,
                                                evaluated ? check.expression.c_str() : sqlite3_errmsg(db_))};
  }
  return {};
}

}  // namespace ndb::client
