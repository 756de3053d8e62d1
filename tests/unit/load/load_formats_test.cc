// Rows of all types as CSV, TSV and JSON: what is written is read back as the same row.
#include <catch2/catch.hpp>

#include <cmath>
#include <limits>

#include "base/prng.h"
#include "load/csv.h"
#include "load/json_rows.h"
#include "load/row_builder.h"
#include "store/text.h"
#include "load/tsv.h"
#include "store/decimal.h"

using namespace ndb;
using loading::RecordReader;
using loading::RowBuilder;
using meta::Type;
using store::Value;

namespace {

enum class Format { csv, tsv, json };

std::unique_ptr<RecordReader> reader_of(Format f) {
  if (f == Format::csv) return std::make_unique<loading::CsvReader>();
  if (f == Format::tsv) return std::make_unique<loading::TsvReader>();
  return std::make_unique<loading::JsonReader>();
}

std::shared_ptr<meta::Table> random_table(Prng& prng) {
  auto t = std::make_shared<meta::Table>();
  t->id = 1;
  t->name = "t";
  t->columns.push_back({"id", Type::ubigint, 0, 0, 0, false, {}});
  for (int type = 1; type <= static_cast<int>(Type::blob); type++) {
    meta::Column c{"c" + std::to_string(type), static_cast<Type>(type), 0, 0, 0, prng.chance(0.7), {}};
    if (c.type == Type::decimal) {
      c.precision = static_cast<std::uint8_t>(prng.between(1, 65));
      c.scale = static_cast<std::uint8_t>(prng.below(std::min<std::uint64_t>(c.precision, 30) + 1));
    }
    if (c.type == Type::time || c.type == Type::datetime || c.type == Type::timestamp) {
      c.scale = static_cast<std::uint8_t>(prng.below(7));
    }
    if (c.type >= Type::character && c.type <= Type::varbinary)
      c.length = static_cast<std::uint32_t>(prng.between(1, 40));
    if (c.type == Type::bit) c.length = static_cast<std::uint32_t>(prng.between(1, 64));
    t->columns.push_back(c);
  }
  t->primary_key = {0};
  return t;
}

std::string random_bytes(Prng& prng, std::size_t most) {
  static const std::string_view kPieces[] = {
      "\"", "\\",   ",",        "\t",           "\n",   "\r",   "\r\n", "'", " ", "N",          "\\N",
      "0x", "null", "\xc3\xa9", "\xef\xbb\xbf", "\xff", "\x7f", "#",    "{", "a", "{\"bytes\":"};
  std::string s;
  for (auto n = prng.below(12); n > 0; n--) {
    if (prng.chance(0.3))
      s += static_cast<char>(prng.below(256));
    else
      s += kPieces[prng.below(std::size(kPieces))];
  }
  return s.substr(0, most);
}

double random_double(Prng& prng) {
  const double special[] = {0,    1,   -1,  5e-324, 2.2250738585072014e-308, std::numeric_limits<double>::max(),
                            1e22, 0.1, 1e15};
  if (prng.chance(0.2)) return special[prng.below(std::size(special))];
  while (true) {
    const auto d = std::bit_cast<double>(prng.next());
    if (std::isfinite(d)) return d;
  }
}

// A value of the column in its stored form, ends of ranges among them.
Value random_value(Prng& prng, const meta::Column& c, std::string* room) {
  if (c.nullable && prng.chance(0.15)) return Value::null();
  if (store::is_variable(c.type) || c.type == Type::character || c.type == Type::binary) {
    *room = random_bytes(prng, c.length != 0 ? c.length : 100);
    return Value::of_bytes(*room);
  }
  while (true) {
    Value v;
    if (c.type == Type::float64) {
      v = Value::of_double(random_double(prng));
    } else if (c.type == Type::float32) {
      v = Value::of_double(static_cast<double>(std::bit_cast<float>(static_cast<std::uint32_t>(prng.next()))));
    } else if (c.type == Type::decimal) {
      std::string digits = prng.chance(0.5) ? "-" : "";
      for (auto n = prng.between(1, c.precision); n > 0; n--) digits += static_cast<char>('0' + prng.below(10));
      if (c.scale > 0 && prng.chance(0.8))
        digits.insert(digits.size() - prng.below(std::min<std::size_t>(digits.size(), c.scale)), ".");
      if (store::decimal_from_text(digits, c.precision, c.scale, room) != Error::ok) continue;
      v = Value::of_bytes(*room);
    } else {  // all stored forms that are valid, the smallest and the greatest more often
      room->assign(store::stored_bytes(c), prng.chance(0.2) ? '\xff' : '\0');
      if (prng.chance(0.8)) {
        const std::uint64_t bits = prng.next() >> prng.below(64);
        std::memcpy(room->data(), &bits, room->size());
      }
      if (!store::valid_stored(c, *room)) continue;
      v = store::from_stored(c, *room);
      std::int64_t step = 1;  // of fractional digits
      for (unsigned i = c.scale; i < 6; i++) step *= 10;
      if (c.type == Type::time || c.type == Type::datetime || c.type == Type::timestamp) v.i -= v.i % step;
    }
    std::string stored(store::stored_bytes(c), 0);
    if (store::to_stored(c, v, stored.data()) == Error::ok) return v;
  }
}

// As ndb-sql has the value from SQLite, and prints it.
void print(Format f, const meta::Column& c, const Value& v, std::string* out) {
  if (v.is_null()) {
    *out += f == Format::csv ? "" : f == Format::tsv ? "\\N" : "null";
    return;
  }
  std::string text;
  bool number = false;
  if (v.kind == Value::Kind::float64) {
    store::put_real(v.d, &text);
    number = true;
  } else if (c.type == Type::decimal && c.precision <= 15) {
    store::put_real(std::stod(store::decimal_to_text(v.bytes, c.scale)), &text);
    number = true;
  } else if (c.type == Type::binary || c.type == Type::varbinary || c.type == Type::blob) {
    store::put_hex(v.bytes, &text);
  } else {
    store::value_to_text(c, v, &text);
  }
  if (f == Format::csv) loading::put_csv(out, text);
  if (f == Format::tsv) loading::put_tsv(out, text);
  if (f == Format::json && number) *out += text;
  if (f == Format::json && !number) loading::put_json(out, text);
}

std::string print_row(Format f, const meta::Table& t, const std::vector<Value>& row) {
  std::string out = f == Format::json ? "{" : "";
  for (std::size_t i = 0; i < row.size(); i++) {
    if (i > 0) out += f == Format::tsv ? "\t" : ",";
    if (f == Format::json) out += "\"" + t.columns[i].name + "\":";
    print(f, t.columns[i], row[i], &out);
  }
  return out + (f == Format::json ? "}\n" : f == Format::csv ? "\r\n" : "\n");
}

// All images, from text that comes in pieces; "!" and the reason for what is no row.
std::vector<std::string> read_rows(Format f, RowBuilder& builder, const std::string& text,
                                   std::size_t piece = SIZE_MAX) {
  auto reader = reader_of(f);
  std::vector<std::string> all;
  std::string buffer, why;
  for (std::size_t given = 0; given <= text.size();) {
    const std::size_t n = std::min(piece, text.size() - given);
    buffer += text.substr(given, n);
    given += n;
    const bool last = given == text.size();
    loading::Record r;
    std::size_t consumed = 0;
    for (auto s = RecordReader::State::record; s != RecordReader::State::more; buffer.erase(0, consumed)) {
      s = reader->next(buffer, last, &r, &consumed);
      if (s == RecordReader::State::record) {
        const Bytes image = builder.build(r, &why);
        all.push_back(why.empty() ? std::string(image) : "! " + std::to_string(r.line) + " " + why);
      } else if (s != RecordReader::State::more) {
        all.push_back("! " + std::to_string(r.line) + " " + reader->problem());
        if (s == RecordReader::State::broken) return all;
      }
    }
    if (last) break;
  }
  return all;
}

}  // namespace

