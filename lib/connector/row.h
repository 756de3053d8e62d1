// A row that a MariaDB server has sent, as texts.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ndb::connector {

class Row {
 public:
  using Names = std::shared_ptr<const std::vector<std::string>>;  // all rows of a result share them
  using Fields = std::vector<std::optional<std::string>>;

  Row(Names names, Fields fields) : names_(std::move(names)), fields_(std::move(fields)) {}

  std::size_t size() const { return fields_.size(); }
  const std::vector<std::string>& names() const { return *names_; }
  bool is_null(std::size_t column) const { return !fields_.at(column); }
  // NULL reads as "NULL". A column that the row lacks throws std::out_of_range.
  const std::string& operator[](std::size_t column) const;
  const std::string& named(std::string_view column) const;
  // NULL reads as 0. Any other text that is no such number throws std::invalid_argument.
  std::int64_t integer(std::size_t column) const;
  double real(std::size_t column) const;
  bool is_true(std::size_t column) const { return integer(column) != 0; }

 private:
  Names names_;
  Fields fields_;
};

using Rows = std::vector<Row>;

}  // namespace ndb::connector
