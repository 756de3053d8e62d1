// Exact arithmetic on the columns of a row, for filters, aggregates and patches.
//
// Every value is a signed 64-bit integer or null. A decimal column gives its digits without the point, so whoever
// writes the expression keeps track of the scale. Dates and times give their stored numbers (value.h).
//
// The result is *undecided* where SQL systems differ or report something: after an overflow or a division by zero, for
// a date with a zero month or day, and for a text that is not in its row. The owner then computes that row itself.
//
// An expression is encoded in postfix order, each item an Operator and what its comment lists.
#pragma once
#include <string>
#include <vector>

#include "store/row.h"

namespace ndb::store {

enum class Operator : std::uint8_t {
  // No operand
  column = 1,    // {u16 column}
  constant,      // {i64}
  null,          //
  compare_text,  // {u16 column, u16 bytes and text}: -1, 0 or 1, under the column's collation
  like,          // {u16 column, u16 bytes and pattern} (like.h)
  // One operand
  is_null,
  not_negative,  // the operand; undecided if it is below 0
  year,          // these four take microseconds
  month,
  day,
  midnight,
  // Two operands
  add,
  subtract,
  multiply,
  divide,  // towards 0
  remainder,
  equal,
  less,
  both,
  either,
  if_null,
  // Three: a condition, the value if it is true, and the value otherwise
  choose,
};

// Each returns an encoded expression.
namespace expression {
std::string column(std::uint16_t number);
std::string constant(std::int64_t value);
std::string of_text(Operator op, std::uint16_t column, Bytes text);
std::string apply(Operator op, std::initializer_list<Bytes> operands = {});
}  // namespace expression

class Expression {
 public:
  static constexpr std::size_t kBytesMax = 2048, kDepthMax = 32;
  static constexpr std::size_t kSearchedBytesMax = 128 << 10;  // by all LIKEs of a filter or an aggregation, in one row

  struct Outcome {
    enum State : std::uint8_t { known, null, undecided };
    std::int64_t value;  // 0 unless it is known
    State state;
  };

  // Takes any bytes. The shape has to outlive the result.
  static Result<Expression> parse(Bytes encoded, const RowShape& shape);

  Outcome evaluate(Bytes image) const;
  // The same for up to kRowsAtOnce rows, one item after the other.
  static constexpr std::size_t kRowsAtOnce = 128;
  void evaluate(std::span<const Bytes> images, Outcome* outcomes) const;
  bool reads(std::uint16_t column) const;
  std::size_t size() const { return items_.size(); }
  // Divides kSearchedBytesMax among the LIKEs, so a longer text is undecided. Returns the most that they then search.
  static std::size_t share_search(std::span<Expression> all);

 private:
  struct Item {
    Operator op;
    std::uint16_t column = 0;
    std::int64_t number = 0;
    std::string text{};
  };
  Outcome read(const Item& item, Bytes image) const;
  void read(const Item& item, std::span<const Bytes> images, Outcome* outcomes) const;

  const RowShape* shape_ = nullptr;
  std::vector<Item> items_;
  std::size_t like_bytes_max_ = kSearchedBytesMax;
};

}  // namespace ndb::store
