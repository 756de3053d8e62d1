#include "store/computed_patch.h"

#include "base/work.h"
#include "store/decimal.h"

namespace ndb::store {
namespace {

Error add_computed_value(const RowShape& shape, std::uint16_t column, Expression::Outcome x, Writer& patch) {
  const meta::Column& c = shape.column(column).column;
  if (c.type > meta::Type::ubigint && c.type != meta::Type::decimal) return Error::bad_row_image;
  Value value = x.state == Expression::Outcome::known ? Value::of_int(x.value) : Value::null();
  std::string digits;
  if (c.type == meta::Type::decimal && !value.is_null()) {
    if (const Error e = decimal_from_text(std::to_string(x.value), c.precision, 0, &digits); e != Error::ok) return e;
    value = Value::of_bytes(digits);
  }
  const bool fits = x.state != Expression::Outcome::undecided && shape.encode_patch(column, value, patch) == Error::ok;
  return fits ? Error::ok : Error::value_out_of_range;
}

}  // namespace

void add_computed_entry(std::uint16_t column, Bytes expression, Writer& patch) {
  patch.u16(column);
  patch.u8(kComputedEntry);
  patch.bytes32(expression);
}

[[gnu::noinline]] Error apply_computed_patch(const RowShape& shape, Bytes old_image, Bytes patch, Writer& new_image) {
  work::add(patch.size() / 8);
  Writer plain;
  while (patch.size() > sizeof(std::uint16_t) && patch[sizeof(std::uint16_t)] == kComputedEntry) {
    Reader r(patch);
    const std::uint16_t column = r.u16();
    r.u8();
    const Result<Expression> value = Expression::parse(r.bytes32(), shape);
    if (!value || column >= shape.columns()) return Error::bad_row_image;
    if (const Error e = add_computed_value(shape, column, value->evaluate(old_image), plain); e != Error::ok) return e;
    patch = r.raw(r.left());
  }
  if (plain.empty()) return Error::bad_row_image;
  plain.raw(patch);
  return shape.apply_update(old_image, plain.view(), new_image);
}

}  // namespace ndb::store
