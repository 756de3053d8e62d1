// Any text as a statement: the locking clause, the same in a comment, and the parts of a plain query.
#include "base/check.h"
#include "sql/locking_clause.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string statement(reinterpret_cast<const char*>(data), size);
  std::string rest = statement;
  const auto clause = ndb::sql::take_locking_clause(&rest);
  NDB_CHECK(clause && *clause ? rest.size() < size && statement.starts_with(rest) : rest == statement);
  (void)ndb::sql::locking_hint(statement);
  if (const auto query = ndb::sql::plain_query(statement)) NDB_CHECK(statement.find(query->from) != std::string::npos);
  return 0;
}
