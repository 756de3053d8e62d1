// Short decimals are stored without a detour through their text.
#include <catch2/catch.hpp>

#include "base/text.h"
#include "sql/exact.h"
#include "store/text.h"

using namespace ndb;

TEST_CASE("a number is stored in a decimal column as its text is") {
  meta::Column c;
  c.type = meta::Type::decimal;
  for (c.precision = 1; c.precision <= 20; c.precision++) {
    for (c.scale = 0; c.scale <= c.precision; c.scale++) {
      const std::string before(static_cast<std::size_t>(c.precision - c.scale), '9'), after(c.scale, '9');
      for (const std::string& digits : std::vector<std::string>{
               "0", "1", "0.5", "128", "1000000000.000000001", fmt::format("0{}.{}", before, after),
               fmt::format("0{}.{}5", before, after), "1" + std::string(before.size(), '0'), "0.0000000000000000001"}) {
        for (const std::string& text : {digits, "-" + digits}) {
          INFO(text << " in " << +c.precision << ", " << +c.scale);
          store::Value got, expected;
          std::string got_bytes, expected_bytes;
          const Error e = store::value_from_text(c, text, &expected, &expected_bytes);
          REQUIRE(sql::exact_to_stored(c, sql::Number::parse(text).value(), &got, &got_bytes) == e);
          if (e == Error::ok) REQUIRE(got.bytes == expected.bytes);
        }
      }
    }
  }
}
