#include "store/filter.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "base/check.h"
#include "store/collator.h"

namespace ndb::store {
namespace {

constexpr std::uint8_t kInt64 = 1, kUint64 = 2, kFloat64 = 3, kBytes = 4;

template <class T>
bool holds(Compare op, T a, T b) {
  switch (op) {
    case Compare::eq:
      return a == b;
    case Compare::ne:
      return a != b;
    case Compare::lt:
      return a < b;
    case Compare::le:
      return a <= b;
    case Compare::gt:
      return a > b;
    case Compare::ge:
      return a >= b;
  }
  return false;
}

constexpr std::size_t kRowsAtOnce = Expression::kRowsAtOnce;

bool lets_pass(Expression::Outcome x, bool inverted) {
  return x.state == Expression::Outcome::known ? (x.value != 0) != inverted : x.state != Expression::Outcome::null;
}

template <class T>
std::uint64_t widened(const char* p) {
  return static_cast<std::uint64_t>(static_cast<std::int64_t>(load<T>(p)));
}
std::uint32_t load24(const char* p) {
  return load<std::uint16_t>(p) | std::uint32_t{static_cast<unsigned char>(p[2])} << 16;
}

}  // namespace

// ---- writing

FilterWriter& FilterWriter::compare(std::uint16_t column, Compare op, const Value& constant) {
  NDB_CHECK(!constant.is_null());
  w_.u8(static_cast<std::uint8_t>(op));
  w_.u16(column);
  switch (constant.kind) {
    case Value::Kind::int64:
      w_.u8(kInt64);
      w_.put(constant.i);
      break;
    case Value::Kind::uint64:
      w_.u8(kUint64);
      w_.put(constant.u);
      break;
    case Value::Kind::float64:
      w_.u8(kFloat64);
      w_.put(constant.d);
      break;
    default:
      w_.u8(kBytes);
      w_.bytes32(constant.bytes);
  }
  return *this;
}

FilterWriter& FilterWriter::is_null(std::uint16_t column) {
  w_.u8(kIsNull);
  w_.u16(column);
  return *this;
}

FilterWriter& FilterWriter::like_prefix(std::uint16_t column, Bytes prefix) {
  w_.u8(kLikePrefix);
  w_.u16(column);
  w_.bytes32(prefix);
  return *this;
}

FilterWriter& FilterWriter::has_word(std::uint16_t column, const SoughtWord& word) {
  w_.u8(kHasWord);
  w_.u16(column);
  w_.u8(word.is_prefix ? 1 : 0);
  w_.bytes32(word.key);
  return *this;
}

FilterWriter& FilterWriter::expression(Bytes encoded) {
  NDB_CHECK(encoded.size() <= Expression::kBytesMax);
  w_.u8(kExpression);
  w_.bytes16(encoded);
  return *this;
}

FilterWriter& FilterWriter::op_and() { return w_.u8(kAnd), *this; }
FilterWriter& FilterWriter::op_or() { return w_.u8(kOr), *this; }
FilterWriter& FilterWriter::op_not() { return w_.u8(kNot), *this; }

// ---- evaluating

std::optional<Filter::WordTest> Filter::sought_word() const {
  if (test_count_ != 1) return std::nullopt;
  const Test& t = tests_.front();
  if (t.kind != Kind::word || t.inverted) return std::nullopt;
  return WordTest{static_cast<std::uint16_t>(t.lo), {Bytes(texts_).substr(t.text, t.text_bytes), t.prefix}};
}

bool Filter::is_undecided(std::span<const Bytes> images) const {
  std::array<Expression::Outcome, kRowsAtOnce> outcomes;
  for (std::size_t first = 0; first < images.size(); first += kRowsAtOnce) {
    const auto some = images.subspan(first, std::min(images.size() - first, kRowsAtOnce));
    for (const Expression& e : expressions_) {
      e.evaluate(some, outcomes.data());
      if (std::ranges::contains(std::span(outcomes).first(some.size()), Expression::Outcome::undecided,
                                &Expression::Outcome::state))
        return true;
    }
  }
  return false;
}

// Jumps lead only to later tests.
std::size_t Filter::select(std::span<Bytes> images) const {
  if (matches_all()) return images.size();
  std::size_t selected = 0;
  for (std::size_t first = 0; first < images.size(); first += kRowsAtOnce) {
    const auto some = images.subspan(first, std::min(images.size() - first, kRowsAtOnce));
    std::array<std::uint16_t, kRowsAtOnce> next_tests{}, places;
    std::array<Bytes, kRowsAtOnce> tested;
    std::array<bool, kRowsAtOnce> passed;
    for (std::uint16_t number = 0; number < test_count_; number++) {
      std::size_t count = 0;
      for (std::size_t i = 0; i < some.size(); i++) {
        places[count] = static_cast<std::uint16_t>(i);
        tested[count] = some[i];
        count += next_tests[i] == number ? 1u : 0u;
      }
      const Test& t = tests_[number];
      pass_rows(t, std::span(tested).first(count), passed.data());
      for (std::size_t i = 0; i < count; i++) next_tests[places[i]] = passed[i] ? t.on_true : t.on_false;
    }
    for (std::size_t i = 0; i < some.size(); i++) {
      images[selected] = some[i];
      selected += next_tests[i] == kTrue ? 1u : 0u;
    }
  }
  return selected;
}

void Filter::pass_rows(const Test& t, std::span<const Bytes> images, bool* passed) const {
  if (t.kind != Kind::expression || images.empty()) {
    for (const Bytes image : images) *passed++ = passes(t, image);
    return;
  }
  std::array<Expression::Outcome, kRowsAtOnce> outcomes;
  expressions_[t.text].evaluate(images, outcomes.data());
  for (std::size_t i = 0; i < images.size(); i++) passed[i] = lets_pass(outcomes[i], t.inverted);
}

bool Filter::passes(const Test& t, Bytes image) const {
  if (t.added != 0) [[unlikely]]
    return passes_added(t, image);
  if (t.null_bit != ColumnShape::kNotNull) {
    const bool null = (image[t.null_bit / 8] >> (t.null_bit % 8) & 1) != 0;
    if (t.kind == Kind::null) return null;
    if (null) return false;
  }
  return passes_value(t, image.data() + t.slot, image);
}

bool Filter::passes_added(const Test& t, Bytes image) const {
  const std::size_t tail = last_end_ == kNone ? fixed_end_ : load<std::uint16_t>(image.data() + last_end_);
  AddedValue v = added_value(image.substr(tail), t.added);
  if (!v.there) v = {true, t.old_null, Bytes(texts_).substr(t.old, t.old_bytes)};
  if (t.kind == Kind::null) return v.null;
  return !v.null && passes_value(t, v.stored.data(), v.stored);
}

// The value of a fixed column is at p; `image`: of an added column only its value.
bool Filter::passes_value(const Test& t, const char* p, Bytes image) const {
  std::uint64_t v = 0;
  switch (t.kind) {
    case Kind::i8:
      v = widened<std::int8_t>(p);
      break;
    case Kind::i16:
      v = widened<std::int16_t>(p);
      break;
    case Kind::i24:
      v = static_cast<std::uint64_t>(static_cast<std::int64_t>(std::uint64_t{load24(p)} << 40) >> 40);
      break;
    case Kind::i32:
      v = widened<std::int32_t>(p);
      break;
    case Kind::u8:
      v = load<std::uint8_t>(p);
      break;
    case Kind::u16:
      v = load<std::uint16_t>(p);
      break;
    case Kind::u24:
      v = load24(p);
      break;
    case Kind::u32:
      v = load<std::uint32_t>(p);
      break;
    case Kind::w64:
      v = load<std::uint64_t>(p);
      break;
    case Kind::bits:
      std::memcpy(&v, p, t.bytes);
      break;
    case Kind::f32:
      return holds(t.op, static_cast<double>(load<float>(p)), t.d) != t.inverted;
    case Kind::f64:
      return holds(t.op, load<double>(p), t.d) != t.inverted;
    case Kind::fixed_bytes:
    case Kind::blank_bytes:
    case Kind::var_bytes:
      return passes_bytes(t, t.added != 0 ? image : bytes_of(t, image)) != t.inverted;
    case Kind::collated:
      return passes_collated(t, t.added != 0 ? image : bytes_of(t, image)) != t.inverted;
    case Kind::word:
      return has_word(bytes_of(t, image), {Bytes(texts_).substr(t.text, t.text_bytes), t.prefix}) != t.inverted;
    case Kind::null:
    case Kind::never:
      return false;
    case Kind::not_null:
      return true;
    case Kind::expression:
      return lets_pass(expressions_[t.text].evaluate(image), t.inverted);
  }
  return (v - t.lo <= t.span) != t.inverted;
}

Bytes Filter::bytes_of(const Test& t, Bytes image) {
  if (t.kind < Kind::var_bytes) return image.substr(t.slot, t.bytes);
  const std::uint16_t start = t.bytes != 0 ? t.bytes : load<std::uint16_t>(image.data() + t.slot - 2);
  return image.substr(start, static_cast<std::size_t>(load<std::uint16_t>(image.data() + t.slot) - start));
}

bool Filter::passes_bytes(const Test& t, Bytes value) const {
  if (t.kind == Kind::blank_bytes) value = without_blanks(value);
  const Bytes constant(texts_.data() + t.text, t.text_bytes);
  if (t.prefix) return value.starts_with(constant);
  return holds(t.op, value.compare(constant), 0);
}

bool Filter::passes_collated(const Test& t, Bytes value) const {
  const Bytes constant(texts_.data() + t.text, t.text_bytes);
  return t.prefix ? t.collator->begins_with(value, constant) : holds(t.op, t.collator->compare(value, constant), 0);
}

}  // namespace ndb::store
