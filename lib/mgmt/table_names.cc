#include "mgmt/table_names.h"

#include "base/text.h"

namespace ndb::mgmt {

std::string alter_statement(const meta::Table& t, std::string_view action, const std::vector<std::uint16_t>& columns) {
  std::vector<std::string> names = t.names(columns);
  for (std::string& name : names) name = schema::quoted_name(name);
  return fmt::format("ALTER TABLE {}.{} {}{}",
                     schema::quoted_name(t.database.empty() ? meta::kDefaultDatabase : t.database),
                     schema::quoted_name(meta::own_name(t)), action,
                     names.empty() ? "" : fmt::format(" ({})", fmt::join(names, ", ")));
}

}  // namespace ndb::mgmt
