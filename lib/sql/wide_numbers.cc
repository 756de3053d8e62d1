#include "sql/wide_numbers.h"

#include <algorithm>
#include <limits>
#include <set>

#include "sql/convert.h"
#include "sql/exact.h"
#include "sql/plan.h"
#include "sql/program.h"
#include "store/text.h"

namespace ndb::sql {

namespace {

bool is_among(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::ranges::find(names, name) != names.end();
}

// Follows the values of columns through registers, records and transient tables, in the order of one program's
// addresses. The branches of CASE and coalesce() fill the same register, so a jump takes its registers along.
class ValueFlow {
 public:
  using Use = WideNumbers::Use;
  explicit ValueFlow(std::map<WideNumbers::Column, Use>* uses) : uses_(uses) {}

  void take(const Instruction& i) {
    for (const auto& [number, sources] : jumps_[i.address]) registers_[number].insert(sources.begin(), sources.end());
    if (i.compares()) {
      compare(i);
    } else if (is_among(i.name, {"Add", "Subtract", "Multiply", "Divide", "Remainder"})) {
      note(i.p1, Use::calculated);
      note(i.p2, Use::calculated);
      registers_.erase(i.p3);
    } else if (is_among(i.name, {"Function", "PureFunc", "AggStep"})) {
      call(i);
    } else if (i.name == "CollSeq") {
      collation_ = i.collation();
    } else if (i.name == "Goto" || i.name == "NotNull") {
      for (const auto& [number, sources] : registers_) jumps_[i.p2][number].insert(sources.begin(), sources.end());
    } else {
      follow_registers(i);
      follow_tables(i);
    }
  }

 private:
  using Sources = std::set<WideNumbers::Column>;
  using Fields = std::map<int, Sources>;

  void note(const Sources& sources, Use use) {
    for (const WideNumbers::Column& column : sources) (*uses_)[column] = std::max((*uses_)[column], use);
  }
  void note(int number, Use use) { note(registers_[number], use); }

  void compare(const Instruction& i) {
    Use use = Use::compared;
    if (i.affinity() >= kNumericAffinity) {
      use = Use::calculated;
    } else if (i.affinity() >= kBlobAffinity && i.collation() == kExactCollation) {
      use = Use::exact;
    } else if (i.affinity() == kTextAffinity) {
      use = Use::misread;
    }
    note(i.p1, use);
    note(i.p3, use);
  }

  // p4 is "name(arguments)", with -1 for a variable number of them.
  void call(const Instruction& i) {
    constexpr int kVariableArguments = 8;
    const std::string name = i.p4.substr(0, i.p4.find('('));
    const bool is_aggregate = i.name == "AggStep";
    Sources result;
    if (is_among(name, {"min", "max", "nullif"})) {
      int arguments = name == "nullif" ? 2 : kVariableArguments;
      if (is_aggregate) arguments = 1;
      for (int n = 0; n < arguments; n++) result.insert(registers_[i.p2 + n].begin(), registers_[i.p2 + n].end());
      if (!is_aggregate || collation_ != kExactCollation) note(result, Use::compared);
    } else if (is_among(name, {"sum", "total", "avg", "abs", "round", "ceil", "ceiling", "floor", "trunc", "mod"})) {
      note(i.p2, Use::calculated);
    } else if (is_aggregate && is_among(name, {"first_value", "last_value", "nth_value"})) {
      result = registers_[i.p2];
    }
    registers_[i.p3] = std::move(result);
  }

  void follow_registers(const Instruction& i) {
    if (is_among(i.name, {"Copy", "SCopy", "Move"})) {
      const int count = i.name == "Move" ? i.p3 : i.p3 + 1;
      for (int n = 0; n < count; n++) registers_[i.p2 + n] = registers_[i.p1 + n];
    } else if (i.name == "AggValue") {
      registers_[i.p3] = registers_[i.p1];
    } else if (is_among(i.name, {"Integer", "Int64", "Real", "String8", "String", "Blob", "Variable", "Rowid"})) {
      registers_.erase(i.p2);
    } else if (i.name == "Cast") {  // the statement asks for that conversion
      registers_.erase(i.p1);
    } else if (i.name == "Concat") {
      registers_.erase(i.p3);
    }
  }

  void follow_tables(const Instruction& i) {
    if (i.name == "VOpen") {
      tables_[i.p1] = i.p4;
    } else if (i.name == "VColumn") {
      registers_[i.p3] = {{tables_[i.p1], i.p2}};
    } else if (i.name == "Column") {
      registers_[i.p3] = fields_[original_of(i.p1)][i.p2];
    } else if (i.name == "MakeRecord") {
      Fields& record = records_[i.p3];
      record.clear();
      for (int n = 0; n < i.p2; n++) record[n] = registers_[i.p1 + n];
    } else if (is_among(i.name, {"Insert", "IdxInsert", "SorterInsert"})) {
      for (const auto& [place, sources] : records_[i.p2]) {
        fields_[original_of(i.p1)][place].insert(sources.begin(), sources.end());
        note_key(i.p1, place, sources);
      }
    } else if (i.name == "Found" || i.name == "NotFound") {
      note_key(i.p1, 0, registers_[i.p3]);
    } else if (i.name == "OpenDup") {
      originals_[i.p1] = i.p2;
    } else if (i.name == "SorterData") {
      originals_[i.p3] = i.p1;
    } else if (i.name == "OpenEphemeral" || i.name == "SorterOpen") {
      keys_[i.p1] = i.key_collations();
    }
  }

