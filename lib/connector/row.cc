#include "connector/row.h"

#include <algorithm>
#include <charconv>
#include <stdexcept>

#include "base/text.h"

namespace ndb::connector {
namespace {

template <class Number>
Number number_in(const std::optional<std::string>& field) {
  Number number = 0;
  if (!field) return number;
  const char* const end = field->data() + field->size();
  const auto [stop, error] = std::from_chars(field->data(), end, number);
  if (error != std::errc{} || stop != end)
    throw std::invalid_argument(fmt::format("the server has sent '{}' instead of a number", *field));
  return number;
}

}  // namespace

const std::string& Row::operator[](std::size_t column) const {
  static const std::string null = "NULL";
  const std::optional<std::string>& field = fields_.at(column);
  return field ? *field : null;
}

const std::string& Row::named(std::string_view column) const {
  const auto found = std::ranges::find(*names_, column);
  if (found == names_->end()) throw std::out_of_range(fmt::format("the server has sent no column '{}'", column));
  return (*this)[static_cast<std::size_t>(found - names_->begin())];
}

std::int64_t Row::integer(std::size_t column) const { return number_in<std::int64_t>(fields_.at(column)); }

double Row::real(std::size_t column) const { return number_in<double>(fields_.at(column)); }

}  // namespace ndb::connector
