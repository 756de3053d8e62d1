// Any bytes as an expression, a filter and a patch; and as a pattern of LIKE, behind a byte for its length, and a text.
#include "../unit/store/store_tables.h"
#include "base/check.h"
#include "store/filter.h"
#include "store/like.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace ndb;
  using store::Value;
  using store::testing::column;
  static const store::RowShape shape = [] {
    meta::Table t;
    t.columns = {column("id", meta::Type::bigint),
                 column("u", meta::Type::ubigint),
                 column("absent", meta::Type::tinyint, true),
                 column("price", meta::Type::decimal, false, 0, 40, 2),
                 column("day", meta::Type::date),
                 column("word", meta::Type::varchar, true, 9)};
    t.primary_key = {0};
    return store::testing::shape_of(t);
  }();
  Writer image, patched;
  const Value row[] = {Value::of_int(INT64_MIN), Value::of_uint(7), {},
                       Value::of_int(-5),        Value::of_int(-1), Value::of_bytes("aab")};
  NDB_CHECK(shape.encode(row, image) == Error::ok);
  const Bytes input(reinterpret_cast<const char*>(data), size);
  if (const auto parsed = store::Expression::parse(input, shape)) (void)parsed->evaluate(image.view());
  if (const auto filter = store::Filter::parse(input, shape)) (void)filter->matches(image.view());
  if (shape.apply_update(image.view(), input, patched) == Error::ok) NDB_CHECK(shape.valid_image(patched.view()));
  Reader r(input);
  const Bytes pattern = r.raw(r.u8()), text = r.raw(r.left());
  (void)store::is_like(text, pattern, &store::Collator::of(meta::Collation::utf8mb4_unicode_ci));
  return 0;
}
