// A filter that a scan carries to the rows: comparisons of a column with a constant, joined by AND, OR and NOT.
//
// Encoded in postfix order, each item a byte and what follows it:
//
//   0x01 AND · 0x02 OR     of the two before it
//   0x03 NOT               of the one before it
//   0x10 IS NULL           {u16 column}
//   0x20 =  0x21 <>  0x22 <  0x23 <=  0x24 >  0x25 >=     {u16 column, constant}
//   0x30 LIKE 'prefix%'    {u16 column, u32 length, bytes}
//   0x31 has a word        {u16 column, u8 1 if it is a prefix, u32 length, bytes}; the column is a list (word_list.h)
//   0x40 an expression     {u16 length, bytes} (expression.h); a row passes if it is undecided, also under NOT
//   constant: {u8 1, i64} · {u8 2, u64} · {u8 3, f64} · {u8 4, u32 length, bytes}
//
// An empty filter is true for every row. A comparison with a null is unknown, and NOT of unknown is unknown, as in
// SQL; a row matches when the whole is true. Byte strings compare as unsigned bytes, char(n) without its blanks at
// the end; a column with a collation follows it (collator.h), also in LIKE. Decimals compare with integers and with
// constants in stored form.
//
// parse() checks everything and compiles: NOT is pushed down to the comparisons (there unknown may be taken as
// false), comparisons of integers become one range check whatever the constant was, AND and OR become jumps.
// matches() takes about 3 ns for an integer comparison. FilterWriter makes the encoding.
#pragma once
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/errors.h"
#include "store/expression.h"
#include "store/row.h"
#include "store/word_list.h"

namespace ndb::store {

enum class Compare : std::uint8_t { eq = 0x20, ne, lt, le, gt, ge };

// The first bytes of items other than comparisons.
enum FilterItem : std::uint8_t {
  kAnd = 0x01,
  kOr = 0x02,
  kNot = 0x03,
  kIsNull = 0x10,
  kLikePrefix = 0x30,
  kHasWord = 0x31,
  kExpression = 0x40
};

class FilterWriter {
 public:
  FilterWriter& compare(std::uint16_t column, Compare op, const Value& constant);  // not null
  FilterWriter& is_null(std::uint16_t column);
  FilterWriter& like_prefix(std::uint16_t column, Bytes prefix);
  FilterWriter& has_word(std::uint16_t column, const SoughtWord& word);
  FilterWriter& expression(Bytes encoded);
  FilterWriter& op_and();
  FilterWriter& op_or();
  FilterWriter& op_not();
  Bytes view() const { return w_.view(); }
  void clear() { w_.clear(); }

 private:
  Writer w_;
};

class Filter {
 public:
  Filter() = default;  // matches every row
  // bad_message when malformed or beyond limits::kFilter*; no_such_column; value_out_of_range when a constant
  // cannot be compared with its column. The filter keeps copies of the constants, not the encoding. If it has an
  // expression, the shape has to outlive it.
  static Result<Filter> parse(Bytes encoded, const RowShape& shape);

  // REQUIRES: an image of the shape given to parse().
  bool matches(Bytes image) const {
    std::uint16_t at = test_count_ == 0 ? kTrue : 0;
    while (at < test_count_) {
      const Test& t = tests_[at];
      at = passes(t, image) ? t.on_true : t.on_false;
    }
    return at == kTrue;
  }
  // The same for many rows, one test after the other. It moves those that match to the front, and counts them.
  std::size_t select(std::span<Bytes> images) const;
  // One of its expressions is undecided for one of the rows, so that row may match in error.
  bool is_undecided(std::span<const Bytes> images) const;
  bool has_expressions() const noexcept { return !expressions_.empty(); }
  std::uint64_t units() const noexcept {
    return (test_count_ + expression_items_) / 4;
  }                                                                        // of work (base/work.h) for one row, at most
  bool tests(const RowShape& shape, std::uint16_t column) const;           // whether the outcome may depend on it
  std::size_t searched_bytes() const noexcept { return searched_bytes_; }  // by LIKE in one row, at most
  bool matches_all() const noexcept { return test_count_ == 0; }
  struct WordTest {
    std::uint16_t column;
    SoughtWord word;
  };
  std::optional<WordTest> sought_word() const;  // if it only asks for a word

 private:
  friend class FilterParser;
  static constexpr std::uint16_t kTrue = 0xffff;
  static constexpr std::uint16_t kFalse = 0xfffe;

  enum class Kind : std::uint8_t {
    null,  // is null
    i8,
    i16,
    i24,
    i32,
    u8,
    u16,
    u24,
    u32,
    w64,
    bits,  // range check on lo, span
    f32,
    f64,          // compare with d
    fixed_bytes,  // bytes, by `op`
    blank_bytes,  // char(n)
    var_bytes,
    collated,
    word,        // in the column `lo`
    never,       // no value passes
    not_null,    // every value but null passes
    expression,  // the one with the number `text`
  };
  struct Test {
    Kind kind = Kind::never;
    Compare op = Compare::eq;
    bool inverted = false;
    bool prefix = false;
    std::uint16_t null_bit = ColumnShape::kNotNull;
    std::uint16_t slot = 0;   // offset in the image; variable: offset of its end
    std::uint16_t bytes = 0;  // fixed: length; first variable column: where it begins; else 0
    std::uint16_t on_true = kTrue;
    std::uint16_t on_false = kFalse;
    std::uint64_t lo = 0;  // integers: passes when value - lo <= span
    std::uint64_t span = 0;
    double d = 0;
    std::uint32_t text = 0;  // constant: offset and length in texts_
    std::uint32_t text_bytes = 0;
    std::uint16_t added = 0;  // a column of the row's tail (row.h), and what rows without it have
    bool old_null = true;
    std::uint32_t old = 0, old_bytes = 0;
    const Collator* collator = nullptr;
  };
  bool passes(const Test& t, Bytes image) const;
  void pass_rows(const Test& t, std::span<const Bytes> images, bool* passed) const;
  bool passes_added(const Test& t, Bytes image) const;
  bool passes_value(const Test& t, const char* p, Bytes image) const;
  bool passes_bytes(const Test& t, Bytes value) const;
  bool passes_collated(const Test& t, Bytes value) const;
  static Bytes bytes_of(const Test& t, Bytes image);

  std::vector<Test> tests_;
  std::uint16_t test_count_ = 0;
  // Where an image has the end of its original columns; kNone: they end at fixed_end_.
  static constexpr std::uint16_t kNone = 0xffff;
  std::uint16_t last_end_ = kNone;
  std::uint16_t fixed_end_ = 0;
  std::string texts_;
  std::vector<Expression> expressions_;
  std::size_t expression_items_ = 0, searched_bytes_ = 0;
};

}  // namespace ndb::store
