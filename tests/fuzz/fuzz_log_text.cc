// Any text as a client's query, as a definition that MariaDB has printed, and as the note of a copy.
#include "base/check.h"
#include "base/text.h"
#include "binlog/copies.h"
#include "binlog/sql_text.h"
#include "meta/server_image.h"

using namespace ndb::binlog;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  (void)position_use_in(text);
  NDB_CHECK(fmt::format("{}", fmt::join(split_unquoted(text, ", "), ", ")) == text);
  for (const std::string& within : {query_within("d", text), column_within("d", text)})
    NDB_CHECK(within == text || text.find("`d`.") != text.npos);
  ndb::meta::Table copy;
  ndb::schema::store_copy_note(text, &copy);
  (void)is_repeatable(copy, copy);
  return 0;
}
