// The requests that rename several tables at once, that replace a table by its copy, and that release a hold.
#include "mgmt/commands.h"
#include "text/table.h"

namespace ndb::mgmt {

void ndb_rename_tables(Context& context, Session& s, const Request& r) {
  auto renames = text::parse_renames(r.bulk);
  if (!renames) return context.complain(s, r, renames.failure());
  change(context, s, r, std::move(*renames));
}

void ndb_exchange_table(Context& context, Session& s, const Request& r) {
  auto result = definition_in(context, r);
  if (!result) return context.complain(s, r, result.failure());
  change(context, s, r, meta::ExchangeTable{std::string(r.text("from")), std::move(result->table)});
}

meta::Holder holder_in(const Request& r) {
  return {static_cast<meta::LeaseId>(r.number("lease")), static_cast<std::uint64_t>(r.number("connection"))};
}

// The log also decides about an unknown hold, since the request may repeat one that has succeeded.
void ndb_release_table(Context& context, Session& s, const Request& r) {
  const meta::Table* t = context.seen->table(r.text("name"));
  meta::ChangeSqlServers release{meta::ChangeSqlServers::Step::release};
  for (const auto& [id, hold] : context.seen->sql_servers.holds) {
    if (t != nullptr && hold.table == t->id && hold.holder == holder_in(r)) release.id = id;
  }
  change(context, s, r, release);
}

}  // namespace ndb::mgmt
