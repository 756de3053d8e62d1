// How SQLite's conditions on a table become an access path: best_index() chooses one and encodes it, filter() in
// module.cc decodes it with the values.
//
// The text of a plan has, for each value, an operator (= < l > g; z is null, n the number of rows wanted),
// a column, its Origin unless that is plain, a ^ if it orders, and a blank: "=0 g3? ". Unless the statement reads all
// columns, # and a bit for each that it reads follow, in hexadecimal; for the rows of an UPDATE, a !. For people, a
// range of an ordered index has its name and conditions in front: "by_age (age>?) [>2 #5]".
#pragma once
#include "client/reads/index_range.h"
#include "handler/table.h"
#include "sql/state.h"

namespace ndb::sql {

struct VirtualTable : sqlite3_vtab {
  Session::State* state = nullptr;
  std::string schema, name;  // as SQLite knows it
  client::Table table;
  std::vector<std::uint16_t> declared;  // the table's number of each of SQLite's columns (meta/declared.h)
  std::optional<handler::Table> writer;
  bool written = false;            // by the transaction that is open
  bool just_joined = false;        // that transaction, and has heard of no savepoint since
  bool ignores = false;            // its last change was OR IGNORE
  bool resolves = false;           // or OR REPLACE
  int numbered = -1;               // the column in which its last row got an AUTO_INCREMENT number
  std::size_t rows_to_change = 0;  // that the statement has found, and not written yet; it may change fewer
  struct {                         // the row that is being written; its memory serves the next one
    std::vector<store::Value> values;
    std::vector<std::string> scratch;
    Writer image;
  } encoded;
};
inline VirtualTable& table_of(sqlite3_vtab* t) { return *static_cast<VirtualTable*>(t); }

// idxNum; by unique index i: kUnique + i; by ordered index i: kRange + 4 i + 2 (SQLite relies on the order) + 1
// (backwards).
inline constexpr int kScan = 0, kPoint = 1, kCount = 2, kUnique = 3, kRange = 1000;

int declared_place(const VirtualTable& t, int column);  // SQLite's number of one of the table's columns
int best_index(sqlite3_vtab* v, sqlite3_index_info* info);

const char* collation_in_sqlite(const VirtualTable& t, std::size_t column);  // as the virtual table declares it

// Where the value comes from, if SQLite compares the column as a text (text_conditions.h).
enum class Origin : char {
  plain = ' ',     // a literal; or the column is no text
  computed = '?',  // a parameter, a column, a subquery
  list = '*',      // IN, or a chain of OR: all values come at once
  numbers = '+',   // the same for a column that is no text, if the plan looks its values up
};

struct Condition {
  char op;
  std::uint16_t column;
  sqlite3_value* value;
  Origin origin = Origin::plain;
  bool orders = false;   // ORDER BY names the column, although it has to equal the value
  bool ignored = false;  // it is left to SQLite, and its value must not be read
};
std::vector<Condition> conditions(const char* plan, int values, sqlite3_value** value);
inline bool needs_value(const Condition& c) { return c.op != 'z' && c.op != 'n'; }
inline bool is_list(const Condition& c) { return c.origin == Origin::list || c.origin == Origin::numbers; }

// The columns that a statement reads: a bit for each, and the last bit for all further ones.
inline constexpr std::uint64_t kAllColumns = UINT64_MAX;
std::string columns_text(const VirtualTable& t, const sqlite3_index_info& info);
std::uint64_t used_columns(const char* plan);
bool finds_rows_to_update(const char* plan);
std::vector<std::uint16_t> columns_in(const client::Table& table, std::uint64_t used);  // for ScanOptions

// The usable conditions of a query, each with its number there.
struct Usable {
  std::vector<Condition> conditions;
  std::vector<int> numbers;
  std::string text() const;
  void forget(const std::function<bool(const Condition&)>& which);
  // Has SQLite pass all values of this condition at once, if it is a list of numbers or times. False: it is none.
  bool take_numbers(const VirtualTable& t, sqlite3_index_info* info, std::size_t at);
  void pass_to_filter(sqlite3_index_info* info) const;  // as its arguments, in this order
};
Usable usable_conditions(const VirtualTable& t, sqlite3_index_info* info);

// Which conditions an ordered index answers: values for its first columns, then bounds of the next one. Positions in
// the list; -1 = none.
struct IndexMatch {
  std::vector<int> equal;
  int low = -1, high = -1;
};
IndexMatch match(const meta::OrderedIndex& index, const std::vector<Condition>& all);
// Chooses an ordered index if it is the best way. REQUIRES: no condition names a single row.
class Estimates;
bool plan_range(const VirtualTable& t, Usable usable, const Estimates& estimates, sqlite3_index_info* info);
// What plan_range() chose, with the values.
struct Range {
  client::ScanOptions options;
  // So many first columns of the index were expected to have one value each, but need not: '1' and '01' both equal 1.
  // The rows have to be sorted without them.
  std::size_t loose = 0;
};
Range range_of(const VirtualTable& t, int plan, const std::vector<Condition>& all);

// The values that a plan looks for in the columns of a key, or in the first ones of an ordered index.
struct Lookup {
  client::Access::Way way = client::Access::primary;
  std::size_t index = 0;
  std::vector<int> conditions;  // for each value, its position in the list
  std::vector<std::uint16_t> columns;
  std::vector<store::Value> values;
  std::vector<std::string> bytes;  // of the values
};
// False: the plan has no such values, or the rows that SQLite wants may have others.
bool lookup_of(const VirtualTable& t, int plan, const std::vector<Condition>& all, Lookup* lookup);

// False: a text column is compared with a number, which both '1' and '01' may equal; or a value that its column would
// not take may still equal one of its values, such as 1e18, or a date with 00:00:00, or a text that is longer.
bool names_one_row(const client::Table& table, const std::vector<Condition>& key);
// The conditions that the store can test (store/filter.h).
std::string filter_of(const client::Table& table, const std::vector<Condition>& all);
// The columns that have to equal a value, if the value has the column's stored form; the stored forms one after the
// other.
std::vector<std::uint16_t> equal_columns(const client::Table& table, const std::vector<Condition>& all,
                                         std::string* stored);

}  // namespace ndb::sql
