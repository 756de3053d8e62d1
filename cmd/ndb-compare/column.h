// A column that both tables have, and the SQL by which the servers hash and show its values.
#pragma once
#include "sides.h"

namespace ndb::compare {

class Column {
 public:
  // From a row of each server's answer to query().
  Column(const Row& source, const Row& target);
  static std::string query(std::string_view which_table);

  const std::string& name() const { return name_; }
  bool is_integer_on_both() const { return is_integer_on_both_; }
  // Expressions that, joined by commas, tell any two values apart.
  std::vector<std::string> hashed_pieces() const;
  std::string shown() const;  // an expression for the value as a literal, cut short

 private:
  std::string value() const;
  bool is_scalar() const;

  std::string name_;
  std::string type_;  // of the source
  bool is_text_;
  bool is_nullable_;
  bool is_short_;
  bool is_integer_on_both_;
  bool needs_conversion_ = false;
};

std::string hash_of(const std::vector<Column>& columns);  // an expression of 40 hexadecimal digits

}  // namespace ndb::compare
