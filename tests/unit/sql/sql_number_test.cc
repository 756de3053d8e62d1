// Exact numbers: text, order, arithmetic at the edges. Random statements are compared with Python's decimal by
// tests/cli/exact.py.
#include <catch2/catch.hpp>

#include <algorithm>

#include "base/prng.h"
#include "sql/number.h"

using ndb::sql::Number;

namespace {

std::string digits(int n, char c = '9') { return std::string(static_cast<std::size_t>(n), c); }
Number of(const std::string& text) {
  const auto n = Number::parse(text);
  REQUIRE(n);
  return *n;
}
std::string text(const std::optional<Number>& n) { return n ? n->text(0) : "none"; }

}  // namespace

TEST_CASE("numbers are read and written with all their digits") {
  for (const char* same : {"0", "7", "-7", "1000000000", "0.000000001", "-0.1", "18446744073709551616", "123.456"}) {
    CHECK(of(same).text(0) == same);
  }
  CHECK(of(" +007.50 ").text(0) == "7.5");
  CHECK(of("7.5").text(3) == "7.500");
  CHECK(of("-0").text(1) == "0.0");
  CHECK(of("12.5e-3").text(0) == "0.0125");
  CHECK(of("1.5E+3").text(0) == "1500");
  CHECK(of(digits(81) + "." + digits(81)).text(0) == digits(81) + "." + digits(81));
  for (const char* no : {"", ".", "-", "1.2.3", "1e", "e5", "0x10", "1 2", "nan", "1e81", "1e-82"}) {
    INFO(no);
    CHECK_FALSE(Number::parse(no));
  }
  CHECK(text(Number::of_double(0.1)) == "0.1");
  CHECK(text(Number::of_double(1e300)) == "none");
}

TEST_CASE("encoded numbers compare as bytes, and there is one form for each") {
  ndb::Prng random(5);
  std::vector<Number> all{Number{}, of("-14"), of("-14.01331"), of("14"), of("14.01331"), of("1e80"), of("-1e-81")};
  for (int i = 0; i < 300; i++) {
    std::string t = std::to_string(random.below(2000)) + "." + std::to_string(random.below(1u << random.below(31)));
    if (random.below(2) == 0) t = "-" + t;
    all.push_back(of(t + "e" + std::to_string(static_cast<int>(random.below(40)) - 20)));
  }
  for (const Number& a : all) {
    CHECK(Number::decoded(a.encoded()) == a);
    for (const Number& b : all) {
      const auto difference = Number::add(a, -b);
      REQUIRE(difference);
      const int order = difference->zero() ? 0 : difference->negative() ? -1 : 1;
      const int bytes = a.encoded().compare(b.encoded());
      if (order != (bytes > 0) - (bytes < 0)) FAIL(a.text(0) << " and " << b.text(0));
    }
  }
  const std::string one = Number(1).encoded();
  for (const std::string& no :
       {std::string(), one + "1", one + std::string(4, '\0'), one.substr(0, 3), std::string("abc")}) {
    CHECK_FALSE(Number::decoded(no));
  }
}

TEST_CASE("results are exact, or there is none") {
  CHECK(text(Number::add(of("999999999.999999999"), of("0.000000001"))) == "1000000000");
  CHECK(text(Number::add(of("1000000000"), of("-0.000000001"))) == "999999999.999999999");
  CHECK(text(Number::add(of(digits(81)), of("1"))) == "none");
  CHECK(text(Number::multiply(of("-1.5"), of("1.5"))) == "-2.25");
  CHECK(text(Number::multiply(of("1e41"), of("1e40"))) == "none");
  CHECK(text(Number::multiply(of("1e-41"), of("1e-41"))) == "none");
  CHECK(text(Number::divide(of("1"), of("3"))) == "0." + digits(81, '3'));
  CHECK(text(Number::divide(of("-1e80"), of("1e-1"))) == "none");
  // The first guess of a digit is too large in such divisions.
  const Number big = of("999999999999999999000000000"), less = of("1000000000999999999");
  const auto whole = Number::divide(big, less)->truncated();
  const auto rest = Number::add(big, -*Number::multiply(whole, less));
  CHECK_FALSE(rest->negative());
  CHECK(Number::add(*rest, -less)->negative());
}

TEST_CASE("rounding is half away from zero, on either side of the point") {
  CHECK(text(of("1.005").rounded(2)) == "1.01");
  CHECK(text(of("-1.005").rounded(2)) == "-1.01");
  CHECK(text(of("1.00499").rounded(2)) == "1");
  CHECK(text(of("-0.4").rounded(0)) == "0");
  CHECK(text(of("1250").rounded(-2)) == "1300");
  CHECK(text(of("4").rounded(-81)) == "0");
  CHECK(text(of(digits(81) + ".5").rounded(0)) == "none");
}

TEST_CASE("integers at the ends of their ranges") {
  CHECK(Number(INT64_MIN).to_int64() == INT64_MIN);
  CHECK(of("9223372036854775808").to_int64() == std::nullopt);
  CHECK(of("18446744073709551615").to_uint64() == UINT64_MAX);
  CHECK(of("18446744073709551616").to_uint64() == std::nullopt);
  CHECK(of("-1").to_uint64() == std::nullopt);
  CHECK(of("1.5").to_int64() == std::nullopt);
  CHECK(text(Number::scaled(-150, 2)) == "-1.5");
  CHECK(text(Number::scaled(INT64_MIN, 18)) == "-9.223372036854775808");
}
