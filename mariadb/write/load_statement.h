// What a load needs from the server, and what it tells its client.
#pragma once
#include "server.h"

#include "handler/load_budget.h"

namespace ndb::mariadb {

// Nothing: the statement is a part of a larger transaction. REQUIRES: StatementTraits::is_load.
std::optional<handler::LoadBudget> budget_of_load(THD* thd, const meta::Table& table);
void warn_of_parts(THD* thd);  // before the first one is committed
// MariaDB has taken all these rows for new ones.
void correct_counts_of_load(THD* thd, std::uint64_t skipped, std::uint64_t replaced);

}  // namespace ndb::mariadb
