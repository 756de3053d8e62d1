// Collations in keys, sort keys and filters. tests/cli/collations_mariadb.bats compares them with MariaDB's.
#include <catch2/catch.hpp>
#include <cstdlib>
#include <fstream>
#include <map>

#include "base/prng.h"
#include "base/text.h"
#include "store/charset.h"
#include "store/collator.h"
#include "store/filter.h"
#include "store/long_value.h"
#include "store/sort_order.h"
#include "store/text.h"
#include "store/value_head.h"

namespace {

using namespace ndb;
using meta::Collation;
using store::Collator;
using store::Value;

int sign_of(int n) { return (n > 0) - (n < 0); }

std::vector<Collation> all_collations() {
  std::vector<Collation> all;
  for (int n = 1; n <= static_cast<int>(meta::kLastCollation); n++) all.push_back(static_cast<Collation>(n));
  return all;
}

// A table whose only column is its key, with an ordered index on that.
struct Keyed {
  explicit Keyed(Collation collation, std::uint32_t length = 100, meta::Type type = meta::Type::varchar,
                 std::uint16_t prefix = 0)
      : shape(shape_of(collation, length, type)), order({"i", {{0, false, prefix}}}, shape) {}

  static store::RowShape shape_of(Collation collation, std::uint32_t length, meta::Type type) {
    meta::Table t;
    t.columns = {{.name = "k", .type = type, .nullable = false}};
    set_collation(t.columns.data(), collation, length);
    t.primary_key = {0};
    return *store::RowShape::make(t);
  }
  std::string key(Bytes text) const {
    Writer w;
    REQUIRE(shape.encode_key({{Value::of_bytes(text)}}, w) == Error::ok);
    return std::string(w.view());
  }
  bool has_key(Bytes text) const {
    Writer w;
    return shape.encode_key({{Value::of_bytes(text)}}, w) == Error::ok;
  }
  Error encode(Bytes text, Writer& w) const { return shape.encode({{Value::of_bytes(text)}}, w); }
  Error takes(Bytes text) const {
    Writer w;
    return encode(text, w);
  }
  std::string image(Bytes text) const {
    Writer w;
    REQUIRE(encode(text, w) == Error::ok);
    return std::string(w.view());
  }
  std::string place(Bytes text) const {
    std::string written;
    REQUIRE(order.append(0, Value::of_bytes(text), &written) == Error::ok);
    return written;
  }
  std::string sort_key(Bytes text) const {
    store::SortBuffer buffer;
    return std::string(order.sort_key(image(text), buffer));
  }
  bool passes(Bytes text, const store::FilterWriter& filter) const {
    return store::Filter::parse(filter.view(), shape)->matches(image(text));
  }

  store::RowShape shape;
  store::SortOrder order;
};

// Every way to compare two texts must give this order. Empty, or the way that does not.
std::string disagreement(const Keyed& t, Bytes a, Bytes b, int order) {
  if (sign_of(t.shape.column(0).collator->compare(a, b)) != order) return "compare";
  if (sign_of(t.place(a).compare(t.place(b))) != order) return "place";
  const bool has_keys = t.has_key(a) && t.has_key(b);
  if (has_keys && (t.shape.hash(t.key(a)) == t.shape.hash(t.key(b))) != (order == 0)) return "hash";
  if (has_keys && t.shape.same_key(t.key(a), t.key(b)) != (order == 0)) return "identity";
  if (t.takes(a) != Error::ok) return "";
  if ((t.has_key(b) && t.shape.key_equals(t.image(a), t.key(b))) != (order == 0) || !t.has_key(a))
    return "key of a row";
  if (t.passes(a, store::FilterWriter().compare(0, store::Compare::lt, Value::of_bytes(b))) != (order < 0))
    return "filter";
  if (t.takes(b) != Error::ok) return "";
  if (t.order.same(t.image(a), t.image(b)) != (order == 0)) return "same place";
  return sign_of(t.sort_key(a).compare(t.sort_key(b))) != order ? "sort key" : "";
}

std::string awkward_text(Prng& prng) {
  static const std::vector<std::string> pieces = {
      "a",    "A", " ", " ", "\t", std::string(1, 0), "s", "b", "ß", "ä", "\u00a0", "\u0301", "\ufdfa", "😀", "中",
      "\xff", "l", "·", "เ", "ก"};
  std::string text;
  for (std::uint64_t n = prng.below(5); n > 0; n--) text += pieces[prng.below(prng.chance(0.6) ? 6 : pieces.size())];
  return text;
}

std::string repeated(Bytes text, std::size_t times) {
  std::string all;
  while (times-- > 0) all += text;
  return all;
}

}  // namespace

