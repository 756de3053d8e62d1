// Any text as a dump, and as a report of ndb-size: ndb-migrate invents no bytes, and leaves rows as they are.
#include <cstdint>
#include <ranges>

#include "base/check.h"
#include "ndb-migrate/dump_text.h"
#include "ndb-migrate/obstacles.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace ndb::migrate;
  const std::string text(reinterpret_cast<const char*>(data), size);
  DumpSplitter splitter;
  for (const auto line : std::views::split(text, '\n')) {
    if (const auto statement = splitter.add_line(std::string_view(line))) NDB_CHECK(text.contains(*statement));
  }
  NDB_CHECK(without_engine("INSERT " + text) == "INSERT " + text);
  const std::string table = "CREATE TABLE " + text;
  NDB_CHECK(without_engine(table).size() <= table.size());
  (void)read_survey(text, false);
  return 0;
}
