// Files as people and programs write them, from their bytes to the rows of a table.
#include <sys/mman.h>
#include <unistd.h>
#include <zstd.h>

#include <catch2/catch.hpp>

#include "base/text.h"
#include "load/file_rows.h"
#include "store/text.h"

using namespace ndb;

namespace {

using loading::Dialect;
using loading::FileOptions;

struct FileOutcome {
  std::string rows;  // values with | between them, null as -, a blank behind each row
  std::string said;  // failures, reasons of rejects, and assumptions
};

std::shared_ptr<meta::Table> table_with(std::initializer_list<meta::Type> types) {
  auto t = std::make_shared<meta::Table>();
  t->name = "t";
  for (const meta::Type type : types) {
    meta::Column c{std::string(1, static_cast<char>('a' + t->columns.size())), type};
    if (type == meta::Type::varchar || type == meta::Type::varbinary || type == meta::Type::bit) c.length = 40;
    if (type == meta::Type::decimal) c.precision = 12, c.scale = 3;
    c.nullable = !t->columns.empty();
    t->columns.push_back(c);
  }
  t->primary_key = {0};
  return t;
}

Failure read_file_rows(loading::Input& input, const std::shared_ptr<meta::Table>& table, const FileOptions& o,
                       FileOutcome* out) {
  if (Failure f = input.open(*table)) return f;
  loading::FileRows rows(input, o);
  if (Failure f = rows.begin(table, {})) return f;
  const auto shape = store::RowShape::make(*table);
  for (loading::Record r;;) {
    const auto state = input.next(&r);
    if (!state || *state == loading::Input::State::more) return state.failure();
    if (*state != loading::Input::State::record) return {Error::bad_message, input.problem()};
    const auto header = rows.at_start() ? rows.take_header(r) : false;
    if (!header) return header.failure();
    Bytes image;
    std::string why;
    if (*header) continue;
    const bool is_plain = rows.is_plain(r);
    const auto made = rows.build(&r, &image, &why);
    CHECK_FALSE((is_plain && why.find("--") != std::string::npos));
    if (made == loading::FileRows::Made::ambiguous) return {Error::bad_definition, why};
    const bool row = made == loading::FileRows::Made::row;
    out->said += why;
    for (std::uint16_t c = 0; row && c < table->columns.size(); c++) {
      const store::Value v = shape->get(image, c);
      if (v.is_null()) out->rows += '-';
      if (!v.is_null()) store::value_to_text(table->columns[c], v, &out->rows);
      out->rows += c + 1u < table->columns.size() ? '|' : ' ';
    }
  }
}

FileOutcome outcome_of(Bytes bytes, const std::string& name = "f.csv", const FileOptions& o = {},
                       std::initializer_list<meta::Type> types = {meta::Type::integer, meta::Type::varchar,
                                                                  meta::Type::date}) {
  const int fd = ::memfd_create("rows", 0);
  REQUIRE(::pwrite(fd, bytes.data(), bytes.size(), 0) == std::ssize(bytes));
  FileOutcome out;
  loading::Input input(fd, name, o);
  const Failure f = read_file_rows(input, table_with(types), o, &out);
  out.said += f.text + input.assumed().text();
  ::close(fd);
  return out;
}

FileOutcome value_outcome(meta::Type type, const std::string& text, const FileOptions& o = {}) {
  return outcome_of("1,\"" + text + "\"\n", "f.csv", o, {meta::Type::integer, type});
}

std::string zstd_packed(Bytes text) {
  std::string packed(ZSTD_compressBound(text.size()), '\0');
  packed.resize(ZSTD_compress(packed.data(), packed.size(), text.data(), text.size(), 1));
  return packed;
}

}  // namespace