TEST_CASE("collations know case, accents, expansions and trailing blanks") {
  const std::tuple<Collation, Bytes, Bytes, int> cases[] = {
      {Collation::utf8mb4_general_ci, "Abc", "abc ", 0},
      {Collation::utf8mb4_general_ci, "ß", "s", 0},
      {Collation::utf8mb4_general_ci, "😀", "😁", 0},
      {Collation::utf8mb4_unicode_ci, "Straße", "STRASSE", 0},
      {Collation::utf8mb4_unicode_ci, "e\u0301", "É", 0},
      {Collation::utf8mb4_unicode_520_ci, "😀", "😁", -1},
      {Collation::utf8mb4_uca1400_ai_ci, "col·legi", "COLLEGI ", 0},
      {Collation::utf8mb4_uca1400_ai_ci, "и\u0306", "Й", 0},
      {Collation::utf8mb4_uca1400_ai_ci, "al·b", "ala", 1},
      {Collation::utf8mb3_uca1400_ai_ci, "เก", "ข", -1},
      {Collation::utf8mb4_uca1400_nopad_ai_ci, "a", "A ", -1},
      {Collation::utf8mb4_uca1400_nopad_ai_ci, "a", "a\t", -1},
      {Collation::utf8mb4_uca1400_as_cs, "A", "á", -1},
      {Collation::utf8mb4_uca1400_as_cs, "a\u0301 ", "á", 0},
      {Collation::utf8mb4_uca1400_as_cs, "Áa", "ab", -1},
      {Collation::utf8mb4_uca1400_as_ci, "Á", "á", 0},
      {Collation::utf8mb4_nopad_bin, "a", Bytes("a\0", 2), -1},
      {Collation::utf8mb4_bin, "a", "a  ", 0},
      {Collation::utf8mb4_bin, "a\t", "a", -1},
      {Collation::utf8mb4_bin, "B", "a", -1},
      {Collation::latin1_swedish_ci, "z", "Å", -1},
      {Collation::latin1_swedish_ci, "ü", "Y", 0},
      {Collation::latin1_bin, "€", "é", -1},
      {Collation::ascii_general_ci, "e", "é", -1},
      {Collation::utf8mb3_general_ci, "\ufffd", "😀", -1}};
  for (const auto& [collation, a, b, order] : cases) {
    INFO(name_of(collation) << " " << a << " " << b);
    CHECK(disagreement(Keyed(collation), a, b, order) == "");
  }
}

TEST_CASE("hashes, keys, sort keys, prefixes and filters agree on any bytes") {
  Prng prng(44);
  for (const Collation collation : all_collations()) {
    const Keyed t(collation), prefixed(collation, 100, meta::Type::varchar, 2);
    for (int i = 0; i < 400; i++) {
      const std::string start = awkward_text(prng), a = start + awkward_text(prng), b = start + awkward_text(prng);
      INFO(name_of(collation) << " '" << a << "' '" << b << "'");
      const int order = sign_of(Collator::of(collation).compare(a, b));
      REQUIRE(disagreement(t, a, b, order) == "");
      const int of_prefixes = sign_of(prefixed.place(a).compare(prefixed.place(b)));
      REQUIRE((of_prefixes == 0 || of_prefixes == order));
    }
  }
}