TEST_CASE("rows of all types come back as they were, in every format") {
  Prng prng(7);
  for (int round = 0; round < 300; round++) {
    const auto table = random_table(prng);
    RowBuilder builder;
    REQUIRE_FALSE(builder.begin(table, {}));
    REQUIRE_FALSE(builder.name_fields({}));
    std::vector<std::string> images, texts(3);
    for (std::uint64_t id = 0; id < 20; id++) {
      std::vector<std::string> rooms(table->columns.size());
      std::vector<Value> row{Value::of_uint(UINT64_MAX - id)};
      for (std::size_t c = 1; c < rooms.size(); c++) row.push_back(random_value(prng, table->columns[c], &rooms[c]));
      Writer image;
      REQUIRE(builder.shape().encode(row, image) == Error::ok);
      images.emplace_back(image.view());
      // Printed as it comes out of the table: char without blanks at its end, binary with its zeros.
      for (std::size_t c = 0; c < row.size(); c++) {
        if (!row[c].is_null()) row[c] = builder.shape().get(image.view(), static_cast<std::uint16_t>(c));
      }
      for (const Format f : {Format::csv, Format::tsv, Format::json}) {
        texts[static_cast<std::size_t>(f)] += print_row(f, *table, row);
      }
    }
    for (const Format f : {Format::csv, Format::tsv, Format::json}) {
      const std::string& text = texts[static_cast<std::size_t>(f)];
      INFO(text);
      REQUIRE(read_rows(f, builder, text) == images);
      REQUIRE(read_rows(f, builder, text, prng.between(1, 300)) == images);
    }
  }
}

