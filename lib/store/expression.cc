#include "store/expression.h"

#include <algorithm>
#include <array>
#include <utility>

#include "store/calendar.h"
#include "store/collator.h"
#include "store/column_reader.h"
#include "store/like.h"

namespace ndb::store {
namespace {

using Outcome = Expression::Outcome;
constexpr Outcome kNullOutcome{0, Outcome::null}, kUndecided{0, Outcome::undecided};

Outcome outcome_of(std::int64_t value) { return {value, Outcome::known}; }

constexpr std::size_t operands_of(Operator op) {
  return op < Operator::is_null ? 0 : op < Operator::add ? 1 : op < Operator::choose ? 2 : 3;
}
bool takes_text(Operator op) { return op == Operator::compare_text || op == Operator::like; }
bool takes_column(Operator op) { return op == Operator::column || takes_text(op); }

bool suits(Operator op, const meta::Column& c) {
  const bool is_text = is_variable(c) || c.type == meta::Type::character || c.type == meta::Type::binary;
  return is_text == takes_text(op) && c.type != meta::Type::float32 && c.type != meta::Type::float64;
}

Outcome digits_of_decimal(Bytes stored) {
  std::int64_t digits = static_cast<unsigned char>(stored.front()) - 0x80;
  for (const char byte : stored.substr(1)) {
    if (__builtin_mul_overflow(digits, 256, &digits)) return kUndecided;
    digits += static_cast<unsigned char>(byte);
  }
  return outcome_of(digits);
}

Outcome apply_unary(Operator op, Outcome x) {
  if (op == Operator::is_null) return outcome_of(x.state == Outcome::null);
  if (x.state == Outcome::null) return x;
  if (op == Operator::not_negative) return x.value < 0 ? kUndecided : x;
  if (x.value < kFirstDay * kDayUs) return kUndecided;
  const std::int64_t days = x.value / kDayUs - (x.value % kDayUs < 0 ? 1 : 0);
  if (op == Operator::midnight) return outcome_of(days * kDayUs);
  const Date date = date_of(days);
  return outcome_of(op == Operator::year ? date.year : op == Operator::month ? date.month : date.day);
}

Outcome apply_binary(Operator op, Outcome x, Outcome y) {
  const auto is_false = [](Outcome v) { return v.state == Outcome::known && v.value == 0; };
  if (op == Operator::if_null) return x.state == Outcome::null ? y : x;
  if (op == Operator::both && (is_false(x) || is_false(y))) return outcome_of(0);
  if (op == Operator::either && (x.value != 0 || y.value != 0)) return outcome_of(1);
  if (x.state == Outcome::null || y.state == Outcome::null) return kNullOutcome;
  std::int64_t z = 0;
  switch (op) {
    case Operator::add:
      return __builtin_add_overflow(x.value, y.value, &z) ? kUndecided : outcome_of(z);
    case Operator::subtract:
      return __builtin_sub_overflow(x.value, y.value, &z) || z == INT64_MIN ? kUndecided : outcome_of(z);
    case Operator::multiply:
      return __builtin_mul_overflow(x.value, y.value, &z) || z == INT64_MIN ? kUndecided : outcome_of(z);
    case Operator::divide:
    case Operator::remainder:
      if (y.value == 0 || x.value == INT64_MIN) return kUndecided;
      return outcome_of(op == Operator::divide ? x.value / y.value : x.value % y.value);
    case Operator::equal:
      return outcome_of(x.value == y.value);
    case Operator::less:
      return outcome_of(x.value < y.value);
    default:
      return outcome_of(op == Operator::both);
  }
}

// Smaller numbers are undecided: dates with a zero month or day, and unsigned numbers that look negative.
std::int64_t least_decided(meta::Type type, bool is_unsigned) {
  if (is_unsigned) return 0;
  if (type == meta::Type::date) return kFirstDay;
  return type == meta::Type::datetime ? kFirstDay * kDayUs : INT64_MIN;
}

// The outcomes of many rows. The later operands of an operator follow the first one.
using Outcomes = std::array<Outcome, Expression::kRowsAtOnce>;

// The result replaces the first operand.
template <Operator kOperator>
[[gnu::flatten]] void apply_to_rows(Outcomes* x, std::size_t rows) {
  for (std::size_t i = 0; i < rows; i++) {
    bool is_undecided = false;
    for (std::size_t n = 0; n < operands_of(kOperator); n++) is_undecided |= x[n][i].state == Outcome::undecided;
    if (is_undecided) [[unlikely]] {
      x[0][i] = kUndecided;
    } else if constexpr (operands_of(kOperator) == 1) {
      x[0][i] = apply_unary(kOperator, x[0][i]);
    } else if constexpr (operands_of(kOperator) == 2) {
      x[0][i] = apply_binary(kOperator, x[0][i], x[1][i]);
    } else {
      x[0][i] = x[x[0][i].value != 0 ? 1 : 2][i];
    }
  }
}

// By operator, from the first one that has operands.
constexpr std::size_t kFirstApplied = std::to_underlying(Operator::is_null);
constexpr auto kAppliers = []<std::size_t... kPlaces>(std::index_sequence<kPlaces...>) {
  return std::array{apply_to_rows<static_cast<Operator>(kFirstApplied + kPlaces)>...};
}
(std::make_index_sequence<std::to_underlying(Operator::choose) + 1 - kFirstApplied>());

template <class T>
std::string operator_with(Operator op, T operand) {
  return expression::apply(op).append(reinterpret_cast<const char*>(&operand), sizeof operand);
}

}  // namespace

std::string expression::column(std::uint16_t number) { return operator_with(Operator::column, number); }

std::string expression::constant(std::int64_t value) { return operator_with(Operator::constant, value); }

std::string expression::of_text(Operator op, std::uint16_t column, Bytes text) {
  const auto bytes = static_cast<std::uint16_t>(text.size());  // parse() refuses a text that needs more
  return operator_with(op, column).append(reinterpret_cast<const char*>(&bytes), sizeof bytes).append(text);
}

std::string expression::apply(Operator op, std::initializer_list<Bytes> operands) {
  std::string encoded;
  for (const Bytes operand : operands) encoded += operand;
  encoded += static_cast<char>(op);
  return encoded;
}

Result<Expression> Expression::parse(Bytes encoded, const RowShape& shape) {
  if (encoded.size() > kBytesMax) return Error::bad_message;
  Expression parsed;
  parsed.shape_ = &shape;
  std::size_t depth = 0;
  for (Reader r(encoded); r.left() > 0;) {
    Item& item = parsed.items_.emplace_back(Item{r.get<Operator>()});
    if (item.op < Operator::column || item.op > Operator::choose || depth < operands_of(item.op))
      return Error::bad_message;
    if (item.op == Operator::constant) item.number = r.get<std::int64_t>();
    if (takes_column(item.op)) item.column = r.u16();
    if (takes_text(item.op)) item.text = r.bytes16();
    depth = depth + 1 - operands_of(item.op);
    if (r.bad() || depth > kDepthMax) return Error::bad_message;
    if (item.column >= shape.columns()) return Error::no_such_column;
    if (takes_column(item.op) && !suits(item.op, shape.column(item.column).column)) return Error::value_out_of_range;
  }
  if (depth != 1) return Error::bad_message;
  return parsed;
}

std::size_t Expression::share_search(std::span<Expression> all) {
  std::size_t likes = 0, bytes = 0;
  for (const Expression& e : all) {
    for (const Item& item : e.items_) {
      if (item.op != Operator::like) continue;
      likes++;
      bytes += e.shape_->column(item.column).bytes;
    }
  }
  if (bytes <= kSearchedBytesMax) return bytes;
  for (Expression& e : all) e.like_bytes_max_ = kSearchedBytesMax / likes;
  return kSearchedBytesMax;
}

bool Expression::reads(std::uint16_t column) const {
  return std::ranges::any_of(items_, [&](const Item& item) { return takes_column(item.op) && item.column == column; });
}

inline Expression::Outcome Expression::read(const Item& item, Bytes image) const {
  if (item.op == Operator::constant) return outcome_of(item.number);
  if (item.op == Operator::null) return kNullOutcome;
  const ColumnShape& c = shape_->column(item.column);
  const Value v = shape_->get(image, item.column);
  if (v.is_null()) return kNullOutcome;
  if (item.op == Operator::column) {
    if (v.kind == Value::Kind::bytes) return digits_of_decimal(v.bytes);
    return v.i < least_decided(c.column.type, v.kind == Value::Kind::uint64) ? kUndecided : outcome_of(v.i);
  }
  if (v.reference) return kUndecided;
  if (item.op == Operator::like) {
    if (v.bytes.size() > like_bytes_max_) return kUndecided;
    const std::optional<bool> matches = is_like(v.bytes, item.text, c.collator);
    return matches ? outcome_of(*matches) : kUndecided;
  }
  const int order = c.collator != nullptr ? c.collator->compare(v.bytes, item.text) : v.bytes.compare(item.text);
  return outcome_of(std::clamp(order, -1, 1));
}

Expression::Outcome Expression::evaluate(Bytes image) const {
  Outcome stack[kDepthMax], top = kNullOutcome;
  std::size_t depth = 0;
  for (const Item& item : items_) {
    const std::size_t operands = operands_of(item.op);
    const Outcome* x = stack + (depth -= operands);
    top = operands == 0   ? read(item, image)
          : operands == 1 ? apply_unary(item.op, x[0])
          : operands == 2 ? apply_binary(item.op, x[0], x[1])
                          : x[x[0].value != 0 ? 1 : 2];
    if (top.state == Outcome::undecided) break;
    stack[depth++] = top;
  }
  return top;
}

void Expression::read(const Item& item, std::span<const Bytes> images, Outcome* outcomes) const {
  if (!takes_column(item.op)) {
    std::fill_n(outcomes, images.size(), read(item, Bytes()));
    return;
  }
  const ColumnReader column(*shape_, item.column);
  if (column.kind() == ColumnReader::Kind::bytes) {
    for (const Bytes image : images) *outcomes++ = read(item, image);
    return;
  }
  std::array<std::uint64_t, kRowsAtOnce> words;
  column.read_words(images, words.data());
  const bool is_unsigned = column.kind() == ColumnReader::Kind::unsigned_word;
  const std::int64_t least = least_decided(column.shape().column.type, is_unsigned);
  for (std::size_t i = 0; i < images.size(); i++) {
    const auto number = static_cast<std::int64_t>(words[i]);
    outcomes[i] = number < least ? kUndecided : outcome_of(number);
  }
  for (std::size_t i = 0; column.shape().nullable && i < images.size(); i++) {
    if (column.is_null(images[i])) outcomes[i] = kNullOutcome;
  }
}

void Expression::evaluate(std::span<const Bytes> images, Outcome* outcomes) const {
  NDB_CHECK(images.size() <= kRowsAtOnce);
  std::array<Outcomes, kDepthMax> stack;
  std::size_t depth = 0;
  for (const Item& item : items_) {
    depth -= operands_of(item.op);
    Outcomes& top = stack[depth++];
    if (operands_of(item.op) == 0) {
      read(item, images, top.data());
    } else {
      kAppliers[std::to_underlying(item.op) - kFirstApplied](&top, images.size());
    }
  }
  std::copy_n(stack.front().begin(), images.size(), outcomes);
}

}  // namespace ndb::store
