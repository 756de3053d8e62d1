#include "txn/backup/password_tables.h"

#include "meta/rights.h"

namespace ndb::txn {

void PasswordTables::add(const meta::Table* table) {
  if (table == nullptr || !meta::has_passwords(*table)) return;
  ids_.insert(table->id);
  if (table->side != 0) ids_.insert(table->side);
  ids_.insert(table->alteration.tables.begin(), table->alteration.tables.end());
}

const std::set<TableId>& PasswordTables::as_of(const meta::Catalog& catalog) {
  add(catalog.table(meta::full_name(env::kAccountsDatabase, env::kAccountsTable)));
  const meta::SchemaJournal& journal = catalog.journal;
  for (next_event_ = std::max(next_event_, journal.first()); next_event_ < journal.next; next_event_++) {
    const Bytes encoded = **journal.events.find(static_cast<std::uint32_t>(next_event_));
    if (encoded.find(env::kAccountsTable) == Bytes::npos) continue;
    Reader in(encoded);
    meta::SchemaEvent event;
    decode(in, &event);
    add(event.before.table.get());
    add(event.after.table.get());
  }
  return ids_;
}

}  // namespace ndb::txn
