// What only the text of a definition tells. information_schema lacks the options of a table, and hides its foreign
// keys from an account that has nothing but SELECT.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "meta/table.h"

namespace ndb::sizing {

struct SourceForeignKey {
  std::vector<std::string> columns;
  std::string parent_database;  // empty: that of the child
  meta::ForeignKey key;         // without its own columns; the parent is named within its database
};

// The answer to SHOW CREATE TABLE. It views the text.
class CreateStatement {
 public:
  explicit CreateStatement(std::string_view text);

  bool has_option(std::string_view words) const;   // of the table, not of a partition: "DATA DIRECTORY"
  bool has_in_body(std::string_view words) const;  // among its columns and keys: "WITHOUT OVERLAPS"
  bool is_encrypted() const;
  std::vector<SourceForeignKey> foreign_keys() const;

 private:
  std::vector<std::string_view> body_, options_;  // tokens
};

// The length of each member of a type such as "enum('a','b')", in bytes of UTF-8.
std::vector<std::size_t> member_bytes(std::string_view full_type);

}  // namespace ndb::sizing
