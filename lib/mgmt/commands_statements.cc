// The requests that rename several tables at once, and that replace a table by its copy.
#include "mgmt/commands.h"
#include "text/table.h"

namespace ndb::mgmt {

void ndb_rename_tables(Context& context, Session& s, const Request& r) {
  auto renames = text::parse_renames(r.bulk);
  if (Failure f = renames ? level_needed(*context.seen, meta::kLevelWithChanges) : renames.failure())
    return context.complain(s, r, f);
  change(context, s, r, std::move(*renames));
}

void ndb_exchange_table(Context& context, Session& s, const Request& r) {
  auto result = definition_in(context, r);
  if (Failure f = result ? level_needed(*context.seen, meta::kLevelWithTableLocks) : result.failure())
    return context.complain(s, r, f);
  change(context, s, r, meta::ExchangeTable{std::string(r.text("from")), std::move(result->table)});
}

}  // namespace ndb::mgmt
