// Any text as a query for MariaDB. The first byte chooses the session's settings.
#include <algorithm>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "compat/disk_clauses.h"

using namespace ndb::compat;

namespace {

// All but its words.
std::vector<std::string_view> fixed_tokens(std::string_view query, const Lexis& lexis) {
  using enum MariaDbTokens::Kind;
  std::vector<std::string_view> all;
  MariaDbTokens tokens(query, lexis);
  for (auto t = tokens.next(); t.kind != end && t.kind != doubt; t = tokens.next()) {
    if (t.kind != word) all.push_back(t.text);
  }
  return all;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const Lexis lexis{(data[0] & 1) != 0, (data[0] & 2) != 0, (data[0] & 4) != 0};
  const std::string_view query(reinterpret_cast<const char*>(data + 1), size - 1);
  (void)tablespace_in(query, lexis);
  const auto plain = rewrite_query(query, lexis);
  if (!plain) return 0;
  const auto fixed = fixed_tokens(query, lexis);
  const std::string text = ndb::lowered(std::string(query));
  NDB_CHECK(plain->size() == query.size() || std::ranges::count(fixed, ";") == 0 ||
            text.find("procedure") != text.npos);
  for (const char* word : {"storage", "column_format", "tablespace", "logfile", "gtid_purged", "key"}) {
    if (text.find(word) != std::string::npos) return 0;  // these clauses gain or lose signs and quotes
  }
  NDB_CHECK(fixed == fixed_tokens(*plain, lexis));
  NDB_CHECK(!rewrite_query(*plain, lexis));
  return 0;
}
