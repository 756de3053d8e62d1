// What a load tells its client.
#pragma once
#include "server.h"

namespace ndb::mariadb {

// MariaDB has taken all these rows for new ones.
void correct_counts_of_load(THD* thd, std::uint64_t skipped, std::uint64_t replaced);

}  // namespace ndb::mariadb
