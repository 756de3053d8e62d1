// The values that a row has in a foreign key, as the table at the key's other end stores them. They differ from the
// row's own only if the key joins ENUM or SET columns by number (meta/joined_columns.h).
#pragma once
#include <forward_list>

#include "client/constraints/table_rules.h"

namespace ndb::client {

std::uint64_t member_number(const meta::Column& column, Bytes text);  // of a SET: a bit for each member

class KeyValues {
 public:
  enum class Of : std::uint8_t { child, parent };
  KeyValues(const Reference& ref, Of side, const store::RowShape& shape, Bytes image);  // the image must outlive it
  KeyValues(const KeyValues&) = delete;
  KeyValues& operator=(const KeyValues&) = delete;

  bool exist() const { return exist_; }  // false: the other column has too few members
  std::span<const store::Value> values() const { return values_; }

 private:
  std::vector<store::Value> values_;
  std::forward_list<std::string> texts_;
  bool exist_ = true;
};

}  // namespace ndb::client
