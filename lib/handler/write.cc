#include "handler/write.h"

#include "store/long_value.h"

namespace ndb::handler {

bool refers_to_long_values(const client::Table& table, Bytes image) {
  return table.definition().has_long_values() && image.find(store::kReferenceMark) != Bytes::npos;
}

bool Refusal::is_number_taken() const {
  if (!write.origin.generated || !duplicate_key) return false;
  const meta::Table& table = write.table->rows().definition();
  return std::ranges::any_of(columns_of_key(table, *duplicate_key),
                             [&](std::uint16_t column) { return table.columns[column].auto_increment; });
}

bool is_violation(Error error) {
  switch (error) {
    case Error::no_parent_row:
    case Error::row_referenced:
    case Error::check_violation:
      return true;
    default:
      return is_duplicate(error);
  }
}

}  // namespace ndb::handler