TEST_CASE("the layout of a file is detected, and said") {
  struct Case {
    const char *name, *text, *rows, *said;
  };
  const Case c = GENERATE(values<Case>({
      {"f.csv", "a;b\n1;x,y\n", "1|x,y|- ", "';' between"},
      {"f", "1|x|\n", "1|x|- ", "'|' between"},
      {"f.csv", "a\tb\n1\tC:\\new\n", "1|C:\\new|- ", "tabs"},
      {"f.csv", "a,b\r1,\"x\ny\"\r2,z\r", "1|x\ny|- 2|z|- ", "CR"},
      {"f.csv", "sep=:\na:b\n1:x\n", "1|x|- ", "sep=:"},
      {"f.csv", "Report \"Q1\"\nBy,me,today\n\nb,a\nx,1\n", "1|x|- ", "3 lines above"},
      {"f.csv", "a, b\n1, \"x, y\"\n", "1|x, y|- ", "blanks behind"},
      {"f.csv", "a , b\n1, x\n2,y\n", "1| x|- 2|y|- ", "blanks around"},
      {"f.csv", "a,b,\n1,x,\n", "1|x|- ", "empty fields"},
      {"f.csv", "1,x,\n,,\n  \n2,y,\n", "1|x|- 2|y|- ", "empty rows"},
      {"f.csv", "1,24\",\n2,a \"b\" c,\n", "1|24\"|- 2|a \"b\" c|- ", "quotes inside"},
      {"f.csv", ",a,b\n0,1,x\n", "1|x|- ", "index"},
      {"f.csv", "1,\"x\\\"\\\\\",\\N\n2,\\N,\\N\n", "1|x\"\\|- 2|-|- ", "backslash"},
      {"f.csv", "1,\"x\",\\N\n2,y\\,z,\\N\n", "1|\"x\"|- 2|y,z|- ", "backslash"},
      {"f.TSV", "a\tb\tc\n1\tNULL\tNULL\n", "1|-|- ", "NULL for null"},
      {"f.txt", "1\tx\\ty\t\\N\n2\t\t\\N\n", "1|x\ty|- 2||- ", "tabs"},
      {"f.tsv", "1\tx\\\ny\\\tz\t\\N\n", "1|x\ny\tz|- ", "as MySQL"},
      {"f.tsv", "a\tb\n1\t\"x\ny\"\n2\tC:\\new\n", "1|x\ny|- 2|C:\\new|- ", "quotes as in CSV"},
      {"f.csv", "a,c\n1,1/2/2026\n2,1/13/2026\n", "1|-|2026-01-02 2|-|2026-01-13 ", "month before"},
      {"f.csv", "\"1\",\"\",\"\"\n", "1||- ", "takes it for null"},
      {"f.csv",
       "a,b\n1,x\n\xef\xbb\xbf"
       "A,B\n2,y\n",
       "1|x|- 2|y|- ", "repeated headers"},
      // The file itself decides.
      {"f.csv", "1,NULL,\n", "1|NULL|- ", ""},
      {"f.csv", "1,\\\\host\\share,2026-01-02\n", "1|\\\\host\\share|2026-01-02 ", ""},
      {"f.csv", "a,b\n1,x\\\\y\n", "1|x\\\\y|- ", ""},
      {"f.tsv", "a\tb\n1\t\"x\" y\n", "1|\"x\" y|- ", ""},
      // What is ambiguous is refused.
      {"f.csv", "1,\xe9,\n", "", "--encoding"},
      {"f.csv", "1,\\N,\n", "", "--null='\\N'"},
      {"f.csv", "a,b\n1,NULL\n", "", "--null='NULL'"},
      {"f.tsv", "a\tb\n1\tNULL\n", "", "--null='NULL'"},
      {"f.tsv", "a\tb\n1\t\"x\"\n", "", "--dialect=pandas"},
      {"f.tsv", "a\tb\n1\tC:\\new\n", "", "--dialect=pandas"},
      {"f.csv", "1,\"x\\\\y\",2026-01-02\n", "", "--dialect=mysql"},
      {"f.csv", "a,b\nb,a\nx,1\n", "", "another order"},
      {"f.csv", "1;\xe9;\n", "", "--encoding"},
      {"f.csv", "a,c\n1,13/1/2026\n2,1/13/2026\n", "", "--date-order"},
      {"f.csv", "a,c\n1,13/1/26\n", "", "century"},
      {"f.csv", ",b\n1,x\n", "", "field 1 has no name"},
      {"f.csv", "a,remarks\n1,x\n", "", "'remarks'"},
      {"f.csv", "nr,word,day\n", "", "--header"},
      {"f.csv", "a,b\n1,x\"\n2,\"y\"\n", "", "a quote appears"},
      {"f.xlsx", "PK\x03\x04", "", "workbook"},
  }));
  INFO(c.text);
  const FileOutcome out = outcome_of(c.text, c.name);
  CHECK(out.rows == c.rows);
  CHECK_THAT(out.said, Catch::Contains(c.said));
}

