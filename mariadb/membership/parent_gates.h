// A transaction that writes a child locks rows of its parents, but MariaDB gives it no metadata lock on them. So it
// passes their gates (servers::Resource::gate_of()), which an ALTER TABLE closes before it locks the parent itself.
#pragma once
#include "server.h"

#include "meta/table.h"

namespace ndb::mariadb {

bool pass_gates_of_parents(THD* thd, const meta::Table& child);  // false: the session has an error

}  // namespace ndb::mariadb
