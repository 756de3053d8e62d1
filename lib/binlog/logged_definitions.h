// The statements that repeat changes of tables and databases. They come from the definitions before and after, and not
// from the user's text, so they are the same whichever program has made the change.
#pragma once
#include <span>

#include "binlog/statement.h"
#include "feed/batch.h"
#include "meta/tables.h"

namespace ndb::binlog {

struct Entry {
  Statements statements;
  std::vector<meta::Tables::Pointer> filled;  // they are empty then, and need the rows that they had as copies
};

// For the events of one entry of the metadata log. `before` and `after`: all logged tables.
Result<Entry> translate_entry(std::span<const feed::Event> events, const meta::Tables& before,
                              const meta::Tables& after, Dialect& dialect);

}  // namespace ndb::binlog
