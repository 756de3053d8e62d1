#include <catch2/catch.hpp>

#include "base/converter.h"
#include "base/saved_text.h"
#include "base/text.h"
#include "base/times.h"

using namespace ndb;

TEST_CASE("base64 has lines of 76 characters, and reads back") {
  CHECK(base64_encode("") == "\n");
  CHECK(base64_encode("NDB!") == "TkRCIQ==\n");
  CHECK(base64_encode(std::string(58, '\0')) == std::string(76, 'A') + "\nAA==\n");
  std::string bytes, back;
  for (int i = 0; i < 300; i++) {
    bytes += static_cast<char>(i * 37);
    const std::string text = base64_encode(bytes);
    REQUIRE(text.size() == base64_size(bytes.size()));
    REQUIRE(base64_decode(text, &back));
    REQUIRE(back == bytes);
  }
  CHECK((base64_decode(" Tk\tRC\r\nIQ==", &back) && back == "NDB!"));
  CHECK((base64_decode("\n", &back) && back.empty()));
}

TEST_CASE("what is not base64 is refused") {
  const std::string text = GENERATE("T", "TkRCI", "TQ=", "T===", "TQ==TkRC", "TkRC-TkRC", "Tk%C", "Tk\xc3\xa9");
  CAPTURE(text);
  std::string out = "kept";
  CHECK_FALSE(base64_decode(text, &out));
  CHECK(out == "kept");
}

TEST_CASE("a converter keeps an unfinished character, wherever its own pieces end") {
  std::string bytes = "a", meant = "a", out;
  for (int i = 0; i < 10000; i++) {
    bytes += "\x82\xa0";
    meant += "あ";
  }
  bytes += '\x82';
  Bytes rest = bytes;
  CHECK(Converter::open("CP932")->append(&rest, &out));
  CHECK(out == meant);
  CHECK(rest == "\x82");
}

TEST_CASE("MySQL's latin1 takes the bytes that Windows-1252 refuses") {
  std::string out;
  Bytes rest = "\x80\x81\xe9";
  CHECK_FALSE(Converter::open("CP1252")->append(&rest, &out));
  CHECK(Converter::open(kMysqlLatin1)->append(&rest, &out));
  CHECK(out == "€\u0081é");
  CHECK_FALSE(Converter::open("CP1252//IGNORE"));
}

TEST_CASE("a saved text is UTF-16 or UTF-32 only by its mark") {
  CHECK(*decode_saved_text(Bytes("\xfe\xff\0a\0\r\0\n", 8)) == "a\n");
  CHECK(*decode_saved_text(Bytes("\xff\xfe\0\0a\0\0\0", 8)) == "a");
  CHECK_THAT(decode_saved_text(Bytes("#\0a\0", 4)).failure().sentence(), Catch::Contains("byte order mark"));
}

TEST_CASE("seconds since 1970 as text") {
  CHECK(date_time_text(-1) == "1969-12-31 23:59:59");
  CHECK(date_time_text(951'782'400) == "2000-02-29 00:00:00");
  CHECK(date_time_text(253'402'300'799) == "9999-12-31 23:59:59");
}
