// Comma separated values, whole and in pieces.
#include <catch2/catch.hpp>

#include "base/prng.h"
#include "load/csv.h"

using namespace ndb;
using loading::CsvReader;

namespace {

// All records, fields with | between them, quoted ones in <>; "!" and the reason for damaged ones, "!!" where reading
// ends. Given in pieces.
std::vector<std::string> read(std::string text, loading::CsvOptions o = {}, std::size_t piece = SIZE_MAX) {
  CsvReader reader(o);
  std::vector<std::string> all;
  std::string buffer;
  std::size_t given = 0;
  while (true) {
    const std::size_t n = std::min(piece, text.size() - given);
    buffer += text.substr(given, n);
    given += n;
    const bool last = given == text.size();
    loading::Record r;
    std::size_t consumed = 0;
    while (true) {
      auto s = reader.next(buffer, last, &r, &consumed);
      if (s == CsvReader::State::record) {
        std::string line = std::to_string(r.line) + ":";
        for (const auto& f : r.fields) {
          if (&f != &r.fields.front()) line += "|";
          line += f.kind == loading::TextField::Kind::text ? "<" + std::string(f.text) + ">" : std::string(f.text);
        }
        all.push_back(line);
      } else if (s == CsvReader::State::damaged) {
        all.push_back(std::to_string(r.line) + ":! " + reader.problem());
      } else if (s == CsvReader::State::broken) {
        all.push_back(std::to_string(r.line) + ":!! " + reader.problem() + ": " + std::string(r.raw));
        return all;
      }
      buffer.erase(0, consumed);
      if (s == CsvReader::State::more) break;
    }
    if (last) return all;
  }
}
using Lines = std::vector<std::string>;

}  // namespace

TEST_CASE("records and fields") {
  CHECK(read("a,b\nc,d\n") == Lines{"1:a|b", "2:c|d"});
  CHECK(read("a,b\r\nc,d") == Lines{"1:a|b", "2:c|d"});
  CHECK(read(",\n") == Lines{"1:|"});
  CHECK(read("\n\na\n") == Lines{"3:a"});
  CHECK(read("") == Lines{});
  CHECK(read("a;b", {.delimiter = ';'}) == Lines{"1:a|b"});
  CHECK(read("# no\na\n#b", {.comment = '#'}) == Lines{"2:a"});
}

TEST_CASE("quotes") {
  CHECK(read("\"a,b\",\"\"\n\"c\"\"d\",\"\"\"\"\n") == Lines{"1:<a,b>|<>", "2:<c\"d>|<\">"});
  CHECK(read("\"two\nlines\",x\r\ny,\"z\"\r\n") == Lines{"1:<two\nlines>|x", "3:y|<z>"});
  CHECK(read("a\"b,c\n", {.quote = 0}) == Lines{"1:a\"b|c"});
  CHECK(read("'a,b'", {.quote = '\''}) == Lines{"1:<a,b>"});
  CHECK(read("\"a\",b", {.quote = 0}) == Lines{"1:\"a\"|b"});
}

TEST_CASE("reading ends at a misplaced quote") {
  CHECK(read("x\n\"a\"b,\"c\nd\"\ne\n") == Lines{"1:x", "2:!! text follows a closing quote: \"a\"b,\"c"});
  CHECK(read("x\na\"b,c\r\nd\n") == Lines{"1:x", "2:!! a quote appears in a field without quotes: a\"b,c"});
  CHECK(read("x\n\"a\nb\n") == Lines{"1:x", "2:!! a quote is not closed: \"a\nb\n"});
  // When no value holds a line end, only the line is lost.
  CHECK(read("\"a\"b,\"c\nd\"\ne\n", {.one_line = true}) ==
        Lines{"1:! text follows a closing quote", "2:! a quote appears in a field without quotes", "3:e"});
  CHECK(read("\"a\n\"b\"\r\n", {.one_line = true}) == Lines{"1:! a quote is not closed", "2:<b>"});
}

TEST_CASE("pieces of any size give the same records") {
  Prng prng(5);
  const char alphabet[] = "ab,\"\n\r#";
  for (int round = 0; round < 3000; round++) {
    std::string text;
    for (auto n = prng.below(40); n > 0; n--) text += alphabet[prng.below(sizeof alphabet - 1)];
    loading::CsvOptions o;
    if (prng.chance(0.5)) o.comment = '#';
    o.one_line = prng.chance(0.3);
    const auto whole = read(text, o);
    INFO(text);
    for (const std::size_t piece : {1u, 2u, 3u, 7u}) REQUIRE(read(text, o, piece) == whole);
  }
}

namespace {

// Values as CSV files have them at their worst: pieces of them look like rows.
std::string random_value(Prng& prng, bool one_line) {
  static const char* const kPieces[] = {"\"", ",", "\"\"", "a", "1,b", "\",\"", "\n", "\n2,\"", "\r\n"};
  std::string s;
  for (auto n = prng.below(5); n > 0; n--) s += kPieces[prng.below(one_line ? 6 : std::size(kPieces))];
  return s;
}

}  // namespace

TEST_CASE("one quote too many or too few never passes, and no line of its own spoils another") {
  Prng prng(11);
  for (int round = 0; round < 20000; round++) {
    const bool one_line = prng.chance(0.5);
    std::string text;
    for (auto n = prng.between(1, 6); n > 0; n--) {
      for (int field = 0; field < 2; field++) {
        if (field > 0) text += ",";
        if (std::string value = random_value(prng, one_line); prng.chance(0.8))
          loading::put_csv(&text, value);
        else
          loading::put_csv_quoted(&text, value);
      }
      text += "\n";
    }
    const Lines whole = read(text, {.one_line = one_line});
    const std::size_t at = prng.below(text.size());
    if (text[at] == '"' && prng.chance(0.5))
      text.erase(at, 1);
    else if (text[at] == '"' && prng.chance(0.5))
      text[at] = 'x';
    else if (text[at] != '"' && text[at] != '\n' && prng.chance(0.5))
      text[at] = '"';
    else
      text.insert(at, 1, '"');
    INFO(text);
    const Lines damaged = read(text, {.one_line = one_line});
    if (!one_line) {
      REQUIRE(damaged.back().find(":!! ") != std::string::npos);
      continue;
    }
    std::size_t lost = 0;
    for (std::size_t i = 0; i < whole.size(); i++) lost += damaged.at(i) != whole[i] ? 1 : 0;
    REQUIRE(damaged.size() == whole.size());
    REQUIRE(lost == 1);
  }
}