  int original_of(int cursor) const { return originals_.contains(cursor) ? originals_.at(cursor) : cursor; }

  void note_key(int cursor, int place, const Sources& sources) {
    const std::vector<std::string>& collations = keys_[original_of(cursor)];
    const auto field = static_cast<std::size_t>(place);
    if (field < collations.size() && collations[field] != kExactCollation) note(sources, Use::compared);
  }

  std::map<WideNumbers::Column, Use>* uses_;
  Fields registers_;
  std::map<int, Fields> jumps_;    // the registers that they bring to an address
  std::map<int, Fields> records_;  // by register
  std::map<int, Fields> fields_;   // of transient tables, by cursor
  std::map<int, int> originals_;   // of the cursors that read another one's rows
  std::map<int, std::vector<std::string>> keys_;
  std::map<int, std::string> tables_;
  std::string collation_;  // of the next function
};

bool is_wide_number(const meta::Column& column) { return is_text_in_extension(column) && type_of(column).number(); }

bool fits_double(std::string digits) {
  std::erase_if(digits, [](char c) { return c == '-' || c == '.'; });
  const std::size_t first = digits.find_first_not_of('0');
  if (first == std::string::npos) return true;
  return digits.find_last_not_of('0') - first < std::numeric_limits<double>::digits10;
}

}  // namespace

WideNumbers::WideNumbers(sqlite3* db, const std::string& statement) {
  ValueFlow flow(&uses_);
  (void)list_program(db, statement, [&](const Instruction& i) {
    if (i.address == 0) flow = ValueFlow(&uses_);
    flow.take(i);
  });
}

WideNumbers::Use WideNumbers::use_of(const sqlite3_vtab* table, int column) const {
  const auto found = uses_.find({name_in_program(table), column});
  return found == uses_.end() ? Use::exact : found->second;
}

// Of nested statements, SQLite does not say which one is calling, so all count.
std::vector<WideNumbers::Use> uses_of_wide_numbers(const VirtualTable& t) {
  Session::State& s = *t.state;
  const std::vector<meta::Column>& columns = t.table.definition().columns;
  std::vector<WideNumbers::Use> uses;
  if (s.own_statement || std::ranges::none_of(columns, is_wide_number)) return uses;
  for (sqlite3_stmt* p = sqlite3_next_stmt(s.db, nullptr); p != nullptr; p = sqlite3_next_stmt(s.db, p)) {
    if (sqlite3_stmt_busy(p) == 0 || sqlite3_data_count(p) > 0 || sqlite3_sql(p) == nullptr) continue;
    auto known = s.wide_numbers.find(p);
    s.own_statement = true;
    if (known == s.wide_numbers.end()) known = s.wide_numbers.try_emplace(p, s.db, sqlite3_sql(p)).first;
    s.own_statement = false;
    for (std::size_t place = 0; place < t.declared.size(); place++) {
      if (!is_wide_number(columns[t.declared[place]])) continue;
      const WideNumbers::Use use = known->second.use_of(&t, static_cast<int>(place));
      if (use == WideNumbers::Use::exact) continue;
      uses.resize(t.declared.size());
      uses[place] = std::max(uses[place], use);
    }
  }
  return uses;
}

Result<bool> give_wide_number(const meta::Column& column, const store::Value& value, WideNumbers::Use use,
                              sqlite3_context* context) {
  if (use == WideNumbers::Use::exact || value.is_null()) return false;
  const Number number = exact_from_stored(column, value);
  const std::optional<std::int64_t> whole = column.scale == 0 ? number.to_int64() : std::nullopt;
  if (whole && column.type != meta::Type::decimal) return false;
  if (use == WideNumbers::Use::misread) {
    return {Error::illegal_change,
            fmt::format("SQLite would compare column '{}' as a text here; write CAST(.. AS REAL), or use ndb_sql()",
                        column.name)};
  }
  const std::string text = number.text(0);
  if (!whole && !fits_double(text)) {
    return {Error::value_out_of_range,
            fmt::format("SQLite would round the value {} of column '{}'; use ndb_sql(), or write CAST({} AS REAL)",
                        text, column.name, column.name)};
  }
  if (use == WideNumbers::Use::calculated) return false;
  if (whole)
    sqlite3_result_int64(context, *whole);
  else
    sqlite3_result_double(context, number.to_double());
  return true;
}

}  // namespace ndb::sql