TEST_CASE("a plain file draws no remark") {
  CHECK(outcome_of("a,b,c\r\n1,\"x,\"\"y\",2026-01-02\r\n2,é;z,\r\n").said.empty());
  CHECK(outcome_of("a\tb\tc\n1\t\"x\\n\"\t\\N\n", "f.tsv").said.empty());
  CHECK(outcome_of("1,NULL\xe9,\n2,NULL,\n", "f.csv", {.dialect = Dialect::ndb}).said.empty());
}

TEST_CASE("a file of text with two readings is refused, and the option that it names decides") {
  using Repeated = loading::FieldOptions::Repeated;
  struct Case {
    const char *text, *option;
    FileOptions decision;
    const char* rows;
  };
  const std::vector<Case> cases = {
      {"Word,Meaning\nx,y\n", "--no-header", {.fields = {.no_header = true}}, "Word|Meaning x|y "},
      {"Word,Meaning\nx,y\n", "--header", {.fields = {.header = true, .columns = {"b", "a"}}}, "y|x "},
      {"a,b\nx,y\n", "--no-header", {.fields = {.no_header = true}}, "a|b x|y "},
      {"1,x;y\n2,z;w\n", "--delimiter=';'", {.separator = ";"}, "1,x|y 2,z|w "},
      {"1,x;y\n2;w\n3,x;z\n", "--delimiter=';'", {.separator = ";"}, "1,x|y 2|w 3,x|z "},
      {"1,x\ty\n", "--delimiter='\\t'", {.separator = "\t"}, "1,x|y "},
      {"1,x\na,b\n", "--repeated-headers=skip", {.fields = {.repeated_headers = Repeated::skip}}, "1|x "},
      {"1,x\na,b\n", "=keep", {.fields = {.repeated_headers = Repeated::keep}}, "1|x a|b "},
      {"1,x\n,\n", "--dialect=excel", {.dialect = Dialect::excel}, "1|x "},
      {"1,x\n,\n", "--dialect=ndb", {.dialect = Dialect::ndb}, "1|x |- "},
      {"1,NULL\n", "--null='NULL'", {.null = "NULL"}, "1|- "},
      {"1,NULL\n", "--null=''", {.null = ""}, "1|NULL "},
      {"1\tNULL\n", "--null='\\N'", {.null = "\\N"}, "1|NULL "},
      {"1\tx\\ny\n", "--dialect=ndb", {.format = loading::InputFormat::tsv, .dialect = Dialect::ndb}, "1|x\ny "},
      {"1\tx\\ny\n", "--dialect=pandas", {.dialect = Dialect::pandas}, "1|x\\ny "},
      {"1,x\n\xef\xbb\xbfy,z\n", "--encoding=binary", {.encoding = "binary"}, "1|x \xef\xbb\xbfy|z "},
  };
  const auto types = {meta::Type::varchar, meta::Type::varchar};
  for (const Case& c : cases) {
    INFO(c.text);
    CHECK_THAT(outcome_of(c.text, "f", {}, types).said, Catch::Contains(c.option));
    CHECK(outcome_of(c.text, "f", c.decision, types).rows == c.rows);
  }
}

TEST_CASE("a first line of text is a row if it has a value that no header has") {
  const auto types = {meta::Type::varchar, meta::Type::varchar};
  CHECK(outcome_of("ann@example.org,Ann\n", "f.csv", {}, types).rows == "ann@example.org|Ann ");
  CHECK(outcome_of("Ann,-5\n", "f.csv", {}, {meta::Type::varchar, meta::Type::integer}).rows == "Ann|-5 ");
  CHECK(outcome_of("Word,Meaning\nx,y\n", "f.csv", {.skip_lines = 1}, types).rows == "x|y ");
}