namespace {

std::shared_ptr<meta::Table> small_table() {
  auto t = std::make_shared<meta::Table>();
  t->id = 1;
  t->name = "t";
  t->columns = {{"id", Type::integer, 0, 0, 0, false, {}},
                {"word", Type::varchar, 20, 0, 0, true, {}},
                {"b", Type::varbinary, 20, 0, 0, true, {}}};
  t->primary_key = {0};
  return t;
}

// id|word|b of each row, null as -, or why it is none.
std::vector<std::string> shown(Format f, const std::string& text, loading::RowOptions o = {}) {
  RowBuilder builder;
  REQUIRE_FALSE(builder.begin(small_table(), std::move(o)));
  REQUIRE_FALSE(builder.name_fields({}));
  std::vector<std::string> all;
  for (const std::string& image : read_rows(f, builder, text)) {
    if (image.starts_with("! ")) {
      all.push_back(image);
      continue;
    }
    std::string row;
    for (std::uint16_t c = 0; c < 3; c++) {
      if (c > 0) row += "|";
      const Value v = builder.shape().get(image, c);
      row += v.is_null() ? "-" : c == 0 ? std::to_string(v.i) : std::string(v.bytes);
    }
    all.push_back(row);
  }
  return all;
}
using Rows = std::vector<std::string>;

}  // namespace

TEST_CASE("tab-separated values") {
  CHECK(shown(Format::tsv, "1\ta\\tb\\\\\t0x41\n2\t\\N\t\\N\r\n3\t\t") == Rows{"1|a\tb\\|A", "2|-|-", "3||"});
  CHECK(shown(Format::tsv, "1\ta\\q\t\\N\n2\ta\n3\t\"b\"\t\\N") ==
        Rows{"! 1 unknown escape sequence: a backslash and 'q'", "! 2 2 fields, 3 expected", "3|\"b\"|-"});
  // MySQL writes a line end in a value as a backslash and the line end: what follows is no record.
  CHECK(shown(Format::tsv, "1\ta\\\n2\tb\t\\N\n") == Rows{"! 1 a backslash ends a field"});
}

TEST_CASE("JSON: lines, arrays, and what ndb-sql prints") {
  const Rows rows{"1|a|A", "2|-|-"};
  CHECK(shown(Format::json, R"({"id":1,"word":"a","b":"0x41"}
{"id":2})") == rows);
  CHECK(shown(Format::json, R"( [ {"b":"0x41", "ID":"1" , "word":"a"} , {"id":2,"word":null} ] )") == rows);
  CHECK(shown(Format::json, R"({"format_version":1,"changed":true,"changes":3}
{"format_version":1,"more":[{"a":["]"]}],"rows":[{"id":1,"word":"a","b":"0x41"},{"id":2}]}
{"format_version":1,"changed":false,"rows":[]})") == rows);
  CHECK(shown(Format::json, R"([{"id":true,"word":"\u00e9\ud83d\ude00\n\/\""},{"id":2,"word":1.50}])") ==
        Rows{"1|\xc3\xa9\xf0\x9f\x98\x80\n/\"|-", "2|1.50|-"});
  CHECK(shown(Format::json, R"({"id":1,"word":{"bytes":"0xff00"}})") == Rows{std::string("1|\xff\0|-", 6)});
}

