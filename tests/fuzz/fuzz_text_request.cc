// The reader of management requests: whatever arrives, in whatever pieces, it neither crashes nor keeps more than its
// bound, and how the bytes are cut does not change what comes out.
#include <cstdint>
#include <cstdlib>
#include <string>
#include <vector>

#include "base/check.h"
#include "text/commands.h"
#include "text/request.h"
#include "text/table.h"

namespace {

using namespace ndb::text;

std::vector<std::string> read_all(std::string_view input, std::size_t piece) {
  RequestReader reader(commands());
  std::vector<std::string> seen;
  for (std::size_t at = 0; at < input.size(); at += piece) {
    reader.feed(input.substr(at, piece));
    Request r;
    std::string complaint;
    for (;;) {
      const RequestReader::Got got = reader.next(&r, &complaint);
      if (got == RequestReader::Got::nothing) break;
      if (got == RequestReader::Got::broken) {
        seen.push_back("broken");
        return seen;
      }
      seen.push_back(got == RequestReader::Got::complaint ? complaint : std::string(r.command->name) + "|" + r.bulk);
      if (got == RequestReader::Got::request && r.command->name == "ndb create table") (void)parse_table(r.bulk);
    }
    if (reader.unread() > (std::size_t{2} << 20)) std::abort();
  }
  return seen;
}

// What is accepted is written in a way that means the same.
void read_arguments(std::string_view input) {
  if (const auto origins = parse_origins(input)) NDB_CHECK(*parse_origins(write_origins(*origins)) == *origins);
  if (const auto renames = parse_renames(input))
    NDB_CHECK(write_renames(*parse_renames(write_renames(*renames))) == write_renames(*renames));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  if (read_all(input, size == 0 ? 1 : size) != read_all(input, 7)) std::abort();
  read_arguments(input);
  return 0;
}
