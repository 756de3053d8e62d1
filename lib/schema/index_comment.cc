#include "schema/index_comment.h"

#include "base/text.h"

namespace ndb::schema {

Result<bool> says_global(std::string_view comment) {
  constexpr std::string_view kName = "ndb_index=";
  const std::string text = lowered(std::string(comment.substr(0, meta::kCommentBytesMax)));
  const std::size_t at = text.find(kName);
  if (at == std::string::npos) return false;
  std::string_view value = std::string_view(text).substr(at + kName.size());
  value = value.substr(0, value.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_"));
  if (value == "global" || value == "local") return value == "global";
  return Failure{Error::bad_definition, "NDB_INDEX in the comment of an index must be GLOBAL or LOCAL"};
}

std::string index_comment(bool global) { return global ? fmt::format(" COMMENT '{}'", kGlobalOption) : ""; }

}  // namespace ndb::schema
