// Any bytes as an SQL server's file `ndb_backlog`. What can be read is written, and read again unchanged.
#include "../../mariadb/catalog/backlog_file.h"
#include "base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace ndb::mariadb;
  std::vector<BacklogChange> changes, again;
  decode_backlog({reinterpret_cast<const char*>(data), size}, &changes);
  NDB_CHECK(decode_backlog(encode_backlog(changes), &again));
  NDB_CHECK(again == changes);
  return 0;
}
