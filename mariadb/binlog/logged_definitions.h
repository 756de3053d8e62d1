// The statements that repeat changes of tables and databases. They come from the definitions before and after, and not
// from the user's text, so they are the same whichever program has made the change.
#pragma once
#include "server.h"

#include "feed/batch.h"
#include "log_file.h"
#include "meta/catalog.h"

namespace ndb::mariadb {

struct EntryContext {
  const meta::Tables &before, &after;  // those of the log
  const meta::Catalog& now;            // only tells how parents are spelt
};

// For the events of one entry of the metadata log.
Result<LoggedStatements> statements_for_entry(THD* thd, std::span<const feed::Event> events,
                                              const EntryContext& context);

}  // namespace ndb::mariadb