TEST_CASE("a date that contradicts the order of the first rows names the option") {
  std::string text = "0,x,13/01/2026\n";
  for (std::size_t i = 0; i < loading::kSampleRows; i++) text += "1,x,02/01/2026\n";
  CHECK_THAT(outcome_of(text + "2,x,01/13/2026\n").said, Catch::Contains("--date-order"));
}

TEST_CASE("values are respelled only if they have one meaning") {
  using meta::Type;
  struct Case {
    Type type;
    const char *text, *value;  // null: refused
  };
  const Case c = GENERATE(values<Case>({
      {Type::tinyint, "t", "1"},
      {Type::tinyint, "False", "0"},
      {Type::integer, "t", nullptr},
      {Type::integer, "-12.0", "-12"},
      {Type::integer, "1.5", nullptr},
      {Type::integer, "1.000", nullptr},
      {Type::bigint, "1.23457E+11", nullptr},
      {Type::integer, "1,000,000", "1000000"},
      {Type::decimal, "1,234", nullptr},
      {Type::decimal, "1.234", "1.234"},
      {Type::decimal, "1,234.5", "1234.500"},
      {Type::decimal, "1 234,5", "1234.500"},
      {Type::decimal, "0,125", "0.125"},
      {Type::decimal, "12,34,5", nullptr},
      {Type::date, "2026-01-02 00:00:00", "2026-01-02"},
      {Type::date, "2026-01-02 00:00:01", nullptr},
      {Type::date, "2026/1/2", "2026-01-02"},
      {Type::date, "Jan 2, 2026", "2026-01-02"},
      {Type::date, "30.02.2026", nullptr},
      {Type::datetime, "12/31/2026 12:05 AM", "2026-12-31 00:05:00"},
      {Type::datetime, "2026-01-02T10:30Z", nullptr},
      {Type::timestamp, "2026-01-01 00:30:00+05:45", "2025-12-31 18:45:00"},
      {Type::time, "1:02:03 pm", "13:02:03"},
      {Type::time, "-23:59:59.9", "-23:59:59"},
      {Type::datetime, "2026-12-31 23:59:59.700", "2026-12-31 23:59:59"},
      {Type::datetime, "31.12.2026 23:59:59,7", "2026-12-31 23:59:59"},
      {Type::timestamp, "2026-12-31T23:59:59.9999999Z", "2026-12-31 23:59:59"},
      {Type::timestamp, "2027-01-01 00:59:59.9+01:00", "2026-12-31 23:59:59"},
      {Type::varbinary, "\\x4142", "AB"},
  }));
  INFO(c.text);
  CHECK(value_outcome(c.type, c.text).rows == (c.value != nullptr ? fmt::format("1|{} ", c.value) : ""));
}

TEST_CASE("named dialects") {
  using meta::Type;
  const auto types = {Type::integer, Type::varchar, Type::varbinary, Type::bit};
  CHECK(outcome_of("1\t\\f\r\t0x\t\x01\\0\n", "f", {.dialect = Dialect::mysql}, types).rows == "1|f\r|0x|256 ");
  CHECK(outcome_of("1\t\\\\N\t\\N\n", "f.tsv", {.null = "\\N"}).rows == "1|\\N|- ");
  CHECK(outcome_of("a\tb\n1\tNULL\n", "f", {.dialect = Dialect::mysql_batch}, types).rows == "1|-|-|- ");
  CHECK(outcome_of("1\t\\101\\x42\t\\\\x43\t101\n\\.\n", "f", {.dialect = Dialect::postgres}, types).rows ==
        "1|AB|C|5 ");
  CHECK(outcome_of("a\tb\n1\t\"\\n\"\n", "f.tsv", {.dialect = Dialect::pandas}, types).rows == "1|\\n|-|- ");
}

TEST_CASE("fields are ignored and renamed, in JSON too") {
  const FileOptions o{.fields = {.ignored = {"x"}, .renamed = {{"nr", "a"}}}};
  CHECK(outcome_of("x,nr\n0,1\n", "f", o).rows == "1|-|- ");
  CHECK(outcome_of(R"({"x":0,"nr":1} {"b":"y","nr":2.0})", "f", o).rows == "1|-|- 2|y|- ");
  CHECK(outcome_of("0,1,x,\n", "f", {.fields = {.ignored = {"1"}}}).rows == "1|x|- ");
  CHECK(outcome_of("x,0,1\n", "f", {.fields = {.columns = {"b", "-", "a"}}}).rows == "1|x|- ");
}

