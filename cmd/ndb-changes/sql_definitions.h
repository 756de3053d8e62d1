// The statements that repeat changes of definitions in a plain MariaDB. DDL commits by itself, so a pipeline may stop
// between a statement and the note that it has run. Each statement can therefore run twice in a row.
#pragma once
#include <span>
#include <string>
#include <vector>

#include "feed/batch.h"
#include "meta/catalog.h"

namespace ndb::changes {

// The database `mysql` stays behind, and so does the copy that ALTER TABLE makes of a table that cannot be expressed.
bool reaches_sql(const meta::Table& t);
std::string sql_name(const meta::Table& t);  // quoted, with its database

// For the events of one entry of the metadata log. `now` only tells where the names of parents divide.
Result<std::vector<std::string>> statements_for(std::span<const feed::Event> events, const meta::Catalog& now);

}  // namespace ndb::changes
