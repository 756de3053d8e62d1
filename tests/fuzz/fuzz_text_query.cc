// Any bytes as the query of a full-text search, and as a text whose words are counted.
#include "base/check.h"
#include "handler/text_query.h"
#include "meta/word_table.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace ndb;
  const Bytes text(reinterpret_cast<const char*>(data), size);
  meta::Table t;
  t.columns = {{.name = "body", .type = meta::Type::text, .collation = meta::Collation::utf8mb4_unicode_ci}};
  static const store::WordRules rules(t, {"words", {0}});
  for (const bool boolean_mode : {false, true}) (void)handler::parse_text_query(text, boolean_mode, rules);
  std::vector<std::string> keys;
  rules.add_keys(text, &keys);
  for (const std::string& key : keys) NDB_CHECK(key.size() <= meta::kWordKeyBytesMax);
  return 0;
}
