#include <catch2/catch.hpp>

#include "admin/settings.h"

using namespace ndb;

TEST_CASE("ndb.toml: what earlier versions read is still read") {
  for (const char* text : {"connectstring = \"a:1\"", "connectstring=a:1 # b\r\n", "[ndb]\nconnectstring = 'a:1'"}) {
    INFO(text);
    const auto settings = admin::parse_settings(text);
    REQUIRE(settings);
    CHECK(*settings == admin::Settings{{"connectstring", "a:1"}});
  }
}

TEST_CASE("ndb.toml: a mistake is refused with its line") {
  for (const char* text : {"connect-string = 'a'", "Connectstring = 'a'", "connectstring = 1186", "connectstring = ''",
                           "connectstring = ['a']", "connectstring = true", "connectstring: a", "connectstring ="}) {
    INFO(text);
    CHECK(admin::parse_settings(std::string("\n") + text).failure().text.starts_with("'ndb.toml': line 2"));
  }
  CHECK_FALSE(admin::parse_settings("[a]\nconnectstring = 'a'\n[b]\nconnectstring = 'b'"));
}
