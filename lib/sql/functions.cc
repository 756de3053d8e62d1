#include "sql/functions.h"

#include <algorithm>

#include "sql/exact.h"
#include "store/collator.h"

namespace ndb::sql {

namespace {

constexpr const char* kTooLong = "the result has more than 81 digits before or after its decimal point";
constexpr int kDivisionDigits = 4;  // as MySQL: a quotient has four more than its dividend

Bytes bytes_of(sqlite3_value* v) {
  const auto* p = static_cast<const char*>(sqlite3_value_blob(v));
  return {p, static_cast<std::size_t>(sqlite3_value_bytes(v))};
}

void fail(sqlite3_context* ctx, const std::string& why) { sqlite3_result_error(ctx, why.c_str(), -1); }

void give(sqlite3_context* ctx, const std::optional<Number>& n) {
  if (!n) return fail(ctx, kTooLong);
  const std::string e = n->encoded();
  sqlite3_result_blob(ctx, e.data(), static_cast<int>(e.size()), SQLITE_TRANSIENT);
}

void give_text(sqlite3_context* ctx, const std::string& text) {
  sqlite3_result_text(ctx, text.data(), static_cast<int>(text.size()), SQLITE_TRANSIENT);
}

// The first N arguments as numbers. False: the result is set, null or an error.
template <std::size_t N>
bool take(sqlite3_context* ctx, sqlite3_value** argv, std::array<Number, N>* out) {
  for (std::size_t i = 0; i < N; i++) {
    if (sqlite3_value_type(argv[i]) == SQLITE_NULL) return false;
    const auto n = sqlite3_value_type(argv[i]) == SQLITE_BLOB ? Number::decoded(bytes_of(argv[i])) : std::nullopt;
    if (!n) {
      fail(ctx, "a value is not an exact number");
      return false;
    }
    (*out)[i] = *n;
  }
  return true;
}

void exact(sqlite3_context* ctx, int, sqlite3_value** argv) {
  const auto kind = static_cast<Kind>(sqlite3_value_int(argv[1]));
  const int type = sqlite3_value_type(argv[0]);
  if (type == SQLITE_NULL) return;
  std::optional<Number> n;
  if (type == SQLITE_TEXT)
    n = exact_from_text(kind, bytes_of(argv[0]));
  else if (ValueType{kind}.number() && type == SQLITE_INTEGER)
    n = Number(sqlite3_value_int64(argv[0]));
  else if (ValueType{kind}.number() && type == SQLITE_FLOAT)
    n = Number::of_double(sqlite3_value_double(argv[0]));
  if (n) return give(ctx, n);
  fail(ctx, type == SQLITE_BLOB ? "a BLOB cannot be used as a " + std::string(name_of(kind))
                                : "'" + std::string(bytes_of(argv[0])) + "' is no " + std::string(name_of(kind)));
}

void text(sqlite3_context* ctx, int, sqlite3_value** argv) {
  std::array<Number, 1> n;
  if (!take(ctx, argv, &n)) return;
  give_text(ctx, exact_to_text({static_cast<Kind>(sqlite3_value_int(argv[1])), sqlite3_value_int(argv[2])}, n[0]));
}

void real(sqlite3_context* ctx, int, sqlite3_value** argv) {
  std::array<Number, 1> n;
  if (take(ctx, argv, &n)) sqlite3_result_double(ctx, n[0].to_double());
}

void integer(sqlite3_context* ctx, int, sqlite3_value** argv) {
  std::array<Number, 1> n;
  if (!take(ctx, argv, &n)) return;
  const auto v = n[0].truncated().to_int64();
  if (v)
    sqlite3_result_int64(ctx, *v);
  else
    fail(ctx, n[0].text(0) + " is beyond the range of an INTEGER");
}

void native(sqlite3_context* ctx, int, sqlite3_value** argv) {
  std::array<Number, 1> n;
  if (!take(ctx, argv, &n)) return;
  if (const auto v = n[0].to_int64()) sqlite3_result_int64(ctx, *v);
}

bool add_nanos(sqlite3_context* ctx, sqlite3_value** argv, bool subtracts) {
  if (sqlite3_value_type(argv[0]) != SQLITE_BLOB || sqlite3_value_type(argv[1]) != SQLITE_BLOB) return false;
  const auto a = Nanos::decoded(bytes_of(argv[0])), b = Nanos::decoded(bytes_of(argv[1]));
  const auto sum = a && b ? Nanos::add(*a, subtracts ? -*b : *b) : std::nullopt;
  if (!sum) return false;
  const Nanos::Encoded e = sum->encoded();
  sqlite3_result_blob(ctx, e.bytes, e.size, SQLITE_TRANSIENT);
  return true;
}

void add(sqlite3_context* ctx, int, sqlite3_value** argv) {
  if (add_nanos(ctx, argv, false)) return;
  std::array<Number, 2> n;
  if (take(ctx, argv, &n)) give(ctx, Number::add(n[0], n[1]));
}

void subtract(sqlite3_context* ctx, int, sqlite3_value** argv) {
  if (add_nanos(ctx, argv, true)) return;
  std::array<Number, 2> n;
  if (take(ctx, argv, &n)) give(ctx, Number::add(n[0], -n[1]));
}

void multiply(sqlite3_context* ctx, int, sqlite3_value** argv) {
  std::array<Number, 2> n;
  if (take(ctx, argv, &n)) give(ctx, Number::multiply(n[0], n[1]));
}

void divide(sqlite3_context* ctx, int, sqlite3_value** argv) {
  std::array<Number, 2> n;
  if (!take(ctx, argv, &n) || n[1].zero()) return;
  const auto q = Number::divide(n[0], n[1]);
  give(ctx, q ? q->rounded(std::max(sqlite3_value_int(argv[2]), n[0].digits() + kDivisionDigits)) : q);
}

void quotient(sqlite3_context* ctx, int, sqlite3_value** argv) {
  std::array<Number, 2> n;
  if (!take(ctx, argv, &n) || n[1].zero()) return;
  const auto q = Number::divide(n[0], n[1]);
  give(ctx, q ? q->truncated() : q);
}

void remainder(sqlite3_context* ctx, int, sqlite3_value** argv) {
  std::array<Number, 2> n;
  if (!take(ctx, argv, &n) || n[1].zero()) return;
  const auto q = Number::divide(n[0], n[1]);
  const auto multiple = q ? Number::multiply(q->truncated(), n[1]) : q;
  give(ctx, multiple ? Number::add(n[0], -*multiple) : multiple);
}

void round(sqlite3_context* ctx, int, sqlite3_value** argv) {
  std::array<Number, 1> n;
  if (!take(ctx, argv, &n) || sqlite3_value_type(argv[1]) == SQLITE_NULL) return;
  const int digits = std::clamp(sqlite3_value_int(argv[1]), -Number::kDigits, Number::kDigits);
  give(ctx, n[0].rounded(digits));
}

void cut_digits(sqlite3_context* ctx, int, sqlite3_value** argv) {
  std::array<Number, 1> n;
  if (!take(ctx, argv, &n)) return;
  give(ctx, cut_time(static_cast<Kind>(sqlite3_value_int(argv[1])), n[0], sqlite3_value_int(argv[2])));
}

void absolute(sqlite3_context* ctx, int, sqlite3_value** argv) {
  std::array<Number, 1> n;
  if (take(ctx, argv, &n)) give(ctx, n[0].negative() ? -n[0] : n[0]);
}

void bits(sqlite3_context* ctx, int, sqlite3_value** argv) {
  std::array<Number, 1> left, right;
  if (!take(ctx, argv, &left) || !take(ctx, argv + 2, &right)) return;
  std::uint64_t word[2];
  for (int i = 0; i < 2; i++) {
    const Number& n = i == 0 ? left[0] : right[0];
    const auto negative = n.negative() ? n.to_int64() : std::nullopt;
    const auto v = negative ? std::optional(static_cast<std::uint64_t>(*negative)) : n.to_uint64();
    if (!v) return fail(ctx, n.text(0) + " has no 64 bits");
    word[i] = *v;
  }
  const char op = bytes_of(argv[1])[0];
  const std::uint64_t shifted = word[1] > 63 ? 0 : op == '<' ? word[0] << word[1] : word[0] >> word[1];
  give(ctx, Number::of_unsigned(op == '&' ? word[0] & word[1] : op == '|' ? word[0] | word[1] : shifted));
}

struct Sum {  // SQLite gives it as zeros
  Number sum;
  std::int64_t count;
  bool too_long;
};

void step(sqlite3_context* ctx, sqlite3_value** argv, bool back) {
  auto* s = static_cast<Sum*>(sqlite3_aggregate_context(ctx, sizeof(Sum)));
  std::array<Number, 1> n;
  if (s == nullptr || !take(ctx, argv, &n)) return;
  const auto sum = Number::add(s->sum, back ? -n[0] : n[0]);
  s->too_long = s->too_long || !sum;
  s->sum = sum.value_or(Number{});
  s->count += back ? -1 : 1;
}
void sum_step(sqlite3_context* ctx, int, sqlite3_value** argv) { step(ctx, argv, false); }
void sum_inverse(sqlite3_context* ctx, int, sqlite3_value** argv) { step(ctx, argv, true); }
void sum_value(sqlite3_context* ctx) {
  const auto* s = static_cast<Sum*>(sqlite3_aggregate_context(ctx, 0));
  if (s != nullptr && s->count > 0) give(ctx, s->too_long ? std::nullopt : std::optional(s->sum));
}

void time_to_sec(sqlite3_context* ctx, int, sqlite3_value** argv) {
  if (sqlite3_value_type(argv[0]) == SQLITE_NULL) return;
  sqlite3_value_text(argv[0]);
  const auto n = exact_from_text(Kind::time, bytes_of(argv[0]));
  if (!n) return fail(ctx, "'" + std::string(bytes_of(argv[0])) + "' is not a TIME");
  if (const auto whole = n->to_int64())
    sqlite3_result_int64(ctx, *whole);
  else
    sqlite3_result_double(ctx, n->to_double());
}

void sec_to_time(sqlite3_context* ctx, int, sqlite3_value** argv) {
  if (sqlite3_value_type(argv[0]) == SQLITE_NULL) return;
  sqlite3_value_text(argv[0]);
  const auto n = Number::parse(bytes_of(argv[0]));
  if (!n) return fail(ctx, "'" + std::string(bytes_of(argv[0])) + "' is not a number of seconds");
  give_text(ctx, exact_to_text({Kind::time}, *n));
}

}  // namespace

void add_collations(sqlite3* db) {
  for (int n = 1; n <= static_cast<int>(meta::kLastCollation); n++) {
    const auto c = static_cast<meta::Collation>(n);
    std::string name = name_of(c);
    sqlite3_create_collation(db, name.c_str(), SQLITE_UTF8, store::context_of(c), store::compare_texts);
    if (charset_of(c) != meta::Charset::utf8mb3) continue;
    name.replace(0, name.find('_'), "utf8");
    sqlite3_create_collation(db, name.c_str(), SQLITE_UTF8, store::context_of(c), store::compare_texts);
  }
  // The Bloom filters of these versions hash the length of a text, so a join misses equal texts of other lengths.
  constexpr int kFirstWithFilters = 3'038'000, kFirstCorrect = 3'042'000;
  constexpr unsigned kBloomFilter = 0x80000;
  if (const int version = sqlite3_libversion_number(); version >= kFirstWithFilters && version < kFirstCorrect)
    sqlite3_test_control(SQLITE_TESTCTRL_OPTIMIZATIONS, db, kBloomFilter);
}

void add_functions(sqlite3* db) {
  add_collations(db);
  constexpr int kFlags = SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS;
  const struct {
    const char* name;
    int arguments;
    void (*call)(sqlite3_context*, int, sqlite3_value**);
  } all[] = {{"ndb_exact", 2, exact},         {"ndb_text", 3, text},           {"ndb_real", 1, real},
             {"ndb_integer", 1, integer},     {"ndb_native", 1, native},       {"ndb_add", 2, add},
             {"ndb_subtract", 2, subtract},   {"ndb_multiply", 2, multiply},   {"ndb_divide", 3, divide},
             {"ndb_quotient", 2, quotient},   {"ndb_remainder", 2, remainder}, {"ndb_round", 2, round},
             {"ndb_abs", 1, absolute},        {"ndb_bits", 3, bits},           {"time_to_sec", 1, time_to_sec},
             {"sec_to_time", 1, sec_to_time}, {"ndb_cut", 3, cut_digits}};
  for (const auto& f : all) {
    sqlite3_create_function(db, f.name, f.arguments, kFlags, nullptr, f.call, nullptr, nullptr);
  }
  sqlite3_create_window_function(db, "ndb_sum", 1, kFlags, nullptr, sum_step, sum_value, sum_value, sum_inverse,
                                 nullptr);
}

}  // namespace ndb::sql
