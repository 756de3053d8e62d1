#include "client/replaced_columns.h"

#include "base/text.h"
#include "meta/declared.h"

namespace ndb::client {

Failure check_replaced_columns(const Table& t, const ClientMachine& m) {
  const meta::Table& known = t.definition();
  const meta::Table* now = m.catalog() ? m.catalog()->table(known.id) : nullptr;
  if (now == nullptr || now == &known) return {};
  for (std::size_t c = 0; c < std::min(known.columns.size(), now->columns.size()); c++) {
    const meta::Column& column = known.columns[c];
    if (!is_dropped(now->columns[c]) || is_dropped(column) || now->column(column.name) < 0) continue;
    return {Error::no_such_table,
            fmt::format("table '{}' has a new column '{}' in place of the old one; look the table up again", known.name,
                        column.name)};
  }
  return {};
}

}  // namespace ndb::client