// Stored rows are where these hashes say.
TEST_CASE("the hashes of collated keys are frozen") {
  std::string hashes;
  for (const Collation collation : all_collations()) {
    const Keyed t(collation);
    const auto hash_of = [&](Bytes text) {
      std::string key;
      Collator::of(collation).append_key(text, &key);
      if (t.has_key(text)) CHECK(t.shape.hash(t.key(text)) == key_hash(key));
      return key_hash(key);
    };
    CHECK(t.shape.hash(t.key("a \tß € 中\ufdfa\ufffd ")) == hash_of("a \tß € 中\ufdfa\ufffd "));
    hashes += hex(hash_of("Plain key 7") ^ hash_of("a \tß € 中😀\ufdfa ")) + " ";
  }
  CHECK(hashes ==
        "01848ca675d7eb08 3109041c1281055c 459af0aebc05e234 e83d92ea885de04b 0775f3c659b8191a "
        "6a02166e5a3f8d76 ce411482c6723e08 feb43c53b7dd8aba 2701b8fa19790e3e b96f6198e50ac546 "
        "48f0a66ebe9eb202 a330eb045b2d87ef 71d4459ee683d348 d99e6dc0838ce10a 4cf9cb4f038e5b63 "
        "76bc84832b5f4d1c d50f3dd96cfeb234 f5709a1ebb0d49b9 46f251ed38b4ee7e b7970f090041f9b8 "
        "797aac8ad2f77ac9 6930e20f4bb37fdb ");
}

TEST_CASE("a column takes so many characters of its character set") {
  const Keyed latin1(Collation::latin1_swedish_ci, 3), wide(Collation::utf8mb4_bin, 255, meta::Type::character);
  CHECK(latin1.takes("€€€") == Error::ok);
  CHECK(latin1.takes("abcd") == Error::value_out_of_range);
  CHECK(latin1.takes("ж") == Error::invalid_text);
  CHECK(latin1.takes("\xe9") == Error::invalid_text);
  CHECK(Keyed(Collation::ascii_bin).takes("é") == Error::invalid_text);
  CHECK(Keyed(Collation::utf8mb3_bin).takes("😀") == Error::invalid_text);
  CHECK(wide.takes("\xed\xa0\x80") == Error::ok);  // a surrogate, as in MariaDB
  CHECK(wide.takes("\xed\xa0") == Error::invalid_text);
  CHECK(wide.takes(repeated("😀", 255) + "  ") == Error::ok);
  CHECK(wide.takes(repeated("a", 256)) == Error::value_out_of_range);
  CHECK(wide.image("a  ") == wide.image("a"));
  CHECK(latin1.key("abc" + repeated(" ", 50)) == latin1.key("abc"));
  CHECK(latin1.shape.explain({{Value::of_bytes("ж")}}, Error::invalid_text).text ==
        "column 'k': the text is not valid in character set latin1; it takes UTF-8 with characters of that set only");

  const Keyed plain(Collation::none, 9);
  CHECK(latin1.shape.valid_image(plain.image("abc")));
  CHECK_FALSE(latin1.shape.valid_image(plain.image("ж")));
  CHECK_FALSE(latin1.shape.valid_image(plain.image("abcd")));
}

TEST_CASE("the longest keys fit their buffers") {
  const std::tuple<Collation, std::uint32_t, Bytes> cases[] = {{Collation::utf8mb3_unicode_520_ci, 1024, "\ufdfa"},
                                                               {Collation::utf8mb4_uca1400_as_cs, 768, "\ufdfa"},
                                                               {Collation::latin1_bin, 3072, "€"},
                                                               {Collation::utf8mb4_bin, 768, "😀"},
                                                               {Collation::none, 3072, Bytes("\0", 1)}};
  for (const auto& [collation, length, character] : cases) {
    const Keyed t(collation, length);
    const std::string text = repeated(character, length), sort_key = t.sort_key(text);
    CHECK(t.shape.hash_of_image(t.image(text)) == t.shape.hash(t.key(text)));
    CHECK(sort_key.starts_with(t.place(text)));
    CHECK(sort_key.size() <= limits::kSortKeyBytesMax);
  }
}

TEST_CASE("a distribution key with a collation keeps its spellings in one bucket") {
  meta::Table t;
  t.columns = {{.name = "n", .nullable = false}, {.name = "city", .type = meta::Type::varchar, .nullable = false}};
  set_collation(&t.columns[1], Collation::utf8mb4_general_ci, 10);
  t.primary_key = {0, 1};
  t.distribution_key = {1};
  const store::RowShape shape = *store::RowShape::make(t);
  const auto hash = [&](int n, Bytes city) {
    Writer key;
    shape.encode_key({{Value::of_int(n), Value::of_bytes(city)}}, key);
    return shape.hash(key.view());
  };
  CHECK(hash(1, "Malmö") == hash(1, "MALMO "));
  CHECK(meta::bucket_of(hash(1, "Malmö")) == meta::bucket_of(hash(2, "malmo")));
  CHECK(meta::index_hash(hash(1, "Malmö")) != meta::index_hash(hash(2, "Malmö")));
}

