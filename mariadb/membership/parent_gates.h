// A transaction that writes a child locks rows of its parents, but MariaDB gives it no metadata lock on them. So it
// passes their gates (servers::Resource::gate_of()), which an ALTER TABLE closes before it locks the parent itself.
#pragma once
#include "server.h"

#include "meta/table.h"

namespace ndb::mariadb {

bool pass_gates_of_parents(THD* thd, const meta::Table& child);  // false: the session has an error
// Until the statement ends, this server's transactions wait before they write the table's children. An online copy
// needs that from its start: one that then waited for the parent would keep the copy from ever closing the gate.
Failure close_own_gate(THD* thd, const meta::Table& parent);

}  // namespace ndb::mariadb
