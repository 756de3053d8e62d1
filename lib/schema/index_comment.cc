#include "schema/index_comment.h"

#include <algorithm>

#include "base/text.h"
#include "meta/server_image.h"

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

std::string comment_of_index(const meta::Table& t, const std::string& index, bool global) {
  std::string comment = index_comments(t)[lowered(index)];
  const Result<bool> says = says_global(comment);
  if (says && *says == global) return comment;
  if (global) return std::string(kGlobalOption) + (comment.empty() ? "" : " ") + comment;
  const std::size_t option = lowered(comment).find(lowered(std::string(kGlobalOption)));
  return option == std::string::npos ? comment : comment.erase(option, kGlobalOption.size());
}

bool set_comment_of_index(const std::string& index, std::string_view comment, meta::Table* t) {
  constexpr std::ptrdiff_t kCharactersMax = 1024;  // as in MariaDB
  IndexComments comments = index_comments(*t);
  comments.erase(lowered(index));
  store_index_comments(comments, &t->server_image);
  if (comment.empty() || same_name(comment, kGlobalOption)) return true;
  if (std::ranges::count_if(comment, [](char c) { return (c & 0xc0) != 0x80; }) > kCharactersMax) return false;
  comments.emplace(lowered(index), comment);
  return store_index_comments(comments, &t->server_image);
}

}  // namespace ndb::schema
