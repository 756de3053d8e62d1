// Any bytes as an SQL server's list of objects. The names are no longer than the file.
#include "base/check.h"
#include "objects/name_list.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::uint64_t cluster = 0;
  std::size_t bytes = 0;
  for (const auto& [name, marks] : ndb::objects::names_in_list({reinterpret_cast<const char*>(data), size}, &cluster))
    bytes += name.kind.size() + name.database.size() + name.name.size();
  NDB_CHECK(bytes <= size);
  return 0;
}