TEST_CASE("JSON that is no row, and text that is no JSON") {
  CHECK(shown(Format::json, R"([{"id":1,"word":["a"]},
{"id":2,"word":{"a":1}},{"id":3,"wort":""},{"word":""},{"id":4,"ID":4},{}, {"id":5}])") ==
        Rows{"! 1 the value of 'word' is an array", "! 2 the value of 'word' is an object",
             "! 2 table 't' has no column 'wort'", "! 2 column 'id' has no default and no field",
             "! 2 column 'id' is named twice", "! 2 the object is empty", "5|-|-"});
  CHECK(shown(Format::json, "{\"id\":1}\n{\"id\":2,\"word\":\"a\n\"}\n{\"id\":3}") ==
        Rows{"1|-|-", "! 2 this is not JSON: syntax error"});
  CHECK(shown(Format::json, "[{\"id\":1},{\"id\":2}") == Rows{"1|-|-", "2|-|-", "! 1 the input ends too early"});
  CHECK(shown(Format::json, "[{\"id\":1},{\"id\":2") == Rows{"1|-|-", "! 1 the input ends too early"});
  for (const char* text :
       {"{\"id\":1 \"word\":\"\"}", "{\"id\":01x}", "{id:1}", "[{\"id\":1}{\"id\":2}", "7", "{\"id\":1,}",
        "{\"id\":1,\"word\":\"\\x\"}", "{\"id\":1,\"word\":\"\\udc00\"}", "{\"id\":1,\"word\":\"\\ud800a\"}"}) {
    INFO(text);
    CHECK(shown(Format::json, text).back().starts_with("! 1 "));
  }
}

TEST_CASE("binary columns take hexadecimal digits, or the bytes themselves") {
  CHECK(shown(Format::csv, "1,0x41,0x00ff41\n2,a,\n3,a,0x\n4,a,\"\"") == Rows{std::string("1|0x41|\0\xff"
                                                                                          "A",
                                                                                          10),
                                                                              "2|a|-", "3|a|", "4|a|"});
  CHECK(shown(Format::csv, "1,a,abc\n2,a,0x4\n3,a,0x4g") ==
        Rows{"! 1 column 'b': 'abc' is not 0x and hexadecimal digits (see --binary)",
             "! 2 column 'b': '0x4' is not 0x and hexadecimal digits (see --binary)",
             "! 3 column 'b': '0x4g' is not 0x and hexadecimal digits (see --binary)"});
  CHECK(shown(Format::csv, "1,a,0x41", {.raw_binary = true}) == Rows{"1|a|0x41"});
}

TEST_CASE("a first record of names is a header, when it cannot be a row") {
  RowBuilder builder;
  auto header = [&](const char* text) {
    loading::CsvReader reader;
    loading::Record r;
    std::size_t consumed;
    REQUIRE(reader.next(text, true, &r, &consumed) == RecordReader::State::record);
    return builder.looks_like_header(r);
  };
  REQUIRE_FALSE(builder.begin(small_table(), {}));
  REQUIRE_FALSE(builder.name_fields({}));
  CHECK(header("id,word,b") == RowBuilder::Header::yes);
  CHECK(header("\"B\",ID") == RowBuilder::Header::yes);
  CHECK(header("id,word,word") == RowBuilder::Header::no);
  CHECK(header("1,word,b") == RowBuilder::Header::no);
  auto words = small_table();
  words->columns = {{"word", Type::varchar, 20, 0, 0, false, {}}};
  REQUIRE_FALSE(builder.begin(words, {}));
  REQUIRE_FALSE(builder.name_fields({}));
  CHECK(header("word") == RowBuilder::Header::perhaps);
  CHECK(header("wort") == RowBuilder::Header::no);
}
