#include "table_tickets.h"

#include "guard.h"

namespace ndb::mariadb {
namespace {

// No exception may pass through MariaDB's loop.
int collect_ticket(MDL_ticket* ticket, void* tickets, bool is_granted) {
  const MDL_key& key = *ticket->get_key();
  auto& all = *static_cast<std::optional<TableTickets>*>(tickets);
  const bool is_backup = key.mdl_namespace() == MDL_key::BACKUP;
  if (!all || (key.mdl_namespace() != MDL_key::TABLE && !is_backup)) return 0;
  unsigned conflicts = 0;
  for (int type = 0; type < (is_backup ? MDL_BACKUP_END : MDL_TYPE_END); type++) {
    if (ticket->is_incompatible_when_granted(static_cast<enum_mdl_type>(type))) conflicts |= 1U << type;
  }
  const THD* thd = ticket->get_ctx()->get_thd();
  const auto add = [&] {
    all->push_back({thd, thd->thread_id, std::string(view_of(key.ptr(), key.length())), ticket->get_type(), is_granted,
                    conflicts, thd->in_lock_tables && thd->locked_tables_mode == LTM_NONE});
  };
  if (!contain(add)) all.reset();
  return 0;
}

}  // namespace

std::optional<TableTickets> list_table_tickets() {
  std::optional<TableTickets> tickets(std::in_place);
  if (mdl_iterate(collect_ticket, &tickets) != 0) tickets.reset();
  return tickets;
}

// The holder of the strongest lock is the one that may wait for other servers.
my_thread_id awaited_by(my_thread_id connection, const TableTickets& tickets) {
  const auto request =
      std::ranges::find_if(tickets, [&](const TableTicket& t) { return t.connection == connection && !t.is_granted; });
  if (connection == 0 || request == tickets.end()) return 0;
  const TableTicket* strongest = nullptr;
  for (const TableTicket& t : tickets) {
    if (t.connection == 0 || t.connection == connection || t.key != request->key) continue;
    if (t.is_granted && t.excludes(request->type) && (strongest == nullptr || t.type > strongest->type)) strongest = &t;
  }
  return strongest != nullptr ? strongest->connection : 0;
}

}  // namespace ndb::mariadb
