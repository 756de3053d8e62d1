// The name by which a row of a native backup finds its changes in the log, and the parts of its long values.
#include <catch2/catch.hpp>

#include "native/row.h"

using namespace ndb;

TEST_CASE("keys of a native backup are equal as their collation says") {
  constexpr std::uint32_t kLatin1Swedish = 8, kGeneral = 45, kBin = 46, kBinary = 63;
  const auto same = [](std::uint32_t collation, const char* a, const char* b) {
    native::Table t;
    native::Column& c = t.columns.emplace_back();
    c.type = native::Type::varchar;
    c.precision = collation << 16;
    c.key = true;
    return native::key_of(t, {a}) == native::key_of(t, {b});
  };
  CHECK(same(kGeneral, "malmo", "Malmö "));
  CHECK(same(kLatin1Swedish, "\xe5", "\xc5"));
  CHECK(same(kBin, "ash", "ash "));
  CHECK_FALSE(same(kLatin1Swedish, "\xe5", "a"));
  CHECK_FALSE(same(kBin, "ash", "Ash"));
  CHECK_FALSE(same(kBinary, "ash", "ash "));
}
