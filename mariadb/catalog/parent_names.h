// Which table a foreign key means. The cluster knows a parent by one text, "database.table", in any case of letters.
// For MariaDB's rights, pay.card, PAY.card and main.`pay.card` are three tables, so a key must never reach one of them
// by the name of another: neither at once, nor when its parent is created later.
#pragma once
#include "server.h"

#include "dictionary.h"

namespace ndb::mariadb {

TableName parent_of(const meta::Catalog& catalog, const meta::Table& child, const meta::ForeignKey& key);
// Sets the parent of a new key to the table that the statement names.
Failure resolve_parent(THD* thd, const meta::Table& child, const TableName& parent, meta::ForeignKey* key);
// A table is about to get this name, and with it the keys that wait for the same text.
Failure check_waiting_children(const meta::Catalog& catalog, const TableName& name);

}  // namespace ndb::mariadb
