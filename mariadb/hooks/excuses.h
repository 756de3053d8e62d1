// Statements that MariaDB refuses, although scripts for NDB expect them to succeed. They end with a note instead.
#pragma once
#include "server.h"

namespace ndb::mariadb {

void consider_excuse(THD* thd, uint error);  // the statement is about to get this error

}  // namespace ndb::mariadb