TEST_CASE("LIKE compares character by character") {
  const Keyed t(Collation::utf8mb4_unicode_ci);
  const auto like = [&](Bytes text, Bytes prefix) {
    return t.passes(text, store::FilterWriter().like_prefix(0, prefix));
  };
  CHECK(like("Müller", "MUL"));
  CHECK_FALSE(like("ßa", "ss"));
  CHECK_FALSE(like("a", "a "));
  CHECK(Collator::of(Collation::latin1_bin).begins_with(store::LongValue().reference(), store::kReferenceMark));
}

TEST_CASE("a value in parts has the place in an index that it would have in its row") {
  meta::Table t;
  t.columns = {{.name = "id", .nullable = false}, {.name = "body", .type = meta::Type::text}};
  t.primary_key = {0};
  const std::string text = "e\u0301\u0301ß" + repeated("中", 2000),
                    reference = store::LongValue{1, text.size()}.reference();
  for (const Collation collation : {Collation::none, Collation::utf8mb4_bin, Collation::utf8mb4_unicode_ci}) {
    t.columns[1].collation = collation;
    const store::RowShape shape = *store::RowShape::make(t);
    const store::SortOrder order({"i", {{1, false, 7}}}, shape);
    CHECK(store::lacks_head(t.columns[1], reference, 7));
    const std::string headed = *store::headed(t.columns[1], reference, text, 7);
    CHECK_FALSE(store::lacks_head(t.columns[1], headed, 7));
    CHECK(headed.size() < 80);
    Writer inside, outside;
    REQUIRE(shape.encode({{Value::of_int(1), Value::of_bytes(text)}}, inside) == Error::ok);
    REQUIRE(shape.encode({{Value::of_int(1), Value::of_reference(headed)}}, outside) == Error::ok);
    CHECK(shape.valid_image(outside.view()));
    CHECK(order.same(inside.view(), outside.view()));
  }
  CHECK(store::headed(t.columns[1], reference, repeated("\u0301", 10000), 7).error() == Error::row_too_large);
}

TEST_CASE("a text is checked in pieces that end anywhere") {
  for (const auto& [text, valid] :
       {std::pair<Bytes, bool>{"a中😀é", true}, {"a\xf0\x9f\x98", false}, {"é\x80\x80\x80\x80z", false}}) {
    for (std::size_t step = 1; step < 6; step++) {
      store::TextCheck check(meta::Charset::utf8mb4);
      for (std::size_t at = 0; at < text.size(); at += step) check.take(text.substr(at, step));
      CHECK(check.valid() == valid);
    }
  }
}

// Each line of the file: a collation, two texts, MariaDB's STRCMP() of them, and whether the first is LIKE the second
// with a % behind it.
TEST_CASE("hash, equality, order and LIKE are those of MariaDB", "[.mariadb]") {
  const char* path = std::getenv("MARIADB_ANSWERS");
  REQUIRE(path != nullptr);
  std::ifstream answers(path);
  std::map<Collation, Keyed> tables;
  std::string name, first, second;
  for (int order = 0, like = 0; answers >> name >> first >> second >> order >> like;) {
    const Collation collation = meta::collation_named(name)->collation;
    const Keyed& t = tables.try_emplace(collation, collation).first->second;
    std::string a, b;
    INFO(name << " " << first << " " << second);
    REQUIRE((store::bytes_from_hex(first, &a) && store::bytes_from_hex(second, &b)));
    REQUIRE(t.takes(a) == Error::ok);
    CHECK(disagreement(t, a, b, order) == "");
    if (name.ends_with("_as_ci")) continue;  // MariaDB's LIKE tells some equal characters apart, and is not pushed down
    CHECK(t.passes(a, store::FilterWriter().like_prefix(0, b)) == (like != 0));
  }
  CHECK(answers.eof());
  CHECK(tables.size() == all_collations().size());
}
