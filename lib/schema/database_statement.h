// A change of a database in MariaDB's words.
#pragma once
#include "meta/journal.h"

namespace ndb::schema {

// It can run twice in a row. Empty: the event concerns no database, or `mysql`, which each server has for itself.
std::string database_statement(const meta::SchemaEvent& e);

}  // namespace ndb::schema
