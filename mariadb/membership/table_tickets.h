// Who holds or wants MariaDB's metadata locks on tables, and its backup lock.
#pragma once
#include "server.h"

#include <optional>

namespace ndb::mariadb {

struct TableTicket {
  const THD* session;       // only to compare: it may have ended
  my_thread_id connection;  // 0: a background session
  std::string key;
  enum_mdl_type type;
  bool is_granted;
  unsigned conflicts;  // a bit for each type
  bool will_claim;     // its LOCK TABLES is under way, and asks the registrar before it uses the table

  bool excludes(enum_mdl_type other) const { return (conflicts & 1U << other) != 0; }
};
using TableTickets = std::vector<TableTicket>;

std::optional<TableTickets> list_table_tickets();  // nothing: memory has run out
// A connection that holds the lock which this one waits for; 0 = none.
my_thread_id awaited_by(my_thread_id connection, const TableTickets& tickets);

}  // namespace ndb::mariadb
