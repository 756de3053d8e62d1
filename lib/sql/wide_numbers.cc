#include "sql/wide_numbers.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <ranges>
#include <set>

#include "sql/convert.h"
#include "sql/exact.h"
#include "sql/plan.h"
#include "sql/program.h"
#include "sql/tokens.h"
#include "store/text.h"

namespace ndb::sql {

namespace {

bool is_among(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::ranges::find(names, name) != names.end();
}

int number_at(std::string_view text) {  // 0 if it begins with none
  int number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

bool is_wide_number(const meta::Column& column) { return is_text_in_extension(column) && type_of(column).number(); }

// How SQLite holds a value. It sorts every number before every text, and asks a collation only about two texts.
enum class Storage : std::uint8_t { wide_decimal, wide_unsigned, text, number, rounded_constant, unknown };
using StorageOf = std::function<Storage(const WideNumbers::Column&)>;

// A source that is no column of the cluster.
WideNumbers::Column other_value(Storage storage) { return {{}, static_cast<int>(storage)}; }

Storage storage_of(const WideNumbers::Column& source, const std::set<const VirtualTable*>& tables) {
  if (source.first.empty()) return static_cast<Storage>(source.second);
  const auto found = std::ranges::find(tables, source.first, name_in_program);
  const auto place = static_cast<std::size_t>(source.second);
  if (found == tables.end() || place >= (*found)->declared.size()) return Storage::unknown;
  const meta::Column& column = (*found)->table.definition().columns[(*found)->declared[place]];
  if (is_wide_number(column))
    return column.type == meta::Type::decimal ? Storage::wide_decimal : Storage::wide_unsigned;
  return type_of(column).number() ? Storage::number : Storage::text;
}

// Follows the values of columns through registers, records and transient tables, in the order of one program's
// addresses. The branches of CASE and coalesce() fill the same register, so a jump takes its registers along.
class ValueFlow {
 public:
  using Use = WideNumbers::Use;
  ValueFlow(std::map<WideNumbers::Column, Use>* uses, StorageOf storage_of)
      : uses_(uses), storage_of_(std::move(storage_of)) {}

  void hold_rounded_constant(int number) { registers_[number] = {other_value(Storage::rounded_constant)}; }

  void take(const Instruction& i) {
    for (const auto& [number, sources] : jumps_[i.address]) registers_[number].insert(sources.begin(), sources.end());
    if (i.compares()) {
      compare(i);
    } else if (is_among(i.name, {"Add", "Subtract", "Multiply", "Divide", "Remainder"})) {
      note(i.p1, Use::calculated);
      note(i.p2, Use::calculated);
      registers_[i.p3] = {other_value(Storage::number)};
    } else if (is_among(i.name, {"Function", "PureFunc", "AggStep"})) {
      call(i);
    } else if (i.name == "CollSeq") {
      collation_ = i.collation();
    } else if (i.name == "Goto" || i.name == "NotNull") {
      take_along(i.p2);
    } else if (i.name == "InitCoroutine") {
      coroutine_ends_[i.p1] = i.p2;
    } else if (i.name == "Yield") {  // each part of a compound SELECT fills the same registers
      if (coroutine_ends_[i.p1] > i.address) take_along(coroutine_ends_[i.p1]);
    } else {
      follow_registers(i);
      follow_keys(i);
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

  void take_along(int address) {
    for (const auto& [number, sources] : registers_) jumps_[address][number].insert(sources.begin(), sources.end());
  }

  void note_mismatch(const Sources& sources, const Sources& others) {
    if (others.contains(other_value(Storage::rounded_constant))) note(sources, Use::mismatched);
  }

  // These values are compared as they are, without an affinity.
  void meet(const Sources& sources) {
    note_mismatch(sources, sources);
    std::set<Storage> kinds;
    for (const WideNumbers::Column& source : sources) kinds.insert(storage_of_(source));
    const bool has_texts = kinds.contains(Storage::wide_decimal);
    const bool has_numbers = kinds.contains(Storage::number) || kinds.contains(Storage::wide_unsigned);
    if (!has_texts) return;
    if (kinds.contains(Storage::unknown) || (has_numbers && kinds.contains(Storage::text))) {
      note(sources, Use::misread);
    } else if (has_numbers) {
      note(sources, Use::compared);
    }
  }
  void meet(int first, int second) {
    Sources both = registers_[first];
    both.insert(registers_[second].begin(), registers_[second].end());
    meet(both);
  }

  Sources with_affinity(Sources sources, int affinity) {
    if (affinity < kTextAffinity) return sources;
    if (affinity >= kNumericAffinity) note(sources, Use::calculated);
    std::erase_if(sources, [&](const WideNumbers::Column& source) {
      if (storage_of_(source) == Storage::rounded_constant) return false;
      return affinity != kTextAffinity || storage_of_(source) != Storage::wide_decimal;
    });
    return sources;
  }

  void compare(const Instruction& i) {
    Use use = Use::compared;
    if (i.affinity() >= kNumericAffinity) {
      use = Use::calculated;
    } else if (i.affinity() >= kBlobAffinity && i.collation() == kExactCollation) {
      use = Use::exact;
      const auto is_known = [&](int number) { return !registers_[number].contains(other_value(Storage::unknown)); };
      if (i.affinity() == kBlobAffinity && is_known(i.p1) && is_known(i.p3)) meet(i.p1, i.p3);
    } else if (i.affinity() == kTextAffinity) {
      use = Use::misread;
    }
    note(i.p1, use);
    note(i.p3, use);
    note_mismatch(registers_[i.p1], registers_[i.p3]);
    note_mismatch(registers_[i.p3], registers_[i.p1]);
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
      if (!is_aggregate || collation_ != kExactCollation)
        note(result, Use::compared);
      else
        meet(result);
    } else if (is_among(name, {"sum", "total", "avg", "abs", "round", "ceil", "ceiling", "floor", "trunc", "mod"})) {
      note(i.p2, Use::calculated);
    } else if (is_aggregate && is_among(name, {"first_value", "last_value", "nth_value"})) {
      result = registers_[i.p2];
    }
    if (result.empty()) result = {other_value(Storage::unknown)};
    registers_[i.p3] = std::move(result);
  }

  void follow_registers(const Instruction& i) {
    if (is_among(i.name, {"Copy", "SCopy", "Move"})) {
      const int count = i.name == "Move" ? i.p3 : i.p3 + 1;
      for (int n = 0; n < count; n++) registers_[i.p2 + n] = registers_[i.p1 + n];
    } else if (i.name == "AggValue") {
      registers_[i.p3] = registers_[i.p1];
    } else if (is_among(i.name, {"Integer", "Int64", "Real", "Rowid"})) {
      registers_[i.p2] = {other_value(Storage::number)};
    } else if (is_among(i.name, {"String8", "String", "Blob"})) {
      registers_[i.p2] = {other_value(Storage::text)};
    } else if (i.name == "Variable") {
      registers_[i.p2] = {other_value(Storage::unknown)};
    } else if (i.name == "Null") {
      for (int n = i.p2; n <= std::max(i.p2, i.p3); n++) registers_.erase(n);
    } else if (i.name == "Cast") {  // the statement asks for that conversion
      registers_[i.p1] = {other_value(i.p2 >= kNumericAffinity ? Storage::number : Storage::text)};
    } else if (i.name == "Concat") {
      registers_[i.p3] = {other_value(Storage::text)};
    } else if (i.name == "Affinity") {
      for (int n = i.p1; const char affinity : i.p4) {
        before_affinity_[n] = registers_[n];
        registers_[n] = with_affinity(registers_[n], affinity);
        n++;
      }
    }
  }

  // The comparisons of compound SELECTs, IN and GROUP BY.
  void follow_keys(const Instruction& i) {
    if (i.name == "Permutation") {  // "[2,0]": the places that the next instruction compares
      for (const auto place : std::views::split(std::string_view(i.p4).substr(1), ','))
        permutation_.push_back(number_at(std::string_view(place)));
    } else if (i.name == "Compare") {
      if (permutation_.empty()) permutation_ = std::views::iota(0, i.p3) | std::ranges::to<std::vector>();
      for (const int n : std::exchange(permutation_, {})) meet(i.p1 + n, i.p2 + n);
    } else if (i.name == "RowData") {
      records_[i.p2] = fields_[original_of(i.p1)];
    } else if (i.name == "IdxDelete") {
      for (int n = 0; n < i.p3; n++) note_key(i.p1, n, registers_[i.p2 + n]);
    } else if (i.name == "Found" || i.name == "NotFound") {
      const int count = number_at(i.p4);  // 0: the key is a record
      for (int n = 0; n < count; n++) {
        note_key(i.p1, n, registers_[i.p3 + n]);
        note_mismatch(before_affinity_[i.p3 + n], key_sources_[original_of(i.p1)][n]);
      }
      for (const auto& [place, sources] : count == 0 ? records_[i.p3] : Fields{}) note_key(i.p1, place, sources);
    }
  }

  void follow_tables(const Instruction& i) {
    if (i.name == "VOpen") {
      tables_[i.p1] = i.p4;
    } else if (i.name == "VColumn") {
      registers_[i.p3] = {{tables_[i.p1], i.p2}};
    } else if (i.name == "Column") {
      const auto fields = fields_.find(original_of(i.p1));
      registers_[i.p3] = fields != fields_.end() ? fields->second[i.p2] : Sources{other_value(Storage::unknown)};
    } else if (i.name == "MakeRecord") {
      make_record(i);
    } else if (i.name == "OpenWrite") {
      constexpr unsigned kRootIsInRegister = 0x10;
      if ((static_cast<unsigned>(i.p5) & kRootIsInRegister) != 0) new_table_ = i.p1;
    } else if (is_among(i.name, {"Insert", "IdxInsert", "SorterInsert"})) {
      if (i.p1 == new_table_) note(last_record_, Use::copied);
      for (const auto& [place, sources] : records_[i.p2]) {
        fields_[original_of(i.p1)][place].insert(sources.begin(), sources.end());
        note_key(i.p1, place, sources);
      }
    } else if (i.name == "OpenDup") {
      originals_[i.p1] = i.p2;
    } else if (i.name == "SorterData") {
      originals_[i.p3] = i.p1;
    } else if (i.name == "OpenEphemeral" || i.name == "SorterOpen") {
      keys_[i.p1] = i.key_collations();
    }
  }

  void make_record(const Instruction& i) {
    Fields& record = records_[i.p3];
    record.clear();
    last_record_.clear();
    for (int n = 0; n < i.p2; n++) {
      const auto place = static_cast<std::size_t>(n);
      const int affinity = place < i.p4.size() ? i.p4[place] : kBlobAffinity;
      const Sources& sources = registers_[i.p1 + n];
      last_record_.insert(sources.begin(), sources.end());
      if (affinity >= kNumericAffinity) note(sources, Use::calculated);
      record[n] = affinity == kTextAffinity ? with_affinity(sources, affinity) : sources;
    }
  }

  int original_of(int cursor) const { return originals_.contains(cursor) ? originals_.at(cursor) : cursor; }

  void note_key(int cursor, int place, const Sources& sources) {
    const std::vector<std::string>& collations = keys_[original_of(cursor)];
    const auto field = static_cast<std::size_t>(place);
    if (field >= collations.size()) return;
    if (collations[field] != kExactCollation) return note(sources, Use::compared);
    Sources& all = key_sources_[original_of(cursor)][place];
    all.insert(sources.begin(), sources.end());
    meet(all);
  }

  std::map<WideNumbers::Column, Use>* uses_;
  StorageOf storage_of_;
  Fields registers_, before_affinity_;
  std::map<int, Fields> key_sources_;  // all that is stored or sought in a transient table, by cursor
  std::map<int, int> coroutine_ends_;  // by the register of the coroutine
  std::vector<int> permutation_;
  std::map<int, Fields> jumps_;    // the registers that they bring to an address
  std::map<int, Fields> records_;  // by register
  std::map<int, Fields> fields_;   // of transient tables, by cursor
  std::map<int, int> originals_;   // of the cursors that read another one's rows
  std::map<int, std::vector<std::string>> keys_;
  std::map<int, std::string> tables_;
  std::string collation_;  // of the next function
  Sources last_record_;    // before its affinities
  int new_table_ = -1;     // the cursor of CREATE TABLE .. AS
};

// The statement's text lacks the constants of views and triggers. Of those, only the large ones can be told.
bool is_rounded_constant(const Instruction& i, const std::vector<std::string>& long_constants) {
  if (i.name != "Real") return false;
  double value = 0;
  std::from_chars(i.p4.data(), i.p4.data() + i.p4.size(), value);
  const double size = std::fabs(value);
  if (size > kWholeDoubleMax && !fits_double(i.p4)) return true;
  return std::ranges::any_of(long_constants, [&](const std::string& text) { return is_double_of(text, size); });
}

}  // namespace

WideNumbers::WideNumbers(sqlite3* db, const std::string& statement, const std::set<const VirtualTable*>& tables) {
  const StorageOf storage = [&](const Column& source) { return storage_of(source, tables); };
  std::vector<std::vector<Instruction>> programs;
  (void)list_program(db, statement, [&](const Instruction& i) {
    if (i.address == 0 || programs.empty()) programs.emplace_back();
    programs.back().push_back(i);
  });
  const std::vector<std::string> long_constants = long_numbers(statement);
  for (const std::vector<Instruction>& program : programs) {
    ValueFlow flow(&uses_, storage);
    for (const Instruction& i : program) {  // the first instruction jumps to the end, which loads the constants
      if (i.address >= program.front().p2 && is_rounded_constant(i, long_constants)) flow.hold_rounded_constant(i.p2);
    }
    for (const Instruction& i : program) {
      flow.take(i);
      if (is_rounded_constant(i, long_constants)) flow.hold_rounded_constant(i.p2);
    }
  }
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
    if (known == s.wide_numbers.end()) known = s.wide_numbers.try_emplace(p, s.db, sqlite3_sql(p), s.connected).first;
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

Failure check_uses(const VirtualTable& t, const std::vector<WideNumbers::Use>& uses) {
  for (std::size_t place = 0; place < uses.size(); place++) {
    const std::string& name = t.table.definition().columns[t.declared[place]].name;
    if (uses[place] == WideNumbers::Use::mismatched) {
      return {Error::value_out_of_range,
              fmt::format("SQLite would round the constant that column '{}' is compared with; put it in quotes", name)};
    }
    if (uses[place] == WideNumbers::Use::copied) {
      return {
          Error::illegal_change,
          fmt::format("the new table would compare column '{}' as a text; write CAST(.. AS NUMERIC), or first create "
                      "the table with a column of TEXT COLLATE {}",
                      name, kExactCollation)};
    }
  }
  return {};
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