TEST_CASE("compressed files: several frames, a truncated one, and a bomb") {
  const std::string packed = zstd_packed("1,x,\n") + zstd_packed("2,y,\n");
  CHECK(outcome_of(packed).rows == "1|x|- 2|y|- ");
  CHECK_THAT(outcome_of(packed.substr(0, packed.size() - 1)).said, Catch::Contains("ends too early"));
  const std::string frame = zstd_packed("#" + std::string(1 << 20, 'x') + "\n");
  std::string bomb;
  for (int i = 0; i < 1000; i++) bomb += frame;
  CHECK_THAT(outcome_of(bomb, "f.csv", {.comment = '#'}).said, Catch::Contains("500 times"));
}

TEST_CASE("a text is decoded alike in pieces of any size") {
  const auto [bytes, encoding] =
      GENERATE(table<std::string, std::string>({{std::string("\xfe\xff\0a\x30\x42\0\n", 8), ""},
                                                {std::string("a\0\x42\x30\n\0", 6), "UTF-16LE"},
                                                {"a\x82\xa0\n", "SHIFT_JIS"}}));
  loading::TextDecoder decoder({encoding});
  loading::Assumptions assumed;
  std::string text;
  for (std::size_t i = 0; i < bytes.size(); i++) {
    text += bytes[i];
    REQUIRE_FALSE(decoder.decode(&text, text.size() - 1, i + 1 == bytes.size(), &assumed));
  }
  CHECK(text == "aあ\n");
  CHECK_THAT(outcome_of(Bytes("\xff\xfe\n\0\0\xd8", 6)).said, Catch::Contains("line 2 is not valid UTF-16LE"));
}

TEST_CASE("UTF-16 without a mark needs its name") {
  const std::string bytes("1\0,\0x\0,\0\n\0", 10);
  CHECK_THAT(outcome_of(bytes).said, Catch::Contains("--encoding=UTF-16LE"));
  CHECK(outcome_of(bytes, "f", {.encoding = "UTF-16LE"}).rows == "1|x|- ");
}

TEST_CASE("a time zone knows when its clocks skip or repeat an hour") {
  constexpr std::int64_t kHour = 3600, kSpring = 1'774'742'400, kAutumn = 1'792'886'400;  // 2026-03-29, 2026-10-25
  const auto zone = loading::TimeZone::select("Europe/Berlin");
  REQUIRE(zone);
  CHECK(zone->to_local(kSpring + kHour) == kSpring + 3 * kHour);
  CHECK(zone->to_utc(kSpring + kHour) == kSpring);
  CHECK_FALSE(zone->to_utc(kSpring + 2 * kHour));
  CHECK_FALSE(zone->to_utc(kAutumn + 2 * kHour));
  CHECK_FALSE(loading::TimeZone::select("Europe/Berlim"));
}

TEST_CASE("options about the fields leave the detection of the layout on") {
  const std::string separator = GENERATE(",", ";", "\t", "|"), line_end = GENERATE("\n", "\r\n", "\r");
  const auto [header, fields] = GENERATE(table<std::string, loading::FieldOptions>({
      {"b{0}a", {.header = true}},
      {"Report{1}b{0}a", {.header = true}},
      {"p{0}q", {.header = true, .columns = {"b", "a"}}},
      {"p{0}q", {.header = true, .renamed = {{"p", "b"}, {"q", "a"}}}},
      {"p{0}q", {.header = true, .renamed = {{"1", "b"}, {"2", "a"}}}},
      {"p{0}a", {.header = true, .renamed = {{"1", "b"}}}},
      {"p{0}a", {.renamed = {{"1", "b"}}}},
  }));
  const std::string text = fmt::format(fmt::runtime(header + "{1}x{0}1{1}y{0}2{1}"), separator, line_end);
  const FileOutcome out = outcome_of(text, "f.csv", {.fields = fields});
  CAPTURE(text, out.said);
  CHECK(out.rows == "1|x|- 2|y|- ");
}
